# SPDX-License-Identifier: Apache-2.0
"""XMPP in growth.py, with the requests of the web client."""

import re
from xml.etree import ElementTree

import guests
import occupant
from cases import expect
from growth_company import COLLEAGUE, ME, MY_ROOM, RARE_WORD, Company
from history_search import EXTENSION, ROOMS, first_page
from messages import inbox, uploads
from messages.archive_query import WORDS, query
from people import bare, sync
from server import DOMAIN, ROOT
from wire import SM, Wire, show, signed_in

DISCO, MUC = "http://jabber.org/protocol/disco", occupant.MUC
PUBSUB, GUEST = "http://jabber.org/protocol/pubsub", "urn:presenced:guest:0"
DEVICES, SID = "urn:presenced:device-passwords:0", "{urn:xmpp:sid:0}stanza-id"
COMMANDS = "http://jabber.org/protocol/commands"
PAGE = "<set xmlns='http://jabber.org/protocol/rsm'><max>10</max></set>"
ROUTERS = {"IQ": "node/xmpp/iq/iq_router.c", "room IQ": "node/xmpp/muc/muc_iq.c"}
UNTIMED = {
    f"IQ {name} {DEVICES}": "needs single sign-on; device_logins.py"
    for name in ("create", "revoke")
}


def operations(_: Company) -> set[str]:
    """Such as "IQ query jabber:iq:roster", for each row of the routers' tables."""
    headers = "".join(
        path.read_text()
        for layer in ("proto", "replication", "node")
        for path in (ROOT / layer).rglob("*.h")
    )
    namespaces = dict(re.findall(r'#define (\w+) +"(.*?)"', headers))
    return {
        f"{router} {name or 'any'} {namespaces[macro]}"
        for router, path in ROUTERS.items()
        for name, macro in re.findall(
            r'(?m)^    \{(?:"([\w-]+)"|NULL),\s+(\w+),', (ROOT / path).read_text()
        )
    }


class Asker:
    def __init__(self, company: Company, wire: Wire) -> None:
        self.company, self.wire = company, wire

    def __call__(
        self, kind: str, payload: str, to: str = "", variant: str = ""
    ) -> ElementTree.Element:
        namespace, _, name = ElementTree.fromstring(payload).tag[1:].partition("}")
        if namespace == GUEST:  # one row of the tables has all its requests
            name, variant = "any", name
        router = "room IQ" if to.endswith(occupant.SERVICE) else "IQ"
        with self.company.timed(f"{router} {name} {namespace}, {kind} {variant}".strip()):
            answer = self.wire.ask(payload, kind, to)
            expect(answer.get("type") == "result", show(answer))
        return answer


def ask_the_server(c: Company, ask: Asker) -> None:
    for payload in (
        f"<query xmlns='{DISCO}#info'/>",
        f"<query xmlns='{DISCO}#items'/>",
        "<ping xmlns='urn:xmpp:ping'/>",
        "<query xmlns='jabber:iq:last'/>",
        "<query xmlns='jabber:iq:register'/>",
        "<query xmlns='jabber:iq:version'/>",
        "<time xmlns='urn:xmpp:time'/>",
        "<services xmlns='urn:xmpp:extdisco:2'/>",
        "<credentials xmlns='urn:xmpp:extdisco:2'>"
        "<service host='turn.test' type='turn'/></credentials>",
    ):
        ask("get", payload, DOMAIN)
    ask("set", "<session xmlns='urn:ietf:params:xml:ns:xmpp-session'/>", DOMAIN)
    for variant, word in (("one user", "last12x"), ("a common prefix", "last")):
        ask("set", f"<query xmlns='jabber:iq:search'><last>{word}</last></query>", DOMAIN, variant)
    c.call("User_SetRole", user=ME, role="viewer")
    for node in ("get-registered-users-num", "get-online-users-num"):
        command = f"<command xmlns='{COMMANDS}' action='execute'"
        ask("set", f"{command} node='http://jabber.org/protocol/admin#{node}'/>", DOMAIN, node)


def ask_the_account(c: Company, ask: Asker) -> None:
    item = f"<item jid='{bare('u30')}'/>"
    people = "".join(f"<person jid='{bare(f'u{n}')}'/>" for n in range(20))
    for payload in (
        "<query xmlns='jabber:iq:roster'/>",
        "<blocklist xmlns='urn:xmpp:blocking'/>",
        "<query xmlns='jabber:iq:privacy'/>",
        "<metadata xmlns='urn:xmpp:mam:2'/>",
        "<prefs xmlns='urn:xmpp:mam:2'/>",
        f"<inbox xmlns='urn:xmpp:inbox:1'>{PAGE}</inbox>",
        f"<announcements xmlns='{inbox.NS}'/>",
        f"<people xmlns='urn:presenced:people:0'>{people}</people>",
        f"<list xmlns='{DEVICES}'/>",
        "<query xmlns='jabber:iq:private'><notes xmlns='urn:example'/></query>",
    ):
        ask("get", payload)
    ask("get", "<vCard xmlns='vcard-temp'/>", bare("u1"))
    for payload in (
        f"<query xmlns='jabber:iq:roster'>{item}</query>",
        f"<block xmlns='urn:xmpp:blocking'>{item}</block>",
        f"<unblock xmlns='urn:xmpp:blocking'>{item}</unblock>",
        "<enable xmlns='urn:xmpp:carbons:2'/>",
        "<disable xmlns='urn:xmpp:carbons:2'/>",
        f"<vCard xmlns='vcard-temp'><FN>{c.fresh('Pat')}</FN></vCard>",
        f"<pubsub xmlns='{PUBSUB}'><publish node='notes'>"
        "<item><a xmlns='urn:example'/></item></publish></pubsub>",
        f"<pubsub xmlns='{PUBSUB}#owner'><delete node='notes'/></pubsub>",
        f"<query xmlns='urn:xmpp:mam:2'>{PAGE}</query>",
        f"<enable xmlns='urn:xmpp:push:0' jid='push.{DOMAIN}' node='a'/>",
        f"<disable xmlns='urn:xmpp:push:0' jid='push.{DOMAIN}'/>",
        "<closing xmlns='urn:presenced:session:0'/>",
    ):
        ask("set", payload)
    with c.timed("search all conversations"):
        for to in (None, *ROOMS):
            first_page(ask.wire, to, {WORDS: RARE_WORD})
    with c.timed("a chat's newest page"):
        query(ask.wire, None, {"with": bare(COLLEAGUE)}, "<max>10</max><before/>")


