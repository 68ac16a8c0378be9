#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A guest learns nothing beyond what its own rooms show, whatever it asks.

MARKER is in every other user's name and status, in every other room and file, and in all that the
guest's room had before the admission. PREFIX is in their addresses. A guest who names such an
address gets it back in the answer, which must then equal the answer for a missing address.
"""

import contextlib
import itertools
import pathlib
import sys
import uuid

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
import guests
import occupant
from cases import case, expect, wait_for
from compliance.wall_people import Person, log_in
from messages import archive_query, inbox, uploads
from people import bare, chat, condition, line, sync
from peering.federated import Presenced, dns_of, records
from peering.peers import add_peer, back_up, wait_drained, wait_state
from server import DOMAIN, Cluster, Server
from sip import agent as sip
from telephony import epas
from telephony.provisioning import ctl_json, login_of, uds_url, web_session
from users.scim_client import Scim
from web import guest_link
from wire import CLIENT, SASL, SM, STANZAS, Wire, show

MARKER, PREFIX = "wyvern", "zqx"
OTHER_DOMAIN = "partner.test"
GUEST_NS, NICK = "urn:presenced:guest:0", "Kim (guest)"
PINS, PUBSUB = "urn:presenced:pins:0", "http://jabber.org/protocol/pubsub"
DISCO, MUC = "http://jabber.org/protocol/disco", occupant.MUC
SID = "{urn:xmpp:sid:0}stanza-id"
PAYLOADS = (
    *(
        f"<query xmlns='{namespace}'/>"
        for namespace in (
            f"{DISCO}#info",
            f"{DISCO}#items",
            f"{MUC}#owner",
            "jabber:iq:last",
            "jabber:iq:privacy",
            "jabber:iq:roster",
            "jabber:iq:version",
            "urn:xmpp:mam:2",
        )
    ),
    f"<query xmlns='{DISCO}#items' node='http://jabber.org/protocol/commands'/>",
    *(
        f"<query xmlns='{MUC}#admin'><item {kind}/></query>"
        for kind in ("affiliation='member'", "affiliation='owner'", "role='moderator'")
    ),
    "<query xmlns='jabber:iq:search'><nick>wy</nick></query>",
    "<search xmlns='urn:xmpp:channel-search:0:search'>"
    + occupant.form({"FORM_TYPE": "urn:xmpp:channel-search:0:search-params", "q": "wyv"})
    + "</search>",
    "<command xmlns='http://jabber.org/protocol/commands' action='execute' "
    "node='http://jabber.org/protocol/admin#get-registered-users-list'/>",
    *(
        f"<pubsub xmlns='{PUBSUB}'><items node='{node}'/></pubsub>"
        for node in ("http://jabber.org/protocol/nick", "urn:xmpp:vcard4", "urn:xmpp:bookmarks:1")
    ),
    "<announcements xmlns='urn:presenced:inbox:0'/>",
    "<inbox xmlns='urn:xmpp:inbox:1'/>",
    "<list xmlns='urn:presenced:device-passwords:0'/>",
    f"<guests xmlns='{GUEST_NS}'/>",
    f"<invite xmlns='{GUEST_NS}'/>",
    f"<status xmlns='{GUEST_NS}'/>",
    "<metadata xmlns='urn:xmpp:mam:2'/>",
    f"<pins xmlns='{PINS}'/>",
    "<ping xmlns='urn:xmpp:ping'/>",
    "<services xmlns='urn:xmpp:extdisco:2'/>",
    "<vCard xmlns='vcard-temp'/>",
)


def arrive(node, name):
    """A user with the marker in a profile and a status."""
    person = log_in(node, name)
    card = f"<FN>{MARKER} {name}</FN><NICKNAME>{MARKER}</NICKNAME>"
    expect(person.ask(f"<vCard xmlns='vcard-temp'>{card}</vCard>", "set").get("type") == "result")
    person.status(MARKER)
    return person


def post(person, room, text, inner=""):
    """Returns the message's own ID and the room's."""
    number = occupant.say(person, room, text, inner)
    return number, occupant.hear(person, room, text)[0].find(SID).get("id")


def post_file(person, room, data):
    url = uploads.upload(person.server, person, data.encode())
    post(person, room, url)
    return url


def download(person, url):
    request = f"<ticket xmlns='urn:presenced:upload:0' id='{url.split('/')[-2]}'/>"
    ticket = person.ask(request, to=f"upload.{DOMAIN}")[0].get("query")
    return uploads.transfer(person.server, "GET", f"{url}?{ticket}")


def reply_to(original, quotation):
    return (
        f"<reply xmlns='urn:xmpp:reply:0' id='{original}'/>"
        "<fallback xmlns='urn:xmpp:fallback:0' for='urn:xmpp:reply:0'>"
        f"<body start='0' end='{len(quotation)}'/></fallback>"
    )


class Site:
    """Ann owns the guest's room, in which Bob and the peer's Dee are too. Cy is only a member."""

    def __init__(self, stack, node_count=1):
        settings = {**guests.SETTINGS, "upload.private": "true"}
        self.cluster = stack.enter_context(
            contextlib.closing(Cluster(node_count, settings=settings))
        )
        self.node = self.cluster.nodes[0]
        self.west = stack.enter_context(
            contextlib.closing(Server(name="west", pki=self.node.pki, settings=settings))
        ).start()
        add_peer(self.node, self.west, ("east", "west"))
        wait_state(self.node, "west", "up")
        self.node.add_users(*(PREFIX + name for name in ("ann", "bob", "cy")))
        self.west.add_users(PREFIX + "dee")
        self.node.ctl("team", "join", f"{MARKER}s", PREFIX + "bob")
        self.node.ctl("announce", "send", MARKER, "--daily")
        self.node.ctl("announce", "send", MARKER, "--welcome")
        self.settle()
        self.ann, self.bob, self.cy = (
            arrive(self.node, PREFIX + name) for name in ("ann", "bob", "cy")
        )
        self.dee = arrive(self.west, PREFIX + "dee")
        self.other_rooms = [self.add_room(self.cy), self.add_room(self.dee)]
        private = {"persistentroom": "1", "membersonly": "1", "whois": "anyone"}
        self.room = occupant.create(self.ann, "Ann", **private)
        self.node.ctl("room", "update", self.room, "--team", f"{MARKER}s")
        self.settle()
        self.node.ctl("room", "affiliate", self.room, self.dee.bare, "member")
        self.members = {"Ann": self.ann, "Bob": self.bob, "Dee": self.dee}
        self.enter_members()
        self.earlier = {p: post(p, self.room, f"{MARKER} plans") for p in self.members.values()}
        pin = f"<pins xmlns='{PINS}'><pin id='{self.earlier[self.ann][1]}'/></pins>"
        expect(self.ann.ask(pin, "set", self.room).get("type") == "result")
        chat(self.ann, self.room, f"<subject>{MARKER}</subject>", "groupchat")
        self.files = [
            post_file(self.ann, self.room, MARKER),
            post_file(self.cy, self.other_rooms[0], MARKER),
            post_file(self.dee, self.other_rooms[1], MARKER),
        ]
        self.account = guests.admit(self.node, self.room, self.ann.name, "Kim")
        self.settle()

    def settle(self):
        for node in (self.node, self.west):
            wait_drained(node)

    def add_room(self, owner):
        room = f"{PREFIX}{uuid.uuid4().hex[:8]}@{occupant.SERVICE}"
        occupant.entered(owner, room, MARKER)
        answer = occupant.configure(
            owner, room, persistentroom="1", publicroom="1", roomname=MARKER, roomdesc=MARKER
        )
        expect(answer.get("type") == "result", show(answer))
        post(owner, room, MARKER)
        return room

    def enter_members(self):
        for nick, person in self.members.items():
            welcome = occupant.enter(person, self.room, nick, status=f"<status>{MARKER}</status>")
            expect(not welcome.error, nick, welcome.error)

    def connect_guest(self, node=None):
        guest = Person(node or self.node, True)
        guest.login(self.account.address.partition("@")[0], self.account.password)
        guest.bind()
        guest.bare = self.account.address
        guest.send("<presence/>")
        return guest

    def enter_guest(self, node=None):
        guest = self.connect_guest(node)
        guest.welcome = occupant.entered(guest, self.room, "Ann")
        return guest


def expect_nothing_learnt(guest):
    sync(guest)
    for text in map(show, guest.got):
        expect(MARKER not in text.lower() and PREFIX not in text, "the guest has got", text)
    guest.got.clear()


def probe(guest, address):
    """All that the guest gets for its stanzas to an address, without that address."""
    stanzas = [
        *(f"<iq type='{kind}' @>{p}</iq>" for p in PAYLOADS for kind in ("get", "set")),
        *(
            f"<message type='{kind}' @><body>Hello</body></message>"
            for kind in ("chat", "groupchat", "headline")
        ),
        *(f"<presence type='{kind}' @/>" for kind in ("subscribe", "probe", "unavailable")),
        f"<presence @><x xmlns='{MUC}'/></presence>",
    ]
    for number, stanza in enumerate(stanzas):
        guest.send(stanza.replace(" @", f" id='p{number}' to='{address}'"))
    room, invitee = guest.welcome.me.get("from").partition("/")[0], address.partition("/")[0]
    chat(guest, room, f"<x xmlns='{MUC}#user'><invite to='{invitee}'/></x>", "normal", "invite")
    for number, request in enumerate(
        (
            f"<take-over xmlns='{GUEST_NS}' jid='{invitee}'/>",
            f"<people xmlns='urn:presenced:people:0'><person jid='{invitee}'/></people>",
            f"<inbox xmlns='urn:xmpp:inbox:1'><only xmlns='{inbox.NS}' jid='{invitee}'/></inbox>",
        )
    ):
        guest.send(f"<iq type='{'get' if number else 'set'}' id='own{number}'>{request}</iq>")
    guest.wait("the last answer", lambda: any(e.get("id") == "own2" for e in guest.got))
    answers = [show(e).replace(invitee, "ADDRESS") for e in guest.got if e.tag in STANZAS]
    guest.got.clear()
    return answers


def ask_everything(site, guest):
    expect_nothing_learnt(guest)
    people = [person.bare for person in (site.ann, site.cy, site.dee)]
    for existing, missing in ((people, bare("nobody")), (site.other_rooms, occupant.new_room())):
        for address, resource in itertools.product(existing, ("", "/desk")):
            expected, answers = probe(guest, missing + resource), probe(guest, address + resource)
            expect(answers == expected, address, *set(answers) ^ set(expected))
    places = [DOMAIN, guest.bare, site.room, f"{site.room}/Ann", f"{site.room}/Dee"]
    places += [f"{service}.{DOMAIN}" for service in ("conference", "upload", "pubsub")]
    for place, payload, kind in itertools.product(places, PAYLOADS, ("get", "set")):
        guest.ask(payload, kind, place)
    for fields in ({}, {archive_query.WORDS: "plans"}, {"ids": site.earlier[site.ann][1]}):
        archive_query.query(
            guest, site.room, fields, extra="<present xmlns='urn:presenced:mam:0'/>"
        )
        archive_query.query(guest, fields=fields)
    expect_nothing_learnt(guest)
    for room in site.other_rooms:
        inbox.bookmark(guest, room)
    expect([entry["jid"] for entry in inbox.entries(guest)] == [site.room])
    for room in site.other_rooms:
        retract = f"<retract node='urn:xmpp:bookmarks:1'><item id='{room}'/></retract>"
        guest.ask(f"<pubsub xmlns='{PUBSUB}'>{retract}</pubsub>", "set")
    guest.got.clear()
    missing = download(guest, site.files[0].replace(site.files[0].split("/")[-2], "0" * 32))
    for url in site.files:
        expect(download(guest, url) == missing and missing[0] == 404, url)


def go_on_working(site, guest):
    """What others do in and outside the room, in the guest's presence."""
    site.node.ctl("announce", "send", MARKER)
    site.node.ctl("room", "affiliate", site.room, site.cy.name, "member")
    site.node.ctl("room", "affiliate", site.room, site.cy.name, "none")
    for nick, person in site.members.items():
        person.send(f"<presence to='{site.room}/{nick}'><status>{MARKER}s</status></presence>")
        for to in (guest.bare, guest.jid, f"{site.room}/{NICK}"):
            person.error_of(chat(person, to, line(MARKER)))
            person.send(f"<iq type='get' id='q' to='{to}'><{MARKER} xmlns='urn:example'/></iq>")
        person.send(f"<presence to='{guest.bare}'><status>{MARKER}</status></presence>")
        person.send(f"<presence to='{guest.bare}' type='subscribe'/>")
        number, original = site.earlier[person]
        edit = f"<replace xmlns='urn:xmpp:message-correct:0' id='{number}'/>"
        refused = person.error_of(occupant.say(person, site.room, f"{MARKER} plan", edit))
        expect(refused[0] == "policy-violation", refused)
        quotation, text = f"> {MARKER} plans\n", uuid.uuid4().hex
        occupant.say(person, site.room, f"&gt;{quotation[1:]}{text}", reply_to(original, quotation))
        guest.wait(f"the reply of {nick}", lambda wanted=text: guest.has_text(wanted))
    invitation = f"<x xmlns='{MUC}#user'><invite to='{guest.bare}'/></x>"
    for person, room in zip((site.cy, site.dee), site.other_rooms, strict=True):
        occupant.entered(person, room, MARKER)
        chat(person, room, invitation, "normal")
        sync(person)
    site.settle()
    expect_nothing_learnt(guest)


