#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Content rules and the review list: each way to send, teams, evidence, and the officer's tools."""

import contextlib
import functools
import json
import pathlib
import shlex
import subprocess
import sys
import uuid

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
import occupant
from cases import case, expect, wait_for
from compliance.wall_people import log_in
from console import console_page
from console.console_page import act, browser, inspect, row, to_close
from faults.node_time import pass_time
from messages import index_files
from messages.component_wire import GATEWAY, SECRET, component
from peering.peers import RelayedServer, peer, wait_drained
from people import chat, condition
from server import ADMIN_PORT, DOMAIN, PASSWORD, Cluster, Server
from sip import agent as sip
from telephony.provisioning import ctl_json, findings, web_session
from tools.manual import adapted, commands
from web import web_client
from wire import show

PAGE = "operate/content-rules.md#"
REASON = "Not <here> & \"now\": 안 됩니다."
REFUSED = ("policy-violation", REASON)
RETRACT = "urn:xmpp:message-retract:1"
STANZA_ID = "{urn:xmpp:sid:0}stanza-id"
NO_STORE = "<no-store xmlns='urn:xmpp:hints'/>"


@functools.cache
def east():
    return to_close.enter_context(contextlib.closing(RelayedServer(name="east"))).start()


class Desk:
    """Ann and Ben, a rule that refuses the word .bad, and one that flags .odd."""

    def __init__(self, node=None, *options):
        self.node, self.mark = node or east(), f"r{uuid.uuid4().hex[:6]}"
        self.bad, self.odd = f"bad{self.mark}", f"odd{self.mark}"
        self.ann, self.ben = self.hire("ann"), self.hire("ben")
        self.node.ctl("team", "join", self.mark, self.ann.name)
        options = [self.mark if option == "TEAM" else option for option in options]
        self.node.ctl("rule", "add", self.bad, "--word", self.bad, "--action", "refuse",
                      "--reason", REASON, *options)
        self.node.ctl("rule", "add", self.odd, "--word", self.odd, *options)

    def hire(self, name, node=None):
        (node or self.node).add_users(self.mark + name)
        return log_in(node or self.node, self.mark + name)

    def room(self):
        room = occupant.create(self.ann, "Ann", persistentroom=1)
        occupant.entered(self.ben, room, "Ben")
        return room

    def reviews(self, *options, node=None):
        listed = ctl_json(node or self.node, "review", "list", *options).get("reviews", [])
        return [review for review in listed if self.mark in json.dumps(review)]

    def review_of(self, text, node=None):
        found = wait_for(f"a review of {text}", lambda: [
            review for review in self.reviews(node=node) if text in review.get("text", "")])
        expect(len(found) == 1, found)
        return found[0]

    def show(self, review):
        return ctl_json(self.node, "review", "show", review["id"])

    def says(self, text, sender=None, extra=""):
        """To Ben. Returns the ID that the sender gave it, and the message as Ben got it."""
        number = (sender or self.ann).message(self.ben.jid, text, extra=extra)
        return number, self.ben.wait_message(text)

    def is_refused(self, sender, to):
        return sender.error_of(sender.message(to, self.bad)) == REFUSED


def archived(person, room=None):
    start = len(person.got)
    person.ask("<query xmlns='urn:xmpp:mam:2'/>", "set", room)
    return "".join(show(element) for element in person.got[start:])


def retract(person, to, number, kind="chat"):
    chat(person, to, f"<retract xmlns='{RETRACT}' id='{number}'/><body>retracted</body>", kind)


def correction(number):
    return f"<replace xmlns='urn:xmpp:message-correct:0' id='{number}'/>"


def wait_retraction(person, number):
    person.wait(f"the retraction of {number}", lambda: any(
        e.find(f"{{{RETRACT}}}retract[@id='{number}']") is not None for e in person.got))


