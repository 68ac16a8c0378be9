# SPDX-License-Identifier: Apache-2.0
"""An external component (XEP-0114) on a plain socket, for the cluster of clusterwork.py."""

import hashlib
import socket

from cases import expect, wait_for
from clusterwork import cluster
from server import DOMAIN

GATEWAY, SECRET = "gateway.test", "a secret & more"
NS = "jabber:component:accept"
BARE = f"alice@{DOMAIN}"


class Component:
    """Just enough of a component, byte by byte."""

    def __init__(self, node, domain=GATEWAY, secret=SECRET, namespace=NS, opening=None):
        self.socket = socket.create_connection((node.address, 5275), 20)
        self.data = ""
        if opening:  # what a component would not say
            self.send(opening)
            return
        self.send(f"<stream:stream xmlns='{namespace}' to='{domain}' "
                  "xmlns:stream='http://etherx.jabber.org/streams'>")
        header = self.until("<stream:stream").partition("<stream:stream")[2]
        head, _, self.data = header.partition(">")
        if "id='" in head:
            ident = head.split("id='")[1].split("'")[0]
            proof = hashlib.sha1((ident + secret).encode()).hexdigest()
            self.send(f"<handshake>{proof}</handshake>")

    def send(self, text):
        self.socket.sendall(text.encode())

    def until(self, *words):
        """Reads until all words have come, and forgets what was read."""
        while not all(word in self.data for word in words):
            data = self.socket.recv(65536)
            expect(data, "ended, wanted", words, "after", self.data)
            self.data += data.decode()
        data, self.data = self.data, ""
        return data

    def confirm(self, alice):
        """Answers the server's pings until it has confirmed all that alice has caused so far."""
        answer = f"<iq from='{GATEWAY}' to='{DOMAIN}' type='result' id='presenced-delivery'/>"
        self.send(answer)  # an earlier read may have taken a ping
        alice.message(f"fence@{GATEWAY}", "the fence")
        data = self.until("the fence")
        while "<ping" not in data.partition("the fence")[2]:
            if "<ping" in data:
                self.send(answer)
            data = "the fence" + self.until("<ping")
        self.send(answer)

    def connected(self):
        self.data = self.until("<handshake/>").partition("<handshake/>")[2]
        return self

    def ask(self, sender, payload):
        self.send(f"<iq from='{sender}' to='{BARE}' id='q' type='get'>{payload}</iq>")
        return self.until("id='q'", f"to='{sender}'")


def configured():
    nodes = cluster().nodes
    nodes[0].ctl("setting", "set", f"component.{GATEWAY}", "--password-stdin", stdin=SECRET + "\n")
    return nodes


def component(node):
    def try_it():
        try:
            return Component(node).connected()
        except AssertionError:  # the node has not heard of the setting yet
            return None
    return wait_for("a component", try_it)