@case
def no_byte_has_the_marker():
    """Also after a failover, a rename and a restore."""
    with contextlib.ExitStack() as stack:
        site = Site(stack, 3)
        failing, successor = site.cluster.nodes[1:]
        guest = site.enter_guest(failing)
        guest.enable()
        go_on_working(site, guest)
        ask_everything(site, guest)

        failing.kill()
        site.bob.send(f"<presence to='{site.room}/Bob'><status>{MARKER}!</status></presence>")
        post(site.ann, site.room, "while it was away")
        resumed = Person(successor, True)
        resumed.login(guest.bare.partition("@")[0], site.account.password)
        expect(resumed.resume(guest.sm_id, guest.received).tag == SM + "resumed")
        resumed.jid, resumed.bare, resumed.welcome = guest.jid, guest.bare, guest.welcome
        resumed.wait("the missed message", lambda: resumed.has_text("while it was away"))
        ask_everything(site, resumed)

        site.node.insist("user", "rename", site.ann.name, bare(PREFIX + "anna"), "--yes")
        site.ann.bare = bare(PREFIX + "anna")
        ask_everything(site, resumed)

        failing.start()
        site.cluster.wait_well()
        copy = stack.enter_context(contextlib.closing(Server(name="copy", pki=site.node.pki)))
        copy.start_blank().ctl("cluster", "restore", *back_up(site.node), "--isolated")
        ask_everything(site, site.enter_guest(copy.wait_clients()))


