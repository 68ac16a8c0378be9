# SPDX-License-Identifier: Apache-2.0
"""The deployment of the scenario ldap_walk: a central cluster, its peer and a telephony cluster
on one directory server, and a client for each enabled account."""

import contextlib

from admin.jobs import document
from cases import expect
from login import tokens
from peering.peers import RelayedServer, peer, wait_drained
from server import PASSWORD
from telephony.provisioning import Telephony, add_app_user
from users.identity_model import HOMES, LOCAL_ADMINS, PEER_OF, TELEPHONY
from wire import CLIENT, MAM, Wire

LIMIT_S = 30


class Client(Wire):
    """Its messages wait while its priority is negative (RFC 6121, 8.5.2.1.1)."""

    def __init__(self, node):
        super().__init__(node, is_direct=True, limit_s=LIMIT_S)
        self.chats, self.bounces = [], []  # labels

    def next(self, limit_s=LIMIT_S):
        element = super().next(LIMIT_S)
        if element.tag == CLIENT + "message" and element.get("type") == "chat":
            self.chats.append(element.findtext(CLIENT + "body"))
        elif element.tag == CLIENT + "message" and element.get("type") == "error":
            self.bounces.append(element.get("id"))
        return element

    def log_in(self, mechanism, message, may_be_down=False):
        """Returns the name of the account that has opened, or None."""
        self.open()
        self.features()
        result = tokens.authenticate(self, mechanism, message)
        expect(may_be_down or result != "temporary-auth-failure", mechanism, result)
        if result != "success":
            return None
        self.open()
        self.features()
        return self.bind().partition("@")[0]

    def set_priority(self, priority):
        self.send(f"<presence><priority>{priority}</priority></presence>")
        self.until(lambda e: e.tag == CLIENT + "presence" and e.get("from") == self.jid)

    def labels(self):
        return {message.findtext(CLIENT + "body") for _, message in self.archive()}

    def room_archive(self, room):
        """The labels in a room's archive; None if the room refuses."""
        labels = set()

        def is_answer(element):
            if element.find(MAM + "result") is not None:
                labels.add(element.findtext(f".//{CLIENT}body"))
            return element.get("id") == "room"

        page = "<set xmlns='http://jabber.org/protocol/rsm'><max>100</max></set>"
        query = f"<query xmlns='{MAM[1:-1]}'>{page}</query>"
        self.send(f"<iq type='set' id='room' to='{room}'>{query}</iq>")
        return labels if self.until(is_answer).get("type") == "result" else None


def plain(name, password):
    return "PLAIN", f"\0{name}\0{password}"


class Site(contextlib.ExitStack):
    def start(self, directory_kind):
        def started(server):
            return self.enter_context(contextlib.closing(server)).start()

        settings = {"deletion.grace_days": "0"}  # in the model, a removal is final
        n1 = started(RelayedServer(settings=settings))
        p1 = started(RelayedServer(name="p1", pki=n1.pki, settings=settings))
        t1 = started(Telephony(pki=n1.pki, settings=settings))
        self.nodes = {"n1": n1, "p1": p1, TELEPHONY: t1}
        self.directory = started(directory_kind(n1.pki))
        self.clients = {}  # account: (client, the account's epoch at the login)
        self.callback(lambda: [self.nodes[cluster].relay.heal() for cluster in PEER_OF])
        self.directory.attach(t1, None)
        for name, cluster in HOMES.items():
            options = ("--sync-groups", "--shared-contact-groups", "--enterprise-groups")
            self.directory.attach(self.nodes[cluster], name, *options)
        for node in self.nodes.values():
            node.ctl("ldapauth", "update", "--enabled")
            node.ctl("setting", "set", "auth.trusted_networks", "127.0.0.0/8")
        tokens.enable(t1)
        add_app_user(t1, "axl", "axl-read-only")
        for cluster, name in LOCAL_ADMINS.items():
            self.connect_central(self.nodes[cluster], t1, name)
        peer(n1, p1)
        return self

    @staticmethod
    def connect_central(node, t1, admin):
        node.ctl("user", "add", admin, "--password-stdin", stdin="Secret-0-word")
        node.ctl("user", "role", admin, "admin")
        node.ctl(
            *("telephony", "add", t1.name, "--address", t1.address, "--axl-user", "axl"),
            *("--axl-password-stdin", "--ca-certificate", node.pki / "ca.pem"),
            stdin=PASSWORD.format("axl"),
        )
        node.ctl("telephony", "sync", t1.name)
        tokens.wait_for_keys(node)

    def client(self, account):
        return self.clients[account][0]

    def try_login(self, cluster, exchange, may_be_down=False):
        """The name of the account that opens, or None."""
        client = Client(self.nodes[cluster])
        name = client.log_in(*exchange, may_be_down)
        client.leave()
        return name

    def unblock(self, cluster, name):
        """Keeps refused logins from adding up to a delay."""
        self.nodes[cluster].ctl("login", "unblock", name)

    def sync(self, cluster, directory):
        job = document(self.nodes[cluster], "ldap", "sync", directory, "--confirm-disable")
        expect(job["state"] == "succeeded", job)
        return job

    def names(self, cluster):
        """{LDAP ID: the local part of the account's address}"""
        users = document(self.nodes[cluster], "user", "list", "--entry")["objects"]
        return {user["ldapId"]: user["address"].partition("@")[0] for user in users}

    def team_names(self, cluster):
        """{LDAP ID of a group: the name of its team}"""
        teams = document(self.nodes[cluster], "team", "list").get("teams", [])
        return {g["ldapId"]: team["team"] for team in teams for g in team.get("ldapGroups", [])}

    def drain_links(self, is_cut):
        """What arrives at one cluster may queue a bounce for the other."""
        for cluster in (*PEER_OF, "n1"):
            if not is_cut[cluster]:
                wait_drained(self.nodes[PEER_OF[cluster]], 4 * LIMIT_S)
