#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Push notifications through APNs, FCM and an XEP-0357 service, also across a node kill."""

import contextlib
import hashlib
import itertools
import pathlib
import sys
import uuid

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from jwcrypto import jwk
from messages.push_providers import FCM_PER_MINUTE, KEY_ID, TEAM, TOPIC, fcm_error
from messages.push_site import (CALL, ERRORS, LIMIT_S, PUSH, RETRIED, SECRET, SERVICE, Phone,
                                add_app, apns_options, clusters, enable, ids,
                                provider_options, world, write)
from occupant import MUC, administrate, create, entered, hear, say, told
from peering.peers import peer
from people import chat, condition
from server import DOMAIN, PASSWORD, Server, old_default
from sip.sip_site import metric
from telephony.provisioning import ctl_json, findings
from tools import manual
from wire import Wire, show, signed_in


@case
def it_is_off_until_configured_and_errors_name_their_cause():
    node, providers = world()
    node.ctl("push", "update", "--enabled", "false")
    wire = signed_in(node, "sender")
    info = "<query xmlns='http://jabber.org/protocol/disco#info'/>"
    expect(
        enable(wire, "ab", app="ios") == "service-unavailable" and PUSH not in show(wire.ask(info))
    )
    expect("push.enabled" in findings(node, "push"))
    node.ctl("push", "update", "--enabled", "true")
    expect(PUSH in show(wire.ask(info)))
    expect(enable(wire, "ab", app="none") == "item-not-found")
    expect(enable(wire, "../x", app="ios") == "bad-request")
    expect(enable(wire, "n", "push.other.test") == "remote-server-not-found")
    for key, options, wanted in (
        (providers.fcm_key_file(), apns_options(node, providers), ".p8"),
        (providers.apns_key_file(), ("--type", "apns"), "key_id"),
        (providers.apns_key_file(), ("--type", "fcm"), "service account"),
    ):
        error = add_app(node, "bad", key, *options, may_fail=True).stderr
        expect(wanted in error, error)
    expect("PRIVATE KEY" not in node.ctl("push-app", "show", "ios", "-o", "json").stdout)


@case
def a_message_from_the_admin_api_is_pushed():
    phone = Phone(app="ios")
    phone.wire.leave()
    phone.node.ctl("message", "send", "disk full", "--user", phone.name)
    phone.pushes(1)


@case
def each_message_is_pushed_once_without_its_text():
    for app in ("ios", "android"):
        phone = Phone(app=app)
        sender = signed_in(phone.node, "sender")
        sender.message(phone.bare, "secret words")  # the phone does not acknowledge it
        phone.pushes(1)
        phone.wire.leave()
        chat(
            sender,
            phone.bare,
            "<received xmlns='urn:xmpp:receipts' id='1'/><store xmlns='urn:xmpp:hints'/>",
        )
        for _ in range(2):
            sender.message(phone.bare, "secret words")
        pushes = phone.pushes(3)
        expect([p["stanza_id"] for p in pushes] == ids(phone), pushes)
        expect("secret" not in str(pushes) and "sender" not in str(pushes), pushes)
        expect(phone.token not in str(phone.devices()), phone.devices())


@case
@old_default(lambda: world()[0], "roster.auto_accept")
def calls_invitations_and_requests_wake_a_device():
    phone = Phone(app="android")
    phone.wire.cut()
    sender = signed_in(phone.node, "sender")
    room = create(sender)
    chat(sender, phone.bare, CALL)
    phone.pushes(1)
    expect(world()[1].ttls[phone.token] == 60, world()[1].ttls)
    chat(sender, phone.bare, CALL.replace("propose", "retract"))
    chat(sender, phone.bare, f"<x xmlns='jabber:x:conference' jid='{room}'/>")
    sender.send(
        f"<message to='{room}'><x xmlns='{MUC}#user'><invite to='{phone.bare}'/></x></message>"
    )
    phone.pushes(4)
    chat(sender, phone.bare, "<openpgp xmlns='urn:xmpp:openpgp:0'>AA==</openpgp>")
    sender.send(f"<presence type='subscribe' to='{phone.bare}'/>")
    types = phone.types(6)
    expect(types == ["call", "missed-call", *["invitation"] * 2, "message", "request"], types)


