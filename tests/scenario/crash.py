#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""kill -9 while people write: what was acknowledged is there, once, in order; a refused
resume tells the exact count; what was not acknowledged may be sent again without doubles.

20 kills in the default run, 1,000 with --long, or PRESENCED_KILLS. PRESENCED_SEED repeats a run's
choices.
"""
import collections
import os
import pathlib
import random
import socket
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
import occupant
from cases import case, expect
from messages.archive_query import query, texts
from server import DOMAIN, Server
from wire import CLIENT, SM, SM_NS, Ended, Wire, show, signed_in

seed = int(os.environ.get("PRESENCED_SEED", random.randrange(1 << 32)))
chance = random.Random(seed)
servers = []
BOB = f"bob@{DOMAIN}"
WRITE_FAILED = 4  # exit code of presenced


class Sender:
    """Alice: sends as fast as it goes, notes what was acknowledged."""

    def __init__(self, server):
        self.server = server
        self.number = 0  # of the last message made
        self.sent = []   # ids of this session, in order: stanza k is sent[k - 1]
        self.acknowledged = []  # ids, all sessions
        self.checked = 0        # how many of them were found in the archive
        self.stored, self.stored_to = set(), None  # ids in the archive up to this row
        self.wire = None
        self.h = 0

    def sign_in(self):
        self.wire = Wire(self.server, is_direct=True)
        self.wire.login("alice")
        self.enter()

    def enter(self):
        self.wire.bind("writer")
        self.wire.enable()
        self.sent, self.h = [], 0

    def covered(self, h):
        expect(self.h <= h <= len(self.sent), f"h {h} is not in {self.h}..{len(self.sent)}")
        self.acknowledged += self.sent[self.h:h]
        self.h = h

    def write(self, count):
        """Sends count messages, each with <r/>; reads acks until the server dies."""
        try:
            for _ in range(count):
                self.number += 1
                number = f"m{self.number}"
                self.sent.append(number)  # before it is sent: the kill may come between
                self.wire.message(BOB, number, number)
                self.wire.send(f"<r xmlns='{SM_NS}'/>")
                self.read(0.002)
            while self.h < len(self.sent):
                self.read(10)
        except (Ended, OSError):
            self.read_rest()

    def read_rest(self):
        """What had arrived before the end."""
        try:
            while True:
                self.read(1)
        except (Ended, OSError):
            pass

    def read(self, limit_s):
        try:
            element = self.wire.next(limit_s)
        except socket.timeout:
            return
        if element.tag == SM + "a":
            self.covered(int(element.get("h")))
        self.wire.answer(element)

    def check_stored(self, h, rest):
        """The archive has what was acknowledged since the last look, and nothing of the rest."""
        for row, message in self.wire.archive(BOB, behind=self.stored_to):
            self.stored.add(message.get("id"))
            self.stored_to = row
        expect(not self.stored & set(rest), "h says", h, "but stored is also",
               self.stored & set(rest))
        missing = [n for n in self.acknowledged[self.checked:] if n not in self.stored]
        expect(not missing, "acknowledged but not stored:", missing[:10])
        self.checked = len(self.acknowledged)

    def come_back(self):
        """Resume is refused after a crash, but says how far the server got; the rest is
        sent again under the same ids. Returns how many."""
        old = self.wire
        old.cut()
        self.wire = Wire(self.server, is_direct=True)
        self.wire.login("alice")
        answer = self.wire.resume(old.sm_id, old.received)
        expect(answer.tag == SM + "failed", "resumed after a crash?", show(answer))
        expect(answer.get("h") is not None, "<failed/> without h:", show(answer))
        h = int(answer.get("h"))
        self.covered(h)
        rest = self.sent[h:]
        self.wire.bind("auditor")
        self.check_stored(h, rest)
        self.wire.leave()
        self.wire = Wire(self.server, is_direct=True)
        self.wire.login("alice")
        self.enter()
        for number in rest:
            self.sent.append(number)
            self.wire.message(BOB, number, number)
        return len(rest)


class Reader(threading.Thread):
    """Bob: takes part in some rounds, notes each message he was given."""

    def __init__(self, server, before):
        super().__init__(daemon=True)
        self.got = before.got if before else []
        self.fault = None
        self.wire = Wire(server, is_direct=True)
        self.wire.login("bob")
        if before:  # tells, by a resume that must fail, what had arrived
            answer = self.wire.resume(before.wire.sm_id, before.wire.received)
            expect(answer.tag == SM + "failed", "resumed after a crash?", show(answer))
        self.wire.bind("reader")
        self.wire.enable()
        self.wire.send("<presence/>")
        self.start()

    def run(self):
        try:
            while True:
                try:
                    element = self.wire.next(0.2)
                except socket.timeout:
                    continue
                if element.tag == CLIENT + "message":
                    self.got.append(element.get("id"))
                self.wire.answer(element)
        except (Ended, OSError):
            self.read_rest()
        except Exception as fault:  # the main thread raises it
            self.fault = fault

    def read_rest(self):
        """Answering a dead server fails while messages are still in our own buffers: they
        count as received."""
        try:
            while True:
                element = self.wire.next(1)
                if element.tag == CLIENT + "message":
                    self.got.append(element.get("id"))
        except (Ended, OSError):
            pass


def one_round(server, sender, reader):
    """Writes until the kill, and starts the server again."""
    killer = threading.Timer(chance.uniform(0.02, 0.5), server.kill)
    killer.start()
    sender.write(chance.randrange(20, 400))
    killer.join()
    sender.read_rest()
    if reader:
        reader.join(20)
        expect(not reader.is_alive() and not reader.fault, "reader:", reader.fault)
    server.start()


def check_end(sender, reader):
    """All arrived, each once, in order, and the archive agrees."""
    wanted = [f"m{i}" for i in range(1, sender.number + 1)]
    deadline = time.monotonic() + 60
    while len(set(reader.got)) < len(wanted) and time.monotonic() < deadline:
        time.sleep(0.1)
    missing = sorted(set(wanted) - set(reader.got))
    expect(not missing, f"{len(missing)} of {len(wanted)} never delivered:", missing[:10])
    doubles = sorted(n for n, count in collections.Counter(reader.got).items() if count > 1)
    expect(not doubles, f"{len(doubles)} delivered twice:", doubles[:10])
    expect(reader.got == wanted, "delivered in another order")
    stored = [m.get("id") for _, m in sender.wire.archive(BOB)]
    expect(stored == wanted, f"the archive has {len(stored)} rows, {len(set(stored))} ids,",
           f"{len(wanted)} were sent")


@case
def kills():
    """Every acknowledged message is in the archive and reaches its recipient, once."""
    print(f"# PRESENCED_SEED={seed}", flush=True)
    server = Server()
    servers.append(server)
    server.start().add_users("alice", "bob")
    sender, reader, again = Sender(server), None, 0
    sender.sign_in()
    begun = time.monotonic()
    kill_count = int(os.environ.get("PRESENCED_KILLS", 1000 if cases.is_long else 20))
    for _ in range(kill_count):
        is_online = chance.random() < 0.6
        if is_online:
            reader = Reader(server, reader)
        one_round(server, sender, reader if is_online else None)
        again += sender.come_back()
    count = len(sender.acknowledged)
    sender.write(1)
    expect(sender.h == len(sender.sent), "not all acknowledged at the end")
    check_end(sender, Reader(server, reader))
    print(f"# {kill_count} kills, {sender.number} messages, {count} acknowledged before the "
          f"last kill, {again} sent again, {time.monotonic() - begun:.0f} s", flush=True)


def fail_syncs(server, nth):
    """Starts it again over a disk that fails the nth sync of the log and all that follow; returns
    the file that says when."""
    server.stop()
    told = server.folder / "sync-failed"
    told.unlink(missing_ok=True)
    server.environment.update({"LD_PRELOAD": str(server.build / "libfailing_sync.so"),
                               "PRESENCED_SYNCS": str(nth), "PRESENCED_SYNC_FAILED": str(told)})
    server.start()
    return told


def note_end(process, ends):
    process.wait()
    ends.append(time.monotonic())


@case
def failed_syncs():
    """A disk that fails a sync, and forgets what it should have kept, ends the process within a
    second; what was acknowledged is there when the disk works again."""
    server = Server()
    servers.append(server)
    server.start().add_users("alice", "bob")
    slowest = 0
    sender = Sender(server)
    for _ in range(30 if cases.is_long else 3):
        told = fail_syncs(server, chance.randrange(30, 200))
        ends = []
        waiting = threading.Thread(target=note_end, args=(server.process, ends), daemon=True)
        waiting.start()
        sender.sign_in()
        sender.write(2000)
        waiting.join(10)
        expect(ends, "the process goes on", server.tail())
        server.process.expect_end(WRITE_FAILED)
        slowest = max(slowest, ends[0] - int(told.read_text()) / 1000)
        expect(slowest < 1, f"it ended {slowest:.1f} s after the sync had failed")
        for name in ("LD_PRELOAD", "PRESENCED_SYNCS", "PRESENCED_SYNC_FAILED"):
            del server.environment[name]
        server.start()
        sender.come_back()
        sender.wire.leave()
    print(f"# {len(sender.acknowledged)} messages acknowledged; ended {slowest * 1000:.0f} ms after "
          "the sync at the latest", flush=True)


@case
def a_reused_id_hides_no_new_text():
    """The client counts its IDs from 1 in each session, and also resends its last messages."""
    server = Server()
    servers.append(server)
    server.start().add_users("alice", "bob")
    alice = signed_in(server, "alice")
    room = occupant.create(alice, persistentroom=1)
    alice.enable()

    def write(wire, *texts):
        for text in texts:
            for number, to, kind in ((1, BOB, "chat"), (2, room, "groupchat")):
                wire.send(f"<message to='{to}' type='{kind}' id='{number}'>"
                          f"<body>{text}</body></message>")

    write(alice, "first")
    alice.wait_acknowledged(2)
    server.kill()
    server.start()
    again = Wire(server, is_direct=True)
    again.login("alice")
    expect(again.resume(alice.sm_id, alice.received).tag == SM + "failed")
    again.bind()
    occupant.entered(again, room, "Owner")
    again.enable()
    write(again, "second", "first", "last")
    again.wait_acknowledged(6)

    bob = signed_in(server, "bob")
    for archive in (query(bob), query(again, to=room)):
        expect(texts(archive) == ["first", "second", "last"], texts(archive))


@case
def users():
    """A user that presencectl was answered for is there after kill -9."""
    server = Server()
    servers.append(server)
    server.start()
    done = []
    for turn in range(40 if cases.is_long else 6):
        done.append(f"u{turn}")  # this one must succeed, or the kill would test nothing
        server.ctl("user", "add", done[-1], "--password-stdin", stdin="6 owls fly\n")
        killer = threading.Timer(chance.uniform(0, 0.4), server.kill)
        killer.start()
        for name in (f"u{turn}x{i}" for i in range(5)):
            if server.ctl("user", "add", name, "--password-stdin", stdin="6 owls fly\n",
                          may_fail=True).returncode == 0:
                done.append(name)
        killer.join()
        server.start()
    for name in done:
        server.ctl("user", "show", name)
    print(f"# {len(done)} users answered for", flush=True)


if __name__ == "__main__":
    sys.exit(cases.main(lambda: [s.close() for s in servers]))