def messages(desk, room, word):
    """(recipient, type, payload) of each kind of message."""
    ben = desk.ben
    return [
        (ben.bare, "chat", f"<body>{word} chat</body>"),
        (ben.jid, "headline", f"<body>{word} headline</body>"),
        (ben.jid, "chat", f"<body>{word} unstored</body>{NO_STORE}"),
        (ben.bare, "chat", f"<body>{word} correction</body>{correction('1')}"),
        (ben.bare, "normal", f"<body>hello</body><x xmlns='a:b'>{word.upper()} hidden</x>"),
        (room, "groupchat", f"<body>{word} room</body>"),
        (room, "groupchat", f"<subject>{word} subject</subject>"),
        (f"{room}/Ben", "chat", f"<body>{word} private</body>"),
        (room, "normal", f"<x xmlns='{occupant.MUC}#user'><invite to='{ben.bare}'>"
                         f"<reason>{word} invitation</reason></invite></x>"),
    ]


def requests(desk, room, word):
    """(recipient, type, payload) of each kind of request."""
    owner = occupant.form({"FORM_TYPE": f"{occupant.MUC}#roomconfig",
                           "muc#roomconfig_roomname": f"{word} name"})
    return [
        (f"upload.{DOMAIN}", "get",
         f"<request xmlns='urn:xmpp:http:upload:0' filename='{word}.pdf' size='1'/>"),
        (desk.ann.bare, "set", f"<vCard xmlns='vcard-temp'><DESC>{word} card</DESC></vCard>"),
        (desk.ann.bare, "set",
         "<pubsub xmlns='http://jabber.org/protocol/pubsub'><publish node='a:notes'><item>"
         f"<note xmlns='a:notes'>{word} item</note></item></publish></pubsub>"),
        (room, "set", f"<query xmlns='{occupant.MUC}#owner'>{owner}</query>"),
    ]


@case
def no_stanza_passes_a_refusing_rule():
    desk = Desk()
    ann, ben, room = desk.ann, desk.ben, desk.room()
    for to, kind, payload in messages(desk, room, desk.bad):
        expect(ann.error_of(chat(ann, to, payload, kind)) == REFUSED, payload)
    offer = (ben.jid, "set", "<jingle xmlns='urn:xmpp:jingle:1'><content><description><file><name>"
             f"{desk.bad}</name></file></description></content></jingle>")
    for to, kind, payload in [*requests(desk, room, desk.bad), offer]:
        expect(ann.error_of(ann.ask(payload, kind, to).get("id")) == REFUSED, payload)
    ann.send(f"<presence id='nick' to='{room}/{desk.bad}'/>")
    expect(ann.error_of("nick") == REFUSED)
    ann.send(f"<presence to='{ben.jid}'><status>{desk.bad}</status></presence>"
             f"<presence to='{room}/Ann'><status>{desk.bad}</status></presence>")
    ann.wait_message(f"Your status text is not shown. {REASON}")
    ben.wait("Ann without a status", lambda: ann.jid in ben.sees)
    occupant.say(ann, room, "the end")
    occupant.hear(ben, room, "the end")
    expect(desk.bad not in (archived(ben) + "".join(map(show, ben.got))).lower())
    expect(not desk.reviews())


@case
def each_flagged_stanza_is_delivered_and_listed_once():
    desk = Desk()
    ann, ben, room = desk.ann, desk.ben, desk.room()
    for to, kind, payload in messages(desk, room, desk.odd):
        chat(ann, to, payload, kind)
    for to, kind, payload in requests(desk, room, desk.odd):
        expect(ann.ask(payload, kind, to).get("type") == "result", payload)
    for _ in range(2):
        ann.status(f"{desk.odd} status")
    ann.send(f"<presence to='{room}/Ann'><status>{desk.odd} status</status></presence>")
    for what in ("chat", "headline", "unstored", "correction", "hidden", "room", "subject",
                 "private", "invitation", "status"):
        text = f"{desk.odd.upper() if what == 'hidden' else desk.odd} {what}"
        ben.wait(text, functools.partial(ben.has_text, text))
        expect(desk.review_of(text)["from"] == ann.bare)
    kinds = [desk.review_of(desk.odd + end)["what"] for end in (".pdf", " card", " item", " name")]
    expect(kinds == ["file name", "profile", "published item", "room text"], kinds)