@case
@old_default(lambda: world()[0], "roster.auto_accept")
def linking_two_users_sends_no_request():
    phone = Phone(app="android")
    friend = f"{phone.name}friend"
    phone.node.add_users(friend)
    wire = signed_in(phone.node, friend)
    phone.node.ctl("user", "link", friend, phone.name)
    for name in (friend, phone.name):
        phone.node.ctl("message", "send", "linked", "--user", name)
    seen = []
    wire.until(lambda e: seen.append(e.get("type")) or "linked" in show(e))
    expect("subscribe" not in seen and "subscribed" in seen, seen)
    expect(phone.types(1) == ["message"], phone.types(1))


@case
def a_contact_hears_a_sleeping_phone_ring_and_the_phone_hears_of_the_end():
    phone, ringing = Phone(app="ios"), "{urn:xmpp:jingle-message:0}ringing"
    phone.node.add_users(f"{phone.name}friend")
    phone.node.ctl("user", "link", phone.name, f"{phone.name}friend")
    phone.token = phone.token[::-1]  # the first one may have been notified of the request
    phone.node.ctl("push", "forget", phone.name)
    expect(enable(phone.wire, phone.token, app="ios") == "iq result")
    phone.wire.cut()
    stranger, friend = (signed_in(phone.node, one) for one in ("sender", f"{phone.name}friend"))
    chat(stranger, phone.bare, CALL)
    phone.pushes(1)
    chat(friend, phone.bare, CALL)
    heard = friend.until(lambda e: e.find(ringing) is not None)
    expect(heard.get("from") == f"{phone.bare}/phone" and heard.find(ringing).get("id") == "1")
    friend.message(stranger.jid, "the end")
    first = stranger.until(lambda e: e.find(ringing) is not None or "the end" in show(e))
    expect(first.find(ringing) is None, "a stranger learns of the phone")
    chat(friend, phone.bare, CALL.replace("propose", "retract"))
    expect(phone.pushes(3)[2]["aps"]["alert"] == {"body": "Missed call"}, phone.pushes(3))


@case
def the_commands_of_the_manual():
    providers = world()[1]
    with contextlib.closing(Server(name="manual", pki=world()[0].pki)) as node:
        node.start().add_users("sender")
        (node.folder / "AuthKey_KEYID.p8").write_text(providers.apns_key_file())
        (node.folder / "service-account.json").write_text(providers.fcm_key_file())
        manual.run(node, manual.commands("deploy/push.md#Push notifications"))
        manual.run(node, manual.commands("deploy/push.md#The web client"))
        local = " ".join(map(str, provider_options(node, providers)))
        values = {"--key-id KEYID": f"--key-id {KEY_ID}", "TEAMID": TEAM, "com.example.chat": TOPIC,
                  "--key-file": f"{local} --key-file"}  # fmt: skip
        manual.run(node, manual.adapted(manual.commands("deploy/push.md#Your own app"), values))
        expect("webpush" in node.ctl("push-app", "list").stdout.lower())
        for app in ("ios", "android"):
            phone = Phone(node, app=app)
            phone.wire.leave()
            write(phone)
            expect(phone.types(1) == ["message"])
        expect(not findings(node, "push"), findings(node, "push"))


@case
def each_device_is_decided_alone():
    """The desktop acknowledges everything, and the phone only the first message."""
    phone = Phone(app="ios")
    desktop, sender = signed_in(phone.node, phone.name, "pc"), signed_in(phone.node, "sender")
    desktop.enable()
    sender.message(phone.bare, "for both")
    phone.wire.wait_message("for both")
    phone.acknowledge()
    sender.message(desktop.jid, "for the desktop")
    sender.message(phone.bare, "unread on the phone")
    desktop.wait_message("unread on the phone")
    desktop.send(f"<a xmlns='urn:xmpp:sm:3' h='{desktop.received}'/>")
    expect([p["stanza_id"] for p in phone.pushes(1)] == ids(phone)[2:], phone.pushes(1))
    phone.node.ctl("setting", "set", "inbox.unreached_after", "10m")
    try:
        chat(sender, phone.bare, CALL)
        expect(phone.pushes(2)[1]["aps"]["alert"] == {"body": "Incoming call"}, phone.pushes(2))
    finally:
        phone.node.ctl("setting", "set", "inbox.unreached_after", "1s")


