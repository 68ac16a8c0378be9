# SPDX-License-Identifier: Apache-2.0
"""What clients lived through, and what must hold of it whatever happened to the nodes.

Each client writes a Diary, in its own order. faults_of() reads all of them when everything has
calmed down, and returns a sentence for each promise that was broken. A message's text is
`SENDER NUMBER`, with numbers that grow.
"""
import time
from collections import Counter
from datetime import datetime, timezone


class Diary:
    """Of one client, over all its connections."""

    def __init__(self, user, to=None):
        self.user, self.to = user, to  # to: whom it writes to
        self.sent = []     # texts of messages, each once
        self.times = {}    # text: [when it was written, when it was acknowledged], by the wall clock
        self.safe = 0      # how many of them it was told to be safe
        self.refused = {}  # text of a message that came back: why
        self.got = []      # texts of messages
        self.receipts = set()  # texts of its messages for which a receipt came
        self.confirmed = set()  # texts of messages for which its own receipt was acknowledged
        self.refused_receipts = set()
        self.early = {}    # text of one that came before it was stored: when
        self.again = {}    # the same, when it came a second time
        self.arrivals = {}  # text: [(when, at which node)]
        self.outages = []  # (node, from, to): it had lacked a quorum for a long time
        self.moves = []    # (from, to): times between which it changed nodes
        self.told = []     # what the server acknowledged, a list of counts for each session
        self.counted = []  # how many stanzas it had sent when that came, likewise
        self.seen = {}     # contact: [(is available, status, moves before)], changes only
        self.status = 0    # the last one it showed
        self.has_left = False  # for good, and without a word
        self.story = []    # everything, in words, for who looks for a cause

    def note(self, words):
        self.story.append(f"{datetime.now(timezone.utc):%H:%M:%S.%f} {words}")

    def begin_session(self):
        self.told.append([])
        self.counted.append([])

    def hear_count(self, h, counted):
        self.told[-1].append(h)
        self.counted[-1].append(counted)

    def take(self, text, is_early, now, node=None):
        """A message came; an early copy is one without a stanza-id."""
        if text in self.early:
            self.again.setdefault(text, now)
        elif is_early:
            self.early[text] = now
        self.got.append(text)
        self.arrivals.setdefault(text, []).append((now, node))

    def see(self, contact, is_available, status):
        seen = self.seen.setdefault(contact, [])
        if (seen or is_available) and (not seen or seen[-1][:2] != (is_available, status)):
            seen.append((is_available, status, len(self.moves)))


def number_of(text):
    return int(text.split()[1])


def count_faults(diary):
    """XEP-0198: what is acknowledged is never taken back."""
    for told, counted in zip(diary.told, diary.counted):
        for former, h in zip(told, told[1:]):
            if h < former:
                yield f"{diary.user} was told {h} after {former}"
        for h, count in zip(told, counted):
            if h > count:
                yield f"{diary.user} was told {h} and had sent {count}"


def may_repeat(receiver, text):
    """A message may repeat only if a node without a quorum delivered it, and the client has changed
    nodes since. The log cannot know of an early copy (tests/model/early.pml), nor of a stored
    message that a long outage made the node send without a send mark."""
    since, until = receiver.early.get(text), receiver.again.get(text)
    (first, node), *later = receiver.arrivals.get(text, [(0, None)])
    if len(later) == 1 and any(node == cut and begin <= first <= end
                               for cut, begin, end in receiver.outages):
        since, until = first, later[0][0]
    return until is not None and any(begin <= until and end >= since
                                     for begin, end in receiver.moves)


