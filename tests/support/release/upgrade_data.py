# SPDX-License-Identifier: Apache-2.0
"""The data that release 0.3.0 introduced, for the upgrade scenario: scheduled backups, a hold and
its compliance record, the PostgreSQL feed, contact groups and a renamed user.

The build that the site runs at first creates all of it. check() then works on any build, and adds
a message that must reach the record and the feed.
"""

import contextlib
import json
import uuid
import zipfile

from admin.jobs import contacts, document, ended
from cases import expect, wait_for
from clusterwork import OK, REFUSED, says
from compliance.postgresql import PostgreSQL
from messages import uploads
from release.upgrade_site import LIMIT_S
from server import DOMAIN, PASSWORD, Server
from users.slapd import GROUPS, SUFFIX, group, person, person_dn
from wire import CLIENT, Wire, can_sign_in, signed_in

HELD, COLLEAGUE = "held", "colleague"
OLD_NAME, NEW_NAME = "maiden", "married"
NO_STORE = "<no-store xmlns='urn:xmpp:hints'/>"
UPLOAD = b"a held user's file"


def log_in(node, name, password_of):
    wire = Wire(node, is_direct=True)
    wire.login(name, PASSWORD.format(password_of))
    wire.bind()
    return wire


def archived_texts(wire, other):
    return [message.findtext(CLIENT + "body") for _, message in wire.archive(f"{other}@{DOMAIN}")]


def compliance_record(node):
    """Returns the texts in the record, and the contents of its files."""
    path = node.folder / f"{uuid.uuid4().hex}.zip"
    node.ctl("compliance", "export", path)
    with zipfile.ZipFile(path) as archive:
        rows = [json.loads(line) for line in archive.read("messages.jsonl").splitlines()]
        files = [archive.read(name) for name in archive.namelist() if name.startswith("files/")]
    return [row["text"] for row in rows if row["source"] == "record" and row.get("text")], files


