#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Rooms (XEP-0045) on one node, rule by rule, with a client that says exactly what the test wants."""
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from occupant import (DATA, MUC, SERVICE, USER, administrate, codes, configure, create, enter,
                      entered, form, hear, is_subject, item, listed, new_room, nick, say, told)
from people import bare, close, condition, online, people, server, sync
from server import DOMAIN
from wire import CLIENT, MAM, show

INFO = "{http://jabber.org/protocol/disco#info}"
ITEMS = "{http://jabber.org/protocol/disco#items}"


def crowd(*roles, **options):
    """People in a new room, the first its owner; returns the room and their connections."""
    wires = [online(name) for name in people(*map(str.lower, roles))]
    room = create(wires[0], roles[0], **options)
    for role, wire in zip(roles[1:], wires[1:]):
        entered(wire, room, role)
    for role, wire in zip(roles, wires):
        for other in roles[roles.index(role) + 1:]:
            told(wire, room, other)
    return (room, *wires)


def leave(*wires):
    for wire in wires:
        wire.leave()


def refused(answer, wanted):
    expect(condition(answer) == wanted, "wanted", wanted, "got", show(answer))


def done(answer):
    expect(answer.get("type") == "result", show(answer))


# ---- In and out ---------------------------------------------------------------------------


@case
def new_and_locked():
    """Who makes a room owns it; nobody else may enter until it is configured (10.1)."""
    owner, guest = (online(n) for n in people("owner", "guest"))
    room = new_room()
    welcome = entered(owner, room, "Owner")
    expect({110, 201} <= set(codes(welcome.me)), show(welcome.me))
    expect((item(welcome.me)["affiliation"], item(welcome.me)["role"]) == ("owner", "moderator"),
           show(welcome.me))
    expect(welcome.subject == "" and not welcome.history and not welcome.others, vars(welcome))
    expect(enter(guest, room, "Guest").error == "item-not-found", "the room is not locked")
    done(configure(owner, room, whois="moderators"))
    welcome = entered(guest, room, "Guest")
    expect(list(welcome.others) == ["Owner"], welcome.others)
    expect(item(welcome.me)["role"] == "participant" and 201 not in codes(welcome.me),
           show(welcome.me))
    expect("jid" not in item(welcome.others["Owner"]), "a guest sees an address")
    seen = told(owner, room, "Guest")
    expect(item(seen).get("jid") == guest.jid, "the owner does not see the address:", show(seen))
    leave(owner, guest)


@case
def given_up():
    """A new room whose form is cancelled is gone (10.1.3)."""
    owner, = (online(n) for n in people("owner"))
    room = new_room()
    entered(owner, room, "Owner")
    done(owner.ask(f"<query xmlns='{MUC}#owner'><x xmlns='jabber:x:data' type='cancel'/></query>",
                   "set", room))
    expect(201 in codes(entered(owner, room, "Owner").me), "the room was still there")
    leave(owner)


@case
def old_clients():
    """Groupchat 1.0: presence without more enters, too, and makes an open room (7.2.1)."""
    one, other = (online(n) for n in people("one", "other"))
    room = new_room()
    one.send(f"<presence to='{room}/One'/>")
    told(one, room, "One")
    other.send(f"<presence to='{room}/Other'/>")
    told(other, room, "Other")
    leave(one, other)


@case
def out_again():
    """Leaving, and the end of a session, are told once; a room for the moment goes with the last."""
    room, owner, guest, other = crowd("Owner", "Guest", "Other")
    guest.send(f"<presence to='{room}/Guest' type='unavailable'><status>bye</status></presence>")
    gone = told(guest, room, "Guest", "unavailable")
    expect(110 in codes(gone) and item(gone)["role"] == "none", show(gone))
    gone = told(owner, room, "Guest", "unavailable")
    expect(gone.findtext(CLIENT + "status") == "bye" and 110 not in codes(gone), show(gone))
    other.leave()
    told(owner, room, "Other", "unavailable")
    say(owner, room, "alone")
    came = owner.until(lambda e: e.get("type") in ("groupchat", "unavailable"))
    expect(came.findtext(CLIENT + "body") == "alone", "told twice:", show(came))
    owner.send(f"<presence to='{room}/Owner' type='unavailable'/>")
    told(owner, room, "Owner", "unavailable")
    expect(201 in codes(entered(guest, room, "Guest").me), "the empty room has stayed")
    leave(owner, guest)


