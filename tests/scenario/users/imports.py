#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""presencectl user import with the files that other servers and spreadsheets write."""
import base64
import contextlib
import json
import re
import subprocess
import sys
from pathlib import Path

import grpc

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from people import bare, close, server, shared_settings, with_settings
from portable import scram
from release.stored_case import stored_by
from server import DOMAIN, PASSWORD, Server
from users import client_view as view
from wire import SASL, Wire, can_sign_in, show, signed_in

shared_settings["deletion.grace_days"] = "0"  # so that a purge deletes at once
PUBSUB = view.PUBSUB


def user(name, inner=""):
    return f"<user name='{name}'>{scram(PASSWORD.format(name))}{inner}</user>"


def document(users, host=DOMAIN):
    return ("<?xml version='1.0'?>\n<server-data xmlns='urn:xmpp:pie:0'>\n"
            f"<host jid='{host}'>\n{users}</host></server-data>")


def run(content, *options, name="import.xml", status=0):
    file = server().folder / name
    file.write_bytes(content if isinstance(content, bytes) else content.encode())
    done = server().ctl("user", "import", file, *options, may_fail=True)
    expect(done.returncode == status, done)
    return done.stdout + done.stderr


def exists(name):
    return server().ctl("user", "show", name, may_fail=True).returncode == 0


def client(name):
    return signed_in(server(), name, has_presence=False)


def message(to, text, extra=""):
    return (f"<message xmlns='jabber:client' from='far@away.example/r' to='{bare(to)}' "
            f"type='chat'>{extra}<body>{text}</body></message>")


def archive(to, *rows):
    return "<archive xmlns='urn:xmpp:pie:0#mam'>" + "".join(
        "<result xmlns='urn:xmpp:mam:2'><forwarded xmlns='urn:xmpp:forward:0'>"
        f"<delay xmlns='urn:xmpp:delay' stamp='{stamp}Z'/>{message(to, text)}</forwarded></result>"
        for stamp, text in rows) + "</archive>"


def configure(node, access, most=""):
    return (f"<configure node='{node}'><x xmlns='jabber:x:data' type='submit'>"
            f"<field var='pubsub#access_model'><value>{access}</value></field>"
            f"<field var='pubsub#max_items'>{most and f'<value>{most}</value>'}</field>"
            "<field var='pubsub#persist_items'/></x></configure>")


def published(node, count):
    return f"<pubsub xmlns='{PUBSUB}'><items node='{node}'>" + "".join(
        f"<item id='r{n}@rooms.example'><conference xmlns='{view.BOOKMARKS}'/></item>"
        for n in range(count)) + "</items></pubsub>"


def contact(*others):
    items = "".join(f"<item jid='{bare(other)}' subscription='both'/>" for other in others)
    return f"<query xmlns='jabber:iq:roster'>{items}</query>"


def remove_contacts(node, name, *others):
    wire = signed_in(node, name, has_presence=False)
    for other in others:
        wire.ask(f"<query xmlns='jabber:iq:roster'><item jid='{bare(other)}' "
                 "subscription='remove'/></query>", "set")
    wire.leave()


@case
def private_nodes_stay_private():
    """The configuration follows the items, and one node has none."""
    nodes = (view.BOOKMARKS, "urn:posts", "urn:unconfigured")
    said = run(document(user("owner", contact("reader") + "".join(published(n, 3) for n in nodes)
                             + f"<pubsub xmlns='{PUBSUB}#owner'>{configure('urn:a', 'open')}"
                             + configure(nodes[0], "whitelist", "max")
                             + configure(nodes[1], "presence", "10") + "</pubsub>")
                        + user("reader", contact("owner"))))
    expect("urn:unconfigured has no configuration" in said, said)
    owner, reader = client("owner"), client("reader")
    expect([len(view.items(owner, node)) for node in nodes] == [3, 3, 3], "items are lost")
    seen = [len(view.items(reader, node, bare("owner"))) for node in nodes]
    expect(seen == [0, 3, 0], seen)


@case
def old_and_new_formats_are_converted():
    run(document(user("both", "<query xmlns='jabber:iq:private'><storage xmlns='storage:bookmarks'>"
                      "<conference jid='a@rooms.example' autojoin='true'/></storage></query>"
                      f"<pubsub xmlns='{PUBSUB}'><items node='urn:xmpp:vcard4'><item id='current'>"
                      "<vcard xmlns='urn:ietf:params:xml:ns:vcard-4.0'><fn><text>Both Ways</text>"
                      "</fn></vcard></item></items></pubsub>")))
    wire = client("both")
    for rooms in (view.legacy_bookmarks(wire), view.items(wire, view.BOOKMARKS)):
        expect(list(rooms) == ["a@rooms.example"], rooms)
    expect(view.vcard(wire) == [("FN", "Both Ways")], view.vcard(wire))
    expect("Both Ways" in server().ctl("user", "show", "both").stdout, "user show has no name")


