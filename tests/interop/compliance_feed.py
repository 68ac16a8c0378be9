#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The feed of the compliance record to Debian's PostgreSQL: its rows, and that each arrives once
whatever fails."""

import collections
import contextlib
import datetime
import functools
import itertools
import pathlib
import signal
import subprocess
import sys
import time
from xml.etree import ElementTree
from xml.sax.saxutils import escape

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
import occupant
from cases import Skip, case, expect, wait_for
from compliance.postgresql import ROLE, PostgreSQL, Relay, give_away
from faults.node_time import move_time
from messages import uploads
from people import bare, fence
from server import Cluster, Server, make_authority, make_certificate
from sip.sip_site import metric
from telephony.provisioning import ctl_json, findings
from users import cisco_database
from wire import signed_in

LIMIT_S = 60
RECORD_ALL = ("setting", "set", "compliance.record_all")
# Cisco's layout, with what an installation may add: NULLs, a serial key, more columns, old rows.
EXISTING_TABLES = """
CREATE TABLE jm (to_jid varchar(3071) NOT NULL, from_jid varchar(3071) NOT NULL,
  sent_date timestamp NOT NULL, subject varchar(128), thread_id varchar(128),
  msg_type varchar(1) NOT NULL, direction varchar(1) NOT NULL, body_len int, message_len int,
  body_string varchar(4000), message_string varchar(4000), body_text text, message_text text,
  history_flag varchar(1) NOT NULL, exported boolean NOT NULL DEFAULT false);
CREATE INDEX ON jm (to_jid);
CREATE TABLE aft_log (aft_index bigserial PRIMARY KEY, jid varchar(3071) NOT NULL,
  to_jid varchar(3071) NOT NULL, method varchar(63) NOT NULL, filename varchar(511) NOT NULL,
  real_filename varchar(511) NOT NULL, file_type varchar(10) NOT NULL,
  chat_type varchar(10) NOT NULL, file_server varchar(511) NOT NULL,
  file_path varchar(511) NOT NULL, file_size bigint NOT NULL, bytes_transferred bigint NOT NULL,
  timestampvalue timestamp NOT NULL);
INSERT INTO aft_log SELECT n, '', '', 'Post', '', 'old', '', '', '', '', 0, 0, now()
  FROM generate_series(1, 100) n;