@case
def unavailable_everywhere():
    """Unavailable presence to the server takes a client out of its rooms, too (7.14)."""
    room, owner, guest = crowd("Owner", "Guest")
    guest.send("<presence type='unavailable'><status>night</status></presence>")
    told(owner, room, "Guest", "unavailable")
    leave(owner, guest)


@case
def no_way_in():
    """Each way to be refused has its condition (7.2.3 to 7.2.9)."""
    room, owner = crowd("Owner", membersonly="1")
    name, second = people("guest", "second")
    guest = online(name)
    expect(enter(guest, room, "Guest").error == "registration-required", "members only")
    done(administrate(owner, room, f"affiliation='member' jid='{bare(name)}'"))
    expect(enter(guest, room, "Owner").error == "conflict", "the nick is taken")
    done(configure(owner, room, membersonly="0", passwordprotectedroom="1", roomsecret="open up"))
    expect(enter(guest, room, "Guest").error == "not-authorized", "no password")
    expect(enter(guest, room, "Guest", "<password>x</password>").error == "not-authorized")
    entered(guest, room, "Guest", "<password>open up</password>")
    done(configure(owner, room, passwordprotectedroom="0", maxusers="2"))
    other = online(second)
    expect(enter(other, room, "Other").error == "service-unavailable", "the room is full")
    done(administrate(owner, room, f"affiliation='outcast' jid='{bare(second)}'"))
    done(configure(owner, room, maxusers="0"))
    expect(enter(other, room, "Other").error == "forbidden", "banned")
    other.send(f"<presence to='{room}'><x xmlns='{MUC}'/></presence>")
    refused(other.until(lambda e: e.get("from") == room), "jid-malformed")
    leave(owner, guest, other)


@case
def another_nick():
    """Everybody hears who has become whom (7.6), and nobody gets a nick that is taken."""
    room, owner, guest = crowd("Owner", "Guest")
    guest.send(f"<presence to='{room}/Owner'/>")
    refused(guest.until(lambda e: e.get("type") == "error"), "conflict")
    guest.send(f"<presence to='{room}/Visitor'/>")
    for wire in (owner, guest):
        former = told(wire, room, "Guest", "unavailable")
        expect(303 in codes(former) and item(former)["nick"] == "Visitor", show(former))
        now = told(wire, room, "Visitor")
        expect((110 in codes(now)) == (wire is guest), show(now))
    leave(owner, guest)


@case
def presence_changes():
    """A new status is told to all (7.7); who comes later is shown it; ids of people are the room's
    own (XEP-0421)."""
    room, owner, guest = crowd("Owner", "Guest")
    guest.send(f"<presence to='{room}/Guest'><show>away</show><occupant-id "
               "xmlns='urn:xmpp:occupant-id:0' id='forged'/></presence>")
    seen = told(owner, room, "Guest")
    expect(seen.findtext(CLIENT + "show") == "away", show(seen))
    ids = [o.get("id") for o in seen.iter("{urn:xmpp:occupant-id:0}occupant-id")]
    expect(len(ids) == 1 and ids[0] != "forged", show(seen))
    late = online(*people("late"))
    shown = entered(late, room, "Late").others["Guest"]
    expect(shown.findtext(CLIENT + "show") == "away", show(shown))
    expect([o.get("id") for o in shown.iter("{urn:xmpp:occupant-id:0}occupant-id")] == ids)
    leave(owner, guest, late)


@case
def two_devices():
    """One person with one nick on two devices is one to the others; both hear all (7.2.13)."""
    room, owner, phone = crowd("Owner", "Guest")
    desk = online(phone.jid.partition("@")[0], "desk")
    entered(desk, room, "Guest")
    say(owner, room, "hello")
    for wire in (phone, desk):
        hear(wire, room, "hello")
    phone.leave()
    say(desk, room, "still here")
    came = owner.until(lambda e: e.get("type") in ("groupchat", "unavailable")
                       and e.findtext(CLIENT + "body") != "hello")
    expect(came.findtext(CLIENT + "body") == "still here", "told that Guest has left")
    leave(owner, desk)


# ---- What is said -------------------------------------------------------------------------