@case
def a_message_that_the_privacy_list_of_a_device_denies_is_not_pushed():
    """The desktop allows every message, so each one is stored."""
    phone = Phone(app="ios")
    desktop, sender = signed_in(phone.node, phone.name, "pc"), signed_in(phone.node, "sender")

    def change(wire, *payloads):
        for payload in payloads:
            answer = wire.ask(f"<query xmlns='jabber:iq:privacy'>{payload}</query>", "set")
            expect(condition(answer) == "iq result", show(answer))

    def only_the_second_is_pushed(count):
        sender.message(phone.bare, "denied")
        desktop.wait_message("denied")
        phone.node.ctl("message", "send", "allowed", "--user", phone.name)
        desktop.wait_message("allowed")
        pushed = [push["stanza_id"] for push in phone.pushes(count)]
        expect(pushed == ids(phone)[1::2], pushed, ids(phone))

    item = f"<item type='jid' value='sender@{DOMAIN}' action='deny' order='1'><message/></item>"
    everybody = "<list name='all'><item action='allow' order='1'/></list>"
    change(desktop, f"<list name='quiet'>{item}</list>", everybody, "<active name='all'/>")
    change(phone.wire, "<active name='quiet'/>")
    phone.wire.cut()  # the detached session keeps its active list
    only_the_second_is_pushed(1)

    change(desktop, "<default name='quiet'/>")
    signed_in(phone.node, phone.name, "phone", has_presence=False).leave()  # ends the session
    only_the_second_is_pushed(2)


@case
def rooms_wake_a_device_also_after_its_session():
    phone = Phone(app="ios")
    owner = signed_in(phone.node, "sender")
    before, after, left, banned = (create(owner) for _ in range(4))
    entered(phone.wire, before, "Pat")
    phone.node.ctl("push", "forget", phone.name)
    expect(enable(phone.wire, phone.token, app="ios") == "iq result")
    for room in (after, left, banned):
        entered(phone.wire, room, "Pat")
    say(phone.wire, after, "my own")
    phone.wire.send(f"<presence type='unavailable' to='{left}/Pat'/>")
    told(phone.wire, left, "Pat", "unavailable")
    say(owner, before, "unread")
    phone.pushes(1)
    chat(owner, f"{after}/Pat", "<body>in private</body>")
    expect(phone.types(2) == ["room", "message"], phone.types(2))
    phone.wire.leave()
    told(owner, banned, "Pat", "unavailable")
    administrate(owner, banned, f"affiliation='outcast' jid='{phone.bare}'")
    for room in (left, banned):
        say(owner, room, "Pat is not here")
    say(owner, after, "for a sleeping member")
    phone.pushes(3)
    phone.node.ctl("push", "update", "--rooms", "mentions", "--include-sender", "true")
    try:
        say(owner, before, "Patience")
        say(owner, before, "pat, wake up")
        expect(phone.types(4)[2:] == ["room", "mention"], phone.types(4))
        expect(phone.pushes(4)[3]["aps"]["alert"]["title"] == f"{before}/Owner")
        phone.node.ctl("user", "update", phone.name, "--display-name", "Robin Lee")
        say(owner, before, "Robin Lee, wake up")
        expect(phone.types(5)[4:] == ["mention"], phone.types(5))
    finally:
        phone.node.ctl("push", "update", "--rooms", "all", "--include-sender", "false")
    wire = signed_in(phone.node, phone.name, "phone")  # it joins no room this time
    expect(enable(wire, phone.token, app="ios") == "iq result")
    wire.leave()
    say(owner, before, "Pat has gone")
    hear(owner, before, "Pat has gone")
    chat(owner, phone.bare, CALL)
    expect(phone.types(6)[5:] == ["call"], phone.types(6))


@case
def an_acknowledged_room_message_is_not_pushed():
    """The second session has the registration of the first."""
    phone = Phone(app="ios")
    owner = signed_in(phone.node, "sender")
    room = create(owner)
    for count in (1, 2):
        entered(phone.wire, room, "Pat")
        say(owner, room, "read at once")
        hear(phone.wire, room, "read at once")
        phone.acknowledge()
        owner.message(phone.bare, "not acknowledged")
        expect(phone.types(count) == ["message"] * count, phone.types(count))
        phone.wire.wait_message("not acknowledged")
        phone.acknowledge()
        phone.wire.leave()
        phone.wire = signed_in(phone.node, phone.name, "phone")
        phone.wire.enable()