"""

started = contextlib.ExitStack()
numbers = itertools.count()


def recording(node):
    node.add_users("alice", "bob", "carol")
    node.ctl(*RECORD_ALL, "true")
    return node


def owned(stack, node):
    stack.callback(lambda: expect(node.close() in (0, -signal.SIGKILL), node.name, "ended badly"))
    return node


@functools.cache
def shared():
    return recording(owned(started, Server()).start())


@functools.cache
def postgresql():
    return started.enter_context(contextlib.closing(PostgreSQL(shared().pki)))


def new_database(options=""):
    return postgresql().create(f"im{next(numbers)}", options)


@contextlib.contextmanager
def fed(database, *options, name=None):
    """The shared node feeds it meanwhile."""
    database.feed(shared(), "add", *options, name=name)
    try:
        yield database
    finally:
        shared().ctl("feed", "remove", name or database.name, "--yes")


def say(node, count=1):
    """Returns the texts, which bob has received."""
    texts = [f"text {next(numbers)}" for _ in range(count)]
    alice, bob = signed_in(node, "alice"), signed_in(node, "bob")
    for text in texts:
        alice.message(bare("bob"), text)
    bob.wait_message(texts[-1], LIMIT_S)
    alice.leave()
    bob.leave()
    return texts


def counted(database):
    rows = database.rows("SELECT body_string || body_text AS t FROM jm WHERE direction = 'I'")
    return collections.Counter(row["t"] for row in rows)


def expect_once(database, texts):
    wait_for("last row", lambda: texts[-1] in counted(database), LIMIT_S)
    found = counted(database)
    wrong = {text: found[text] for text in texts if found[text] != 1}
    expect(not wrong, "not once:", wrong)


def shown(node, name):
    return ctl_json(node, "feed", "show", name)


def wait_state(node, name, state, problem=""):
    def is_reached():
        feed = shown(node, name)
        return feed["state"] == state and problem in feed.get("problem", "")

    try:
        wait_for(f"state {state} {problem}", is_reached, LIMIT_S)
    except AssertionError as error:
        raise AssertionError(f"{error}: {node.ctl('feed', 'list').stdout}") from None


# ---- The rows ----------------------------------------------------------------------------


def send_awkward_texts(node):
    texts = [
        '\'); DROP TABLE jm; -- "quoted" <b>&amp;',
        "tab\there\nline\\n \\N\n\\.\nend\\",
        "회의는 세 시입니다 😀",
        "가" * 4000,
        "나" * 4001,
    ]
    alice, bob = signed_in(node, "alice", "desk"), signed_in(node, "bob")
    more = f"<subject>{'제' * 200}</subject><thread>t-1</thread>"
    for text in texts:
        alice.send(
            f"<message to='{bare('bob')}' type='chat'><body>{escape(text)}</body>{more}</message>"
        )
    fence(alice, bob)
    alice.leave()
    bob.leave()
    return texts


@case
def text_stays_text_in_new_tables():
    with fed(new_database()) as database:
        begun = datetime.datetime.now(datetime.UTC).replace(tzinfo=None)
        texts = send_awkward_texts(shared())
        expect_once(database, texts)
    rows = database.rows("SELECT * FROM jm WHERE thread_id = 't-1' ORDER BY sent_date")
    for text, row in zip(texts, rows[-len(texts) :], strict=True):
        stanza = row["message_string"] + row["message_text"]
        wanted = {
            "from_jid": f"{bare('alice')}/desk",
            "to_jid": bare("bob"),
            "subject": "제" * 125 + "...",
            "msg_type": "c",
            "direction": "I",
            "history_flag": "N",
            "body_len": len(text),
            "message_len": len(stanza),
            "body_string" if len(text) <= 4000 else "body_text": text,
        }
        expect(wanted.items() <= row.items(), row)
        parsed = ElementTree.fromstring(stanza)
        expect(parsed.findtext("{jabber:client}body") == text, stanza)
        expect(parsed.findtext("{jabber:client}subject") == "제" * 200, stanza)
        late = datetime.datetime.fromisoformat(row["sent_date"]) - begun
        expect(0 <= late.total_seconds() < LIMIT_S, "not in UTC:", row["sent_date"])


@case
def rooms_and_files_go_into_existing_tables():
    node, database = shared(), new_database("ENCODING 'SQL_ASCII' TEMPLATE template0")
    database.sql(EXISTING_TABLES)
    with fed(database, "--recipient-rows", "true"):
        texts = send_awkward_texts(node)
        alice, bob = signed_in(node, "alice", "desk"), signed_in(node, "bob")
        room = occupant.create(alice, "Alice", persistentroom=1)
        occupant.entered(bob, room, "Bob")
        url = uploads.upload(node, alice, b"twelve bytes")
        uploads.expect_downloads(node, {url: b"twelve bytes"})
        for text in ("in the room", url):
            occupant.say(alice, room, text)
            occupant.hear(bob, room, text)
        alice.leave()
        bob.leave()
        expect_once(database, ["in the room", url])
    expect(all(counted(database)[text] for text in texts), "widths count bytes there")
    said = database.rows(
        "SELECT from_jid, nick_jid, body_string, type FROM tc_msgarchive "
        f"JOIN tc_rooms ON room_jid = to_jid WHERE to_jid = '{room}' ORDER BY msg_id"
    )
    wanted = [[alice.jid, f"{room}/Alice", text, "persistent"] for text in ("in the room", url)]
    expect([list(row.values()) for row in said] == wanted, said)
    copies = database.rows(
        "SELECT from_jid, to_jid FROM jm WHERE direction = 'O' AND body_string = 'in the room'"
    )
    expect(copies == [{"from_jid": f"{room}/Alice", "to_jid": bare("bob")}], copies)
    file_id, name = url.split("/")[-2:]
    files = database.rows(
        "SELECT method, to_jid, chat_type, real_filename, file_size FROM aft_log "
        f"WHERE filename = '{file_id}' ORDER BY aft_index"
    )
    steps = (("Post", "", ""), ("Get", "", ""), ("Post", room, "persistent"))
    expect([list(row.values()) for row in files] == [[*step, name, 12] for step in steps], files)


@case
def ciscos_own_tables_and_those_of_earlier_releases_are_used():
    node, ciscos, earlier, new = shared(), new_database(), new_database(), new_database()
    ciscos.sql(cisco_database.SCHEMA)
    earlier.sql(f"{cisco_database.SCHEMA} ALTER TABLE tc_msgarchive DROP subject")
    with fed(ciscos, "--outbound-rows", "true"), fed(earlier), fed(new):
        alice = signed_in(node, "alice")
        room = occupant.create(alice, "Alice")
        url = uploads.upload(node, alice, b"seven b")
        alice.send(f"<message to='{room}' type='groupchat'><subject>Plans</subject></message>")
        occupant.say(alice, room, url)
        occupant.hear(alice, room, url)
        alice.leave()
        texts = say(node)
        for database in (ciscos, earlier, new):
            expect_once(database, [url, *texts])
    for database, wanted in ((ciscos, "I\nO"), (earlier, "I")):
        found = database.sql(
            f"SELECT direction FROM jm WHERE body_string = '{texts[0]}' ORDER BY 1"
        )
        expect(found == wanted, found)
        expect(database.sql(f"SELECT filesize FROM aft_log WHERE to_jid = '{room}'") == "7")
    for database in (ciscos, new):
        expect(database.sql("SELECT to_jid FROM tc_msgarchive WHERE subject = 'Plans'") == room)
    old_row = cisco_database.chat_row("2020-01-01", ("a@example.com", "b@example.com"), "old")
    new.sql(f"COPY jm FROM STDIN;\n{cisco_database.copy_text(old_row)}\\.\n")


# ---- Bad input and faults ----------------------------------------------------------------


@case
def the_connection_test_names_the_step():
    node, database = shared(), new_database()
    latin = new_database("ENCODING 'LATIN1' TEMPLATE template0")
    make_authority(node.folder / "other")
    make_certificate(node.pki, "certified", "/CN=certified", "extendedKeyUsage=clientAuth")
    postgresql().sql(f"CREATE ROLE certified LOGIN IN ROLE {ROLE}; CREATE ROLE guest LOGIN")
    postgresql().sql("ALTER ROLE guest PASSWORD 'guest'")
    own = ("--client-certificate", node.pki / "certified.pem")
    own += ("--client-key-file", node.pki / "certified.key")
    other_ca = ("--ca-certificate", node.folder / "other/ca.pem")
    relay = started.enter_context(contextlib.closing(Relay(postgresql().address)))
    rows = (
        ((), {}, "tables", "can be created", True),
        (("--plaintext", "true"), {}, "tables", "can be created", True),
        (("--user", "certified", *own), {}, "tables", "can be created", True),
        (("--port", 5433), {}, "connect", "refused", False),
        (other_ca, {}, "tls", "certificate verify failed", False),
        (relay.place, {}, "tls", "does not match host name", False),
        ((), {"password": "wrong"}, "login", "password authentication failed", False),
        (("--user", "certified"), {}, "login", "valid client certificate", False),
        (("--database", "dbname=x port=1"), {}, "login", '"dbname=x port=1" does not', False),
        (("--database", latin.name), {}, "tables", "LATIN1, and needs UTF8", False),
        (("--user", "guest"), {"password": "guest"}, "tables", "permission denied", False),
    )
    for options, more, step, words, is_passed in rows:
        done = database.feed(node, "test", *options, may_fail=True, **more)
        last = [line for line in done.stdout.splitlines() if words in line]
        expect(last and step in last[0], options, done.stdout, done.stderr)
        expect((done.returncode == 0) == is_passed, options, done.returncode)
    expect(database.sql("SELECT to_regclass('jm') IS NULL") == "t", "the test made a table")
    (node.folder / "junk.pem").write_text("junk\n")
    junk = ("--ca-certificate", node.folder / "junk.pem")
    refused = database.feed(node, "add", *junk, may_fail=True)
    expect(refused.returncode and "ca_certificate" in refused.stderr, refused.stderr)
    database.sql("CREATE TABLE jm (to_jid varchar(100))")
    narrow = database.feed(node, "test", may_fail=True).stdout
    expect("jm.to_jid is character varying(100), and needs to be varchar(3071)" in narrow, narrow)


@case
def a_feed_says_when_nobody_is_recorded():
    node, database = shared(), new_database()
    node.ctl(*RECORD_ALL, "false")
    try:
        added = database.feed(node)
        expect("nobody is recorded" in added.stdout + added.stderr, added)
        expect("nobody is recorded" in node.ctl("feed", "list").stdout, "not in the list")
        expect("feed.record" in findings(node, "feed"), "no finding")
    finally:
        node.ctl(*RECORD_ALL, "true")
    expect(not findings(node, "feed"), findings(node, "feed"))
    node.ctl("feed", "remove", database.name, "--yes")


def stops_and_resumes(database, fault, repair, cause):
    node = shared()
    fault()
    texts = say(node, 3)
    wait_state(node, database.name, "stopped", cause)
    expect(cause in findings(node, "feed")["feed.state"], findings(node, "feed"))
    expect(cause in node.ctl("feed", "list").stdout, "not in the list")
    repair()
    expect_once(database, texts)
    wait_state(node, database.name, "running")


@case
def a_wrong_schema_stops_the_feed_until_it_is_repaired():
    def repair():
        wait_for("lag", lambda: metric(shared(), "feed_lag_seconds") >= 1)
        expect(metric(shared(), "feed_stopped_feeds") == 1, "the metric is not set")
        database.sql("ALTER TABLE jm RENAME body TO body_text")

    with fed(new_database()) as database:
        wait_state(shared(), database.name, "running")
        fault = functools.partial(database.sql, "ALTER TABLE jm RENAME body_text TO body")
        stops_and_resumes(database, fault, repair, "jm has no column body_text")
        wait_for("end of the lag", lambda: metric(shared(), "feed_lag_seconds") == 0)


@case
def other_faults_stop_the_feed_until_they_end():
    server = postgresql()
    with fed(new_database()) as database:
        wait_state(shared(), database.name, "running")
        read_only = f"ALTER DATABASE {database.name} SET default_transaction_read_only ="
        drop = f"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = '{ROLE}'"
        rows = (
            (f"{read_only} on; {drop}", f"{read_only} off", "read-only"),
            (f"REVOKE INSERT ON jm FROM {ROLE}", f"GRANT INSERT ON jm TO {ROLE}", "INSERT on jm"),
            (
                "ALTER TABLE jm ADD CONSTRAINT picky CHECK (false) NOT VALID",
                "ALTER TABLE jm DROP CONSTRAINT picky",
                'check constraint "picky"',
            ),
        )
        for fault, repair, cause in rows:
            place = "postgres" if "DATABASE" in fault else database.name
            steps = [functools.partial(server.sql, text, place) for text in (fault, repair)]
            stops_and_resumes(database, *steps, cause)
        expect("Failing row" not in shared().log.read_text(), "a message's text is in the log")
        stops_and_resumes(database, lambda: server.stop(is_crash=True), server.start, "refused")


@case
def a_full_database_stops_the_feed_until_it_has_room():
    disk = postgresql().folder / "small"
    disk.mkdir()
    mount = ["mount", "-t", "tmpfs", "-o", "size=64m,mode=700", "none", str(disk)]
    if subprocess.run(mount, capture_output=True, check=False).returncode != 0:
        raise Skip("run as root where mount works")
    started.callback(subprocess.run, ["umount", "-l", str(disk)], check=False)
    give_away(disk)
    postgresql().sql(f"CREATE TABLESPACE small LOCATION '{disk}'")

    def fill():
        database.sql("TRUNCATE jm")  # so that the next row needs a new page
        with contextlib.suppress(OSError), open(disk / "ballast", "wb", buffering=0) as file:
            while True:
                file.write(bytes(4096))

    with fed(new_database("TABLESPACE small")) as database:
        expect_once(database, say(shared()))
        stops_and_resumes(database, fill, (disk / "ballast").unlink, "No space left on device")


@case
def a_lost_commit_reply_repeats_nothing():
    with contextlib.closing(Relay(postgresql().address)) as relay:
        texts = say(shared(), 20)
        relay.losses = 1
        with fed(new_database(), *relay.options) as database:
            wait_for("lost reply", lambda: not relay.losses)
            expect_once(database, texts + say(shared()))


@case
def two_writers_repeat_nothing():
    """As a deposed leader and the new one: both copy the same rows before either commits."""
    database = new_database()
    with fed(database), fed(database, name="second"):
        for name in (database.name, "second"):
            wait_state(shared(), name, "running")
        database.sql(
            "CREATE SEQUENCE copies; CREATE FUNCTION meet() RETURNS trigger LANGUAGE plpgsql AS $$"
            "BEGIN PERFORM nextval('copies'); WHILE (SELECT last_value FROM copies) < 2 LOOP "
            "PERFORM pg_sleep(0.02); END LOOP; RETURN NULL; END $$; "
            "CREATE TRIGGER meet AFTER INSERT ON jm EXECUTE FUNCTION meet()"
        )
        texts = say(shared(), 5)
        expect_once(database, texts)
        expect_once(database, texts + say(shared()))


@case
def a_restored_database_gets_its_rows_again():
    node, server = shared(), postgresql()
    with fed(new_database()) as database:
        texts = say(node, 2)
        expect_once(database, texts)
        database.sql("CREATE TABLE jm0 AS TABLE jm; CREATE TABLE feed0 AS TABLE presenced_feed")
        texts += say(node, 2)
        expect_once(database, texts)
        wait_for("stored position", lambda: is_caught_up(node, database.name))
        expect(not findings(node, "feed"), findings(node, "feed"))
        database.sql(
            "BEGIN; TRUNCATE jm, presenced_feed; INSERT INTO jm TABLE jm0; "
            "INSERT INTO presenced_feed TABLE feed0; COMMIT"
        )
        expect_once(database, texts)
        wait_for("finding", lambda: "feed.rewound" in findings(node, "feed"))
        server.sql(f"DROP DATABASE {database.name} WITH (FORCE)")
        server.create(database.name)
        expect_once(database, texts)


def is_caught_up(node, name):
    """The lag counts whole seconds, so this holds only after one."""
    time.sleep(1.1)
    return int(shown(node, name).get("lagSeconds", 0)) == 0


@case
def a_cursor_from_a_lost_log_skips_nothing():
    """After `--recover-lost-majority`, the database may have had entries that the log lacks."""
    with fed(new_database()) as database:
        texts = say(shared())
        expect_once(database, texts)
        database.sql("UPDATE presenced_feed SET position = position + 1000000")
        expect_once(database, texts + say(shared(), 3))


@case
def a_hung_database_delays_neither_chat_nor_a_stop():
    with contextlib.ExitStack() as stack:
        node = recording(owned(stack, Server(name="hung", pki=shared().pki)).start())
        relay = stack.enter_context(contextlib.closing(Relay(postgresql().address)))
        database = new_database()
        relay.is_frozen = True
        database.feed(node, "add", *relay.options)
        texts = say(node)
        wait_for("hung COPY", lambda: relay.held)
        texts += say(node, 10)
        begun = time.monotonic()
        expect(node.stop() == 0 and time.monotonic() - begun < 10, "the stop took too long")
        relay.is_frozen = False
        node.start()
        expect_once(database, texts)


@case
def a_silent_database_is_given_up():
    with contextlib.closing(Relay(postgresql().address)) as relay:
        with fed(new_database(), *relay.options) as database:
            wait_state(shared(), database.name, "running")
            steps = [functools.partial(setattr, relay, "is_frozen", on) for on in (True, False)]
            stops_and_resumes(database, *steps, "did not answer for 30 s")


@case
def a_database_that_becomes_slow_gets_smaller_batches():
    node = shared()
    with fed(new_database()) as database:
        earlier = say(node, 2000)
        expect_once(database, earlier)
        database.sql(
            "CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS "
            "$$ BEGIN PERFORM pg_sleep(0.02); RETURN NULL; END $$; "
            "CREATE TRIGGER slow AFTER INSERT ON jm FOR EACH ROW EXECUTE FUNCTION slow(); "
            "TRUNCATE jm, presenced_feed"
        )
        texts = say(node)
        wait_for("last row", lambda: texts[0] in counted(database), 5 * LIMIT_S)
        expect_once(database, earlier + texts)


@case
def the_feed_follows_a_failover():
    node = shared()
    with contextlib.ExitStack() as stack:
        primary = stack.enter_context(contextlib.closing(PostgreSQL(node.pki)))
        database = primary.create("failing")
        standby = stack.enter_context(contextlib.closing(PostgreSQL(node.pki, primary)))
        stack.enter_context(fed(database, "--host", f"{standby.address},{primary.address}"))
        texts = say(node, 3)
        expect_once(database, texts)
        primary.stop(is_crash=True)
        texts += say(node, 3)
        wait_state(node, database.name, "stopped", f"{primary.address}: ")
        problem = shown(node, database.name)["problem"]
        expect("read-only" in problem and "refused" in problem, problem)
        standby.sql("SELECT pg_promote()")
        database.server = standby
        expect_once(database, texts)


@case
def a_restored_cluster_continues_the_originals_rows():
    """The shared node is a second cluster with the same database."""
    with contextlib.ExitStack() as stack:
        database = stack.enter_context(fed(new_database()))
        original = recording(owned(stack, Server(name="original", pki=shared().pki)).start())
        (original.folder / "passphrase").write_text("correct horse\n")
        secret = ("--passphrase-file", original.folder / "passphrase")
        database.feed(original)
        texts = say(original, 2)
        expect_once(database, texts)
        original.ctl("feed", "update", database.name, "--enabled", "false")
        texts += say(original, 2)  # only the copy will send these
        original.ctl("cluster", "backup", original.folder / "backup", *secret)

        def restored(name):
            copy = owned(stack, Server(name=name, pki=shared().pki)).start_blank()
            copy.ctl("cluster", "restore", original.folder / "backup", *secret)
            copy.is_formed = True
            copy.wait_clients().ctl("feed", "update", database.name, "--enabled", "true")
            return copy

        first = restored("first")
        wait_state(first, database.name, "standby", "restored cluster")
        texts += say(first, 2)
        expect_once(database, say(shared()))
        expect(texts[2] not in counted(database), "a cluster on standby has sent rows")
        original.kill()
        first.insist("cluster", "takeover")
        expect_once(database, texts)
        expect(not findings(first, "feed"), findings(first, "feed"))
        first.kill()
        second = restored("second")  # its log indexes are those of the first copy
        expect_once(database, texts + say(second, 2))
        expect(not findings(second, "feed"), findings(second, "feed"))


@case
def retention_keeps_what_is_not_sent():
    with contextlib.ExitStack() as stack:
        final = {"deletion.grace_days": "0"}  # a grace period would keep all entries
        node = owned(stack, Server(name="late", pki=shared().pki, has_clock=True, settings=final))
        recording(node.start()).ctl("setting", "set", "compliance.days", 1, "--yes")
        database = new_database()
        database.feed(node)
        sent = say(node, 2)
        expect_once(database, sent)
        wait_for("stored position", lambda: is_caught_up(node, database.name))
        database.sql("ALTER TABLE jm RENAME body_text TO body")
        unsent = say(node, 2)
        node.stop()
        node.turn_clock(30 * 3600)
        move_time(node.start(), 30 * 3600)
        wait_for("retention", lambda: '"compliance_record":2' in node.log.read_text(), 2 * LIMIT_S)
        database.sql("ALTER TABLE jm RENAME body TO body_text")
        expect_once(database, sent + unsent)


@case
def a_frozen_leader_neither_blocks_nor_repeats():
    with contextlib.closing(Cluster(0)) as cluster:
        cluster.nodes.append(Server(pki=shared().pki).start())
        for _ in range(2):
            cluster.add()
        cluster.wait_well()
        leader, other = recording(cluster.leader()), cluster.followers()[0]
        database = new_database()
        database.feed(leader)
        wait_state(leader, database.name, "running")
        database.sql(
            "CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN "
            "PERFORM pg_sleep(1); RETURN NULL; END $$; "
            "CREATE TRIGGER slow AFTER UPDATE ON presenced_feed EXECUTE FUNCTION slow()"
        )
        texts = say(other, 5)
        sleepers = "SELECT pid FROM pg_stat_activity WHERE wait_event = 'PgSleep'"
        wait_for("leader with the cursor's lock", lambda: database.rows(sleepers))
        leader.process.send_signal(signal.SIGSTOP)
        try:
            expect_once(database, texts)
        finally:
            leader.process.send_signal(signal.SIGCONT)
        cluster.wait_well()
        expect_once(database, texts + say(other))


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