@case
def talk():
    """A message comes to everybody, its sender too, with its id and one of the room's (7.4)."""
    room, owner, guest = crowd("Owner", "Guest")
    number = say(guest, room, "hello", "<stanza-id xmlns='urn:xmpp:sid:0' id='1' "
                                       f"by='{room}'/>")
    ids = set()
    for wire in (owner, guest):
        message, _ = hear(wire, room, "hello")
        expect(message.get("from") == f"{room}/Guest" and message.get("id") == number,
               show(message))
        found = message.findall("{urn:xmpp:sid:0}stanza-id")
        expect(len(found) == 1 and found[0].get("by") == room, show(message))
        ids.add(found[0].get("id"))
        expect(len(message.findall("{urn:xmpp:occupant-id:0}occupant-id")) == 1, show(message))
    expect(len(ids) == 1, "more than one id:", ids)
    stranger = online(*people("stranger"))
    number = say(stranger, room, "hello?")
    refused(stranger.until(lambda e: e.get("id") == number), "not-acceptable")
    leave(owner, guest, stranger)


@case
def history():
    """Who comes in is told what was said before, as much as they wish (7.2.14)."""
    room, owner = crowd("Owner")
    for number in range(5):
        say(owner, room, f"line {number}")
    hear(owner, room, "line 4")
    for wish, wanted in (("", [0, 1, 2, 3, 4]), ("<history maxstanzas='2'/>", [3, 4]),
                         ("<history maxchars='0'/>", []), ("<history maxstanzas='0'/>", []),
                         ("<history seconds='3600'/>", [0, 1, 2, 3, 4]),
                         ("<history since='2999-01-01T00:00:00Z'/>", [])):
        late = online(*people("late"))
        welcome = entered(late, room, "Late", wish)
        texts = [m.findtext(CLIENT + "body") for m in welcome.history]
        expect(texts == [f"line {n}" for n in wanted], wish, texts)
        for message in welcome.history:
            delay = message.find("{urn:xmpp:delay}delay")
            expect(delay is not None and delay.get("from") == room, show(message))
        leave(late)
    leave(owner)


@case
def subjects():
    """Moderators set the subject, others when the room lets them; it waits for who comes (8.1)."""
    room, owner, guest = crowd("Owner", "Guest", changesubject="0")
    owner.send(f"<message to='{room}' type='groupchat'><subject>Fire</subject></message>")
    for wire in (owner, guest):
        message = wire.until(lambda e: is_subject(e) and e.findtext(CLIENT + "subject"))
        expect(message.get("from") == f"{room}/Owner", show(message))
    late = online(*people("late"))
    expect(entered(late, room, "Late").subject == "Fire", "no subject for who comes")
    guest.send(f"<message to='{room}' type='groupchat' id='s1'><subject>Ice</subject></message>")
    refused(guest.until(lambda e: e.get("id") == "s1"), "forbidden")
    done(configure(owner, room, changesubject="1"))
    guest.send(f"<message to='{room}' type='groupchat'><subject>Ice</subject></message>")
    late.until(lambda e: is_subject(e) and e.findtext(CLIENT + "subject") == "Ice")
    leave(owner, guest, late)


@case
def between_two():
    """Private messages and requests go from occupant to occupant without an address (7.5)."""
    room, owner, guest, other = crowd("Owner", "Guest", "Other")
    guest.send(f"<message to='{room}/Owner' type='chat' id='p1'><body>psst</body></message>")
    message = owner.until(lambda e: e.findtext(CLIENT + "body") == "psst")
    expect((message.get("from"), message.get("type")) == (f"{room}/Guest", "chat"), show(message))
    guest.send(f"<message to='{room}/Nobody' type='chat' id='p2'><body>psst</body></message>")
    refused(guest.until(lambda e: e.get("id") == "p2"), "item-not-found")
    guest.send(f"<iq type='get' id='v1' to='{room}/Owner'><query xmlns='jabber:iq:version'/></iq>")
    asked = owner.until(lambda e: e.tag == CLIENT + "iq" and e.get("type") == "get")
    expect(asked.get("from") == f"{room}/Guest", show(asked))
    owner.send(f"<iq type='result' id='{asked.get('id')}' to='{asked.get('from')}'/>")
    answer = guest.until(lambda e: e.get("id") == "v1")
    expect((answer.get("from"), answer.get("type")) == (f"{room}/Owner", "result"), show(answer))
    expect(not [e for e in sync(other) if e.findtext(CLIENT + "body")], "a third one heard it")
    leave(owner, guest, other)