@case
def ejabberd_credentials():
    twice = re.sub(r"(salt>|key>)([^<]+)",
                   lambda m: m[1] + base64.b64encode(m[2].encode()).decode(), scram("pw"))
    parts = dict(re.findall(r"<([a-z-]+)>([^<]+)", twice))
    packed = ",".join(parts[key] for key in ("stored-key", "server-key", "salt", "iter-count"))
    run(document(f"<user name='twice'>{twice}</user>"
                 f"<user name='packed' password='scram:{packed}'/>"))
    for name in ("twice", "packed"):
        expect(can_sign_in(server(), name, "pw"), name)


def offered():
    wire = Wire(server(), is_direct=True)
    wire.open()
    return {m.text.removesuffix("-PLUS") for m in wire.features().iter(SASL + "mechanism")}


def stored_mechanisms(name):
    file = server().folder / "one.xml"
    file.unlink(missing_ok=True)
    server().ctl("user", "export", file, name)
    return re.findall("mechanism='([^']+)'", file.read_text())


@case
def sha1_only_accounts_are_reported_and_upgraded():
    said = run(document(user("legacy")))
    expect("only some SCRAM mechanisms" in said, said)
    found = server().ctl("check", "auth", may_fail=True).stdout
    expect("are not offered" in found and "legacy" in found, found)

    def scram():
        return {m for m in offered() if "SCRAM" in m}
    wait_for("an offer that the user can use", lambda: scram() == {"SCRAM-SHA-1"})
    server().stop()
    server().start()
    expect(scram() == {"SCRAM-SHA-1"}, "the first offer after a start")

    def restricted():
        expect("not offered" not in server().ctl("check", "auth", may_fail=True).stdout, "warns")
    with_settings({"auth.scram_mechanisms": "SCRAM-SHA-1"}, restricted)
    expect(not can_sign_in(server(), "legacy", "wrong"), "a wrong password works")
    wire = client("legacy")
    wait_for("three verifiers", lambda: len(stored_mechanisms("legacy")) == 3)
    wait_for("the full offer", lambda: len(scram()) == 3)
    expect(view.contacts(wire) == {}, "the session has ended")
    text = (server().folder / "one.xml").read_text()
    run(re.sub("<scram-credentials[^>]*SHA-(1|256)'.*?</scram-credentials>", "", text)
        .replace("'legacy'", "'copy'"))
    expect(can_sign_in(server(), "copy", PASSWORD.format("legacy")), "the new verifier is wrong")


@case
def doubtful_credentials_get_a_warning():
    said = run(document("<user name='none'/><user name='same' password='same'/>"))
    expect(f"{bare('none')}: no credentials" in said, said)
    expect(f"{bare('same')}: the password is the user name" in said, said)


@case
def a_request_joins_its_roster_item():
    item = ("<query xmlns='jabber:iq:roster'><item jid='x@away.example' name='X' subscription='to'>"
            "<group>Sales</group></item></query>")
    request = "<presence xmlns='jabber:client' type='subscribe' from='x@away.example'/>"
    run(document(user("asked1", item + request) + user("asked2", request + item)))
    for wire in map(client, ("asked1", "asked2")):
        expect(view.contacts(wire) == {"x@away.example": ("X", "to", None, ["Sales"])}, wire.jid)
        expect(view.requests(wire) == ["x@away.example"], wire.jid)


@case
def messages_keep_their_times_and_a_merge_adds_none_twice():
    old, older, new = "2021-03-04T05:06:07", "2020-01-01T00:00:00", "2023-01-01T00:00:00"
    marks = (f"<stanza-id xmlns='urn:xmpp:sid:0' by='{bare('timed')}' id='1'/>"
             f"<delay xmlns='urn:xmpp:delay' stamp='{old}Z'/>")
    waiting = f"<offline-messages>{message('timed', 'waiting', marks)}</offline-messages>"
    run(document(user("timed", waiting + archive("timed", (old, "a")))))
    whole = document(user("timed", waiting + contact("x")
                          + archive("timed", (older, "late"), (old, "a"), (new, "b"))))
    expect("--merge" in run(whole, status=1), "no hint")
    expect("3 items imported, 2 already present" in run(whole, "--merge"), "first merge")
    expect("0 items imported, 5 already present" in run(whole, "--merge"), "second merge")
    wire = client("timed")
    rows = [(stamp, text) for stamp, _, text in view.archive(wire)]
    expect(rows == [(older, "late"), (old, "a"), (new, "b")], rows)
    expect(len(view.archive(wire, end="2022-01-01T00:00:00Z")) == 2, "the date filter")
    wire.send("<presence/>")
    text = show(wire.wait_message("waiting"))
    expect(text.count("stamp=") == 1 and old in text and text.count("stanza-id") <= 1, text)