@case
def sip_webhooks_and_the_api_get_the_reason():
    desk = Desk()
    node, ben = desk.node, desk.ben
    sip.set_password(node, desk.ann.name)
    with sip.Agent(node, desk.ann.name) as phone:
        for answer in (phone.message(ben.name, desk.bad, status=403),
                       phone.publish(sip.pidf(desk.ann.name, note=desk.bad), status=403)):
            expect("Not <here>" in answer["Warning"], answer)
        phone.message(ben.name, f"{desk.odd} by SIP", status=200)
        phone.publish(sip.pidf(desk.ann.name, note=f"{desk.odd} note"))
    url = ctl_json(node, "webhook", "add", desk.mark, "--user", ben.name)["url"]
    with web_session(node) as session:
        reply = session.post(url, json={"text": desk.bad})
        expect((reply.status_code, reply.content.decode().strip()) == (403, REASON), reply.text)
        session.post(url, json={"text": f"{desk.odd} by webhook"}).raise_for_status()
    node.ctl("team", "join", desk.mark, ben.name)
    send = functools.partial(node.ctl, "message", "send", "--team", desk.mark)
    expect(REASON in send(desk.bad, may_fail=True).stderr)
    send(f"{desk.odd} to the team")
    ben.wait_message(f"{desk.odd} to the team")
    expect(not ben.has_text(desk.bad))
    for text in ("by SIP", " note", "to the team"):
        desk.review_of(text)
    node.ctl("review", "remove", desk.review_of("by webhook")["id"], "noise", "--yes")
    expect("by webhook" not in archived(ben))


@case
def directions_tell_other_domains_from_peers():
    west = to_close.enter_context(contextlib.closing(RelayedServer(name="west", pki=east().pki)))
    peer(east(), west.start())
    east().ctl("setting", "set", f"component.{GATEWAY}", "--password-stdin", stdin=SECRET + "\n")
    gateway, partner = component(east()), f"partner@{GATEWAY}"
    inside, outgoing, incoming = (
        Desk(east(), "--direction", way) for way in ("internal", "outgoing", "incoming"))
    far = inside.hire("far", west)
    wait_drained(west)
    expect(inside.is_refused(inside.ann, far.bare))
    inside.ann.message(far.bare, inside.odd)
    far.wait_message(inside.odd)
    east().ctl("review", "remove", inside.review_of(inside.odd)["id"], "no", "--yes")
    wait_for("the removal at the peer", lambda: inside.odd not in archived(far))
    expect(not inside.reviews(node=west))
    expect(outgoing.is_refused(outgoing.ann, partner))
    for desk in (inside, incoming):
        desk.ann.message(partner, desk.bad)
        gateway.until(desk.bad)
    for desk in (outgoing, incoming):
        desk.says(desk.bad)
    room = outgoing.room()
    occupant.say(outgoing.ann, room, outgoing.bad)
    occupant.hear(outgoing.ben, room, outgoing.bad)
    gateway.send(f"<presence from='{partner}/a' to='{room}/Partner'>"
                 f"<x xmlns='{occupant.MUC}'/></presence>")
    occupant.told(outgoing.ann, room, "Partner")
    sent = chat(outgoing.ann, room, f"<body>{outgoing.bad}</body>", "groupchat")
    expect(outgoing.ann.error_of(sent) == REFUSED)
    for word in (incoming.bad, incoming.odd):
        gateway.send(f"<message from='{partner}' to='{incoming.ann.bare}' type='chat' id='{word}'>"
                     f"<body>{word} from outside</body></message>")
    gateway.until("policy-violation")
    incoming.ann.wait_message(f"{incoming.odd} from outside")
    east().ctl("review", "remove", incoming.review_of("from outside")["id"], "spam", "--yes")
    expect("from outside" not in archived(incoming.ann))
    gateway.socket.close()