@case
def private_message_is_copied():
    """The sender's other devices with the same nick get a carbon (XEP-0280, 6.1)."""
    room, owner, guest = crowd("Owner", "Guest")
    same, other, outside = (online(guest.jid.partition("@")[0]) for _ in range(3))
    entered(same, room, "Guest")
    entered(other, room, "Other")
    for wire in (guest, same, other, outside):
        done(wire.ask("<enable xmlns='urn:xmpp:carbons:2'/>", "set"))
    guest.message(f"{room}/Owner", "hidden", extra="<private xmlns='urn:xmpp:carbons:2'/>")
    guest.message(f"{room}/Nobody", "refused")
    guest.message(f"{room}/Owner", "psst")
    path = f"{{urn:xmpp:carbons:2}}sent/*/{CLIENT}message"
    copy = same.until(lambda e: e.find(path) is not None).find(path)
    expect((copy.get("from"), copy.get("to"), copy.findtext(CLIENT + "body"))
           == (guest.jid, f"{room}/Owner", "psst") and copy.find(USER + "x") is not None, show(copy))
    for wire in (guest, other, outside):
        expect(not [e for e in sync(wire) if e.find(path) is not None], wire.jid, "has a carbon")
    leave(owner, guest, same, other, outside)


@case
def still_inside():
    """A ping of one's own nick says whether one is in the room (XEP-0410)."""
    room, owner, guest = crowd("Owner", "Guest")
    ping = "<ping xmlns='urn:xmpp:ping'/>"
    done(guest.ask(ping, to=f"{room}/Guest"))
    guest.send(f"<presence to='{room}/Guest' type='unavailable'/>")
    told(guest, room, "Guest", "unavailable")
    refused(guest.ask(ping, to=f"{room}/Guest"), "not-acceptable")
    leave(owner, guest)


# ---- Moderators and admins ----------------------------------------------------------------


@case
def kicks():
    """Out of the room, with a reason and who did it (8.2); who may not, may not."""
    room, owner, guest = crowd("Owner", "Guest")
    refused(administrate(guest, room, "nick='Owner' role='none'"), "forbidden")
    done(administrate(owner, room, ("nick='Guest' role='none'", "noise")))
    for wire in (guest, owner):
        gone = told(wire, room, "Guest", "unavailable")
        expect(307 in codes(gone) and (110 in codes(gone)) == (wire is guest), show(gone))
        expect(gone.findtext(f"{USER}x/{USER}item/{USER}reason") == "noise", show(gone))
        expect(gone.find(f"{USER}x/{USER}item/{USER}actor").get("nick") == "Owner", show(gone))
    entered(guest, room, "Guest")
    leave(owner, guest)


@case
def voice():
    """In a moderated room a visitor only listens, and may ask for voice (7.13, 8.3 to 8.6)."""
    room, owner, guest = crowd("Owner", "Guest", moderatedroom="1")
    expect(listed(owner, room, "role='visitor'") != [], "no visitor")
    number = say(guest, room, "hm")
    refused(guest.until(lambda e: e.get("id") == number), "forbidden")
    ask = form({"FORM_TYPE": f"{MUC}#request", "muc#role": "participant"})
    guest.send(f"<message to='{room}'>{ask}</message>")
    question = owner.until(lambda e: e.find(DATA + "x") is not None)
    values = {f.get("var"): f.findtext(DATA + "value") for f in question.iter(DATA + "field")}
    expect(values["muc#roomnick"] == "Guest", show(question))
    values["muc#request_allow"] = "true"
    owner.send(f"<message to='{room}'>{form(values)}</message>")
    now = told(guest, room, "Guest")
    expect(item(now)["role"] == "participant", show(now))
    say(guest, room, "thanks")
    hear(owner, room, "thanks")
    done(administrate(owner, room, "nick='Guest' role='visitor'"))
    expect(item(told(guest, room, "Guest"))["role"] == "visitor", "still has voice")
    leave(owner, guest)