@case
def a_merge_adds_deleted_items_only_on_purpose():
    waiting = f"<offline-messages>{message('tidy', 'waiting')}</offline-messages>"
    whole = document(user("tidy", waiting + contact("x") + published(view.BOOKMARKS, 2)
                          + archive("tidy", ("2021-03-04T05:06:07", "old"))))
    run(whole)
    wire = client("tidy")
    wire.ask(f"<query xmlns='jabber:iq:roster'><item jid='{bare('x')}' subscription='remove'/>"
             "</query>", "set")
    wire.ask(f"<pubsub xmlns='{PUBSUB}'><retract node='{view.BOOKMARKS}'>"
             "<item id='r0@rooms.example'/></retract></pubsub>", "set")
    wire.send("<presence/>")
    wire.wait_message("waiting")
    wire.ask("<ping xmlns='urn:xmpp:ping'/>")  # reads and answers the server's ping
    server().ctl("archive", "purge", "tidy", "--yes")
    wait_for("the delivery", lambda: "0 items imported, 1 already present, 4 deleted here"
             in run(whole, "--merge"))
    expect(not view.contacts(wire) and not view.archive(wire), "a merge has added something")
    wire.leave()
    expect("4 items imported, 1 already present" in run(whole, "--with-deleted"), "on purpose")
    expect("0 items imported, 5 already present" in run(whole, "--with-deleted"), "repeated")


@case
def a_merge_knows_the_contacts_of_a_long_roster():
    """The first 250 are created with the account."""
    others = [f"k{n:03}" for n in range(260)]
    run(document(user("long", contact(*others))))
    remove_contacts(server(), "long", others[0], others[249], others[250])
    said = run(document(user("long", contact(*others, "new"))), "--merge")
    expect("1 items imported, 257 already present, 3 deleted here" in said, said)

    server().ctl("user", "remove", "long", "--yes")
    server().add_users("long")
    said = run(document(user("long", contact(*others))), "--merge")
    expect("260 items imported" in said, "the former account's digests were used", said)


def prepare_import(node):
    (node.folder / "import.xml").write_text(document(user("old", contact("x", "y"))))
    node.ctl("user", "import", node.folder / "import.xml")
    remove_contacts(node, "old", "x")


@case
def a_merge_knows_the_digests_of_release_0_5_0():
    with stored_by("0.5.0", prepare_import) as (node, _):
        file = node.folder / "import.xml"
        file.write_text(document(user("old", contact("x", "y", "z"))))
        said = node.insist("user", "import", file, "--merge").stdout
        expect("1 items imported, 1 already present, 1 deleted here" in said, said)


@case
def reports_keep_the_order_of_the_file():
    """The node refuses <what/>, and presencectl refuses <stray/>."""
    unknown, many = "<what xmlns='urn:x'/>", contact(*(f"k{n}" for n in range(600)))
    lines = [user("o0", many + unknown), user("o1", unknown), "<stray/>",
             user("o2", many + unknown),
             f"<user name='o3' password='a long secret'>{unknown}</user>", user("o4", many),
             user("O4"), *(user(f"o{n}", unknown) for n in range(5, 12))]
    result = json.loads(run(document("\n".join(lines)), "-o", "json", status=1))
    expect([r["line"] - 4 for r in result["refused"]] == [0, 1, 2, 3, 4, *range(6, 14)], result)
    expect(result["created"] == 12 and result["refused"][5]["code"] == "ALREADY_EXISTS", result)


@case
def a_merge_joins_two_elements_of_one_user():
    said = run(document(user("double", contact("x")) + user("Double", contact("y"))), "--merge")
    expect("1 users created, 1 users existed, 2 items imported" in said, said)


def outcome(content, name, *options, status):
    result = json.loads(run(content, "-o", "json", *options, name=name, status=status))
    refused = [(row["line"], row["code"]) for row in result["refused"]]
    return result["created"], result["existing"], result["items"], refused


