#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""SIP transports, transactions and admission on one node, and what bad input gets."""
import pathlib
import socket
import ssl
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from server import DOMAIN, PASSWORD, Server, make_authority, make_certificate
from sip.agent import LIMIT_S, PIDF, Agent, param, pidf, uri
from sip.sip_site import metric, records, setting, sip_users, trunk
from telephony.provisioning import findings
from tools.dnsmasq import Dnsmasq

shared = []


def node():
    if not shared:
        shared.append(Server())
        shared[0].write_config(f'  client_ca: "{shared[0].pki}/ca.pem"\n'
                               "limits: {connections_per_address_max: 5}\n")
        shared[0].start()
    return shared[0]


def close():
    for one in shared:
        expect(one.close() == 0, "the node did not stop cleanly")


def agent(transport="udp", **options):
    return Agent(node(), sip_users(node(), "alice")[0], transport, **options)


def publication(sender, note="", **headers):
    return sender.compose("PUBLISH", sender.user, {
        "Event": "presence", "Content-Type": PIDF, **headers}, pidf(sender.user, note=note))


def is_closed(sender):
    def ended():
        sender.poll(0.1)
        return sender.stream not in sender.streams
    return wait_for("end of the connection", ended, LIMIT_S)


@case
def every_transport():
    for transport in ("udp", "tcp", "tls"):
        alice = agent(transport)
        options = alice.request("OPTIONS", f"sip:{DOMAIN}", status=200)
        expect("SUBSCRIBE" in options["Allow"] and "presence.winfo" in options["Allow-Events"]
               and PIDF in options["Accept"], options)
        expect(param(options["Via"], "received") == alice.address, options)
        notify = alice.subscribe(alice.user).next()
        expect(notify.link is (alice.stream or alice.udp), "the flow was not reused:", notify)
        expect(notify["Via"].startswith(f"SIP/2.0/{transport.upper()} {node().address}"), notify)
    secure = alice.subscribe(f"sips:{alice.user}@{DOMAIN}")
    expect(secure.response["Contact"] == f"<sips:{node().address}:5061>", secure.response)
    agent().subscribe(f"sips:{alice.user}@{DOMAIN}", status=403)


@case
def response_goes_to_via_port():
    """Without rport (RFC 3261, 18.2.2)."""
    alice = agent()
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as other:
        other.bind((alice.address, 0))
        other.sendto(alice.compose("OPTIONS", alice.user).replace(b";rport", b""),
                     (node().address, 5060))
        expect(alice.wait(alice.responses, lambda response: response.status == 200))


@case
def retransmissions():
    alice = agent()
    alice.register()
    for branch in ("z9hG4bK-current", "rfc2543"):
        request = publication(alice, Via=f"SIP/2.0/UDP {alice.address};rport;branch={branch}")
        first = alice.exchange(request)
        expect(first.status == 200 and alice.exchange(request).data == first.data, first)
    expect(len(records(node(), "publications", alice.user)) == 2)
    expect(alice.exchange(request.replace(b"rfc2543", b"z9hG4bK-forked")).status == 482)

    sent = metric(node(), "sip_retransmissions_sent_total")
    alice.status_for = lambda request: None
    notify = alice.subscribe(alice.user).next()
    alice.udp.settimeout(LIMIT_S)
    wait_for("second copy", lambda: alice.udp.recv(65536) == notify.data, LIMIT_S)
    expect(metric(node(), "sip_retransmissions_sent_total") > sent)


@case
def large_notify_prefers_tcp():
    for has_tcp in (True, False):
        alice = agent()
        if not has_tcp:
            alice.listener.close()
            alice.listener = socket.create_server((alice.address, 0))
        alice.publish(pidf(alice.user, note="n" * 1000))
        notify = alice.subscribe(alice.user).next()
        expect(len(notify.data) > 1300 and (notify.link is not alice.udp) == has_tcp, notify)
        expect(("/TCP" in notify["Via"]) == has_tcp, notify)


