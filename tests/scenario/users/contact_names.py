#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The names that an LDAP sync gives to many contacts, as clients see them."""

import contextlib
import pathlib
import sys
from collections.abc import Iterator
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from admin.jobs import add_directory, document, ended
from cases import case, expect
from portable import scram
from server import DOMAIN, PASSWORD, Cluster
from sip.sip_site import metric
from users.slapd import Slapd, person, person_dn
from wire import SM, Wire

ROSTER = "{jabber:iq:roster}"
CONTACTS = [f"c{number:02}" for number in range(20)]
WATCHERS = ["ann", "ben", "cat", *(f"w{number}" for number in range(47))]
NICKNAMES = {"c07": "Seven"}


class Client(Wire):
    """Keeps the names in the roster from what the server sends."""

    def __init__(self, server: Any, user: str) -> None:
        super().__init__(server, is_direct=True)
        self.names: dict[str, str] = {}
        self.pushed: list[str] = []
        self.version = ""
        self.login(user)
        self.bind()
        self.enable()
        self.ask("<query xmlns='jabber:iq:roster' ver=''/>")

    def answer(self, element: Any) -> None:
        super().answer(element)
        query = element.find(ROSTER + "query")
        if query is None:
            return
        self.version = query.get("ver")
        for item in query:
            contact = item.get("jid").partition("@")[0]
            self.names[contact] = item.get("name", "")
            if element.get("type") == "set":
                self.pushed.append(contact)

    def sees(self, title: str) -> None:
        try:
            while self.names != {name: f"{title} {name}" for name in CONTACTS} | NICKNAMES:
                self.answer(self.next())
        except TimeoutError:
            expect(False, self.jid, "has", self.names)

    def resume_at(self, server: Any) -> None:
        jid, sm_id, received = self.jid, self.sm_id, self.received
        super().__init__(server, is_direct=True)
        self.login(jid.partition("@")[0])
        self.jid = jid
        expect(self.resume(sm_id, received).tag == SM + "resumed")

    def is_current(self, version: str) -> bool:
        return len(self.ask(f"<query xmlns='jabber:iq:roster' ver='{version}'/>")) == 0


@contextlib.contextmanager
def site() -> Iterator[tuple[Any, Any]]:
    """Three nodes. Every watcher has all contacts, and no sync has named them yet."""
    items = "".join(
        f"<item jid='{name}@{DOMAIN}' name='{NICKNAMES.get(name, '')}' subscription='to'/>"
        for name in CONTACTS
    )
    roster = f"<query xmlns='jabber:iq:roster'>{items}</query>"
    users = "".join(
        f"<user name='{name}'>{scram(PASSWORD.format(name)) * (name not in CONTACTS)}"
        f"{roster * (name in WATCHERS)}</user>"
        for name in (*WATCHERS, *CONTACTS, "dan")
    )
    with contextlib.ExitStack() as stack:
        cluster = stack.enter_context(contextlib.closing(Cluster(3)))
        cluster.wait_well()
        first = cluster.nodes[0]
        file = first.folder / "users.xml"
        file.write_text(f"<host xmlns='urn:xmpp:pie:0' jid='{DOMAIN}'>{users}</host>")
        first.ctl("user", "import", file)
        entries = [person(name, f"{name}@{DOMAIN}") for name in CONTACTS]
        slapd = stack.enter_context(contextlib.closing(Slapd(entries, first.pki))).start()
        add_directory(first, "staff", slapd)
        yield cluster, slapd


def rename(node: Any, slapd: Any, title: str, contacts: list[str] = CONTACTS) -> None:
    for name in contacts:
        slapd.replace(person_dn(name), displayName=f"{title} {name}")
    others = {"unchanged": len(CONTACTS) - len(contacts)} if contacts != CONTACTS else {}
    ended(document(node, "ldap", "sync", "staff"), updated=len(contacts), **others)


@case
def online_and_offline_clients_get_the_names() -> None:
    with site() as (cluster, slapd):
        first, second, third = cluster.nodes
        ann, ben, cat = Client(first, "ann"), Client(second, "ben"), Client(third, "cat")
        cat.leave()
        before = metric(first, "store_written_rows_total")
        rename(first, slapd, "Dr")
        rows = metric(first, "store_written_rows_total") - before
        expect(rows < len(WATCHERS) * len(CONTACTS), "rosters were written:", rows)
        for client in (ann, ben):
            client.sees("Dr")
            expect(client.is_current(client.version), client.version)
            expect(sorted(client.pushed) == [c for c in CONTACTS if c not in NICKNAMES])
        again = Client(third, "cat")
        again.sees("Dr")
        expect(not again.is_current(cat.version), "the version from before the sync is current")


@case
def a_few_names_leave_other_versions_alone() -> None:
    with site() as (cluster, slapd):
        first = cluster.nodes[0]
        rename(first, slapd, "Dr")
        ann, dan = Client(first, "ann"), Client(first, "dan")
        rename(first, slapd, "Prof", CONTACTS[:2])
        while len(ann.pushed) < 2:
            ann.answer(ann.next())
        expect([ann.names[name] for name in CONTACTS[:2]] == ["Prof c00", "Prof c01"], ann.names)
        expect(dan.is_current(dan.version))


@case
def a_wall_hides_the_name() -> None:
    with site() as (cluster, slapd):
        first = cluster.nodes[0]
        dan = Client(first, "dan")
        for name in CONTACTS[:2]:
            dan.ask(f"<query xmlns='jabber:iq:roster'><item jid='{name}@{DOMAIN}'/></query>", "set")
        first.ctl("team", "join", "traders", "dan")
        first.ctl("team", "join", "analysts", "c00")
        first.ctl("wall", "add", "research", "traders", "analysts", "--yes")
        rename(first, slapd, "Dr")
        while dan.pushed.count("c00") < 2 or dan.pushed.count("c01") < 2:
            dan.answer(dan.next())
        expect(dan.names == {"c00": "", "c01": "Dr c01"}, dan.names)


@case
def a_resumed_client_gets_the_names_after_a_failover() -> None:
    with site() as (cluster, slapd):
        leader, (lost, other) = cluster.leader(), cluster.followers()
        ann, ben = Client(lost, "ann"), Client(lost, "ben")
        rename(leader, slapd, "Dr")  # neither client reads these pushes
        lost.kill()
        ann.resume_at(other)
        ann.sees("Dr")
        rename(leader, slapd, "Prof")
        ben.resume_at(other)
        for client in (ann, ben):
            client.sees("Prof")


if __name__ == "__main__":
    sys.exit(cases.main())