@case
def a_room_message_to_many_devices_is_a_few_log_entries():
    phones = [Phone(app="ios") for _ in range(4)]
    node, providers = world()
    owner = signed_in(node, "sender")
    room, tokens = create(owner), [phone.token for phone in phones]
    for phone in phones:
        for _ in range(9):
            tokens.append(uuid.uuid4().hex * 2)
            expect(enable(phone.wire, tokens[-1], app="ios") == "iq result")
        entered(phone.wire, room, phone.name)
        phone.wire.leave()
        told(owner, room, phone.name, "unavailable")
    before = metric(node, "raft_applied_index")
    say(owner, room, "for everybody")
    wait_for("pushes", lambda: all(providers.accepted.get(token) for token in tokens), LIMIT_S)
    wait_for(
        "records",
        lambda: all(int(d.get("pushedUs", 0)) for phone in phones for d in phone.devices()),
        LIMIT_S,
    )
    entries = metric(node, "raft_applied_index") - before
    print(f"# {entries:.0f} entries for {len(tokens)} devices")
    expect(entries < len(tokens) / 2)


@case
def one_device_in_trouble_delays_no_other():
    providers = world()[1]
    busy, broken, other = (Phone(app="android") for _ in range(3))
    for phone in (busy, broken, other):
        phone.wire.leave()
    sender = signed_in(busy.node, "sender")
    sender.message(busy.bare, "first")
    busy.pushes(1)
    providers.attempts[busy.token] *= FCM_PER_MINUTE
    providers.scripts[broken.token] = [(503, None, {"retry-after": "600"})]
    for phone in (busy, broken):
        sender.message(phone.bare, "refused")
    wait_for("attempts", lambda: len(providers.attempts[busy.token]) > FCM_PER_MINUTE, LIMIT_S)
    wait_for("attempts", lambda: not providers.scripts[broken.token], LIMIT_S)
    for phone in (busy, broken):  # the same user, and so the same worker
        wire = signed_in(phone.node, phone.name, "tablet")
        phone.token = uuid.uuid4().hex
        expect(enable(wire, phone.token, app="android") == "iq result")
        wire.leave()
    for phone in (busy, broken, other):
        sender.message(phone.bare, "accepted")
        wait_for("push", lambda phone=phone: phone.token in providers.accepted, 30)


@case
def an_app_pauses_when_several_devices_fail():
    providers, phone = world()[1], Phone(app="ios")
    failing = [phone.token, uuid.uuid4().hex, uuid.uuid4().hex]
    for token in failing:
        expect(enable(phone.wire, token, app="ios") == "iq result")
        providers.scripts[token] = [(503, {"reason": "ServiceUnavailable"}, {})]
    sender, retried = signed_in(phone.node, "sender"), metric(phone.node, RETRIED)
    chat(sender, phone.bare, CALL)
    wait_for("failures", lambda: metric(phone.node, RETRIED) >= retried + 3, LIMIT_S)
    phone.token = uuid.uuid4().hex
    expect(enable(phone.wire, phone.token, app="ios") == "iq result")
    chat(sender, phone.bare, CALL)
    phone.pushes(1)
    failed = max(providers.attempts[token][0] for token in failing)
    expect(providers.attempts[phone.token][0] - failed >= 0.9, providers.attempts[phone.token])


@case
def each_apns_key_has_its_own_connection():
    node, providers = world()
    key = providers.add_apns_key("OTHERTEAM1", "OTHERKEY01")
    add_app(node, "other", key, *apns_options(node, providers, "OTHERTEAM1", "OTHERKEY01"))
    phone, tokens = Phone(app="ios"), [uuid.uuid4().hex for _ in range(9)]
    for token in tokens:
        expect(enable(phone.wire, token, app="other") == "iq result")
    phone.wire.leave()
    for count in (1, 2):
        connections = providers.connections
        write(phone)
        for token in tokens:
            phone.token = token
            phone.pushes(count)
        expect(providers.connections - connections <= 5, providers.connections - connections)
        (node.folder / "key").write_text(providers.add_apns_key("OTHERTEAM1", f"NEWKEY000{count}"))
        change = ("--key-file", node.folder / "key", "--key-id", f"NEWKEY000{count}")
        node.ctl("push-app", "update", "other", *change)
    expect(not providers.violations, providers.violations)