@case
def bans():
    """An outcast is out and stays out until forgiven (9.1, 9.2)."""
    room, owner, guest = crowd("Owner", "Guest")
    address = guest.jid.partition("/")[0]
    refused(administrate(guest, room, f"affiliation='outcast' jid='{address}'"), "forbidden")
    done(administrate(owner, room, (f"affiliation='outcast' jid='{address}'", "rude")))
    gone = told(guest, room, "Guest", "unavailable")
    expect(301 in codes(gone) and item(gone)["affiliation"] == "outcast", show(gone))
    expect(listed(owner, room, "affiliation='outcast'") == [address], "not in the list")
    expect(enter(guest, room, "Guest").error == "forbidden", "may enter")
    done(administrate(owner, room, f"affiliation='none' jid='{address}'"))
    entered(guest, room, "Guest")
    leave(owner, guest)


@case
def members():
    """A room that becomes one for members keeps them and puts out the others; who is a member no
    more is out, too (9.3 to 9.5)."""
    room, owner, member, guest = crowd("Owner", "Member", "Guest")
    address = member.jid.partition("/")[0]
    done(administrate(owner, room, f"affiliation='member' jid='{address}'"))
    expect(item(told(member, room, "Member"))["affiliation"] == "member", "no member")
    done(configure(owner, room, membersonly="1"))
    gone = told(guest, room, "Guest", "unavailable")
    expect(322 in codes(gone), show(gone))
    expect(listed(owner, room, "affiliation='member'") == [address], "not in the list")
    done(administrate(owner, room, f"affiliation='none' jid='{address}'"))
    gone = told(member, room, "Member", "unavailable")
    expect(321 in codes(gone), show(gone))
    leave(owner, member, guest)


@case
def admins_and_owners():
    """Admins and owners are made by owners (10.3 to 10.8); a room keeps its last owner."""
    room, owner, guest = crowd("Owner", "Guest")
    mine, theirs = (w.jid.partition("/")[0] for w in (owner, guest))
    refused(administrate(guest, room, f"affiliation='admin' jid='{theirs}'"), "forbidden")
    done(administrate(owner, room, f"affiliation='admin' jid='{theirs}'"))
    now = told(guest, room, "Guest")
    expect((item(now)["affiliation"], item(now)["role"]) == ("admin", "moderator"), show(now))
    refused(administrate(guest, room, f"affiliation='none' jid='{mine}'"), "forbidden")
    refused(administrate(owner, room, f"affiliation='none' jid='{mine}'"), "conflict")
    done(administrate(owner, room, f"affiliation='owner' jid='{theirs}'"))
    done(administrate(guest, room, f"affiliation='none' jid='{mine}'"))
    expect(listed(guest, room, "affiliation='owner'") == [theirs], "two owners")
    leave(owner, guest)


@case
def taken_back():
    """A moderator takes a message back: for all who are inside, and in the archive (XEP-0425)."""
    room, owner, guest = crowd("Owner", "Guest")
    say(guest, room, "spam")
    number = hear(owner, room, "spam")[0].find("{urn:xmpp:sid:0}stanza-id").get("id")
    wish = (f"<moderate xmlns='urn:xmpp:message-moderate:1' id='{number}'><retract "
            "xmlns='urn:xmpp:message-retract:1'/><reason>advertising</reason></moderate>")
    refused(guest.ask(wish, "set", room), "forbidden")
    done(owner.ask(wish, "set", room))
    retract = "{urn:xmpp:message-retract:1}retract"
    message = guest.until(lambda e: e.find(retract) is not None)
    expect(message.get("from") == room and message.find(retract).get("id") == number,
           show(message))
    late = online(*people("late"))
    expect("spam" not in [m.findtext(CLIENT + "body")
                          for m in entered(late, room, "Late").history], "still in the history")
    leave(owner, guest, late)


# ---- Owners -------------------------------------------------------------------------------