@case
def a_rule_follows_its_team_and_tells_of_its_loss():
    desk = Desk(east(), "--team", "TEAM")
    node, other = desk.node, desk.hire("other")
    desk.says(desk.bad, other)
    expect(desk.is_refused(other, desk.ann.bare))
    room = desk.room()
    occupant.entered(other, room, "Other")
    expect(desk.is_refused(other, f"{room}/Ann"))
    chat(other, f"{room}/Ben", f"<body>{desk.bad} in private</body>")
    desk.ben.wait_message(f"{desk.bad} in private")
    renamed, merged = f"{desk.mark}-renamed", f"{desk.mark}-merged"
    node.ctl("team", "link", renamed, desk.mark)
    node.ctl("team", "join", desk.mark, other.name)  # another team with the former name
    desk.says(f"{desk.bad} again", other)
    node.ctl("rule", "update", desk.bad, "--word", desk.bad, "--word", "another")
    node.ctl("team", "join", merged)
    node.ctl("team", "link", merged, renamed)
    expect(desk.is_refused(desk.ann, desk.ben.bare))
    expect(ctl_json(node, "rule", "show", desk.bad)["teams"] == [merged])
    node.ctl("rule", "remove", desk.odd, "--yes")
    node.ctl("team", "remove", merged, "--yes")
    expect(desk.bad in findings(node, "rules")["rules.teams"])
    expect(node.ctl("check", "rules", may_fail=True).returncode != 0)
    node.ctl("team", "join", merged.upper(), desk.ann.name)
    expect(desk.is_refused(desk.ann, desk.ben.bare))
    expect(not findings(node, "rules"))
    node.ctl("rule", "remove", desk.bad, "--yes")
    desk.says(f"{desk.bad} at last")


@case
def bad_rules_are_refused():
    for options, cause in (
        ([], "give words"),
        (["--word", "\u200b"], "no visible character"),
        (["--pattern", "(a"], "missing )"),
        (["--pattern", r"(a)\1"], "invalid escape"),
        (["--pattern", r"\pL{900}"], "too complex"),
        (["--word", "a", "--team", "nobody"], "there is no team nobody"),
        (["--word", "a", "--direction", "up"], "internal"),
    ):
        done = east().ctl("rule", "add", "bad", *options, may_fail=True)
        expect(done.returncode and cause in done.stderr, options, done.stderr)
    with contextlib.closing(Server()) as node:
        rules = [{"name": f"r{n}", "words": [f"w{n}-{k}x" for k in range(1000)]}
                 for n in range(20)]
        (node.folder / "rules.json").write_text(json.dumps({"rule": rules}))
        node.start().ctl("config", "apply", "-f", node.folder / "rules.json", "--yes")
        expect("w19-999x" in node.ctl("config", "export").stdout)
        expect("r3" in node.ctl("rule", "try", "W3-999X").stdout)
        expect("20000 words" in node.ctl("rule", "add", "x", "--word", "x", may_fail=True).stderr)


@case
def other_roles_neither_read_nor_end_a_rule():
    desk = Desk()
    token = ctl_json(east(), "apitoken", "add", desk.mark, "--role", "operator")["token"]
    remote = ["--node", f"{east().address}:{ADMIN_PORT}", "--ca", east().pki / "ca.pem"]

    def as_operator(*words):
        return subprocess.run([east().build / "presencectl", *words, *remote], text=True,
                              env={"PRESENCECTL_TOKEN": token}, capture_output=True, check=False)

    for words in (["rule", "list"], ["rule", "remove", desk.bad, "--yes"], ["review", "list"]):
        expect("permission denied" in as_operator(*words).stderr, words)
    done = as_operator("config", "export")
    expect(done.returncode == 0 and "left out" in done.stderr and desk.bad not in done.stdout, done)


