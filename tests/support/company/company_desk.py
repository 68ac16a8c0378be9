# SPDX-License-Identifier: Apache-2.0
"""A trading desk in the example company: people who chat and share files while days pass, and a
model of all that they and the auditor must see."""

import collections
import contextlib
import itertools
import random
import threading

from cases import wait_for
from company.company_clusters import Endpoint
from company.company_machine import LIMIT_S
from company.company_staff import SUFFIX
from company.deployment import DOMAIN, STAFF_DOMAIN
from faults.node_time import pass_time
from messages import inbox, uploads
from messages.archive_query import query, texts
from telephony.provisioning import ctl_json
from users import slapd
from wire import CLIENT, Ended, Wire

PEOPLE, TRADERS, SUPPORT = ("erin", "ivan", "judy", "uma"), ("erin", "ivan"), ("judy", "uma")
ROOM = f"desk@conference.{DOMAIN}"
SETTINGS = {"archive.days": 365, "compliance.days": 2557, "upload.keep_days": 365,
            "audit.retention": "365d", "deletion.grace_days": 7}
DAY_S = 86400
ROSTER = "{jabber:iq:roster}"


def history(wire, room=None):
    bodies, after = [], ""
    while True:
        page = query(wire, room, paging=f"<max>100</max>{after}")
        bodies += filter(None, texts(page))
        if page.is_complete or not page.last:
            return bodies
        after = f"<after>{page.last}</after>"