@case
def options():
    """The form shows what was set, and the occupants hear that something has changed (10.2)."""
    room, owner, guest = crowd("Owner", "Guest")
    ask = f"<query xmlns='{MUC}#owner'/>"
    refused(guest.ask(ask, to=room), "forbidden")
    done(configure(owner, room, roomname="Heath", persistentroom="1", allowpm="moderators"))
    guest.until(lambda e: e.tag == CLIENT + "message" and 104 in codes(e))
    shown = owner.ask(ask, to=room)
    values = {f.get("var"): f.findtext(DATA + "value") for f in shown.iter(DATA + "field")}
    expect((values["muc#roomconfig_roomname"], values["muc#roomconfig_persistentroom"],
            values["muc#roomconfig_allowpm"]) == ("Heath", "1", "moderators"), values)
    done(configure(owner, room, whois="moderators"))
    guest.until(lambda e: e.tag == CLIENT + "message" and 173 in codes(e))
    refused(configure(owner, room, whois="the moon"), "not-acceptable")
    leave(owner, guest)


@case
def only_changes_are_announced():
    """A form that changes nothing gives no status 104 (10.2.1), nor does a refused one."""
    room, owner, guest = crowd("Owner", "Guest")
    done(configure(owner, room))
    done(configure(owner, room, presencebroadcast=["visitor", "moderator", "participant"]))
    refused(configure(owner, room, presencebroadcast="owner", roomname="No"), "not-acceptable")
    say(owner, room, "fence")
    expect(guest.until(lambda e: e.tag == CLIENT + "message").findtext(CLIENT + "body") == "fence")
    done(configure(owner, room, roomname="Yes"))
    expect(codes(guest.until(lambda e: e.tag == CLIENT + "message")) == [104])
    done(administrate(owner, room, "nick='Guest' role='moderator'"))
    refused(administrate(guest, room, "nick='Owner' role='participant'"), "not-allowed")
    leave(owner, guest)


@case
def the_end():
    """A destroyed room puts out everybody and says where to go (10.9)."""
    room, owner, guest = crowd("Owner", "Guest", persistentroom="1")
    end = (f"<query xmlns='{MUC}#owner'><destroy jid='other@{SERVICE}'><reason>moved</reason>"
           "</destroy></query>")
    refused(guest.ask(end, "set", room), "forbidden")
    done(owner.ask(end, "set", room))
    gone = told(guest, room, "Guest", "unavailable")
    destroy = gone.find(f"{USER}x/{USER}destroy")
    expect(destroy is not None and destroy.get("jid") == f"other@{SERVICE}", show(gone))
    expect(destroy.findtext(USER + "reason") == "moved", show(gone))
    for wire in (guest, owner):
        wire.send(f"<presence to='{room.upper()}/Again'><x xmlns='{MUC}'/></presence>")
        error = wire.until(lambda e: e.get("type") == "error").find(CLIENT + "error")
        expect([(e.tag.partition("}")[2], e.text) for e in error]
               == [("gone", f"xmpp:other@{SERVICE}?join"), ("text", "moved")], show(error))
    expect(room not in server().ctl("room", "list").stdout, "the destroyed room is listed")
    server().ctl("room", "add", room, owner.jid.partition("/")[0])
    entered(guest, room, "Guest")
    leave(owner, guest)


# ---- From outside -------------------------------------------------------------------------


@case
def invitations():
    """A room passes invitations and answers on; who is invited to one for members becomes one
    (7.8)."""
    room, owner = crowd("Owner", membersonly="1")
    name, = people("guest")
    guest = online(name)
    owner.send(f"<message to='{room}'><x xmlns='{MUC}#user'><invite to='{bare(name)}'><reason>"
               "tea</reason></invite></x></message>")
    message = guest.until(lambda e: e.find(f"{USER}x/{USER}invite") is not None)
    invite = message.find(f"{USER}x/{USER}invite")
    expect(message.get("from") == room and invite.get("from").startswith(
        owner.jid.partition("/")[0]) and invite.findtext(USER + "reason") == "tea", show(message))
    guest.send(f"<message to='{room}'><x xmlns='{MUC}#user'><decline to='{invite.get('from')}'>"
               "<reason>coffee</reason></decline></x></message>")
    message = owner.until(lambda e: e.find(f"{USER}x/{USER}decline") is not None)
    expect(message.find(f"{USER}x/{USER}decline").get("from").startswith(bare(name)),
           show(message))
    entered(guest, room, "Guest")
    leave(owner, guest)