@case
def a_removal_takes_all_versions_for_everybody():
    desk = Desk()
    node, ann, ben, room = desk.node, desk.ann, desk.ben, desk.room()
    node.ctl("setting", "set", "compliance.record_all", "true")
    desk.says("before")
    number, _ = desk.says("first version")
    desk.says(f"{desk.odd} second version", extra=correction(number))
    desk.says("after")
    reaction = "<reactions xmlns='urn:xmpp:reactions:0' id='other'/>"
    desk.says("third version", extra=reaction + correction(number))
    index_files.wait_current(node)
    ben.ask(f"<block xmlns='urn:xmpp:blocking'><item jid='{ann.bare}'/></block>", "set")
    review = desk.show(desk.review_of("second version"))
    around = [[m["text"] for m in review[side]] for side in ("before", "after")]
    expect(around == [["before", "first version"], ["after", "third version"]], review)
    node.ctl("review", "remove", review["id"], "quotes the second version", "--yes")
    expect("version" not in archived(ann) + archived(ben))
    expect("second version" in node.ctl("compliance", "search", desk.odd).stdout)
    expect([one["state"] for one in desk.reviews("--closed")] == ["removed"])
    expect("closed already" in node.ctl("review", "close", review["id"], "x", may_fail=True).stderr)
    ben.ask("<unblock xmlns='urn:xmpp:blocking'/>", "set")

    occupant.say(ann, room, f"{desk.odd} in the room")
    heard, _ = occupant.hear(ben, room, f"{desk.odd} in the room")
    private = chat(ann, f"{room}/Ben", f"<body>{desk.odd} in private</body>")
    chat(ann, room, f"<subject>{desk.odd} in the subject</subject>", "groupchat")
    for text in ("in the room", "in private", "in the subject"):
        node.ctl("review", "remove", desk.review_of(text)["id"], "no", "--yes")
    wait_retraction(ben, heard.find(STANZA_ID).get("id"))
    wait_retraction(ben, private)
    late = desk.hire("late")
    occupant.entered(late, room, "Late")
    expect(not late.has_text(desk.odd) and desk.odd not in archived(ben, room) + archived(ben))
    trail = [record for record in ctl_json(node, "audit", "--limit", 1000)["records"]
             if record["method"].startswith("Review")]
    expect({"ReviewService/Get", "ReviewService/Remove"} <= {one["method"] for one in trail})
    expect("second" not in json.dumps(trail), trail)
    node.ctl("setting", "set", "compliance.record_all", "false", "--yes")


@case
def a_removal_finds_distant_versions_of_a_renamed_sender():
    """The removal follows a restart, so the index may not cover the archive yet."""
    with contextlib.closing(Server(settings={"xmpp.rate": "1GiB", "xmpp.burst": "1GiB"})) as node:
        desk = Desk(node.start())
        ann, ben, room = desk.ann, desk.ben, desk.room()

        def fill(mark):
            for part in range(11):
                for count in range(200):
                    chat(ann, ben.bare, f"<body>{mark} {part} {count}</body>")
                ben.wait_message(f"{mark} {part} 199")

        number, _ = desk.says("draft one")
        fill("before")
        desk.says(f"{desk.odd} draft two", extra=correction(number))
        fill("after")
        desk.says("draft three", extra=correction(number))
        number = chat(ann, room, "<body>draft four</body>", "groupchat")
        chat(ann, room, f"<body>{desk.odd} draft five</body>{correction(number)}", "groupchat")
        reviews = [desk.review_of(text) for text in ("draft two", "draft five")]
        node.ctl("user", "rename", ann.name, "zoe", "--yes")
        node.stop()
        node.start()
        for review in reviews:
            node.ctl("review", "remove", review["id"], "no", "--yes")
        left = node.ctl("archive", "export", "-", "zoe", ben.name, room).stdout
        expect("after 10 199" in left and "draft " not in left, left.count("draft "))


