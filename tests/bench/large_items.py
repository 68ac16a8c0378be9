#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures other users' message latency while three nodes work on something large.

    group      an LDAP group that is a shared contact group: created, changed, deleted; a login
    contacts   a user with many contacts: login, presence changes, removal
    archive    the rename and the erasure of a user with many archived messages
    convert    all users of a large cluster move to another domain

Each row has the time that the operation took, and the p99 and maximum latency of messages that
uninvolved users exchange between nodes meanwhile. Latency counts from a message's scheduled time.
A row fails if a message is lost, or if the maximum exceeds --stall-ms.
"""
import argparse
import contextlib
import json
import os
import shutil
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from types import SimpleNamespace

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import bystanders
import machine
from accounts import DOMAIN, PASSWORD
from admin.jobs import add_directory, document
from cases import expect, wait_for
from load_run import Load
from nodes import Nodes
from server import ROOT
from sip.sip_site import metric
from users.slapd import GROUPS, SUFFIX, Slapd, group, person, person_dn
from wire import CLIENT, Wire, signed_in

PARTS = ("group", "contacts", "archive", "convert")
RELEASE_BUILD = ROOT / "build" / "release"
LIMIT_S = 1500
FILL_BATCH = 200
SHARED_MAX = 1000  # members; the default of --group-presence-max
ROSTER_QUERY = "{jabber:iq:roster}query"
PARTNERS = [f"partner{n}" for n in range(10)]  # of the user with the large archive
ARCHIVED, POPULAR, FIRST_MEMBER = "u0", "u1", 2


def fill_conversation(node, partner, count):
    """The receiver only counts end tags."""
    sender = Wire(node, is_direct=True, limit_s=60)
    sender.login(ARCHIVED, PASSWORD)
    sender.bind()
    receiver = signed_in(node, partner)
    receiver.socket.settimeout(60)
    stanza = f"<message to='{partner}@{DOMAIN}' type='chat'><body>{'x' * 100}</body></message>"
    sent, received, tail = 0, 0, b""
    while received < count:
        if sent < count and sent - received <= FILL_BATCH:
            batch = min(FILL_BATCH, count - sent)
            sender.send(stanza * batch)
            sent += batch
            continue
        data = receiver.socket.recv(65536)
        expect(data, "the receiver's connection ended after", received, "messages")
        received += (tail + data).count(b"</body>")
        tail = (tail + data)[1 - len(b"</body>"):]
    sender.leave()
    receiver.cut()


def fill_archive(node, count):
    """Several conversations at once, because one session receives only 6,000 messages a second."""
    node.add_users(*PARTNERS)
    with ThreadPoolExecutor(len(PARTNERS)) as pool:
        list(pool.map(lambda name: fill_conversation(node, name, count // len(PARTNERS)), PARTNERS))


class Site(Nodes):
    """The archive is filled while the first node is alone, which takes a third of the CPU time."""

    def __init__(self, options, folder):
        self.sizes, self.rows = options, []

        def make_load(nodes):
            place = SimpleNamespace(folder=folder, build=RELEASE_BUILD, users=0,
                                    ca=nodes.nodes[0].pki / "ca.pem")
            return Load(place, machine.CORES)
        # The group has its own users, because a sync deletes their local passwords.
        self.first_synced = FIRST_MEMBER + max(
            options.contacts if "contacts" in options.part else 0,
            options.users if "convert" in options.part else 0)
        users = self.first_synced + (options.members + 1 if "group" in options.part else 0)
        super().__init__(3, make_load, users)

    def begin(self, *arguments):
        super().begin(*arguments)
        self.nodes[0].add_users(*bystanders.USERS)
        if "archive" in self.sizes.part:
            fill_archive(self.nodes[0], self.sizes.messages)

    @contextlib.contextmanager
    def measured(self, name):
        """Adds a row for the block and the second after it."""
        with bystanders.watching(self.nodes) as row:
            cpu, begun = self.cpu_us(), time.monotonic()
            yield
            took = time.monotonic() - begun
        row.update(name=name, took_s=took, cpu_s=(self.cpu_us() - cpu) / 1e6)
        lost = row["lost"]
        row["is_ok"] = not lost and row["max_ms"] <= self.sizes.stall_ms
        self.rows.append(row)
        print(f"{'ok' if row['is_ok'] else 'not ok'} {len(self.rows)} - {name}: {took:.2f} s, "
              f"{row['cpu_s']:.1f} s of CPU; others' p99 {row['p99_ms']:.1f} ms, max "
              f"{row['max_ms']:.1f} ms, {lost} lost", flush=True)

    @contextlib.contextmanager
    def online(self, count, **more):
        """So many users are logged in, with roster and presence."""
        go, phase = (self.load.place.folder / name for name in ("go", "phase"))
        go.unlink(missing_ok=True)
        phase.unlink(missing_ok=True)
        options = {"first": FIRST_MEMBER, "users": count, "rate": 1, "seconds": 1, "warmup": 0,
                   "go-file": go, "phase-file": phase, **more}
        with ThreadPoolExecutor(1) as pool:
            holder = pool.submit(self.load.run, self, "refuge", options, LIMIT_S)
            try:
                wait_for("logins", lambda: holder.done() or
                         (phase.exists() and "ready" in phase.read_text()), LIMIT_S)
                if holder.done():
                    expect(False, "clients failed:", holder.result()["trouble"])
                yield
            finally:
                go.touch()
        expect(holder.result()["code"] == 0, "clients failed:", holder.result()["trouble"])

    def log_in(self, user, contacts, online):
        """Returns when the client has its roster and the presence of its online contacts."""
        wire = Wire(self.nodes[1], is_direct=True, limit_s=60)
        wire.login(user, PASSWORD)
        wire.bind()
        items = wire.ask("<query xmlns='jabber:iq:roster'/>")[0]
        expect(len(items) == contacts, user, "has", len(items), "contacts, not", contacts)
        wire.send("<presence/>")
        seen = set()
        while len(seen) < online:
            seen.add(wire.until(lambda e: e.tag == CLIENT + "presence" and
                                e.get("from") != wire.jid, 60).get("from"))
        return wire

    def job(self, *arguments):
        node = self.nodes[0]
        name = node.ctl(*arguments, "--no-wait").stdout.strip()
        while (job := document(node, "job", "show", name))["state"] in ("queued", "running"):
            time.sleep(0.1)
        expect(job["state"] == "succeeded" and not job.get("failed") and not job.get("warnings"),
               str(job)[:1000])


def await_pushes(wire, count):
    for _ in range(count):
        wire.until(lambda e: e.get("type") == "set" and e.find(ROSTER_QUERY) is not None, LIMIT_S)


def part_group(site):
    """Each time ends when a connected member has all its roster pushes. A group above SHARED_MAX
    is in no contact list until that member adds it."""
    size = site.sizes.members
    is_shared = size <= SHARED_MAX
    online = min(site.sizes.online, size - 2)
    names = [f"u{site.first_synced + n}" for n in range(size + 1)]
    slapd = Slapd([person(name, userPassword=PASSWORD) for name in names],
                  site.nodes[0].pki).start()
    try:
        add_directory(site.nodes[0], "staff", slapd, "--sync-groups", "--shared-contact-groups",
                      base=SUFFIX)
        site.job("ldap", "sync", "staff")
        site.nodes[0].ctl("ldapauth", "update", "--enabled")
        with site.online(online, first=site.first_synced, mechanism="PLAIN"):
            member = Wire(site.nodes[2], is_direct=True, limit_s=60)
            member.login(names[size - 2], PASSWORD)
            member.bind()
            member.ask("<query xmlns='jabber:iq:roster'/>")
            slapd.add(group("Everyone", *names[:size]))
            with site.measured(f"create a shared group of {size}, {online} online"):
                site.job("ldap", "sync", "staff")
                await_pushes(member, size - 1 if is_shared else 0)
            if not is_shared:
                with site.measured("a member adds the group"):
                    site.nodes[0].ctl("contact-group", "assign", "Everyone", names[size - 2])
                    await_pushes(member, size - 1)
                site.nodes[1].ctl("contact-group", "assign", "Everyone", names[size - 1])
            with site.measured("a member logs in"):
                site.log_in(names[size - 1], size - 1, online if is_shared else 0).leave()
            slapd.replace(f"cn=Everyone,{GROUPS}",
                          member=[person_dn(name) for name in [*names[:size - 1], names[size]]])
            with site.measured("replace one member"):
                site.job("ldap", "sync", "staff")
                await_pushes(member, 2)
            slapd.delete(f"cn=Everyone,{GROUPS}")
            with site.measured("delete the group"):
                site.job("ldap", "sync", "staff", "--confirm-disable")
                await_pushes(member, size - 1)
            member.leave()
            site.log_in(names[size], 0, 0).leave()
    finally:
        slapd.close()


def part_contacts(site):
    count = site.sizes.contacts
    table = site.load.place.folder / "contacts.csv"
    table.write_text("".join(f"{one},{DOMAIN},{other},{DOMAIN},,Contacts\n"
                             for n in range(FIRST_MEMBER, FIRST_MEMBER + count)
                             for one, other in ((POPULAR, f"u{n}"), (f"u{n}", POPULAR))))
    site.job("bulk", "import-contacts", table)
    with site.online(count):
        with site.measured(f"a user with {count} online contacts logs in"):
            wire = site.log_in(POPULAR, count, count)
        with site.measured("five presence changes of that user, a second apart"):
            for number in range(5):
                wire.send(f"<presence><status>{number}</status></presence>")
                wire.until(lambda e: e.get("from") == wire.jid, 60)
                time.sleep(1)
        with site.measured("remove that user"):
            site.nodes[0].ctl("user", "remove", POPULAR, "--yes")
        wire.cut()


def is_purged(node):
    """A build without the metric erases the messages with the account."""
    with contextlib.suppress(TypeError):
        return metric(node, "user_purges_pending") == 0
    return True


def part_archive(site):
    node = site.nodes[0]
    with site.measured(f"rename a user with {site.sizes.messages} archived messages"):
        node.ctl("user", "rename", ARCHIVED, "renamed")
        site.wait_well()
        wire = site.log_in("renamed", 0, 0)
        page = wire.ask("<query xmlns='urn:xmpp:mam:2'/>", "set")
        expect(page.find(".//{http://jabber.org/protocol/rsm}last") is not None, "no archive")
        wire.leave()
    with site.measured("erase that user"):
        node.ctl("user", "remove", "renamed", "--erase", "--yes")
        node.ctl("user", "add", ARCHIVED, "--password-stdin", stdin=PASSWORD)
        site.wait_well()
        wire = site.log_in(ARCHIVED, 0, 0)
        expect(wire.archive() == [], "a new user of that name sees the archive")
        wire.leave()
        time.sleep(1.5)  # the metric is updated once a second
        while not is_purged(node):
            time.sleep(0.5)
    with site.measured("a partner reads its archive"):
        wire = signed_in(node, PARTNERS[0])
        expect(wire.archive() == [], "the other side still has the conversation")
        wire.leave()


def part_convert(site):
    count, node = site.sizes.users, site.nodes[0]
    table = site.load.place.folder / "ring.csv"
    steps = [sign * n for n in range(1, site.sizes.each // 2 + 1) for sign in (1, -1)]
    table.write_text("".join(
        f"u{FIRST_MEMBER + n},{DOMAIN},u{FIRST_MEMBER + (n + step) % count},{DOMAIN},,Contacts\n"
        for n in range(count) for step in steps))
    site.job("bulk", "import-contacts", table)
    node.ctl("domain", "add", "new.example")
    with site.measured("nothing else, before the conversion"):
        time.sleep(20)
    with site.measured(f"convert {count} users with {len(steps)} contacts each"):
        site.job("bulk", "convert", "--to-domain", "new.example", "--where", "name=u*")
    expect(f"u{FIRST_MEMBER + 1}@new.example" in node.ctl("user", "roster", "u2").stdout)


def parse():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("part", nargs="*", choices=[*PARTS, []])
    for name, default, text in (("members", 1000, "of the shared group"),
                                ("online", 200, "members who are logged in"),
                                ("contacts", 2000, "of one user, all logged in"),
                                ("messages", 1_000_000, "in the removed user's archive"),
                                ("users", 75_000, "who are converted"),
                                ("each", 10, "contacts of each converted user"),
                                ("stall-ms", 250, "the highest latency that passes")):
        parser.add_argument(f"--{name}", type=int, default=default, help=f"{text} ({default})")
    parser.add_argument("--build", default=str(RELEASE_BUILD),
                        help="of the nodes; the load generator is always this tree's")
    parser.add_argument("--folder", default="/var/tmp", help="for the nodes' data")
    parser.add_argument("--list", action="store_true")
    options = parser.parse_args()
    options.part = options.part or PARTS
    return options


def main():
    options = parse()
    if options.list:
        print("\n".join(PARTS))
        return 0
    machine.take_files()
    os.environ["PRESENCED_BUILD"] = options.build
    folder = Path(tempfile.mkdtemp(prefix="bench-", dir=options.folder))
    tempfile.tempdir = str(folder)
    with contextlib.ExitStack() as stack:
        stack.callback(shutil.rmtree, folder, ignore_errors=True)
        site = stack.enter_context(contextlib.closing(Site(options, folder)))
        with site.measured("nothing else"):
            time.sleep(4)
        runs = (part_group, part_contacts, part_archive, part_convert)
        for name, run in zip(PARTS, runs, strict=True):
            if name in options.part:
                run(site)
    print(f"1..{len(site.rows)}")
    out = ROOT / "build" / "bench"
    out.mkdir(parents=True, exist_ok=True)
    (out / "large_items.json").write_text(json.dumps(
        {"machine": machine.describe(), "rows": site.rows}, indent=1))
    return 0 if all(row["is_ok"] for row in site.rows) else 1


if __name__ == "__main__":
    sys.exit(main())