def message_faults(sender, texts, where, receiver=None):
    """What a sender wrote and what came of it: all that is safe, once, in order. What it was told
    to be refused must not come: a person writes that again."""
    came, known = [], set()
    for text in (t for t in texts if t.split()[0] == sender.user):
        if text not in known:
            came.append(text)
        elif not receiver or not may_repeat(receiver, text):
            yield f"{where}: twice: {text}"
        known.add(text)
    for text in sender.sent[:sender.safe]:
        if text not in known and text not in sender.refused:
            yield f"{where}: lost, though acknowledged: {text}"
    for text in known & set(sender.refused):
        yield f"{where}: came, though refused with {sender.refused[text]}: {text}"
    for former, text in zip(came, came[1:]):
        if number_of(text) < number_of(former):
            yield f"{where}: {text} comes after {former}"


def receipt_faults(diary, author):
    """An acknowledged receipt arrives, perhaps twice."""
    for text in sorted(diary.confirmed - diary.refused_receipts - author.receipts):
        yield f"{diary.user} to {author.user}: acknowledged receipt lost: {text}"


def presence_faults(watcher, contact):
    """Who comes back in time never seems to be away; who does not goes once. Nobody sees an old
    status again, unless he has just come to another node: that one may have heard less."""
    seen = watcher.seen.get(contact.user, [])
    where = f"{watcher.user} saw {contact.user}"
    gone = max(Counter(moves for is_available, _, moves in seen if not is_available).values(),
               default=0)
    if not seen:
        yield f"{where} never"
        return
    if gone > contact.has_left:
        yield f"{where} go {gone} times: {seen}"
    if contact.has_left and seen[-1][0]:
        yield f"{where} stay, though it had left: {seen}"
    shown = [(status, moves) for is_available, status, moves in seen if is_available]
    for (former, moves), (status, moves_then) in zip(shown, shown[1:]):
        if status < former and moves == moves_then:
            yield f"{where} with status {status} after {former}"
    if not contact.has_left and shown[-1][0] != contact.status:
        yield f"{where} with status {shown[-1][0]} in the end, not {contact.status}"


def archive_faults(diary, archive):
    """One row a message, in the order in which the messages were seen."""
    rows = [t for t in archive if t.split()[0] != diary.user]
    if len(rows) != len(set(rows)):
        yield f"archive of {diary.user}: {len(rows) - len(set(rows))} rows too many"
    got = list(dict.fromkeys(diary.got))
    if not diary.has_left and rows != got:
        at = next((i for i, (a, b) in enumerate(zip(rows, got)) if a != b), min(len(rows), len(got)))
        yield (f"archive of {diary.user}: row {at} is {rows[at:at + 3]}, "
               f"seen was {got[at:at + 3]}")


def date_faults(sender, dates, error_s=10):
    """dates: the archive's time of each text."""
    for text, (written, *acknowledged) in sender.times.items():
        if text in dates and not (written - error_s <= dates[text] <=
                                  max(acknowledged, default=time.time()) + error_s):
            yield f"misdated by {dates[text] - written:.0f} s: {text}"


def quorumless_faults(sender, receiver, archive):
    """What holds although the quorum was lost: a message may be shown again or out of order,
    but none is lost, and each is stored once."""
    for where, texts in (("shown", receiver.got), ("archive", archive)):
        for text in set(sender.sent[:sender.safe]) - set(texts) - set(sender.refused):
            yield f"{sender.user} to {receiver.user}, {where}: lost, though acknowledged: {text}"
    for text, count in Counter(archive).items():
        if count > 1:
            yield f"archive of {receiver.user}: twice: {text}"
    yield from receipt_faults(sender, receiver)


def faults_of(diaries, archives):
    """diaries: {user: Diary}; archives: {user: texts}. All of them know each other."""
    for diary in diaries.values():
        yield from count_faults(diary)
        if diary.to:
            where = f"{diary.user} to {diary.to}"
            if not diaries[diary.to].has_left:
                receiver = diaries[diary.to]
                yield from message_faults(diary, receiver.got, where, receiver)
                yield from receipt_faults(diary, receiver)
            yield from message_faults(diary, archives[diary.to], f"{where}, archive")
        for contact in diaries.values():
            if contact is not diary and not diary.has_left:
                yield from presence_faults(diary, contact)
    for user, archive in archives.items():
        yield from archive_faults(diaries[user], archive)
