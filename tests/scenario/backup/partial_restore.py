#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""`backup restore`: one user, one room or a span of time returns to the running cluster."""
import base64
import contextlib
import json
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
import clusterwork
from cases import case, expect, wait_for
from clusterwork import REFUSED, USAGE, Writer, befriend, cluster, says
from messages.uploads import expect_downloads, stored, upload
from occupant import entered, hear, say
from people import bare
from release.released import RELEASES
from release.stored_case import stored_by
from server import DOMAIN, PASSWORD, Server
from users import client_view as view
from wire import CLIENT, Wire, signed_in

DESK = f"desk@conference.{DOMAIN}"
# During a grace period, what was removed returns by `deleted restore`, and not from a backup.
NO_GRACE = {"deletion.grace_days": "0"}
clusterwork.shared_settings.update(NO_GRACE)


def passphrase(node):
    (node.folder / "passphrase").write_text("correct horse battery staple\n")
    return ("--passphrase-file", node.folder / "passphrase")


def back_up(node):
    source = (node.folder / "all.backup", *passphrase(node))
    node.ctl("cluster", "backup", *source)
    return source


def restore(node, source, *options):
    done = node.ctl("backup", "restore", *source, *options, may_fail=True)
    wait_for("the deletion of the copy", lambda: not has_copy(node))
    return done


def has_copy(node):
    return (node.folder / "data/checkpoint-restore").exists()


def rows(wire, other=None):
    return [(name, m.findtext(CLIENT + "body")) for name, m in wire.archive(other)]


def account_id(node, name):
    return json.loads(node.ctl("user", "show", "--entry", name, "-o", "json").stdout)["uuid"]


def history(node, room):
    path = node.folder / "room.xml"
    path.unlink(missing_ok=True)
    node.ctl("archive", "export", path, room)
    return path.read_text()


def populate(node):
    """Returns the connections of Uma and Vic."""
    node.add_users("uma", "vic")
    befriend(node, "uma", "vic")
    node.ctl("team", "join", "crew", "uma")
    node.ctl("room", "add", "desk", "uma")
    uma, vic = signed_in(node, "uma"), signed_in(node, "vic")
    uma.message(bare("vic"), "first", "m1")
    vic.wait_message("first")
    entered(uma, DESK, "Uma")
    say(uma, DESK, "at the desk")
    hear(uma, DESK, "at the desk")
    return uma, vic


def remove_and_restore(node, source):
    identity, before = account_id(node, "uma"), rows(signed_in(node, "uma"))
    node.ctl("user", "remove", "uma", "--yes")
    node.ctl("room", "remove", "desk", "--yes")
    says(restore(node, source, "--user", "uma"), 0, "is back", "1 messages")
    says(restore(node, source, "--room", "desk"), 0, "is back", "1 messages")
    node.ctl("user", "enable", "uma")
    uma, vic = signed_in(node, "uma"), signed_in(node, "vic")
    expect(account_id(node, "uma") == identity, "another account")
    expect(rows(uma) == rows(vic, bare("uma")) == before, rows(uma), before)
    for wire, other in ((uma, "vic"), (vic, "uma")):
        expect(view.contacts(wire)[bare(other)][1] == "both", view.contacts(wire))
    says(node.ctl("team", "show", "crew"), 0, "uma")
    says(node.ctl("room", "show", "desk"), 0, bare("uma"))
    uma.send(f"<presence to='{DESK}/Uma'><x xmlns='http://jabber.org/protocol/muc'/></presence>")
    hear(uma, DESK, "at the desk")


@case
def a_user_and_a_room_return_from_a_scheduled_backup():
    with contextlib.closing(Server(settings=NO_GRACE)) as node:
        uma, _ = populate(node.start())
        url = upload(node, uma, b"a file")
        source = (node.folder / "data/target", *passphrase(node))
        source[0].mkdir()
        source[0].chmod(0o777)
        node.ctl("backupschedule", "add", "nightly", "--target", *source, "--enabled", "false")
        node.ctl("backup", "run")
        stored(node, url).unlink()
        remove_and_restore(node, source)
        expect_downloads(node, {url: b"a file"})
        says(node.ctl("audit"), 0, "to restore uma from a backup")


