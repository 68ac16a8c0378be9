# SPDX-License-Identifier: Apache-2.0
"""People in rooms (XEP-0045), on a bare client: they come in, talk, and wait for what rooms say."""
import uuid

from cases import expect
from people import condition
from server import DOMAIN
from wire import CLIENT, LIMIT_S, show

SERVICE = f"conference.{DOMAIN}"
MUC = "http://jabber.org/protocol/muc"
USER = "{%s#user}" % MUC
ADMIN = "{%s#admin}" % MUC
DATA = "{jabber:x:data}"


def new_room():
    return f"r{uuid.uuid4().hex[:8]}@{SERVICE}"


def codes(stanza):
    return [int(s.get("code")) for s in stanza.iterfind(f"{USER}x/{USER}status")]


def item(stanza):
    """What a room says of an occupant: the attributes of its item."""
    found = stanza.find(f"{USER}x/{USER}item")
    return found.attrib if found is not None else {}


def nick(stanza):
    return (stanza.get("from") or "").partition("/")[2]


def is_subject(element):
    return (element.get("type") == "groupchat" and element.find(CLIENT + "subject") is not None
            and element.find(CLIENT + "body") is None)


class Welcome:
    """What a newcomer is told, in this order, or the error."""

    def __init__(self):
        self.others, self.history, self.me, self.subject, self.error = {}, [], None, None, None

    def take(self, element, room):
        """True when that was the end."""
        if (element.get("from") or "").partition("/")[0] != room:
            return False
        if element.get("type") == "error":
            self.error = condition(element)
        elif element.tag == CLIENT + "presence" and 110 in codes(element):
            self.me = element
        elif element.tag == CLIENT + "presence":
            expect(self.me is None, "an occupant after oneself:", show(element))
            self.others[nick(element)] = element
        elif is_subject(element):
            expect(self.me is not None, "the subject before oneself")
            self.subject = element.findtext(CLIENT + "subject")
        elif element.find(CLIENT + "body") is not None:
            expect(self.me is not None, "history before oneself")
            self.history.append(element)
        return self.error is not None or self.subject is not None


def enter(wire, room, name, inner="", status=""):
    """Joins; inner: what stands in the `<x/>` of a join."""
    wire.send(f"<presence to='{room}/{name}'>{status}<x xmlns='{MUC}'>{inner}</x></presence>")
    welcome = Welcome()
    wire.until(lambda e: welcome.take(e, room))
    return welcome


def entered(wire, room, name, inner=""):
    """The same; it must work."""
    welcome = enter(wire, room, name, inner)
    expect(welcome.error is None, name, "may not enter:", welcome.error)
    return welcome


def form(fields):
    """A submitted form; a list is a field with several values."""
    rows = "".join(
        f"<field var='{var}'>" + "".join(
            f"<value>{v}</value>" for v in (value if isinstance(value, list) else [value]))
        + "</field>" for var, value in fields.items())
    return f"<x xmlns='jabber:x:data' type='submit'>{rows}</x>"


def configure(wire, room, **options):
    """Sets options, named without muc#roomconfig_; none: as the room is. Returns the answer."""
    fields = {"FORM_TYPE": f"{MUC}#roomconfig"} if options else {}
    fields.update({f"muc#roomconfig_{name}": value for name, value in options.items()})
    return wire.ask(f"<query xmlns='{MUC}#owner'>{form(fields)}</query>", "set", room)


def create(wire, name="Owner", **options):
    """A new room, configured and open; returns its address."""
    room = new_room()
    welcome = entered(wire, room, name)
    expect(201 in codes(welcome.me), "not a new room:", show(welcome.me))
    answer = configure(wire, room, **options)
    expect(answer.get("type") == "result", show(answer))
    return room


def administrate(wire, room, *items):
    """Changes, each the text of an item's attributes and maybe a reason; returns the answer."""
    rows = "".join(f"<item {i[0]}><reason>{i[1]}</reason></item>" if isinstance(i, tuple)
                   else f"<item {i}/>" for i in items)
    return wire.ask(f"<query xmlns='{MUC}#admin'>{rows}</query>", "set", room)


def listed(wire, room, which):
    """A list of the room, by address or nick; or the error."""
    answer = wire.ask(f"<query xmlns='{MUC}#admin'><item {which}/></query>", to=room)
    if answer.get("type") == "error":
        return condition(answer)
    return sorted(i.get("jid") or i.get("nick") for i in answer.iter(ADMIN + "item"))


def say(wire, room, text, inner=""):
    number = uuid.uuid4().hex[:12]
    wire.send(f"<message to='{room}' type='groupchat' id='{number}'><body>{text}</body>{inner}"
              f"<origin-id xmlns='urn:xmpp:sid:0' id='{number}'/></message>")
    return number


def hear(wire, room, text, limit_s=LIMIT_S):
    """Waits for a text; returns its message and the texts of the room that came before it."""
    before = []

    def is_it(element):
        if element.get("type") != "groupchat" or not element.get("from", "").startswith(room):
            return False
        before.append(element.findtext(CLIENT + "body"))
        return before[-1] == text
    return wire.until(is_it, limit_s), [b for b in before[:-1] if b is not None]


def told(wire, room, name, kind=None, limit_s=LIMIT_S):
    """Waits for presence of an occupant."""
    return wire.until(lambda e: e.tag == CLIENT + "presence" and e.get("type") == kind
                      and e.get("from") == f"{room}/{name}", limit_s)


def moderate(wire, room, number):
    wish = f"<moderate xmlns='urn:xmpp:message-moderate:1' id='{number}'>"
    wish += "<retract xmlns='urn:xmpp:message-retract:1'/></moderate>"
    expect(wire.ask(wish, "set", room).get("type") == "result")