@case
def the_text_is_included_on_request():
    phone = Phone(app="ios")
    phone.wire.leave()
    phone.node.ctl("push", "update", "--include-sender", "true", "--include-text", "true")
    write(phone, '"\\' + "é" * 5000)
    alert = phone.pushes(1)[0]["aps"]["alert"]
    phone.node.ctl("push", "update", "--include-sender", "false", "--include-text", "false")
    expect(alert == {"title": f"sender@{DOMAIN}", "body": '"\\' + "é" * 249}, alert)


@case
def bad_tokens_are_removed_only_while_the_app_delivers():
    node, providers = world()
    add_app(node, "beta", providers.apns_key_file(), *apns_options(node, providers))
    phone = Phone(app="beta")
    phone.wire.leave()
    refusal = (400, {"reason": "BadDeviceToken"}, {})
    providers.scripts[phone.token] = [refusal] * 4
    for _ in range(4):
        write(phone)
    wait_for("four refusals", lambda: not providers.scripts[phone.token], LIMIT_S)
    wait_for("the finding", lambda: "--sandbox" in node.ctl("check", "push", may_fail=True).stdout)
    expect("--sandbox" in ctl_json(node, "push-app", "show", "beta")["lastError"])
    expect("BadDeviceToken" in node.log.read_text() and phone.devices())
    write(phone)
    phone.pushes(1)
    wait_for("no error", lambda: not ctl_json(node, "push-app", "show", "beta").get("lastError"))
    providers.scripts[phone.token] = [refusal]
    write(phone)
    wait_for("removal", lambda: not phone.devices(), LIMIT_S)


@case
def failures_are_retried_later_and_dead_tokens_removed():
    providers = world()[1]
    retried = [
        ("ios", (429, {"reason": "TooManyRequests"}, {}), 1),
        ("ios", (503, {"reason": "ServiceUnavailable"}, {}), 1),
        ("android", (429, fcm_error(429, "QUOTA_EXCEEDED")[1], {"retry-after": "2"}), 2),
    ]
    dead = [
        ("ios", (410, {"reason": "Unregistered", "timestamp": 1}, {}), 0),
        ("android", fcm_error(404, "UNREGISTERED"), 0),
    ]
    phones = []
    for app, answer, _ in dead + retried:
        phones.append(Phone(app=app))
        providers.scripts[phones[-1].token] = [answer]
        phones[-1].wire.leave()
        write(phones[-1])
    for phone, (_, _, wait_s) in zip(phones, dead + retried, strict=True):
        if not wait_s:
            wait_for("removal", lambda phone=phone: not phone.devices(), LIMIT_S)
            continue
        phone.pushes(1)
        for earlier, later in itertools.pairwise(providers.attempts[phone.token]):
            expect(later - earlier >= wait_s - 0.1, "retried after", later - earlier)
    providers.access_tokens.clear()
    write(phones[-1])
    phones[-1].pushes(2)


@case
def a_wrong_key_is_reported_and_can_be_corrected():
    node, providers = world()
    wrong = jwk.JWK.generate(kty="EC", crv="P-256").export_to_pem(True, None).decode()
    add_app(node, "second", wrong, *apns_options(node, providers))
    phone = Phone(app="second")
    phone.wire.leave()
    write(phone)
    wait_for("finding", lambda: "InvalidProviderToken" in str(findings(node, "push")), LIMIT_S)
    (node.folder / "key").write_text(providers.apns_key_file())
    node.ctl("push-app", "update", "second", "--key-file", node.folder / "key")
    phone.pushes(1)
    expect(not findings(node, "push"))


@case
def registrations_are_bounded_and_end_with_the_user():
    phone = Phone(app="ios")
    for number in range(12):
        expect(enable(phone.wire, f"{number:02}", app="ios") == "iq result")
    expect(len(phone.devices()) == 10)
    phone.wire.ask(f"<disable xmlns='{PUSH}' jid='{DOMAIN}' node='11'/>", "set")
    expect(len(phone.devices()) == 9)
    phone.node.ctl("push", "forget", phone.name)
    expect(not phone.devices() and enable(phone.wire, "ab", app="ios") == "iq result")
    phone.node.ctl("user", "remove", phone.name, "--yes")
    phone.node.ctl("user", "add", phone.name, "--password-stdin", stdin="quite another one")
    expect(not phone.devices())