@case
def evidence_outlasts_its_sender_but_not_erasure_or_expiry():
    with contextlib.closing(Server(passes_time=True)) as node:
        desk = Desk(node.start())
        ann, ben, room = desk.ann, desk.ben, desk.room()
        number, _ = desk.says(f"{desk.odd} retracted")
        retract(ann, ben.bare, number)
        wait_retraction(ben, number)
        occupant.say(ann, room, f"{desk.odd} destroyed")
        ann.ask(f"<query xmlns='{occupant.MUC}#owner'><destroy/></query>", "set", room)
        leaver, mover = desk.hire("leaver"), desk.hire("mover")
        node.ctl("team", "join", "kept", mover.name)
        node.ctl("archive", "keep", 2555, "@kept", "--yes")
        desk.says(f"{desk.odd} moved", mover, NO_STORE)
        desk.says("an archived message", mover)
        desk.says(f"{desk.odd} erased", leaver, NO_STORE)
        expect(f"{desk.odd} retracted" not in archived(ben))
        reviews = [desk.review_of(text) for text in ("retracted", "destroyed", "erased")]

        def have_text():
            return [desk.show(review).get("hasText", False) for review in reviews]

        node.ctl("user", "remove", leaver.name, "--erase", "--yes")
        expect(have_text() == [True, True, False], have_text())
        node.ctl("setting", "set", "archive.days", 30, "--yes")
        node.ctl("team", "leave", "kept", mover.name)
        expect(have_text() == [True, True, False], have_text())
        pass_time([node], 31 * 86400)
        wait_for("the expiry", lambda: have_text() == [False] * 3)
        desk.review_of("moved")


@case
def users_report_only_what_they_can_read():
    desk = Desk()
    ann, ben, room, other = desk.ann, desk.ben, desk.room(), desk.hire("other")
    _, got = desk.says("an insult")
    occupant.say(ann, room, "a rumour")
    heard, _ = occupant.hear(ben, room, "a rumour")

    def report(message, by):
        return ("<report xmlns='urn:xmpp:reporting:1' reason='urn:xmpp:reporting:abuse'>"
                f"<stanza-id xmlns='urn:xmpp:sid:0' by='{by}' "
                f"id='{message.find(STANZA_ID).get('id')}'/><text>please look</text></report>")

    for message, by in ((got, ben.bare), (got, other.bare), (heard, room)):
        expect(condition(other.ask(report(message, by), "set")) == "item-not-found")
    for _ in range(2):
        expect(ben.ask(report(heard, room), "set").get("type") == "result")
    block = "<block xmlns='urn:xmpp:blocking'><item jid='{}'>{}</item></block>"
    ben.ask(block.format(ann.bare, report(got, ben.bare)), "set")
    other.ask(block.format(ann.bare, report(got, ben.bare)), "set")
    seen = [(r["what"], r["from"], r["reporter"], r["comment"], r.get("text", ""))
            for r in desk.reviews()]
    expect(seen == [("message", ann.bare, ben.bare, "please look", "a rumour"),
                    ("message", ann.bare, ben.bare, "please look", "an insult"),
                    ("user", ann.bare, other.bare, "please look", "")], seen)


@case
def rules_and_flags_need_no_quorum():
    with contextlib.closing(Cluster(3)) as cluster:
        cluster.wait_well()
        node = cluster.leader()
        desk, others = Desk(node), cluster.followers()
        for other in others:
            other.kill()
        desk.says(f"{desk.odd} spooled")
        desk.says(f"{desk.odd} unstored", extra=NO_STORE)
        desk.ann.status(f"{desk.odd} status")
        expect(desk.is_refused(desk.ann, desk.ben.bare))
        desk.says("the end")
        for other in others:
            other.start()
        desk.review_of(" status", others[0])
        node.kill()
        for text in ("spooled", "unstored", " status"):
            desk.review_of(text, others[1])


