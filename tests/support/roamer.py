# SPDX-License-Identifier: Apache-2.0
"""A client that does not give up: when its connection breaks, or falls silent, it resumes its stream
(XEP-0198) at any node, over TCP or as a web page, sends again what was not acknowledged, and goes on.
It writes all it lives through into a Diary (history.py)."""
import threading
import time
from collections import deque
from datetime import datetime, timezone

from boshwire import BoshWire
from history import Diary
from people import condition
from server import DOMAIN
from webwire import WebWire
from wire import CLIENT, SM, SM_NS, STREAM, Ended, Wire, show

PATIENCE_S = 4  # without an answer: the node hangs, or is cut off
ASK_S = 0.5     # for an acknowledgement, at most this often
LOOK_S = 0.02
STORED = "{urn:xmpp:sid:0}stanza-id"
RECEIPTS_NS = "urn:xmpp:receipts"
BUSY = ".//{urn:ietf:params:xml:ns:xmpp-stanzas}resource-constraint"
LOST = (Ended, OSError)  # a silent connection is a TimeoutError, which is an OSError


class Impatient:
    """Waits for nothing longer than a person would."""

    def feed(self, limit_s):
        super().feed(min(limit_s, PATIENCE_S))

    def send(self, text):
        self.socket.settimeout(PATIENCE_S)
        super().send(text)


class ImpatientWire(Impatient, Wire):
    pass


class ImpatientWebWire(Impatient, WebWire):
    pass


class ImpatientBoshWire(Impatient, BoshWire):
    pass


# Each of its connections is one of these; most are the first.
KINDS = (ImpatientWire, ImpatientWire, ImpatientWire, ImpatientWebWire, ImpatientBoshWire)


class Return:
    """One time that it went on: when it was back, how long the connection took from TCP connect to
    <resumed/>, and how long it was away in all."""

    def __init__(self, began, connected, node):
        self.at, self.node = time.monotonic(), node
        self.took_s, self.away_s = self.at - connected, self.at - began
        self.clock = datetime.now(timezone.utc)


