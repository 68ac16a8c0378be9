# SPDX-License-Identifier: Apache-2.0
"""Many clients that chat in pairs while nodes fail. Each uses stream management as stock clients
do: it resumes on any node, or else logs in anew and resends what was not acknowledged."""
import collections
import datetime
import random
import sys
import threading
import time

from cases import expect, wait_for
from server import DOMAIN
from wire import CLIENT, SM, SM_NS, STREAM, Ended, Wire, show, signed_in

LIMIT_S = 120
PAUSE_S = 3  # between a client's messages, on average
# Hundreds of threads that wait for the interpreter lock spend all the CPU on waking up. So few
# clients log in at a time, and a waiting thread wakes up rarely.
LOGINS = threading.Semaphore(8)
SWITCH_INTERVAL_S = 0.5


def log_in_at(node, user):
    """A node that has just recovered refuses or redirects clients until its fallback."""
    def attempt():
        try:
            return signed_in(node, user, has_presence=False)
        except ConnectionRefusedError:
            return None
        except AssertionError as error:
            if "see-other-host" not in str(error):
                raise
            return None

    return wait_for(f"login at {node.name} without a redirect", attempt, 30)


class Chatter(threading.Thread):
    def __init__(self, nodes, user, partner):
        super().__init__(daemon=True)
        self.nodes, self.user, self.partner = nodes, user, partner
        self.wire, self.sm_id, self.received_count = None, None, 0
        self.unacknowledged = collections.deque()  # (stanza, text or None)
        self.handled = 0  # the server's count
        self.sent, self.acknowledged, self.received, self.refused = [], 0, [], []
        self.is_silent, self.is_leaving = threading.Event(), threading.Event()
        self.delays_acks, self.ack_request = False, None
        self.history = []  # explains a duplicate

    def note(self, event):
        self.history.append(f"{datetime.datetime.now(datetime.UTC):%T.%f} {event}")

    def history_of(self, text):
        """From the first to the last arrival of a message."""
        places = [i for i, line in enumerate(self.history) if f" {text} " in line]
        return "\n".join(["", *self.history[max(places[0] - 3, 0):places[-1] + 1]])

    def send(self, stanza, text=None):
        self.unacknowledged.append((stanza, text))
        self.wire.send(f"{stanza}<r xmlns='{SM_NS}'/>")

    def acknowledge(self, count):
        while self.handled < count:
            self.handled += 1
            self.acknowledged += self.unacknowledged.popleft()[1] is not None

    def connect(self):
        node = random.choice(self.nodes)
        self.wire = Wire(node, is_direct=True, limit_s=LIMIT_S)
        self.ack_request = None
        self.wire.login(self.user)
        answer = self.wire.resume(self.sm_id, self.received_count) if self.sm_id else None
        self.note(f"at {node.name}, h={self.received_count}: "
                  f"{'login' if answer is None else show(answer)}")
        if answer is not None and answer.get("h"):
            self.acknowledge(int(answer.get("h")))
        if answer is None or answer.tag == SM + "failed":
            self.wire.bind()
            self.wire.enable()
            self.sm_id, self.handled, self.received_count = self.wire.sm_id, 0, 0
            self.unacknowledged = collections.deque(
                [("<presence/>", None), *(one for one in self.unacknowledged if one[1])])
        self.wire.send("".join(stanza for stanza, _ in self.unacknowledged) +
                       f"<r xmlns='{SM_NS}'/>")

    def listen(self, limit_s):
        if self.ack_request is not None and not self.delays_acks:
            self.wire.answer(self.ack_request)
            self.ack_request = None
        try:
            kind, element = self.wire.event(limit_s)
        except TimeoutError:
            if self.unacknowledged:
                self.wire.send(f"<r xmlns='{SM_NS}'/>")
            return
        if kind != "element" or element.tag == STREAM + "error":
            raise Ended()
        self.received_count = self.wire.received
        if element.tag == SM + "r":
            self.ack_request = element
        elif element.tag == SM + "a":
            self.acknowledge(int(element.get("h")))
        elif element.tag == CLIENT + "message" and element.get("type") == "error":
            self.refused.append(element.get("id"))
        elif element.findtext(CLIENT + "body"):
            self.received.append(element.findtext(CLIENT + "body"))
            is_early = element.find("{urn:xmpp:sid:0}stanza-id") is None
            self.note(f"got {self.received[-1]} as stanza {self.received_count}"
                      + ", an early copy" * is_early)

    def chat(self):
        due = time.monotonic() + random.uniform(0, PAUSE_S)
        while not self.is_leaving.is_set():
            if time.monotonic() >= due:
                due = time.monotonic() + random.uniform(0, 2 * PAUSE_S)
                if not self.is_silent.is_set():
                    text = f"{self.user}-{len(self.sent)}"
                    self.sent.append(text)
                    self.send(f"<message to='{self.partner}@{DOMAIN}' type='chat' id='{text}'>"
                              f"<body>{text}</body></message>", text)
            self.listen(max(0.01, due - time.monotonic()))

    def run(self):
        while not self.is_leaving.is_set():
            try:
                with LOGINS:
                    self.connect()
                self.chat()
            except (Ended, OSError, AssertionError) as error:
                self.note(f"{error!r:.100}")
                time.sleep(random.uniform(0.1, 1))
            if self.wire:
                self.wire.cut()


