# SPDX-License-Identifier: Apache-2.0
"""The example company after docs/deploy/peering.md: hq and eu share one domain, t4 serves
the people of eu, everybody has a phone, and karl of t2 has moved to eu."""

import socket

from cases import expect, wait_for
from company.company_machine import LIMIT_S
from company.company_site import EU_PUBLIC_ADDRESS, PUBLIC_ADDRESS, a_record, host
from company.deployment import DOMAIN, GUIDE, STAFF_DOMAIN, TELEPHONY, Company, token_in
from login.client_login import Login, RemoteLogin
from tools.manual import adapted, blocks, commands, haproxy_blocks
from web import web_client

PAGE = "deploy/peering.md#"
STEPS = PAGE + "Telephony clusters"
EDGE, EU_EDGE = f"edge.{DOMAIN}", f"edge-eu.{DOMAIN}"


class Endpoint:
    """A host of the company, for the clients that expect a Server."""

    domain = STAFF_DOMAIN

    def __init__(self, company, address):
        self.address, self.pki = address, company.site.pki

    def connect(self, port, limit_s):
        return socket.create_connection((self.address, port), limit_s)


class TwoClusters(Company):
    def __init__(self, *parts):
        super().__init__("ils", "edge", *parts)

    def domains_by_home(self):
        return super().domains_by_home() | {"eu1": STAFF_DOMAIN}

    def login(self, person, edge=None):
        """A client that logs in as Jabber does."""
        credentials = person.user_id, person.password, self.site.ca
        login = RemoteLogin(edge, DOMAIN, *credentials) if edge else Login(*credentials)
        login.client = {"client_id": web_client.CLIENT_ID,
                        "redirect_uri": web_client.url(host("im1"))}
        return login

    def telephony_of(self, person):
        return self["t4" if person.home == "eu1" else person.home]

    def install(self):
        super().install()
        self.install_eu()
        self.install_t4()
        self.connect_telephony()
        if "partner" in self.parts:
            self.follow(commands(PAGE + "Federation"))
        self.extend_edge()
        self.site.publish(self.records("eu1"))
        for name in ("im1", "eu1"):
            self.wait_checks(name, "peers", "users", "telephony", "phone", "federation", "edge")
        self.follow(commands(STEPS, 5))
        self.follow(blocks(PAGE + "Move a user")[0])

    def install_eu(self):
        self.certify("eu1", STAFF_DOMAIN, EU_EDGE, f"conference.{DOMAIN}")
        *install, connect = commands(PAGE + "Install and connect")
        self.follow(adapted([connect], {"TOKEN": token_in(self.follow(install))}))
        self.follow(commands(PAGE + "Sync everybody"))

    def install_t4(self):
        self.certify("t4")
        lines = commands(GUIDE + "Before you start") + commands(TELEPHONY)
        self.follow(adapted(
            [line for line in lines if "add imp-subscriber" not in line[1]],
            {"t1": "t4", "Boston": "Dublin", "ou=people": "ou=eu", "im1": "eu1",
             "--im-secondary imp-subscriber": ""}))
        self.follow(adapted(blocks("deploy/ils.md#Set up a network")[1], {"t2": "t4"}))
        self.telephony.append("t4")
        self.wait_ils()
        wait_for("t4 at hq", lambda: self["im1"].ctl("telephony", "sync", "t1")
                 and "t4" in self["im1"].ctl("telephony", "list").stdout, LIMIT_S)

    def connect_telephony(self):
        self.follow(commands(STEPS, 2))
        for name in self.telephony:
            self.follow(adapted(commands(STEPS, 3), {"t1": name}))
            lines = adapted(commands(STEPS, 4), {"t4": name})
            for line in lines if name == "t4" else reversed(lines):
                output = self.follow([line])
                expect("is set up on both clusters" in output, line, output)
            self[name].ctl("bulk", "update", "--all", "--publish-phone-presence")
        for name in ("heidi", "karl", "mona", "grace"):
            person = self.people[name]
            self.telephony_of(person).ctl(
                "line", "add", person.user_id[1:], "--user", person.user_id)

    def extend_edge(self):
        self.follow(commands(PAGE + "Remote access"))
        front, sections = haproxy_blocks(PAGE + "Remote access")
        last = "    default_backend"
        config = self.example("haproxy.cfg").replace(last, front + last) + sections
        self.edge.close()
        self.edge = self.site.start_haproxy("edge", config, PUBLIC_ADDRESS, 8443)
        for server in self.site.zones:
            self.site.publish([a_record(EU_EDGE, EU_PUBLIC_ADDRESS)], server)