class Roamer(threading.Thread):
    """Begins at start(). chance: its own random numbers. pause_s: mean time between messages. Now
    and then it changes nodes for no reason, as phones do."""

    def __init__(self, nodes, user, chance, to=None, pause_s=0.1, has_receipts=False):
        super().__init__(daemon=True, name=user)
        self.nodes, self.user, self.chance, self.pause_s = nodes, user, chance, pause_s
        self.diary, self.has_receipts = Diary(user, to), has_receipts
        self.receipts = {}     # stanza: the text that it confirms
        self.unsafe = deque()  # (stanza, its text when it is a message), not acknowledged
        self.count = 0         # stanzas of this session
        self.returns, self.refusals = [], []
        self.fault = None      # what ended it, when it should not have
        self.is_silent = threading.Event()  # set: it writes nothing new
        self.is_leaving = threading.Event()  # set: it breaks off and never comes back
        self.sign_in(chance.choice(nodes))

    # ---- What it says

    def say(self, stanza, text=None):
        self.unsafe.append((stanza, text))
        self.count += 1
        self.diary.note(f"{self.count} is {text or stanza}")
        self.wire.send(stanza)

    def write_message(self):
        text = f"{self.user} {len(self.diary.sent) + 1}"
        self.diary.sent.append(text)
        self.diary.times[text] = [time.time()]
        number = text.replace(" ", "-")
        self.say(f"<message to='{self.diary.to}@{DOMAIN}' type='chat' id='{number}'>"
                 f"<body>{text}</body><origin-id xmlns='urn:xmpp:sid:0' id='{number}'/></message>",
                 text)

    def write_receipt(self, to, text):
        number = text.replace(" ", "-")
        stanza = (f"<message to='{to}' type='chat' id='receipt-{number}'>"
                  f"<received xmlns='{RECEIPTS_NS}' id='{number}'/></message>")
        self.receipts[stanza] = text
        self.say(stanza)

    def show_status(self):
        self.diary.status += 1
        self.say(f"<presence><status>{self.diary.status}</status></presence>")

    def take_count(self, h):
        """The server says how much of this session is safe."""
        self.diary.hear_count(h, self.count)
        while self.unsafe and self.count - len(self.unsafe) < h:
            stanza, text = self.unsafe.popleft()
            if stanza in self.receipts:
                self.diary.confirmed.add(self.receipts[stanza])
            if text:
                self.diary.safe += 1
                self.diary.times[text].append(time.time())

    # ---- Streams

    def sign_in(self, node):
        self.wire = self.chance.choice(KINDS)(node, is_direct=True, limit_s=PATIENCE_S)
        self.wire.login(self.user)
        self.begin_session()

    def begin_session(self):
        """Also after a resumption that failed: messages that were not acknowledged go again."""
        self.wire.bind("roamer")
        early = []  # to its full JID, which exists from now on
        self.wire.enable(hear=early.append)
        self.sm_id = self.wire.sm_id
        self.diary.begin_session()
        self.unsafe = deque(one for one in self.unsafe if one[1])
        self.count = len(self.unsafe)
        self.send_again()
        for element in early:
            self.hear(element)
        self.show_status()

    def send_again(self):
        self.asked_at, self.next_ask = None, 0
        for stanza, text in self.unsafe:
            self.diary.refused.pop(text, None)  # it is given another chance
            self.wire.send(stanza)

    def go_on(self):
        """Tries one node after another until it is back."""
        began, received = time.monotonic(), self.wire.received
        self.diary.note(f"lost its connection, having {received}")
        self.wire.cut()
        while not self.is_leaving.is_set():
            connected, node = time.monotonic(), self.chance.choice(self.nodes)
            try:
                wire = self.chance.choice(KINDS)(node, is_direct=True, limit_s=PATIENCE_S)
                wire.login(self.user)
                answer = wire.resume(self.sm_id, received)
                self.diary.note(f"{node.name} says {show(answer)}")
                if answer.tag == SM + "resumed":
                    self.returns.append(Return(began, connected, node.name))
                    self.diary.moves.append((began, time.monotonic()))
                    self.wire = wire
                    self.take_count(int(answer.get("h")))
                    self.send_again()
                    return
                if answer.find(BUSY) is None:
                    self.refusals.append(f"{self.user} at {node.name}: {show(answer)}")
                    self.wire = wire
                    self.take_count(int(answer.get("h") or 0))
                    self.begin_session()
                    return
                wire.cut()  # we shall come again
            except (*LOST, AssertionError):  # nobody is there, or it lets nobody in now
                pass
            time.sleep(LOOK_S)

    # ---- Its life

    def run(self):
        next_at = time.monotonic()
        try:
            while not self.is_leaving.is_set():
                try:
                    now = time.monotonic()
                    if now >= next_at and not self.is_silent.is_set():
                        next_at = now + self.chance.uniform(0, 2 * self.pause_s)
                        self.act()
                    self.look_after(now)
                    self.listen()
                except LOST:
                    self.go_on()
        except Exception as fault:  # the main thread raises it
            self.fault = fault
        self.wire.cut()

    def act(self):
        if self.diary.to:
            self.write_message()
        whim = self.chance.random()
        if whim < 0.05:
            self.show_status()
        elif whim > 0.99:
            raise Ended()

    def look_after(self, now):
        """Asks what has arrived; a server that does not answer is given up."""
        if self.asked_at is None and self.unsafe and now >= self.next_ask:
            self.asked_at, self.next_ask = now, now + ASK_S
            self.wire.send(f"<r xmlns='{SM_NS}'/>")
        if self.asked_at is not None and now - self.asked_at > PATIENCE_S:
            raise Ended()

    def listen(self):
        try:
            kind, element = self.wire.event(LOOK_S)
        except TimeoutError:
            return
        if kind == "close" or element.tag == STREAM + "error":
            raise Ended()
        self.wire.answer(element)
        self.hear(element)

    def hear(self, element):
        if element.tag != SM + "r":
            self.diary.note(f"{self.wire.received} {show(element)}")
        if element.tag == SM + "a":
            self.asked_at = None
            self.take_count(int(element.get("h")))
        elif element.tag == CLIENT + "message" and element.get("id", "").startswith("receipt-"):
            text = element.get("id").removeprefix("receipt-").replace("-", " ")
            is_error = element.get("type") == "error"
            (self.diary.refused_receipts if is_error else self.diary.receipts).add(text)
        elif element.tag == CLIENT + "message" and element.get("type") == "error":
            self.diary.refused[element.get("id").replace("-", " ")] = condition(element)
        elif element.tag == CLIENT + "message" and element.findtext(CLIENT + "body"):
            self.diary.take(element.findtext(CLIENT + "body"), element.find(STORED) is None,
                            time.monotonic(), self.wire.server.name)
            if self.has_receipts:
                self.write_receipt(element.get("from"), element.findtext(CLIENT + "body"))
        elif element.tag == CLIENT + "presence" and element.get("type") in (None, "unavailable"):
            self.diary.see(element.get("from").split("@")[0], element.get("type") is None,
                           int(element.findtext(CLIENT + "status") or 0))