class Desk:
    def __init__(self, company, seed):
        self.company, self.random = company, random.Random(seed)
        self.nodes = [company[name] for name in company.central]
        self.admin, self.numbers = self.nodes[0], itertools.count()
        # By person or room. A message is doubtful if its sender got no answer.
        self.accepted, self.doubtful = collections.defaultdict(set), collections.defaultdict(set)
        self.files, self.audited = {}, set()
        for node in self.nodes:
            node.give_clock()
            node.stop()
            company.bring_back(node.name)
        self.set_up()
        for one, other in itertools.combinations(PEOPLE, 2):
            self.talk(one, other)
        self.first_view = self.view()

    def address(self, name):
        return self.company.people[name].address

    def set_up(self):
        """Ivan's retention falls to one day if he loses the LDAP group."""
        ctl = self.admin.ctl
        with self.company["ldap1"].entered():
            self.company.directory.add(slapd.entry(
                f"cn=Traders,ou=groups,{SUFFIX}", objectClass="groupOfNames", cn="Traders",
                member=[self.company.people[name].dn for name in TRADERS]))
        ctl("setting", "set", "compliance.record_all", "true")
        ctl("setting", "set", "upload.keep_days", 1, "--yes")
        ctl("ldapfilter", "add", "typo", "--filter", "(objectClass=inetOrgPersn)")
        ctl("setting", "set", "deletion.grace_days", 0, "--yes")
        self.save_configuration("old.yaml")
        ctl("ldap", "update", "corporate", "--sync-groups", "--enterprise-groups",
            "--group-search-base", f"ou=groups,{SUFFIX}")
        ctl("ldap", "sync", "corporate")
        for name, value in SETTINGS.items():
            ctl("setting", "set", name, value, "--yes")
        ctl("team", "join", "Support", *map(self.address, SUPPORT))
        ctl("team", "join", "Interns", self.address("ivan"))
        ctl("archive", "keep", 2555, "@Traders")
        ctl("archive", "keep", 1, "@Interns", "--yes")
        ctl("room", "add", ROOM, "alice", "--members-only", "--team", "Traders",
            "--team", "Support")
        ctl("contact-group", "assign", "Traders", self.address("uma"))
        for other in ("erin", "ivan", "uma"):
            ctl("user", "link", self.address("judy"), self.address(other))
        self.save_configuration("current.yaml")

    def save_configuration(self, name):
        (self.admin.folder / name).write_text(self.admin.ctl("config", "export").stdout)

    def pass_days(self, days):
        for _ in range(days):
            pass_time(self.nodes, DAY_S)
            self.company.wait_healthy(*self.company.central)

    # ---- What people do

    @contextlib.contextmanager
    def session(self, name):
        """At the first node that does not redirect the person."""
        for node in self.nodes:
            wire = Wire(Endpoint(self.company, node.address), True, STAFF_DOMAIN)
            with contextlib.closing(wire.socket):
                try:
                    wire.login(name)
                    wire.bind()
                except (AssertionError, Ended):
                    if node is self.nodes[-1]:
                        raise
                    continue
                yield wire
                wire.leave()
                return

    def send(self, wire, to, archives):
        """A room answers each message. In a chat, a later message to nobody gets the answer."""
        body = f"text-{next(self.numbers)}-end"
        for archive in archives:
            self.doubtful[archive].add(body)
        kind = "groupchat" if to == ROOM else "chat"
        wire.send(f"<message to='{to}' type='{kind}' id='{body}'><body>{body}</body></message>")
        if to == ROOM:
            answers = [wire.until(lambda element: element.get("id") == body)]
        else:
            answers, later = [], wire.message(f"nobody@{STAFF_DOMAIN}", "later")
            wire.until(lambda element: answers.append(element) or element.get("id") == later)
        errors = [element for element in answers
                  if element.get("id") == body and element.get("type") == "error"]
        for archive in archives:
            self.doubtful[archive].remove(body)
            if not errors:
                self.accepted[archive].add(body)

    def talk(self, name, other):
        with self.company["you"].entered(), self.session(name) as wire:
            self.send(wire, self.address(other), (name, other))
            wire.send(f"<presence to='{ROOM}/{name}'><x xmlns='http://jabber.org/protocol/muc'>"
                      "<history maxstanzas='0'/></x></presence>")
            own = wire.until(lambda e: e.tag == CLIENT + "presence"
                             and e.get("from") == f"{ROOM}/{name}")
            if own.get("type") is None and own.find(".//*[@code='201']") is None:
                self.send(wire, ROOM, [ROOM])
            if len(self.files) < len(PEOPLE) or self.random.random() < 0.1:
                data = self.random.randbytes(100)
                self.files[uploads.upload(wire.server, wire, data, DOMAIN)] = data

    def receive(self, name):
        with self.company["you"].entered(), self.session(name) as wire:
            wire.send("<presence/>")
            body = f"last-{next(self.numbers)}"
            wire.message(self.address(name), body)
            wire.wait_message(body)

    @contextlib.contextmanager
    def chatting(self):
        """Meanwhile a mistake may keep people from logging in or from sending."""
        is_over = threading.Event()

        def chat():
            while not is_over.wait(0.2):
                with contextlib.suppress(AssertionError, Ended, OSError):
                    self.talk(*self.random.sample(PEOPLE, 2))

        thread = threading.Thread(target=chat)
        thread.start()
        try:
            yield
        finally:
            is_over.set()
            thread.join()

    # ---- What people see

    def view(self):
        """All that chatting does not change."""
        seen = {}
        for name in PEOPLE:
            with self.company["you"].entered(), self.session(name) as wire:
                items = wire.ask("<query xmlns='jabber:iq:roster'/>").iter(ROSTER + "item")
                seen[name, "contacts"] = sorted(
                    (item.get("jid"), item.get("subscription"), sorted(item.itertext()))
                    for item in items)
                seen[name, "conversations"] = sorted(inbox.unread(wire))
            entry = ctl_json(self.admin, "user", "show", "--entry", self.address(name))
            seen[name, "account"] = entry["uuid"]
        seen["teams"] = self.admin.ctl("team", "list").stdout
        return seen

    def recorded(self):
        return self.admin.ctl("compliance", "search", "--limit", 10000, "-o", "json").stdout

    def audit_records(self):
        records = ctl_json(self.admin, "audit", "--limit", 10000)["records"]
        return {record["name"] for record in records}

    def problems(self):
        for key, value in self.view().items():
            if value != self.first_view[key]:
                yield key, value, "was", self.first_view[key]
        for name in PEOPLE:
            with self.company["you"].entered(), self.session(name) as wire:
                archives = {name: history(wire), ROOM: history(wire, ROOM)}
            for owner, bodies in archives.items():
                wrong = (set(bodies) - self.doubtful[owner]) ^ self.accepted[owner]
                if wrong or len(set(bodies)) < len(bodies):
                    yield name, "is wrong about", owner, sorted(wrong)[:9], len(bodies)
        recorded = self.recorded()
        for body in set().union(*self.accepted.values()):
            if body not in recorded:
                yield "the auditor lacks", body
        if lost := self.audited - self.audit_records():
            yield "the audit trail lacks", len(lost)

    def expect_whole(self):
        """The nodes apply a correction a moment apart."""
        try:
            wait_for("everything", lambda: not list(self.problems()), LIMIT_S / 4)
        except AssertionError as error:
            error.add_note(str(list(self.problems())[:6]))
            raise
        with self.company["you"].entered():
            for node in self.nodes:
                uploads.expect_downloads(Endpoint(self.company, node.address), self.files)