@case
def own_nick():
    """A registered nick belongs to one person, who is told it (7.10, 7.12)."""
    room, owner, guest = crowd("Owner", "Guest")
    shown = guest.ask("<query xmlns='jabber:iq:register'/>", to=room)
    expect(shown.find(f".//{DATA}field[@var='muc#register_roomnick']") is not None, show(shown))
    done(guest.ask("<query xmlns='jabber:iq:register'>" + form({
        "FORM_TYPE": f"{MUC}#register", "muc#register_roomnick": "Sir"}) + "</query>",
                   "set", room))
    answer = guest.ask("<query xmlns='http://jabber.org/protocol/disco#info' "
                       "node='x-roomuser-item'/>", to=room)
    expect(answer.find(f".//{INFO}identity").get("name") == "Sir", show(answer))
    late = online(*people("late"))
    expect(enter(late, room, "Sir").error == "conflict", "somebody else's nick")
    leave(owner, guest, late)


@case
def found():
    """The server names the service, the service its public rooms, a room what it is (6)."""
    room, owner = crowd("Owner", roomname="Heath", publicroom="1", persistentroom="1")
    hidden = create(owner, "Owner", publicroom="0")
    stranger = online(*people("stranger"))
    ask = "<query xmlns='http://jabber.org/protocol/disco#%s'/>"

    def items(where):
        answer = stranger.ask(ask % "items", to=where)
        return {i.get("jid"): i.get("name") for i in answer.iter(ITEMS + "item")}

    def features(where):
        answer = stranger.ask(ask % "info", to=where)
        return {f.get("var") for f in answer.iter(INFO + "feature")}
    expect(SERVICE in items(DOMAIN), "the server does not name", SERVICE)
    expect(MUC in features(SERVICE), "no service of rooms")
    rooms = items(SERVICE)
    expect(rooms.get(room) == "Heath" and hidden not in rooms, rooms)
    expect({MUC, "muc_public", "muc_persistent", "muc_open"} <= features(room), features(room))
    refused(stranger.ask(ask % "info", to=new_room()), "item-not-found")
    leave(owner, stranger)


@case
def archive():
    """The room's archive has what was said, for its people alone (XEP-0313)."""
    room, owner, guest = crowd("Owner", "Guest", membersonly="0", enablearchiving="1")
    for number in range(3):
        say(guest, room, f"kept {number}")
    hear(owner, room, "kept 2")
    owner.send(f"<iq type='set' id='m1' to='{room}'><query xmlns='urn:xmpp:mam:2'/></iq>")
    rows = []

    def is_end(element):
        if element.find(MAM + "result") is not None:
            rows.append(element)
        return element.get("id") == "m1"
    expect(owner.until(is_end).find(MAM + "fin") is not None, "no end")
    texts = [r.findtext(f".//{CLIENT}body") for r in rows]
    expect([t for t in texts if t] == [f"kept {n}" for n in range(3)], texts)
    expect({nick(r.find(f".//{CLIENT}message")) for r in rows} <= {"Guest", "Owner", ""}, rows)
    done(configure(owner, room, membersonly="1"))
    stranger = online(*people("stranger"))
    refused(stranger.ask("<query xmlns='urn:xmpp:mam:2'/>", "set", room), "forbidden")
    leave(owner, guest, stranger)


@case
def administrators():
    """They say who makes rooms, make one themselves, and what they change is told inside."""
    names = people("owner", "guest")
    owner, guest = (online(n) for n in names)
    ctl, room = server().ctl, new_room()
    ctl("setting", "set", "rooms.create", "admins")
    try:
        wait_for("a room is refused", lambda: enter(guest, new_room(), "G").error == "not-allowed")
        ctl("room", "add", room, names[0])
        expect(item(entered(owner, room, "Owner").me)["affiliation"] == "owner", "not hers")
        entered(guest, room, "Guest")
    finally:
        ctl("setting", "set", "rooms.create", "--default")
    ctl("room", "affiliate", room, names[1], "admin")
    guest.until(lambda e: nick(e) == "Guest" and item(e).get("affiliation") == "admin")
    ctl("room", "affiliate", room, names[1], "outcast")
    expect(301 in codes(told(guest, room, "Guest", "unavailable")), "not banned")
    ctl("room", "remove", room, "--yes")
    told(owner, room, "Owner", "unavailable")
    leave(owner, guest)


if __name__ == "__main__":
    sys.exit(cases.main(close))