class Chatters:
    def __init__(self, nodes, count):
        names = [f"chatter{i}" for i in range(count)]
        nodes[0].add_users(*names)
        self.nodes = nodes
        self.all = [Chatter(nodes, name, names[i ^ 1]) for i, name in enumerate(names)]

    def __enter__(self):
        self.switch_interval_s = sys.getswitchinterval()
        sys.setswitchinterval(SWITCH_INTERVAL_S)
        for one in self.all:
            one.start()
        return self

    def __exit__(self, *_):
        for one in self.all:
            one.is_leaving.set()
        for one in self.all:
            one.join(LIMIT_S)
        sys.setswitchinterval(self.switch_interval_s)

    def sent(self):
        return {text for one in self.all for text in one.sent}

    def wait_progress(self):
        """Until every client has had a new message acknowledged, and has received one."""
        before = [(len(one.sent), len(one.received)) for one in self.all]
        wait_for("progress of every client", lambda: all(
            one.acknowledged > sent and len(one.received) > received
            for one, (sent, received) in zip(self.all, before, strict=True)), LIMIT_S)

    def check_archives(self, may_repeat=lambda text: False):
        """Every message has arrived, and is in both users' archives once. It has arrived once,
        unless may_repeat() allows more. Returns a summary."""
        for one in self.all:
            one.is_silent.set()
        wait_for("delivery of every message", lambda: all(
            one.acknowledged == len(one.sent) and set(self.all[i ^ 1].received) >= set(one.sent)
            for i, one in enumerate(self.all)), LIMIT_S)
        for i, one in enumerate(self.all):
            expect(not one.refused, one.user, "was refused", one.refused)
            wire = log_in_at(self.nodes[i % len(self.nodes)], one.user)
            found = collections.Counter(m.findtext(CLIENT + "body") for _, m in wire.archive())
            wire.leave()
            wanted = collections.Counter(one.sent + self.all[i ^ 1].sent)
            expect(found == wanted, one.user, "lacks", wanted - found, "has twice", found - wanted)
            repeated = [text for text, count in collections.Counter(one.received).items()
                        if count > 1 and not may_repeat(text)]
            expect(not repeated, one.user, "received twice", repeated,
                   *map(one.history_of, repeated[:1]))
        total = sum(len(one.sent) for one in self.all)
        twice = sum(len(one.received) for one in self.all) - total
        return f"{total} messages, each in both archives once; {twice} were delivered twice"