@case
def the_commands_of_the_manual():
    with contextlib.closing(Server()) as node:
        desk = Desk(node.start())

        def run(heading, values):
            lines = adapted(commands(PAGE + heading), values)
            return "".join(
                node.ctl(*words[1:], *["--yes"] * (words[2] == "remove")).stdout
                for words in (shlex.split(line) for _, line in lines)
            )

        tried = run("Add a rule", {"traders": desk.mark})
        expect("Do not send account numbers" in tried and "flag" in tried, tried)
        card = desk.ann.message(desk.ben.bare, "DE89 3704 0044 0532 0130 00")
        expect(desk.ann.error_of(card)[1] == "Do not send account numbers in chat.")
        desk.says("Rain is guaranteed")
        desk.says("Project Heron closes today")
        first, second = (review["id"] for review in desk.reviews())
        shown = run("Review a message", {"4711": first, "4712": second})
        expect("Project Heron" in shown and not desk.reviews(), shown)
        node.ctl("rule", "add", "readable", "--detect", "encrypted", "--action", "refuse")
        sent = chat(desk.ann, desk.ben.bare, "<encrypted xmlns='eu.siacs.conversations.axolotl'/>")
        expect(desk.ann.error_of(sent)[0] == "policy-violation")


@case
def an_officer_works_in_the_console():
    desk = Desk()
    officer, word = desk.hire("officer").name, f"tip{desk.mark}"
    east().ctl("user", "role", officer, "compliance")
    with browser().open(east(), certificate=None) as page:
        console_page.log_in(page, officer, PASSWORD.format(officer))
        page.click(".menu a:text-is('Reviews')")
        page.click(".tabs a:text-is('Content rules')")
        page.press("main", "Add")
        page.fill("dialog", {"Name": word, "Words": f"{word}\nsure thing"})
        inspect(page, "rule-form")
        page.press("dialog", "Save")
        page.gone("dialog form", "")
        page.press(row(word), "Try")
        page.fill("dialog", {"Sample text": "A SURE thing"})
        page.press("dialog", "Try")
        page.see("dialog", f"{word} flags it.")
        page.press("dialog", "Close")
        inspect(page, "rules")
        desk.says("What do you hear?")
        number, _ = desk.says(f"A {word} for you")
        desk.says("Thank you")
        page.go("reviews")
        page.see(row(desk.ann.bare), word)
        inspect(page, "reviews")
        page.press(row(desk.ann.bare), "Show")
        page.see("dialog", "What do you hear?")
        page.see("dialog [aria-current]", word)
        inspect(page, "review")
        page.press("dialog", "Close")
        act(page, row(desk.ann.bare), "Remove the message", {"Note": "case 14"})
        page.gone(row(desk.ann.bare), "")
        wait_retraction(desk.ben, number)
        page.go("objects/rule")
        act(page, row(word), "Remove")
        page.gone(row(word), "")
    expect([review["note"] for review in desk.reviews("--closed")] == ["case 14"])


@case
def the_web_client_shows_the_reason_and_reports():
    desk = Desk()
    with browser().open_url(web_client.url(east().address)) as page:
        web_client.log_in(page, desk.ben.bare, PASSWORD.format(desk.ben.name))
        page.see(web_client.READY, "")
        web_client.open_chat(page, desk.ann.bare)
        desk.ann.message(desk.ben.bare, "an insult")
        web_client.say(page, desk.bad)
        page.see(".delivery.failed", f"Not sent. {REASON}")
        web_client.say(page, "harmless")
        desk.ann.wait_message("harmless")
        page.gone(".delivery.waiting", "")
        web_client.edit(page, "harmless", desk.bad)
        page.see(".delivery.failed", f"The change was not sent. {REASON}")
        web_client.act_on(page, "an insult", "More")
        page.click("[role=menuitem]:text-is('Report')")
        page.type("dialog [name=reason]", "rude")
        web_client.picture(page, "report")
        web_client.submit(page)
        review = desk.review_of("an insult")
        expect((review["reporter"], review["comment"]) == (desk.ben.bare, "rude"), review)
        east().ctl("review", "remove", review["id"], "agreed", "--yes")
        page.gone(web_client.MESSAGE, "an insult")


if __name__ == "__main__":
    sys.exit(cases.main(to_close.close))