@case
def a_guest_talks_and_shares_files():
    with contextlib.ExitStack() as stack:
        site = Site(stack)
        guest = site.connect_guest()
        posing = "<nick xmlns='http://jabber.org/protocol/nick'>Ann</nick>"
        welcome = occupant.enter(guest, site.room, "Ann", status=posing)
        expect(occupant.nick(welcome.me) == NICK and 210 in occupant.codes(welcome.me))
        expect(set(welcome.others) == set(site.members) and not welcome.history)
        number, _ = post(guest, site.room, "Hello", posing)
        post(
            guest,
            site.room,
            "Hallo",
            f"<replace xmlns='urn:xmpp:message-correct:0' id='{number}'/>",
        )
        for person in site.members.values():
            person.wait("the guest's message", lambda p=person: p.has_text("Hallo"))
            sent = [show(e) for e in person.got if occupant.nick(e) == NICK]
            expect(GUEST_NS in sent[0] and not any(">Ann<" in text for text in sent), *sent)
            info = person.ask(f"<query xmlns='{DISCO}#info'/>", to=site.room)
            expect(f"{GUEST_NS}#present" in show(info))

        own = post_file(guest, site.room, "from the guest")
        expect(download(site.bob, own) == download(guest, own) == (200, b"from the guest"))
        for person in (site.ann, site.dee):
            url = post_file(person, site.room, "for the guest")
            expect(download(guest, url) == (200, b"for the guest"), person.name)
        post(guest, site.room, site.files[0])
        expect(download(guest, site.files[0])[0] == 404, "a guest opens a file by posting its link")
        post(site.ann, site.room, f"Again: {site.files[0]}")
        expect(download(guest, site.files[0])[0] == 200, "a member has passed the file on")

        site.node.ctl("room", "update", site.room, "--password-stdin", stdin="secret")
        expect(occupant.nick(site.enter_guest().welcome.me) == NICK)
        occupant.administrate(site.ann, site.room, f"nick='{NICK}' role='moderator'")
        for inner in ("<subject>Ours</subject>", line("Psst")):
            to = site.room if "subject" in inner else f"{site.room}/Ann"
            expect(guest.error_of(chat(guest, to, inner, "groupchat"))[0] == "forbidden")
        kick = occupant.administrate(guest, site.room, "nick='Bob' role='none'")
        expect(condition(kick) == "forbidden", show(kick))

        occupant.administrate(site.ann, site.room, f"jid='{guest.bare}' affiliation='none'")
        site.bob.wait("the guest's exit", lambda: f"{site.room}/{NICK}" not in site.bob.sees)
        post(site.ann, site.room, MARKER)
        guest.drain(0.2)
        expect(not guest.has_text(MARKER))


