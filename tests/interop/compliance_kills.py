#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Every kind of message over every path, under a hold, is once in PostgreSQL and once in the
export, although nodes are killed and the database restarts. PRESENCED_KILLS (30) is their number.
"""

import contextlib
import functools
import itertools
import os
import pathlib
import random
import sys
import threading
import zipfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from compliance.compliance_traffic import HELD, Site, expect_recorded
from compliance.postgresql import PostgreSQL
from telephony.provisioning import findings
from wire import Ended

KILLS, LIMIT_S = int(os.environ.get("PRESENCED_KILLS", "30")), 120
STRIDE, numbers = 1009, itertools.count()  # a prime, so each row comes up, in mixed order
FAILURES = (AssertionError, Ended, OSError)
# Keeps each batch open for a moment, after its rows are copied and its cursor is moved.
SLOW_COMMITS = """
CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS $$
  BEGIN PERFORM pg_sleep(0.3); RETURN NULL; END $$;
CREATE CONSTRAINT TRIGGER slow AFTER UPDATE ON presenced_feed INITIALLY DEFERRED
  FOR EACH ROW EXECUTE FUNCTION slow();
"""
COMMITTING = "SELECT pid FROM pg_stat_activity WHERE wait_event = 'PgSleep'"


def reconnect(site, *nodes):
    def is_connected():
        try:
            site.connect(*nodes)
        except FAILURES as error:  # the links of the restarted node may still be down
            print(f"# connecting again: {str(error)[:100]}", flush=True)
            return False
        return True

    wait_for("new sessions", is_connected, LIMIT_S)


def send_during(site, fault):
    """Sends the table's next rows, and goes on until another thread has caused the fault."""
    table = list(site.table())
    rows = (table[n * STRIDE % len(table)] for n in numbers)
    for row in itertools.islice(rows, len(table) // KILLS + 1):
        site.send(row)
    errors = []

    def run():
        try:
            fault()
        except AssertionError as error:
            errors.append(error)

    thread = threading.Thread(target=run)
    thread.start()
    try:
        while thread.is_alive():
            site.send(next(rows))
    except FAILURES:
        pass  # site.sent has that message as not delivered
    finally:
        thread.join()
    expect(not errors, errors)


def during_a_commit(database, action):
    wait_for("commit of the feed", lambda: database.rows(COMMITTING), LIMIT_S)
    action()


def kill_one(site, database, number):
    """Two of three kills hit the leader, one of them while the feed commits."""
    cluster = site.cluster
    victim = random.choice(cluster.followers()) if number % 3 == 2 else cluster.leader()
    reconnect(site, random.choice(cluster.nodes), random.choice(cluster.nodes))
    if number % 3 == 0:
        send_during(site, functools.partial(during_a_commit, database, victim.kill))
    else:
        send_during(site, lambda: threading.Event().wait(random.uniform(0, 0.6)) or victim.kill())
    victim.start()
    cluster.wait_well()


def exported(site):
    path = site.node.folder / "hold.zip"
    site.node.ctl("compliance", "export", path, "--user", HELD)
    with zipfile.ZipFile(path) as archive:
        return [line.decode() for line in archive.read("messages.jsonl").splitlines()]


def expect_each_once(site, database):
    last = site.send(next(site.table()))
    query = "SELECT message_string || message_text AS stanza FROM jm"
    wait_for(
        "last row",
        lambda: database.rows(f"{query} WHERE message_string LIKE '%{last.word}%'"),
        LIMIT_S,
    )
    expect_recorded(site.sent, (row["stanza"] for row in database.rows(query)))
    expect_recorded(site.sent, exported(site))
    for url in site.files:
        sent = database.rows(
            "SELECT FROM aft_log WHERE method = 'Post' AND to_jid <> '' "
            f"AND filename = '{url.split('/')[-2]}'"
        )
        expect(len(sent) == 1, url, "has", len(sent), "rows in aft_log")
    twice = "SELECT FROM tc_msgarchive GROUP BY sent_date, message_string HAVING count(*) > 1"
    expect(not database.rows(twice), "tc_msgarchive has a row twice")
    expect("feed.rewound" not in findings(site.node, "feed"), "a loss of rows is reported")
    delivered = sum(one.is_delivered for one in site.sent)
    print(f"# {len(site.sent)} messages, of which {delivered} were seen to arrive")


@case
def every_message_arrives_once():
    with Site(3) as site, contextlib.closing(PostgreSQL(site.node.pki)) as server:
        database = server.create("im")
        database.feed(site.node)
        site.send_all()
        wait_for("cursor", lambda: database.rows("SELECT * FROM presenced_feed"), LIMIT_S)
        database.sql(SLOW_COMMITS)
        for number in range(KILLS):
            if number == KILLS // 2:
                reconnect(site, site.node)
                crash = functools.partial(server.stop, is_crash=True)
                send_during(site, functools.partial(during_a_commit, database, crash))
                kill_one(site, database, 1)  # while the database is down
                server.start()
            else:
                kill_one(site, database, number)
        reconnect(site, *site.cluster.nodes[:2])
        site.send_all()
        expect_each_once(site, database)


if __name__ == "__main__":
    sys.exit(cases.main())
