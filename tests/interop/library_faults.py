#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The libraries' own faults in tested-clients.md, shown against Prosody.
If a case fails with a newer library, remove its note and its workaround."""

import contextlib
import json
import os
import pathlib
import signal
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from company.company_site import ADDRESSES, Site, a_record
from company.company_staff import Person
from company.deployment import PARTNER_DOMAIN as DOMAIN
from company.stock_client import StockClient
from peering.federated import Prosody
from tools.haproxy import make_bundle

HOST_META = {"links": [{"rel": "urn:xmpp:alt-connections:xbosh",
                        "href": f"https://{DOMAIN}/http-bind"}]}


class ProxiedProsody(contextlib.ExitStack):
    """Prosody behind HAProxy, whose end cuts the clients' connections."""

    def __enter__(self):
        self.site, address = Site(self), ADDRESSES["partner"]
        self.prosody = self.site.keep(Prosody(DOMAIN, self.site.pki))
        self.prosody.address = address
        self.site.publish([a_record(DOMAIN, address),
                           f"_xmpp-client._tcp.{DOMAIN}. 300 IN SRV 10 10 15222 {DOMAIN}."])
        with self.site.machine("partner").entered():
            self.prosody.start(f"{ADDRESSES['dns']}:53", ["pat"],
                               modules=("smacks", "bosh", "websocket"))
        self.site.machine("you").environment["WITHOUT_WORKAROUNDS"] = "1"
        self.start_proxy()
        return self

    def start_proxy(self):
        self.proxy = self.site.start_haproxy("partner", f"""
defaults
    timeout connect 3s
    timeout client 2m
    timeout server 2m
listen xmpp
    bind :15222
    server prosody {self.prosody.address}:5222
listen web
    mode http
    bind :443 ssl crt {make_bundle(self.site.pki, "web", f"DNS:{DOMAIN}")}
    acl meta path_end host-meta.json
    http-request return content-type application/json string '{json.dumps(HOST_META)}' if meta
    server prosody 127.0.0.1:5280
""", self.prosody.address, 443)

    def client(self, library):
        client = StockClient(library, self.site.machine("you"), Person("pat", DOMAIN), DOMAIN)
        self.site.keep(client).wait("online")
        return client

    def interrupt(self, client):
        """Returns the seconds until the client has resumed."""
        mark, began = len(client.events), time.monotonic()
        self.proxy.process.kill()
        self.proxy.close()
        self.start_proxy()
        client.wait("resumed", since=mark)
        return time.monotonic() - began


def echo(client, body):
    client.send(client.jid, body)
    client.wait_message(client.address, body)


@case
def xmppjs_gets_a_message_twice():
    with ProxiedProsody() as server:
        client = server.client("xmpp.js")
        echo(client, "stream management is on")
        client.command("ping")
        client.wait("pong")
        echo(client, "before")
        client.wait("acked", "before")
        server.interrupt(client)
        echo(client, "after")
        expect(len(client.found("message", client.address, "chat", "before")) == 2, client.events)


@case
def stanza_waits_longer_before_each_resumption():
    with ProxiedProsody() as server:
        client = server.client("stanza")
        for delay_s in (2, 4, 8, 16):
            echo(client, str(delay_s))
            expect(server.interrupt(client) >= delay_s, client.events)


@case
def stanza_stays_offline_after_writing_to_a_closing_socket():
    with ProxiedProsody() as server:
        client = server.client("stanza")
        echo(client, "before")
        time.sleep(1)  # so that nothing is in flight
        client.process.send_signal(signal.SIGSTOP)  # it then reads the end and the command together
        os.waitid(os.P_PID, client.process.pid, os.WSTOPPED)
        server.proxy.close()
        server.start_proxy()
        client.send(client.jid, "too late")
        client.process.send_signal(signal.SIGCONT)
        wait_for("the failed write", lambda: "Socket closed" in client.log.read_text())
        time.sleep(10)
        expect(not client.found("offline") and not client.has_ended, client.events)


@case
def strophe_retries_a_dead_bosh_server():
    with ProxiedProsody() as server:
        client = server.client("strophe-bosh")
        echo(client, "before")
        server.proxy.close()
        time.sleep(40)
        expect(client.is_online and not client.has_ended, client.events)


if __name__ == "__main__":
    sys.exit(cases.main())