@case
def a_retraction_reaches_an_old_message():
    with contextlib.closing(Server()) as node:
        uma, vic = populate(node.start())
        for number in range(250):
            uma.message(bare("vic"), f"later {number}")
        uma.message(bare("vic"), "retracted",
                    extra="<retract xmlns='urn:xmpp:message-retract:1' id='m1'/>")
        vic.wait_message("retracted")
        wait_for("the tombstone", lambda: rows(vic)[0][1] is None)


@case
def conflicts_and_erasures_are_named():
    with contextlib.closing(Server()) as node, contextlib.closing(Server()) as other:
        _, vic = populate(node.start())
        source = back_up(node)
        says(restore(node, source), USAGE, "--user")
        says(restore(node, source, "--user", "wes"), REFUSED, "the backup has no user")
        says(restore(other.start(), source, "--user", "uma"), REFUSED, "another cluster")
        node.ctl("setting", "set", "deletion.grace_days", "7")
        node.ctl("user", "remove", "uma", "--yes")
        node.ctl("room", "remove", "desk", "--yes")
        says(restore(node, source, "--user", "uma"), REFUSED, "deleted restore")
        node.ctl("deleted", "erase", "--all", "--yes")
        wait_for("the erasure", lambda: DOMAIN not in node.ctl("deleted", "list").stdout)
        node.add_users("uma")
        node.ctl("room", "add", "desk", "vic")
        says(restore(node, source, "--since", "1d"), 0, "0 messages and", "that are gone")
        for kind, name in (("--user", "uma"), ("--room", "desk")):
            says(restore(node, source, kind, name), REFUSED, name, "--as")
            says(restore(node, source, kind, name, "--as", name + "2"), 0, "1 messages")
            says(restore(node, source, kind, name, "--as", name + "2"), 0, "1 already present")
        node.ctl("user", "enable", "uma2")
        former = Wire(node, is_direct=True)
        former.login("uma2", PASSWORD.format("uma"))
        former.bind()
        expect(len(rows(former)) == 1 and rows(former) == rows(vic, bare("uma2")), rows(former))
        expect(not rows(signed_in(node, "uma")), "the new holder has the messages")
        expect("at the desk" not in history(node, DESK), "the new room has the messages")
        expect("at the desk" in history(node, DESK.replace("desk", "desk2")), "no history")
        node.ctl("user", "remove", "uma2", "--erase", "--yes")
        says(restore(node, source, "--user", "uma", "--as", "uma3"), REFUSED, "erased")
        says(restore(node, source, "--user", "vic"), 0, "1 erased or retracted")
        expect(not rows(vic), rows(vic))


@case
def retention_is_named():
    with contextlib.closing(Server(settings=NO_GRACE)) as node:
        (node.folder / "old.xml").write_text(
            f"<server-data xmlns='urn:xmpp:pie:0'><host jid='{DOMAIN}'><user name='uma' "
            "password='a long password'><archive xmlns='urn:xmpp:pie:0#mam'>"
            "<result xmlns='urn:xmpp:mam:2'><forwarded xmlns='urn:xmpp:forward:0'>"
            "<delay xmlns='urn:xmpp:delay' stamp='2020-01-01T00:00:00Z'/>"
            "<message xmlns='jabber:client' from='a@away.example'><body>old</body></message>"
            "</forwarded></result></archive></user></host></server-data>")
        node.start().ctl("user", "import", node.folder / "old.xml")
        source = back_up(node)
        (node.folder / "site.yaml").write_text("settings: {archive.days: 36}")
        says(node.ctl("config", "apply", "-f", node.folder / "site.yaml", "--yes"), 0,
             "warning: n1: setting archive.days")
        node.ctl("archive", "purge", "uma", "--yes")
        says(restore(node, source, "--until", "2021-01-01"), 0, "1 messages and",
             "retention expires 1 of")