@case
def closed_connection_keeps_the_dialog():
    alice = agent("tcp")
    watch = alice.subscribe(alice.user)
    watch.next()
    alice.move(node())
    etag = alice.publish(pidf(alice.user, note="called back"))["SIP-ETag"]
    expect(watch.until(lambda n: "called back" in n.body).link is not alice.stream)

    alice.listener.close()
    alice.listener = socket.create_server((alice.address, 0))
    alice.move(node())
    failures = metric(node(), 'sip_request_failures_total{cause="transport"}')
    alice.publish(pidf(alice.user, note="missed"), etag)
    wait_for("failure", lambda: metric(
        node(), 'sip_request_failures_total{cause="transport"}') > failures, LIMIT_S)
    watch.refresh()
    expect(watch.until(lambda n: "missed" in n.body).link is alice.stream)


@case
def route_set_and_srv_failover():
    """A trunk's NOTIFY follows Record-Route, or the SRV records of its Contact (RFC 3263)."""
    (alice,) = sip_users(node(), "alice")
    sender, proxy, dead = trunk(node(), alice), Agent(node(), "proxy"), Agent(node(), "dead")
    route = f"<sip:{proxy.address}:{proxy.port};lr>, <sip:{sender.address};lr>"
    watch = sender.subscribe(alice, headers={"Record-Route": route})
    notify = proxy.receive("NOTIFY")
    expect(watch.response["Record-Route"] == notify["Route"] == route, notify)
    expect(f"<{notify.uri}>" == sender.contact, notify)
    strict = f"sip:{proxy.address}:{proxy.port}"
    sender.subscribe(alice, headers={"Record-Route": f"<{strict}>"})
    notify = proxy.receive("NOTIFY")
    expect(notify.uri == strict and notify["Route"] == sender.contact, notify)

    dead.close()
    plain = Agent(node(), "plain", port=5060)
    zone = [f"_sip._tcp.pbx.test 60 IN SRV 1 0 {dead.port} a.pbx.test",
            f"_sip._tcp.pbx.test 60 IN SRV 2 0 {proxy.port} b.pbx.test",
            f"a.pbx.test 60 IN A {dead.address}", f"b.pbx.test 60 IN A {proxy.address}",
            f"no-srv.test 60 IN A {plain.address}"]
    with Dnsmasq(zone) as dns, setting(node(), "dns.servers", dns.server):
        sender.subscribe(alice, headers={"Contact": "<sip:blf@pbx.test>"})
        notify = proxy.receive("NOTIFY")
        expect(notify.uri == "sip:blf@pbx.test" and "/TCP" in notify["Via"], notify)
        sender.subscribe(alice, headers={"Contact": f"<sip:blf@b.pbx.test:{proxy.port}>"})
        expect(proxy.receive("NOTIFY").link is proxy.udp)
        sender.subscribe(alice, headers={"Contact": "<sip:blf@no-srv.test>"})
        expect(plain.receive("NOTIFY").link is plain.udp)


@case
def contact_host():
    alice = agent("tcp")
    expect(node().ctl("setting", "set", "sip.contact_host", "a>b", may_fail=True).returncode == 1)
    with setting(node(), "sip.contact_host", "sip.im.test:5080"):
        watch = alice.subscribe(alice.user)
        expect(watch.response["Contact"] == watch.next()["Contact"]
               == "<sip:sip.im.test:5080;transport=tcp>", watch.last)
        secure = Agent(node(), alice.user, "tls").subscribe(alice.user).response
        expect(secure["Contact"] == "<sip:sip.im.test;transport=tls>", secure)