class UpgradeData:
    def __init__(self, site):
        self.site, self.n1 = site, site.n1
        self.recorded, self.renamed_texts, self.backups = [], [], []
        self.n1.add_users(HELD, COLLEAGUE, OLD_NAME)
        self.add_contact_groups()
        self.add_hold_and_feed()
        self.add_renamed_user()
        self.target, self.passphrase = site.add_backup_schedule()
        self.take_backup(self.n1)

    def add_contact_groups(self):
        """gil and hal are the members of a shared group, and ivy has added it."""
        n1, slapd = self.n1, self.site.slapd
        slapd.add(*map(person, ("gil", "hal", "ivy")), group("Sales", "gil", "hal"))
        n1.ctl("ldap", "update", "corp", "--search-base", SUFFIX, "--sync-groups",
               "--shared-contact-groups", "--enterprise-groups")  # fmt: skip
        ended(document(n1, "ldap", "sync", "corp"), created=3, unchanged=1)
        n1.ctl("contact-group", "assign", "Sales", "ivy")

    def add_hold_and_feed(self):
        n1 = self.n1
        postgresql = self.site.enter_context(contextlib.closing(PostgreSQL(n1.pki)))
        self.database = postgresql.create("archiver")
        self.database.feed(n1)
        n1.ctl("archive", "keep", "hold", HELD)
        self.send_to_held_user(n1)
        held = signed_in(n1, HELD)
        self.files = {uploads.upload(n1, held, UPLOAD): UPLOAD}
        held.leave()

    def add_renamed_user(self):
        self.n1.ctl("user", "link", OLD_NAME, COLLEAGUE)
        self.send_to_former_address(self.n1, OLD_NAME)
        self.n1.ctl("user", "rename", OLD_NAME, NEW_NAME)

    def send_to_held_user(self, node):
        """No archive has this message, only the record."""
        text = f"recorded {len(self.recorded)}"
        sender, held = signed_in(node, COLLEAGUE), signed_in(node, HELD)
        sender.message(held.jid, text, extra=NO_STORE)
        held.wait_message(text, LIMIT_S)
        sender.leave()
        held.leave()
        self.recorded.append(text)

    def send_to_former_address(self, node, current_name):
        text = f"forwarded {len(self.renamed_texts)}"
        sender, recipient = signed_in(node, COLLEAGUE), log_in(node, current_name, OLD_NAME)
        recipient.send("<presence/>")
        sender.message(f"{OLD_NAME}@{DOMAIN}", text)
        recipient.wait_message(text, LIMIT_S)
        sender.leave()
        recipient.leave()
        self.renamed_texts.append(text)

    def take_backup(self, node):
        name = document(node, "backup", "run")["backup"]
        self.backups.append((name, list(self.recorded), list(self.renamed_texts)))
        listed = document(node, "backup", "list")["backups"]
        expect([one["name"] for one in listed] == [one[0] for one in self.backups], listed)

    def check(self, node):
        self.send_to_held_user(node)
        self.send_to_former_address(node, NEW_NAME)
        self.check_stored(node, self.recorded, self.renamed_texts)
        self.check_feed()
        self.take_backup(node)

    def check_stored(self, node, recorded, renamed_texts):
        expect(compliance_record(node) == (recorded, [UPLOAD]), node.name, compliance_record(node))
        says(node.ctl("user", "remove", HELD, "--yes", may_fail=True), REFUSED, "hold")

        expect(not can_sign_in(node, OLD_NAME, PASSWORD.format(OLD_NAME)), "the former name works")
        for name, password_of, other in (
            (NEW_NAME, OLD_NAME, COLLEAGUE),
            (COLLEAGUE, COLLEAGUE, NEW_NAME),
        ):
            expect(list(contacts(node, name)) == [other], name, contacts(node, name))
            wire = log_in(node, name, password_of)
            texts = archived_texts(wire, other)
            wire.leave()
            expect(texts == renamed_texts, name, texts)

        expect_sales(node, "gil", hal="both")
        expect_sales(node, "ivy", gil="to", hal="to")

    def check_feed(self):
        def texts():
            query = "SELECT body_string FROM jm WHERE direction = 'I'"
            return sorted(row["body_string"] for row in self.database.rows(query))

        wait_for("last row of the feed", lambda: self.recorded[-1] in texts(), LIMIT_S)
        expect(texts() == sorted(self.recorded), texts())

    def check_after_upgrade(self):
        """The new version continues the schedule and the groups, and reads every backup."""
        self.check_backups()
        self.check_schedule_runs()
        n1 = self.n1
        self.site.slapd.replace(f"cn=Sales,{GROUPS}", member=[person_dn("gil"), person_dn("erin")])
        ended(document(n1, "ldap", "sync", "corp"), unchanged=4)
        expect_sales(n1, "gil", erin="both")
        expect_sales(n1, "hal")
        expect_sales(n1, "ivy", gil="to", erin="to")

    def check_backups(self):
        """Later backups share the files of the first one, which the release wrote."""
        for name, recorded, renamed_texts in (self.backups[0], self.backups[-1]):
            with contextlib.closing(Server(name="drill", pki=self.n1.pki)) as node:
                options = (*self.passphrase, "--backup", name, "--isolated")
                says(node.start_blank().ctl("cluster", "restore", self.target, *options), OK, name)
                node.wait_clients()
                self.check_stored(node, recorded, renamed_texts)
                uploads.expect_downloads(node, self.files)

    def check_schedule_runs(self):
        n1 = self.n1
        n1.ctl("backupschedule", "update", "nightly", "--enabled", "--interval-seconds", 2)
        wait_for(
            "scheduled backup",
            lambda: len(document(n1, "backup", "list")["backups"]) > len(self.backups),
            LIMIT_S,
        )
        n1.ctl("backupschedule", "update", "nightly", "--enabled", "false")


def expect_sales(node, user, **subscriptions):
    """The user's contacts are exactly these members of the group."""
    found = {name: (item[0], item[2]) for name, item in contacts(node, user).items()}
    expect(found == {name: (s, ["Sales"]) for name, s in subscriptions.items()}, user, found)