@case
def a_killed_restore_is_finished_by_the_next():
    made = cluster()
    node = made.followers()[0]
    Writer(node, "alice", 5000).finish(120)
    source, before = back_up(node), rows(signed_in(node, "alice"))
    for victim in ("command", "leader", "node"):
        node.ctl("user", "remove", "alice", "--yes")
        killed = {"leader": made.leader(), "node": node}.get(victim)
        with subprocess.Popen([node.build / "presencectl", "--socket",
                               node.folder / "run/admin.sock", "backup", "restore", *source,
                               "--user", "alice"], stdout=subprocess.DEVNULL) as command:
            wait_for("the account", lambda: node.ctl("user", "show", "alice",
                                                     may_fail=True).returncode == 0, 60)
            (killed or command).kill()
        if killed:
            killed.start()
            made.wait_well()
            wait_for("the deletion of the copy", lambda: not has_copy(node))
        says(restore(node, source, "--user", "alice"), 0, "exists")
        node.ctl("user", "enable", "alice")
        expect(rows(signed_in(node, "alice")) == before, victim)


def prepare_backup(node):
    populate(node)
    return base64.b64encode(back_up(node)[0].read_bytes()).decode()


@case
def backups_of_every_release_are_read():
    for release in RELEASES:
        with stored_by(release, prepare_backup) as (node, backup):
            (node.folder / "all.backup").write_bytes(base64.b64decode(backup))
            node.insist("setting", "set", "deletion.grace_days", 0, "--yes")
            node.end_former_grace(NO_GRACE)
            remove_and_restore(node, (node.folder / "all.backup", *passphrase(node)))


@case
def what_was_erased_by_name_does_not_return():
    with contextlib.closing(Server()) as node:
        uma, _ = populate(node.start())
        source = back_up(node)
        node.ctl("archive", "purge", "uma", "--erase", "--yes")
        done = restore(node, source, "--since", "1d")
        expect(done.returncode == 0 and not rows(uma), done.stdout, done.stderr)
        for kind, name in (("room", "desk"), ("user", "uma")):
            node.ctl(kind, "remove", name, "--yes")
            node.ctl("deleted", "erase", kind, name, "--yes")
            done = restore(node, source, f"--{kind}", name)
            expect(done.returncode == 1 and "was erased" in done.stderr, done.stdout, done.stderr)


@case
def a_purge_that_hides_the_messages_fails_the_restore():
    with contextlib.closing(Server()) as node:
        uma, _ = populate(node.start())
        source = back_up(node)
        node.ctl("archive", "purge", "uma", "--yes")
        for selection in (("--user", "uma"), ("--since", "1d")):
            says(restore(node, source, *selection), REFUSED, "1 messages are not back", bare("uma"),
                 "deleted restore archive")
        node.ctl("deleted", "erase", "--all", "--yes")

        def is_restored():
            done = restore(node, source, "--user", "uma")
            expect("retention" not in done.stderr, done.stderr)
            expect(done.returncode == 0 or "is being erased" in done.stderr, done.stderr)
            return done.returncode == 0
        wait_for("the end of the erasure", is_restored, 120)
        expect([body for _, body in rows(uma)] == ["first"], rows(uma))
        node.ctl("archive", "purge", "uma", "--yes")
        node.ctl("deleted", "erase", "--all", "--yes")
        says(node.ctl("deleted", "restore", "archive", "uma", may_fail=True), REFUSED,
             "grace period")


@case
def a_renamed_user_is_found_by_the_present_name():
    with contextlib.closing(Server(settings=NO_GRACE)) as node:
        populate(node.start())
        source = back_up(node)
        (node.folder / "renames.csv").write_text(f"uma,{bare('ursula')}")
        node.ctl("bulk", "rename", node.folder / "renames.csv")
        node.ctl("archive", "purge", "ursula", "--yes")
        says(restore(node, source, "--user", "ursula"), 0, bare("ursula"), "1 messages and")
        node.ctl("user", "remove", "ursula", "--yes")
        says(restore(node, source, "--user", "ursula"), 0, "is back", "1 messages and")


if __name__ == "__main__":
    sys.exit(cases.main(clusterwork.close))