@case
def a_dry_run_finds_a_user_who_appears_twice():
    """Each user of an XML file is a request of its own, and so are 500 rows of a table."""
    def table(name):
        names = [f"{name}{n}" for n in range(501)] + [bare(f"{name}0").upper()]
        return "".join(f"{name},4 owls fly\n" for name in names)

    def elements(name):
        return document("\n".join([
            user(name, contact("x")), user(name.upper(), contact("y")),
            f"<user name='{name}' password='4 owls fly'/>",
            f"<user name='{name}2' password='4 owls fly'/>", user(f"{name}2")]))

    for content, name, options, expected in (
            (table("ra"), "a.csv", [], (501, 0, 0, [(502, "ALREADY_EXISTS")])),
            (table("rb"), "b.csv", ["--merge"], (501, 1, 0, [])),
            (elements("rc"), "c.xml", [], (2, 0, 1, [(n, "ALREADY_EXISTS") for n in (5, 6, 8)])),
            (elements("rd"), "d.xml", ["--merge"], (2, 3, 2, []))):
        for dry_run in (["--dry-run"], []):
            got = outcome(content, name, *options, *dry_run, status=0 if options else 1)
            expect(got == expected, name, dry_run, got)


@case
def a_merge_refuses_a_name_of_another_user():
    run("holder,4 owls fly\n", name="holder.csv")
    server().ctl("user", "update", "holder", "--mail", bare("wanted"))
    got = outcome("wanted,4 owls fly\n", "wanted.csv", "--merge", status=1)
    expect(got == (0, 0, 0, [(1, "FAILED_PRECONDITION")]), got)


@case
def an_interrupted_import_continues():
    count, roster = 3000, contact(*(f"k{n}" for n in range(10)))
    account = user("name", roster)
    with contextlib.closing(Server()) as node:
        file = node.start().folder / "import.xml"
        file.write_text(document("".join(account.replace("'name'", f"'i{n}'")
                                         for n in range(count))))
        with subprocess.Popen([node.build / "presencectl", "--socket",
                               node.folder / "run/admin.sock", "user", "import", file], text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE) as process:
            wait_for("a user", lambda: not node.ctl("user", "show", "i9", may_fail=True).returncode)
            node.kill()
            errors = process.communicate(timeout=60)[1]
        expect(process.returncode == 3 and errors.count("import.xml:") == 2
               and "continue it with --merge" in errors, process.returncode, errors)
        node.start()
        result = json.loads(node.ctl("user", "import", file, "--merge", "-o", "json").stdout)
        expect(result["created"] + result["existing"] == count and result["existing"] >= 10
               and result["items"] == 10 * result["created"] and not result["deleted"], result)


@case
def bad_files_change_nothing():
    good = document(user("never") + "\n" + user("never2"))
    for content, cause in ((good[:-40], "import.xml:5: the file ends early"),
                           ("", "the file is empty"),
                           (good.replace("</host>", "</hots>"), "import.xml:5: mismatched tag"),
                           ("<Openfire><User/></Openfire>", "Openfire's own format"),
                           ("<html/>", "not an XEP-0227 file"),
                           (document(""), "no <user/>")):
        said = run(content, status=1)
        expect(cause in said and "nothing was imported" in said, cause, said)
    empty = server().folder / "empty"
    empty.mkdir()
    done = server().ctl("user", "import", empty, "--format", "xep0227", may_fail=True)
    expect(done.returncode == 1 and "no .xml files" in done.stderr, done)
    for content, name in ((good, "a.xml"), ("never,4 owls fly\nnever2,4 owls fly\n", "a.csv")):
        expect("dry run: 2 users created" in run(content, "--dry-run", name=name), name)
    expect(not exists("never"), "a user was created")


@case
def refusals_are_named_and_counted():
    text = document(user("local", "<what xmlns='urn:x'/>")).replace(
        "</host>", f"</host><host jid='branch.example'>{user('remote')}</host>")
    result = json.loads(run(text, "-o", "json", status=1))
    expect(result["created"] == 1 and [(r["user"], r["line"]) for r in result["refused"]]
           == [(bare("local"), 4), ("remote@branch.example", 4)], result)
    expect("branch.example" in result["refused"][1]["reason"], result)