@case
def an_occupant_at_another_server_repeats_nothing_earlier():
    with contextlib.ExitStack() as stack:
        other = stack.enter_context(contextlib.closing(Presenced(OTHER_DOMAIN, name="other")))
        node = stack.enter_context(contextlib.closing(Presenced(pki=other.pki)))
        node.start().add_users("ann")
        other.start().add_users("eve")
        dns = dns_of(stack, records(node), records(other))
        for server in (node, other):
            server.federate(dns)
        guest_link.allow(node)
        ann, eve = log_in(node, "ann"), Person(other, True, OTHER_DOMAIN)
        eve.login("eve")
        eve.bind()
        room = occupant.create(ann, "Ann", persistentroom="1", membersonly="1")
        occupant.administrate(ann, room, f"jid='eve@{OTHER_DOMAIN}' affiliation='member'")
        occupant.entered(eve, room, "Eve")
        number, original = post(eve, room, MARKER)
        account, guest = guests.admit(node, room, "ann", "Kim"), Person(node, True)
        guest.login(account.address.partition("@")[0], account.password)
        guest.bind()
        occupant.entered(guest, room, NICK)

        edit = "<replace xmlns='urn:xmpp:message-correct:0' id='{}'/>"
        refused = eve.error_of(occupant.say(eve, room, f"{MARKER}s", edit.format(number)))
        expect(refused[0] == "policy-violation", refused)
        occupant.say(eve, room, f"{MARKER} agreed", reply_to(original, MARKER))
        post(eve, room, "Hello", edit.format(post(eve, room, "Hallo")[0]))
        guest.wait("the later messages", lambda: all(map(guest.has_text, ("agreed", "Hello"))))
        expect_nothing_learnt(guest)