@case
def nothing_without_authentication():
    """No NOTIFY and no state; and a user's Contact cannot direct requests at a third party."""
    alice, third = agent(), Agent(node(), "third")
    stranger = Agent(node(), alice.user, password="")
    before = metric(node(), "sip_transactions")
    stranger.subscribe(alice.user, headers={"Contact": third.contact}, status=401)
    stranger.publish(pidf(alice.user), status=401)
    stranger.register(status=401)
    stranger.request("NOTIFY", alice.user, {"Event": "presence"}, status=481)
    stranger.request("OPTIONS", alice.user, status=200)
    expect(metric(node(), "sip_transactions") <= before)
    for kind in ("registrations", "subscriptions", "publications"):
        expect(not records(node(), kind, alice.user), kind)
    alice.subscribe(alice.user, headers={"Contact": third.contact,
                                         "Record-Route": third.contact}).next()
    for bystander in (third, stranger):
        bystander.request("OPTIONS", alice.user)
        expect(not bystander.requests, bystander.requests)


@case
def digest():
    alice, (bob,) = agent(), sip_users(node(), "bob")
    alice.register()
    expect(param(alice.challenge, "algorithm") == "MD5", alice.challenge)
    alice.register(headers={"From": f"<{uri(bob)}>;tag=1", "To": f"<{uri(bob)}>"}, status=403)
    alice.username = f"{alice.user}@{DOMAIN}"
    alice.register()

    alice.nonce_count -= 1
    replayed = alice.exchange(publication(alice))
    expect(param(replayed["WWW-Authenticate"], "stale") == "true", replayed)
    elsewhere = Agent(node(), alice.user)
    elsewhere.challenge, elsewhere.nonce_count = alice.challenge, 50
    expect(elsewhere.exchange(publication(elsewhere)).status == 401, "a nonce of another address")
    expect(alice.exchange(publication(alice, Authorization='Digest username="a')).status == 400)
    Agent(node(), alice.user, password=PASSWORD.format(alice.user)).register(status=401)

    with setting(node(), "sip.digest", "sha-256"):
        alice.register()
        expect(param(alice.challenge, "algorithm") == "SHA-256", alice.challenge)
    with setting(node(), "sip.digest", "both"):
        offers = Agent(node(), bob, password="").register(status=401).all("WWW-Authenticate")
        expect([param(offer, "algorithm") for offer in offers] == ["SHA-256", "MD5"], offers)


@case
def wrong_passwords_are_throttled():
    alice = agent()
    mistaken = Agent(node(), alice.user, password="wrong")
    wait_for("throttling", lambda: mistaken.register(status=None).status == 500, 120)
    expect(metric(node(), 'sip_admission_failures_total{cause="password"}') >= 4)
    alice.register()


@case
def user_certificates():
    alice, bob = sip_users(node(), "alice", "bob")
    names = {"by-uri": f"URI:{uri(alice)}",
             "by-jid": f"otherName:1.3.6.1.5.5.7.8.5;UTF8:{alice}@{DOMAIN}"}
    for name, alternative in names.items():
        make_certificate(node().pki, name, "/CN=user", f"subjectAltName={alternative}")
        Agent(node(), alice, "tls", password="", certificate=name).register()
        Agent(node(), bob, "tls", password="", certificate=name).register(status=401)
    make_authority(node().pki / "other")
    make_certificate(node().pki / "other", "user", "/CN=user", f"subjectAltName={names['by-uri']}")
    Agent(node(), alice, "tls", password="", certificate="other/user").register(status=401)
    Agent(node(), alice, "tls", certificate="other/user").register()