class Service(Wire):
    """An XEP-0357 push service, connected as a component."""

    ports = (5275,)

    def __init__(self, node):
        super().__init__(node)
        self.send(
            f"<stream:stream xmlns='jabber:component:accept' to='{SERVICE}' "
            "xmlns:stream='http://etherx.jabber.org/streams'>"
        )
        proof = hashlib.sha1(f"{self.event()[1].get('id')}{SECRET}".encode())
        self.send(f"<handshake>{proof.hexdigest()}</handshake>")
        expect(self.next().tag.endswith("handshake"))
        ping = "<ping xmlns='urn:xmpp:ping'/>"
        self.send(f"<iq type='get' id='up' from='{SERVICE}' to='{DOMAIN}'>{ping}</iq>")
        self.next()

    def reply(self, request, kind, name):
        """An error of that type and condition, or without a name a result."""
        error = f"<error type='{kind}'><{name} xmlns='{ERRORS}'/></error>" if name else ""
        self.send(
            f"<iq type='{'error' if name else 'result'}' id='{request.get('id')}' "
            f"from='{SERVICE}' to='{DOMAIN}'>{error}</iq>"
        )


@case
def registrations_move_with_their_user():
    node, providers = world()
    with contextlib.closing(Server(name="former", pki=node.pki)) as former:
        peer(former.start(), node)
        add_app(former, "ios", providers.apns_key_file(), *apns_options(node, providers))
        node.insist("push", "update", "--enabled", "true")
        phone = Phone(former, app="ios")
        password = PASSWORD.format(phone.name)
        former.ctl("user", "passwd", phone.name, "--password-stdin", stdin=password)
        phone.token = uuid.uuid4().hex * 2  # the new password has ended the first registration
        expect(enable(signed_in(former, phone.name), phone.token, app="ios") == "iq result")
        former.ctl("user", "move", phone.name, node.name)
        phone.node = node
        expect(len(phone.devices()) == 1, phone.devices())
        write(phone)
        phone.pushes(1)
        node.ctl("peer", "remove", "former", "--yes")


@case
def a_push_service_gets_a_summary_and_can_end_the_registration():
    node = world()[0]
    service, phone = Service(node), Phone(service=SERVICE, secret="a &amp; b")
    phone.wire.leave()
    for kind, name, shown in (
        ("wait", "resource-constraint", None),
        ("cancel", "bad-request", "bad-request"),
        ("cancel", "policy-violation", "bad-request"),
        ("result", None, ""),
        ("cancel", "item-not-found", None),
    ):
        write(phone)
        request = service.next(LIMIT_S)
        text = show(request)
        expect(request.get("from") == DOMAIN and f'node="{phone.token}"' in text, text)
        expect("a &amp; b" in text and "secret words" not in text and phone.name not in text, text)
        service.reply(request, kind, name)
        if shown is not None:
            wait_for("error", lambda s=shown: phone.devices()[0].get("lastError", "") == s, LIMIT_S)
    wait_for("removal", lambda: not phone.devices(), LIMIT_S)
    node.ctl("push", "update", "--service", "push.other.test")
    expect(enable(signed_in(node, "sender"), "n", SERVICE) == "not-allowed")


@case
def a_suspended_client_is_pushed_once_across_a_node_kill():
    """One message is pushed before the kill, one is being retried at it, and one follows."""
    providers, cluster = world()[1], clusters[0]
    for _ in range(2):
        cluster.add()
    cluster.wait_well()
    leader, survivor = cluster.leader(), cluster.followers()[0]
    phone = Phone(leader, app="ios")
    phone.wire.cut()
    phone.node = survivor
    write(phone)
    phone.pushes(1)
    wait_for("record", lambda: int(phone.devices()[0].get("pushedUs", 0)), LIMIT_S)
    providers.scripts[phone.token] = [(503, None, {"retry-after": "600"})]
    write(phone)
    wait_for("attempt", lambda: not providers.scripts[phone.token], LIMIT_S)
    leader.kill()
    phone.pushes(2)
    write(phone)
    expect([p["stanza_id"] for p in phone.pushes(3)] == ids(phone), phone.pushes(3))


if __name__ == "__main__":
    sys.exit(cases.main())
