#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Clients whose node is gone come back at another one: with a token in place of the password
(XEP-0484), in one round trip, over the TLS session that they had."""
import base64
import hashlib
import hmac
import pathlib
import ssl
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from clusterwork import close, cluster, online, resume
from server import DOMAIN, PASSWORD
from wire import SM, Wire, show

SASL2 = "{urn:xmpp:sasl:2}"
BIND2 = "{urn:xmpp:bind:0}"
FAST = "{urn:xmpp:fast:0}"


class Device(Wire):
    """A client that keeps its TLS session and its token between connections."""

    def __init__(self, user, mechanism="HT-SHA-256-NONE"):
        self.user, self.mechanism = user, mechanism
        self.context = ssl.create_default_context(cafile=str(cluster().nodes[0].pki / "ca.pem"))
        self.context.set_alpn_protocols(["xmpp-client"])
        self.session = self.token = None

    def wrap(self, alpn="xmpp-client"):
        self.socket = self.context.wrap_socket(self.socket, server_hostname=self.domain,
                                               session=self.session)
        self.new_parser()

    def connect(self, node):
        super().__init__(node, is_direct=True)
        self.open()
        self.features()
        self.session = self.socket.session
        return self

    def proof(self):
        binding = b""
        if self.mechanism.endswith("ENDP"):
            binding = hashlib.sha256(self.socket.getpeercert(binary_form=True)).digest()
        return hmac.digest(self.token.encode(), b"Initiator" + binding, "sha256")

    def sign_in(self, inner="", count=None):
        """Returns what the server answers."""
        if self.token:
            text = self.user.encode() + b"\0" + self.proof()
            inner += f"<fast xmlns='{FAST[1:-1]}' {f'count={count!r}' if count else ''}/>"
        else:
            text = f"\0{self.user}\0{PASSWORD.format(self.user)}".encode()
            inner += f"<request-token xmlns='{FAST[1:-1]}' mechanism='{self.mechanism}'/>"
        self.send(f"<authenticate xmlns='{SASL2[1:-1]}' mechanism='"
                  f"{self.mechanism if self.token else 'PLAIN'}'><initial-response>"
                  f"{base64.b64encode(text).decode()}</initial-response>"
                  f"<user-agent id='{self.user}s-phone'/>{inner}</authenticate>")
        answer = self.next()
        token = answer.find(FAST + "token")
        if token is not None:
            self.token = token.get("token")
        return answer


def bind(is_resumable=False):
    return (f"<bind xmlns='{BIND2[1:-1]}'><tag>t</tag><enable xmlns='{SM[1:-1]}'"
            f"{' resume=`true`' if is_resumable else ''}/></bind>").replace("`", '"')


def address_in(answer):
    expect(answer.tag == SASL2 + "success", "no success:", show(answer))
    expect(answer.find(BIND2 + "bound") is not None, "not bound:", show(answer))
    return answer.findtext(SASL2 + "authorization-identifier")


def has_shared_tickets():
    """All nodes have heard of the cluster's key; a second is their rhythm."""
    device = Device("bob")
    device.connect(cluster().nodes[0])
    return all(device.connect(node).socket.session_reused for node in cluster().nodes)


@case
def token_and_tls_session_are_good_on_every_node():
    wait_for("shared tickets", has_shared_tickets)
    for mechanism in ("HT-SHA-256-NONE", "HT-SHA-256-ENDP"):
        device = Device("alice", mechanism)
        address = address_in(device.connect(cluster().nodes[0]).sign_in(bind()))
        expect(address.startswith(f"alice@{DOMAIN}/t/") and device.token, address)
        for node in cluster().nodes[1:] + cluster().nodes[:1]:
            device.connect(node)
            expect(device.socket.session_reused, "a full handshake at", node.name)
            expect(address_in(device.sign_in(bind())) == address, "another resource")


@case
def a_count_is_good_once_in_the_cluster():
    device = Device("bob")
    address_in(device.connect(cluster().nodes[0]).sign_in(bind()))
    address_in(device.connect(cluster().nodes[1]).sign_in(bind(), count="7"))
    answer = device.connect(cluster().nodes[2]).sign_in(bind(), count="7")
    expect(answer.tag == SASL2 + "failure", "a copy was taken:", show(answer))
    address_in(device.connect(cluster().nodes[2]).sign_in(bind(), count="8"))


@case
def a_delayed_request_to_resume_loses_no_message():
    """Bob has abandoned a request to the third node. It arrives after he has resumed elsewhere."""
    first, second, third = cluster().nodes
    alice, former = online(first, "alice", "phone"), online(first, "bob", "laptop")
    former.wait_acknowledged(0)
    former.cut()
    used, answer = resume(second, former, "bob")
    expect(answer.tag == SM + "resumed", show(answer))
    used.send(f"<iq type='get' id='ping' to='{DOMAIN}'><ping xmlns='urn:xmpp:ping'/></iq>")
    while used.next().get("id") != "ping":  # counted, but not acknowledged
        pass

    def deliver_the_request():  # a node refuses it until it knows of the newer one
        wire, answer = resume(third, former, "bob")
        return answer.tag == SM + "resumed" and wire
    abandoned = wait_for("takeover by the delayed request", deliver_the_request)
    alice.message(former.jid, "meanwhile")
    alice.wait_acknowledged(1)
    expect(abandoned.next().tag == SM + "r", "a stanza was sent before the client answered")
    bob, answer = resume(first, used, "bob")
    expect(answer.tag == SM + "resumed", show(answer))
    bob.wait_message("meanwhile")
    bob.leave()
    alice.leave()


@case
def the_node_is_dead():
    device = Device("carol")
    first, second, _ = cluster().nodes
    address = address_in(device.connect(first).sign_in(bind()))
    first.kill()
    device.connect(second)
    expect(device.socket.session_reused, "a full handshake")
    expect(address_in(device.sign_in(bind())) == address, "another resource")
    first.start()


@case
def the_stream_goes_on_elsewhere():
    """One message, one answer: signed in, and the stream of the dead node is there again."""
    device, friend = Device("carol"), Device("bob")
    first, second, third = cluster().nodes  # the first has just restarted
    answer = device.connect(first).sign_in(bind(is_resumable=True))
    address, number = address_in(answer), answer.find(".//" + SM + "enabled").get("id")
    device.send(f"<presence/><r xmlns='{SM[1:-1]}'/>")
    device.until(lambda e: e.tag == SM + "a" and e.get("h") == "1")  # another node knows of it
    first.kill()
    address_in(friend.connect(third).sign_in(bind()))
    friend.message(address, "while you were away")
    answer = device.connect(second).sign_in(
        f"<resume xmlns='{SM[1:-1]}' previd='{number}' h='0'/>" + bind())
    expect(answer.find(SM + "resumed") is not None, "not resumed:", show(answer))
    expect(answer.findtext(SASL2 + "authorization-identifier") == address, show(answer))
    device.wait_message("while you were away")
    first.start()


if __name__ == "__main__":
    sys.exit(cases.main(close))