@case
def a_peer_without_trust_loses_its_bindings_and_dialogs():
    def ends(subscription):
        last = subscription.until(lambda notify: notify.state == "terminated")
        expect("deactivated" in last["Subscription-State"], last)

    alice, bob, carol = sip_users(node(), "alice", "bob", "carol")
    pki = node().pki / "proxy"
    make_authority(pki)
    make_certificate(pki, "proxy.test", "/CN=proxy.test", "subjectAltName=DNS:proxy.test")
    node().ctl("tlspeer", "add", "proxy.test", "--ca-certificate", pki / "ca.pem")
    node().ctl("tlscontext", "update", "default", "--peer-subject", "proxy.test")
    secure = Agent(node(), bob, "tls", password="", certificate="proxy/proxy.test")
    node().ctl("acl", "add", secure.address)
    agents = {alice: trunk(node(), alice), bob: secure, carol: Agent(node(), carol)}
    dialogs = {}
    for user, agent in agents.items():
        agent.register()
        dialogs[user] = agent.subscribe(user)
        dialogs[user].next()

    node().ctl("acl", "remove", agents[alice].address, "--yes")
    ends(dialogs[alice])
    wait_for("the end of the binding", lambda: not records(node(), "registrations", alice))
    dialogs[bob].refresh()
    expect(records(node(), "registrations", bob), "a trusted peer has lost its binding")
    node().ctl("tlscontext", "update", "default", "--peer-subject", "")
    ends(dialogs[bob])
    wait_for("the end of the binding", lambda: not records(node(), "registrations", bob))
    dialogs[carol].refresh()
    expect(records(node(), "registrations", carol), "a user has lost a binding")


@case
def tls_trunk_and_its_server():
    """The subject admits a trunk, and identifies it when we have to connect to it."""
    (alice,) = sip_users(node(), "alice")
    pki = node().pki / "pbx"
    make_authority(pki)
    for name in ("pbx.test", "other.test"):
        make_certificate(pki, name, f"/CN={name}", f"subjectAltName=DNS:{name}")
    pbx = Agent(node(), alice, "tls", password="", certificate="pbx/pbx.test")
    pbx.publish(pidf(alice), status=401)
    node().ctl("acl", "add", pbx.address)
    pbx.publish(pidf(alice), status=403)
    node().ctl("tlspeer", "add", "pbx.test", "--ca-certificate", pki / "ca.pem")
    node().ctl("tlscontext", "update", "default", "--peer-subject", "pbx.test")
    pbx.subscribe(alice).next()

    pbx.disconnect()
    Agent(node(), alice).publish(pidf(alice, note="over TLS"))
    pbx.listener.settimeout(LIMIT_S)
    received = []
    for name in ("other.test", "pbx.test"):
        context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=node().pki / "ca.pem")
        context.verify_mode = ssl.CERT_REQUIRED
        context.load_cert_chain(pki / f"{name}.pem", pki / f"{name}.key")
        stream, (source, _) = pbx.listener.accept()
        expect(source == node().address, source)
        stream.settimeout(LIMIT_S)
        try:
            received.append(context.wrap_socket(stream, server_side=True).recv(65536))
        except (ssl.SSLError, ConnectionError):
            received.append(b"")
    expect(received[0] == b"" and received[1].startswith(b"NOTIFY"), received)


BAD_HEADERS = [
    (400, b"To: <sip:x@im.test>;tag=\r\n"), (400, b"Call-ID: again\r\n"),
    (400, b"Expires: -1\r\n"), (400, b"Expires: Thu, 01 Dec 2044 16:00:00 GMT\r\n"),
    (400, b"no colon\r\n"), (400, b"Subject: a\0b\r\n"), (400, b"Subject: \xff\xfe\r\n"),
    (400, b"Subject: bare\n"), (400, b"X: y\r\n" * 130), (400, b"X: " + b"y" * 9000 + b"\r\n"),
    (400, b"Contact: " + b"a:b," * 1000 + b"a:b\r\n"), (400, b'Contact: "open <sip:a@b>\r\n'),
    (400, b"Record-Route: <sip:a;lr>\r\n" * 17), (400, b"SIP-If-Match: a, b\r\n"),
    (420, b"Require: 100rel\r\n"), (415, b"Content-Encoding: br\r\n")]
BAD_CHANGES = [
    (505, b" SIP/2.0\r\nVia", b" SIP/3.0\r\nVia"), (416, b"PUBLISH sip:", b"PUBLISH tel:"),
    (400, b" PUBLISH\r\n", b" OPTIONS\r\n"), (400, b"CSeq: ", b"CSeq: 2147483648"),
    (483, b"Max-Forwards: 70", b"Max-Forwards: 0"), (400, b"From:", b"X-From:"),
    (400, b"Content-Type:", b"X-Type:"), (400, b";tag=", b";tag=" + b"t" * 300),
    (405, b"PUBLISH", b"INVITE"), (501, b"PUBLISH", b"publish"), (481, b"PUBLISH", b"CANCEL"),
    (404, b"PUBLISH sip:", b"PUBLISH sip:%00")]