@case
def folders_includes_comments_and_encodings():
    folder = server().folder / "export"
    folder.mkdir()
    (folder / "a_host.xml").write_text(
        f"<host xmlns='urn:xmpp:pie:0' jid='{DOMAIN}'><!-- note -->{user('f1')}</host>")
    (folder / "main.xml").write_text(
        "<server-data xmlns='urn:xmpp:pie:0' xmlns:xi='http://www.w3.org/2001/XInclude'>"
        "<xi:include href='/old/machine/a_host.xml'/></server-data>")
    (folder / "bom.xml").write_text(document(user("f2")), "utf-8-sig")
    (folder / "wide.XML").write_text(document(user("f3")), "utf-16")
    (server().folder / "more.xml").write_text(document(user("f4")))
    said = server().ctl("user", "import", folder, server().folder / "more.xml").stdout
    expect("4 users created" in said and " 0 refused" in said, said)


@case
def state_and_long_lists_survive_an_export():
    """The roster exceeds a page of the export and a call of the import."""
    groups = "".join(f"<group>{n}{'g' * 900}</group>" for n in range(10))
    items = "".join(f"<item jid='c{n}@away.example'>{groups}</item>" for n in range(130))
    run(document(user("held", f"<query xmlns='jabber:iq:roster'>{items}</query>")))
    server().ctl("user", "disable", "held")
    server().ctl("archive", "keep", "hold", "held")
    stored_mechanisms("held")
    text = (server().folder / "one.xml").read_text()
    expect(text.count("jabber:iq:roster") == 1, "the roster is not one element")
    run(text.replace("'held'", "'held2'"))
    expect(not can_sign_in(server(), "held2", PASSWORD.format("held")), "it is enabled")
    purge = server().ctl("archive", "purge", "held2", "--yes", may_fail=True)
    expect(purge.returncode == 1, "the hold is gone", purge)
    stored_mechanisms("held2")
    again = (server().folder / "one.xml").read_text()
    expect(again == text.replace("'held'", "'held2'"), "the second export differs")
    with grpc.insecure_channel(f"unix:{server().folder}/run/admin.sock",
                               [("grpc.default_authority", "localhost")]) as channel:
        export = channel.unary_unary("/presenced.admin.v1.UserService/Export")
        page = export(b"\x0a\x04held", timeout=30)  # field 1: the user
    expect(b"c0@away" in page and len(page) < 300_000 < len(text) / 3, len(page), len(text))


@case
def memory_does_not_grow_with_the_file():
    """80 MB of one user, in 48 MB of data segment. The sanitizers need more than that."""
    program = server().build / "presencectl"
    if b"__asan_init" in program.read_bytes():
        raise cases.Skip("needs a build without AddressSanitizer")
    file = server().folder / "large.xml"
    file.write_text(document(user("large", archive(
        "large", *[("2021-01-01T00:00:00", "x" * 8000)] * 10000))))
    done = subprocess.run(["prlimit", f"--data={48 << 20}", program, "--socket",
                           server().folder / "run/admin.sock", "user", "import", file, "--dry-run"],
                          capture_output=True, text=True, check=False)
    expect(done.returncode == 0 and "10000 items" in done.stdout, done)


@case
def tables():
    """Each file creates exactly these users, with the password Owls,fly-1."""
    for content, names, status, words in (
            ('Username,Password\nt1,"Owls,fly-1"\n', ["t1"], 0, ""),
            ('password,user\n"Owls,fly-1",t2\n', ["t2"], 0, ""),
            ('"SamAccountName","DisplayName"\n"t3","T"\n', [], 1, "PASSWORD"),
            ('user, password\nt4, "Owls,fly-1"\n', ["t4"], 0, ""),
            ("user;password\nt5;Owls,fly-1\n", ["t5"], 0, ""),
            ("user\tpassword\r\n사용자\tOwls,fly-1\r\n".encode("utf-16"), ["사용자"], 0, ""),
            ('user,password,\nt6,"Owls,fly-1",\n,,\n', ["t6"], 0, ""),
            ('FIRST NAME,USER ID,PASSWORD\nT,t7,"Owls,fly-1"\n', ["t7"], 0, "columns: FIRST NAME"),
            ("user;password\nCORP\\t8;Owls,fly-1\no'x;Owls,fly-1\n", ["t8"], 1, "XEP-0106"),
            ("user,password\n", [], 0, "has no users"),
            ("user,password\nrtl,שלום1\n", [], 1, "right-to-left")):
        said = run(content, name="users.csv", status=status)
        expect(words in said and (f"{len(names)} users created" in said or not names), said)
        for name in names:
            expect(can_sign_in(server(), name, "Owls,fly-1"), name)
    said = run("t1,other owls\nt9,4 owls fly\n", "--merge", name="users.csv")
    expect("1 users created, 1 users existed" in said, said)
    expect(can_sign_in(server(), "t1", "Owls,fly-1"), "the password has changed")


if __name__ == "__main__":
    sys.exit(cases.main(close))