@case
def no_other_interface_knows_a_guest():
    with contextlib.ExitStack() as stack:
        site = Site(stack)
        node, name = site.node, site.account.address.partition("@")[0]
        session, login = web_session(node), (name, site.account.password)
        expect(session.get(uds_url(node, f"user/{name}"), auth=login).status_code == 401)
        expect(epas.try_login(node, *login)[0] is None)
        refused = node.ctl(
            "user", "update", name, "--sip-password-stdin", stdin="x" * 20, may_fail=True
        )
        expect(refused.returncode == 1, refused.stdout)
        with sip.Agent(node, name, "tls", site.account.password) as phone:
            expect(phone.register(status=None).status in (401, 403))
        for person in (site.bob, site.dee):
            expect(not person.search("Kim") and person.search_uds("guest") == (set(), 0))
        found = session.get(uds_url(node, f"user/{name}"), auth=login_of(site.bob.name))
        expect(found.status_code in (401, 403, 404), found.text)
        expect(name not in str(Scim.added(node, "provider").call("GET", "Users")))
        expect(name not in node.ctl("user", "list").stdout)
        expect(site.west.ctl("user", "show", site.account.address, may_fail=True).returncode == 1)


@case
def only_a_guest_has_a_password_from_outside():
    with contextlib.ExitStack() as stack:
        site = Site(stack)
        site.node.ctl(
            *("edge", "update", "--enabled", "--host", "edge.test", "--proxy", "127.0.0.0/8"),
            *("--proxy-protocol", "none", "--user-credentials=false", "--yes"),
        )
        employee = Wire(site.node, True)
        employee.open()
        employee.features()
        expect(employee.plain(site.bob.name).tag == SASL + "failure")
        site.enter_guest()


@case
def rules_and_holds_cover_guests():
    with contextlib.ExitStack() as stack:
        site = Site(stack)
        for node in (site.node, site.west):
            for word, direction in (("secret", "outgoing"), ("spam", "incoming")):
                options = ("--word", word, "--direction", direction, "--action", "refuse")
                node.ctl("rule", "add", word, *options)
        site.node.ctl("hold", "add", "case", site.account.address, "--reason", "test")
        guest = site.enter_guest()
        for person, word in ((site.bob, "secret"), (site.dee, "secret"), (guest, "spam")):
            refusal = person.error_of(occupant.say(person, site.room, word))
            expect(refusal[0] == "policy-violation", refusal)
        post(site.cy, site.other_rooms[0], "secret")
        post(guest, site.room, "on the record")

        def recorded():
            found = ctl_json(site.node, "compliance", "search", "--user", site.account.address)
            return "on the record" in str(found) and str(found)

        expect(MARKER not in wait_for("the guest's message in the record", recorded))
        expect(not any(e.findtext(CLIENT + "body") == "secret" for e in guest.got))


if __name__ == "__main__":
    sys.exit(cases.main())