@case
def bad_requests_change_nothing():
    (alice,) = sip_users(node(), "alice")
    changes = BAD_CHANGES + [(status, b"Event:", line + b"Event:") for status, line in BAD_HEADERS]
    for transport in ("udp", "tcp"):
        sender = trunk(node(), alice, transport)
        for junk in (b"\r\n\r\n", b"junk\r\nContent-Length: 0\r\n\r\n",
                     sender.compose("ACK", alice)):
            sender.send(junk)
        for status, old, new in changes:
            response = sender.exchange(publication(sender).replace(old, new))
            expect(response.status == status, new[:60], "got", response)
            expect(status != 400 or response["Warning"], "no cause in", response)
        expect(not records(node(), "publications", alice))
    legal = publication(sender).replace(b"Event:", b"X-Odd \t: a\r\n b\r\no :\r\n ").replace(
        b"Call-ID:", b"i:")
    expect(sender.exchange(legal).status == 200)


@case
def stream_framing():
    alice = agent("tcp")
    alice.send(b"\r\n\r\n")
    expect(alice.stream.recv(2) == b"\r\n", "no keep-alive answer")
    alice.stream.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    requests = b"".join(alice.compose("OPTIONS", alice.user, {"Content-Type": "a/b"}, "body")
                        for _ in range(3))
    for at in range(0, len(requests), 97):
        alice.send(requests[at:at + 97])
    for cseq in (1, 2, 3):
        expect(alice.wait(alice.responses, lambda m, n=cseq: (m.cseq, m.status) == (n, 200)))
    for status, length in ((400, None), (400, "-2"), (400, "3x"), (513, 70000), (513, 2**64 + 2)):
        sender = Agent(node(), alice.user, "tcp")
        sender.request("OPTIONS", alice.user, {"Content-Length": length}, status=status)
        is_closed(sender)
    agent().request("OPTIONS", alice.user, {"Content-Length": 9}, "short", status=400)


@case
def connections_per_address():
    first = agent("tcp")
    held = [first] + [Agent(node(), first.user, "tcp", address=first.address) for _ in range(4)]
    for one in held:
        one.request("OPTIONS", one.user, status=200)
    is_closed(Agent(node(), first.user, "tcp", address=first.address))
    expect(metric(node(), "sip_connections_refused_total") == 1)


@case
def taken_port():
    """A default port may be taken; one that the node file names may not."""
    other = Server()
    try:
        with socket.socket(socket.AF_INET, socket.SOCK_STREAM) as squatter:
            squatter.bind((other.address, 5061))
            squatter.listen()
            other.start()
            expect("port 5061 (listeners.sips)" in findings(other, "ports")["ports.skipped"])
            with Agent(other, "alice", "tcp") as alice:
                alice.request("OPTIONS", "alice", status=200)
            expect(other.stop() == 0)
            other.write_config("listeners: {sips: {port: 5061}}\n")
            other.spawn()
            other.process.expect_end(1, 60)
            expect("port 5061" in other.tail(), other.tail())
    finally:
        other.close()


@case
def slow_connections_are_closed():
    """One that sends no admitted request, and one that stops within a message."""
    other = Server(extra="limits: {header_seconds: 5}\n")
    try:
        (name,) = sip_users(other.start(), "alice")
        quiet, slow, silent = (Agent(other, name, "tcp") for _ in range(3))
        quiet.register()
        slow.register()
        slow.send(b"OPTIONS sip:im.test SIP/2.0\r\nVia: ")
        is_closed(slow)
        is_closed(silent)
        quiet.register()
    finally:
        other.close()


if __name__ == "__main__":
    sys.exit(cases.main(close))
