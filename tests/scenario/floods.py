#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""One user who does what is allowed, as fast as he can: others go on talking, and each limit that he
meets has its word. Class S14 of docs/reference/protocol/hostile.md."""
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect
from occupant import MUC, administrate, create, enter, entered, new_room
from people import bare, close, condition, online, people, server, sync
from portable import add_crowd
from server import DOMAIN
from trial import PATIENCE_S, Talk, resident_mib
from wire import Ended, stream_error

FLOOD_S = 4 if "--long" in sys.argv else 1
PUBSUB = "http://jabber.org/protocol/pubsub"
OPTIONS = ("<x xmlns='jabber:x:data' type='submit'><field var='FORM_TYPE' type='hidden'><value>"
           f"{PUBSUB}#publish-options</value></field><field var='pubsub#max_items'><value>20</value>"
           "</field></x>")


def flood(wire, what, text_of, *wanted, at_once=50):
    """Sends text_of(0), text_of(1), … as fast as they are taken, and reads all that comes: among it the
    errors wanted, and no others. Returns how many it were."""
    before, errors, count = resident_mib(server()), set(), 0
    talk, begun = Talk(*(online(n) for n in people("one", "other"))), time.monotonic()
    try:
        while time.monotonic() - begun < (FLOOD_S if errors >= set(wanted) else PATIENCE_S):
            wire.send("".join(text_of(count + i) for i in range(at_once)))
            count += at_once
            errors |= {condition(e) for e in sync(wire) if e.get("type") == "error"}
    except (Ended, OSError) as fault:
        errors.add(type(fault).__name__)
    median, late = talk.end()
    print(f"# {what}: {count} in {time.monotonic() - begun:.1f} s, {resident_mib(server()) - before} MiB; "
          f"others' messages took {median:.1f} ms, one in a hundred {late:.1f}", flush=True)
    expect(errors == set(wanted), what, "gave", errors)
    expect(late < 1000, what, "delays others by", late, "ms")
    return count


@case
def s14_requests():
    eve, = (online(n) for n in people("eve"))
    for what, text in (
            ("pings", "<ping xmlns='urn:xmpp:ping'/>"),
            ("archive queries", "<query xmlns='urn:xmpp:mam:2'><set xmlns='http://jabber.org/protocol/"
             "rsm'><max>100</max><before/></set></query>"),
            ("disco", "<query xmlns='http://jabber.org/protocol/disco#info'/>")):
        kind = "set" if "mam" in text else "get"
        flood(eve, what, lambda i: f"<iq type='{kind}' id='q{i}'>{text}</iq>")
    for name, value in (("burst", "64KiB"), ("rate", "16KiB")):
        server().ctl("setting", "set", f"xmpp.{name}", value)
    count = flood(eve, "pings of a kilobyte", lambda i: f"<iq type='get' id='k{i}'><ping xmlns='urn:xmpp:ping'>"
                  f"<a>{'x' * 1000}</a></ping></iq>", at_once=10)
    for name in ("burst", "rate"):
        server().ctl("setting", "set", f"xmpp.{name}", "--default")
    expect(count < 100 + 30 * FLOOD_S, "nothing slows them down:", count)
    eve.leave()


@case
def s14_searches():
    """A thousand people are looked at for each (XEP-0055): the next one waits, by the work that it makes."""
    add_crowd(server(), {f"zoe{i}": f"<FN>Zoe Zimmer{i}</FN>" for i in range(1000)})
    eve, = (online(n) for n in people("eve"))
    for what, wanted in (("names", "<first>zoe</first><last>nobody</last>"),
                         ("accounts", "<user>zoe</user>")):
        counts = []
        for work in ("1000", "10"):
            server().ctl("setting", "set", "xmpp.cpu_ms_per_second", work)
            counts.append(flood(
                eve, f"searches by {what}, {work} ms a second", lambda i: f"<iq type='set' id='s{i}' "
                f"to='{DOMAIN}'><query xmlns='jabber:iq:search'>{wanted}</query></iq>", at_once=5))
        expect(counts[1] < counts[0] / 2, what, "are not slowed:", counts)
    server().ctl("setting", "set", "xmpp.cpu_ms_per_second", "--default")
    eve.leave()


@case
def s14_big_answers():
    """Few bytes that ask for many: a megabyte of items, again and again. Who asks for more than he reads is
    cut off."""
    name, = people("eve")
    eve = online(name)
    for i in range(10):
        eve.ask(f"<pubsub xmlns='{PUBSUB}'><publish node='big'><item id='{i}'><a xmlns='b'>{'x' * 100_000}"
                f"</a></item></publish><publish-options>{OPTIONS}</publish-options></pubsub>", "set")
    for at_once, wanted in ((1, ()), (200, ("Ended",))):
        flood(eve, f"items, {at_once} questions at once", lambda i: f"<iq type='get' id='b{i}'><pubsub "
              f"xmlns='{PUBSUB}'><items node='big'/></pubsub></iq>", *wanted, at_once=at_once)
    online(name).leave()


@case
def s14_commands():
    """Administration by who has no right to it (XEP-0133): refused, and not a line in the log for each."""
    eve, clerk = people("eve", "clerk")
    server().ctl("user", "role", clerk, "viewer")
    for name, wanted in ((eve, "forbidden"), (clerk, "resource-constraint")):
        wire, size = online(name), server().log.stat().st_size
        flood(wire, f"commands of {name[:-6]}", lambda i: f"<iq type='set' id='c{i}' to='{DOMAIN}'><command "
              "xmlns='http://jabber.org/protocol/commands' "
              "node='http://jabber.org/protocol/admin#delete-user'><x xmlns='jabber:x:data' type='submit'><field var='accountjids'><value>"
              f"{bare(clerk)}</value></field></x></command></iq>", wanted, at_once=200)
        expect(server().log.stat().st_size - size < 20_000, "the log has grown by",
               server().log.stat().st_size - size)
        wire.leave()
    expect(server().ctl("user", "show", clerk).returncode == 0, "somebody was removed")


@case
def s14_messages():
    """Ten thousand to one person: what waits for him is limited, and the sender is told."""
    server().ctl("setting", "set", "inbox.max", "1000")
    name, target = people("eve", "target")
    eve = online(name)
    flood(eve, "messages", lambda i: f"<message to='{bare(target)}' type='chat' id='m{i}'><body>{i}</body>"
          "</message>", "service-unavailable")
    eve.leave()


@case
def s14_roster_and_requests():
    """Contacts and subscription requests by the thousand: `roster.max`, then a refusal."""
    server().ctl("setting", "set", "roster.max", "500")
    eve, = (online(n) for n in people("eve"))
    flood(eve, "contacts", lambda i: "<iq type='set' id='r{0}'><query xmlns='jabber:iq:roster'><item "
          "jid='c{0}@{1}'/></query></iq>".format(i, DOMAIN), "resource-constraint")
    flood(eve, "requests", lambda i: f"<presence type='subscribe' to='s{i}@{DOMAIN}'/>",
          "resource-constraint")
    eve.leave()


@case
def s14_presence():
    """To a hundred contacts, thousands of times."""
    name, *friends = people("eve", *(f"f{i}" for i in range(20)))
    for friend in friends:
        server().ctl("user", "link", name, friend)
    wires = [online(f) for f in friends]
    eve = online(name)
    flood(eve, "presence", lambda i: f"<presence><status>{i}</status></presence>")
    for wire in (eve, *wires):
        wire.cut()


@case
def s14_blocks():
    """The whole domain blocked and let in again: all contacts are told each time (XEP-0191)."""
    name, *friends = people("eve", *(f"f{i}" for i in range(20)))
    for friend in friends:
        server().ctl("user", "link", name, friend)
    eve, verbs = online(name), ("block", "unblock")
    server().ctl("setting", "set", "xmpp.recipients_per_second", "100")
    count = flood(eve, "blocks", lambda i: f"<iq type='set' id='b{i}'><{verbs[i % 2]} "
                  f"xmlns='urn:xmpp:blocking'><item jid='{DOMAIN}'/></{verbs[i % 2]}></iq>", at_once=10)
    server().ctl("setting", "set", "xmpp.recipients_per_second", "5000")
    expect(count < 100 * FLOOD_S, "nothing slows it down:", count)
    eve.cut()


@case
def s14_published():
    """Items and nodes: `pep.nodes_max`, then a refusal."""
    eve, = (online(n) for n in people("eve"))
    flood(eve, "nodes", lambda i: f"<iq type='set' id='p{i}'><pubsub xmlns='{PUBSUB}'><publish node='n{i}'>"
          f"<item><a xmlns='b'>{'x' * 500}</a></item></publish></pubsub></iq>", "resource-constraint")
    eve.leave()


@case
def s14_rooms():
    """Ever more rooms: `rooms.per_user_max`, then a refusal."""
    eve, = (online(n) for n in people("eve"))
    flood(eve, "rooms", lambda i: f"<presence to='flood{i}@conference.{DOMAIN}/Eve'><x xmlns='{MUC}'/>"
          "</presence>", "resource-constraint")
    eve.leave()


@case
def s14_rooms_that_stay():
    """`rooms.created_per_user_max` also counts the rooms that their creator has left."""
    eve, = (online(n) for n in people("eve"))
    server().ctl("setting", "set", "rooms.created_per_user_max", "3")
    for _ in range(3):
        room = create(eve, persistentroom="1")
        eve.send(f"<presence type='unavailable' to='{room}/Owner'/>")
    error = enter(eve, new_room(), "Eve").error
    answer = eve.ask(f"<query xmlns='{MUC}#owner'><destroy/></query>", "set", room)
    expect(answer.get("type") == "result", condition(answer))
    again = create(eve)
    server().ctl("setting", "set", "rooms.created_per_user_max", "--default")
    expect(error == "resource-constraint" and again, error)
    eve.leave()


@case
def s14_a_deaf_ear():
    """Who acknowledges nothing: `xmpp.unread_stanzas`, for who is there already, too."""
    talker, deaf = (online(n) for n in people("talker", "deaf"))
    deaf.enable()
    server().ctl("setting", "set", "xmpp.unread_stanzas", "500")
    for _ in range(600):
        talker.send(f"<message to='{deaf.jid}' type='chat'><composing xmlns="
                    "'http://jabber.org/protocol/chatstates'/></message>")
    told = stream_error(deaf)
    server().ctl("setting", "set", "xmpp.unread_stanzas", "--default")
    expect(told == "policy-violation", told)
    talker.leave()


@case
def s14_nicks():
    """Ever new nicks among thirty people: read more slowly, by the number of who is told."""
    eve, *others = (online(n) for n in people("eve", *(f"f{i}" for i in range(30))))
    room = create(others[0])
    for number, other in enumerate([*others[1:], eve]):
        entered(other, room, f"N{number}")
    server().ctl("setting", "set", "xmpp.recipients_per_second", "500")
    count = flood(eve, "nicks", lambda i: f"<presence to='{room}/Eve{i}'/>")
    server().ctl("setting", "set", "xmpp.recipients_per_second", "5000")
    expect(count < 250 * FLOOD_S, "nothing slows it down:", count)
    for wire in (eve, *others):
        wire.cut()


@case
def s14_giant_lists():
    """A room's owner makes members by the hundred: 10,000, then a refusal."""
    owner, = (online(n) for n in people("owner"))
    room = create(owner)
    begun, count, told = time.monotonic(), 0, None
    while not told and count < 12_000:
        answer = administrate(owner, room, *(f"affiliation='member' jid='m{count + i}@{DOMAIN}'"
                                             for i in range(250)))
        told = condition(answer) if answer.get("type") == "error" else None
        count += 0 if told else 250
    print(f"# {count} members in {time.monotonic() - begun:.1f} s, then {told}", flush=True)
    expect(told == "resource-constraint" and 9_000 < count <= 10_000, count, told)
    owner.leave()


if __name__ == "__main__":
    sys.exit(cases.main(close))