def use_rooms(c: Company, ask: Asker) -> None:
    wire, room = ask.wire, ROOMS[0]
    ask("get", f"<query xmlns='{DISCO}#items'>{PAGE}</query>", occupant.SERVICE)
    form = occupant.form({"FORM_TYPE": "urn:xmpp:channel-search:0:search-params", "q": "12x"})
    ask(
        "set",
        f"<search xmlns='urn:xmpp:channel-search:0:search'>{PAGE}{form}</search>",
        occupant.SERVICE,
    )
    form = occupant.form({"FORM_TYPE": "jabber:iq:search", "room-name": "Project 12x"})
    ask("set", f"<query xmlns='jabber:iq:search'>{form}</query>", occupant.SERVICE)
    with c.timed("join a room"):
        occupant.entered(wire, room, "Pat")
    with c.timed("a message in a room"):
        occupant.say(wire, room, "Hello")
        number = occupant.hear(wire, room, "Hello")[0].find(SID).get("id")
    for payload in (
        f"<query xmlns='{DISCO}#info'/>",
        f"<query xmlns='{MUC}#admin'><item affiliation='owner'/></query>",
        f"<query xmlns='{MUC}#owner'/>",
        "<query xmlns='jabber:iq:register'/>",
        "<metadata xmlns='urn:xmpp:mam:2'/>",
        "<pins xmlns='urn:presenced:pins:0'/>",
        "<ping xmlns='urn:xmpp:ping'/>",
        "<vCard xmlns='vcard-temp'/>",
    ):
        ask("get", payload, room)
    for variant, extra in (
        ("a page", f"<present xmlns='{EXTENSION}'/>"),
        ("files", f"<files xmlns='{EXTENSION}'/>"),
        ("mentions", f"<mentions xmlns='{EXTENSION}' nick='Caroline' only='true'/>"),
    ):
        newest = PAGE.replace("</set>", "<before/></set>")
        ask("set", f"<query xmlns='urn:xmpp:mam:2'>{newest}{extra}</query>", room, variant)
    reported = f"<stanza-id xmlns='urn:xmpp:sid:0' by='{room}' id='{number}'/>"
    ask("set", f"<report xmlns='urn:xmpp:reporting:1'>{reported}</report>")
    retract = "<retract xmlns='urn:xmpp:message-retract:1'/>"
    ask(
        "set",
        f"<moderate xmlns='urn:xmpp:message-moderate:1' id='{number}'>{retract}</moderate>",
        room,
    )
    with c.timed("create a room"):
        occupant.create(wire, persistentroom="1")


def use_a_session(c: Company, wire: Wire) -> None:
    with c.timed("a change of status"):
        wire.send(f"<presence><status>{c.fresh('Busy')}</status></presence>")
        sync(wire)
    with c.timed("a message"):
        wire.message(bare("u1"), "Hello")
        sync(wire)
    with c.timed("a subscription"):
        wire.send(f"<presence type='subscribe' to='{bare(f'u{100 + c.round}')}'/>")
        sync(wire)
    with c.timed("an upload"):
        url = uploads.upload(c.node, wire, b"plan")
    with c.timed("a download"):
        uploads.expect_downloads(c.node, {url: b"plan"})
    wire.enable()
    wire.cut()
    with c.timed("a resumption"):
        again = Wire(c.node, True)
        again.login(ME)
        expect(again.resume(wire.sm_id, wire.received).tag == SM + "resumed")
    with c.timed("a logout"):
        again.leave()


def use_guests(c: Company, ask: Asker) -> None:
    with c.timed("a guest accepts a link"):
        address = guests.admit(c.node, MY_ROOM, ME, c.fresh("Sam")).address
    invitation = ask("set", f"<invite xmlns='{GUEST}'/>", MY_ROOM)[0]
    ask("get", f"<guests xmlns='{GUEST}'/>", MY_ROOM)
    ask("get", f"<guests xmlns='{GUEST}'/>")
    ask("set", f"<command xmlns='{COMMANDS}' action='execute' node='{GUEST}#invite'/>", MY_ROOM)
    ask("set", f"<revoke xmlns='{GUEST}' id='{invitation.get('id')}'/>", MY_ROOM)
    for request in ("extend", "take-over", "end"):
        ask("set", f"<{request} xmlns='{GUEST}' jid='{address}'/>", MY_ROOM)
    with c.timed("a guest's login and room list"):
        guest = Wire(c.node, True)
        guest.login(c.guest.address.partition("@")[0], c.guest.password)
        guest.bind()
        expect(len(inbox.entries(guest)) == 1)
    with c.timed("a guest joins a room"):
        occupant.entered(guest, MY_ROOM, "Kim")
    guest.leave()


def run(c: Company) -> None:
    with c.timed("a login"):
        wire = signed_in(c.node, ME)
    ask = Asker(c, wire)
    for use in (ask_the_server, ask_the_account, use_rooms, use_guests):
        use(c, ask)
    use_a_session(c, wire)
