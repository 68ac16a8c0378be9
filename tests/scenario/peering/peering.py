#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Two peered one-node clusters of one domain: set-up, directory, traffic, rooms, moves, outages."""

import functools
import os
import pathlib
import sys
import uuid

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
import events
import occupant
from cases import case, expect, wait_for
from messages import uploads
from messages.temporary_watcher import Watcher
from peering.moves import arriving
from peering.peers import (RelayedServer, add_peer, peer, peers_of, subscribe, wait_drained,
                           wait_state)
from people import bare, bodies, chat, condition, fence, presence_of, presences, roster, state
from server import DOMAIN, PASSWORD, Server, old_default
from sip import remote_watchers, sip_site
from sip.agent import pidf
from telephony import epas
from telephony.provisioning import ctl_json, findings, get_xml, uds_url, web_session
from wire import CLIENT, STREAM, Wire, show, signed_in

TUNE = "http://jabber.org/protocol/tune"
PUBSUB = "http://jabber.org/protocol/pubsub"
nodes = []


def started(name, kind=RelayedServer):
    nodes.append(kind(name=name, pki=nodes[0].pki if nodes else None))
    nodes[-1].start().ctl("setting", "set", "peering.outage_after", "30s")
    return nodes[-1]


@functools.cache
def pair():
    east, west = started("east"), started("west")
    east.add_users("early", "twice")
    west.add_users("twice")
    peer(east, west)
    return east, west


def new_user(node, role):
    name = f"{role}{uuid.uuid4().hex[:6]}"
    node.ctl("user", "add", name, "--password-stdin", stdin=PASSWORD.format(name))
    wait_drained(node)
    return name


def name_of(wire):
    return wire.jid.partition("@")[0]


def bare_of(wire):
    return wire.jid.partition("/")[0]


def couple():
    """Clients of two new users, one in each cluster."""
    return [signed_in(node, new_user(node, node.name), "desk") for node in pair()]


def contacts():
    one, other = couple()
    subscribe(one, other)
    return one, other


def refusal(node, *arguments, stdin=""):
    done = node.ctl(*arguments, stdin=stdin, may_fail=True)
    expect(done.returncode != 0, arguments, "succeeded")
    return done.stderr


def items_sent(node):
    text = web_session(node).get(f"https://{node.address}:9443/metrics", timeout=30).text
    return next(
        int(float(row.split()[-1]))
        for row in text.splitlines()
        if 'peer_items_total{direction="out"' in row
    )


@case
def set_up_errors_name_their_cause():
    east, west = pair()
    token = east.ctl("peer", "token").stdout.strip()
    for node, address, text, wanted in (
        (west, east.address, token[:-2], "token"),
        (west, "no such host", token, "HOST:PORT"),
        (west, west.address, token, "not trusted"),
        (east, east.address, token, "its own peer"),
    ):
        error = refusal(node, "peer", "add", address, "--token", text)
        expect(wanted in error, wanted, "is not in", error)
    expect("no peer north" in refusal(east, "peer", "show", "north"))
    expect(f"{DOMAIN}, conference.{DOMAIN}" in east.ctl("peer", "show", "west").stdout)


@case
def t26_presence_and_messages_cross_and_duplicates_are_named():
    east, west = pair()
    alice, grace = contacts()
    expect(roster(alice)[bare_of(grace)].get("subscription") == "both")
    grace.send("<presence><show>dnd</show></presence>")
    alice.until(lambda e: e.get("from") == grace.jid and e.findtext(CLIENT + "show") == "dnd")
    alice.message(bare_of(grace), "a &lt;b&gt;")
    expect(grace.wait_message("a <b>").get("from") == alice.jid)
    grace.message(alice.jid, "back")
    alice.wait_message("back")
    for wire in (alice, grace):
        expect(bodies(m for _, m in wire.archive()) == ["a <b>", "back"])
    grace.leave()
    presence_of(alice, grace.jid, "unavailable")
    alice.message(bare_of(grace), "offline")
    again = arriving(west, name_of(grace))
    seen = []
    again.until(lambda e: seen.append(e) or (bodies(seen) and presences(seen, bare_of(alice))))

    listed = ctl_json(east, "peer", "duplicates")["duplicates"]
    expect(listed == [{"address": bare("twice"), "isLocal": True, "peers": ["west"]}], listed)
    expect(bare("twice") in findings(west, "peers")["peers.duplicates"])
    for options in ((), ("--entry",)):
        password = PASSWORD.format("early")
        error = refusal(west, "user", "add", "early", *options, "--password-stdin", stdin=password)
        expect("peer cluster east is already home" in error, error)
    west.ctl("user", "remove", "twice", "--yes")
    wait_for("end of the duplicate", lambda: not ctl_json(east, "peer", "duplicates")["duplicates"])
    again.message(bare("twice"), "now in the east")
    arriving(east, "twice").wait_message("now in the east")


@case
@old_default(pair, "roster.auto_accept")
def temporary_presence_crosses_and_obeys_the_home_cluster():
    east, west = pair()
    wire, grace = couple()
    alice = Watcher(wire)
    expect(alice.watch(bare_of(grace)) == bare_of(grace), "shown without approval")
    west.ctl("setting", "set", "roster.auto_accept", "true")
    alice.sees({grace.jid: "available"})
    grace.send("<presence><show>dnd</show></presence>")
    alice.sees({grace.jid: "dnd"})
    for blocker, blocked in ((grace, wire), (wire, grace)):
        for verb, shown in (("block", {}), ("unblock", {grace.jid: "dnd"})):
            item = f"<item jid='{bare_of(blocked)}'/>"
            change = f"<{verb} xmlns='urn:xmpp:blocking'>{item}</{verb}>"
            blocker.send(f"<iq type='set' id='{verb}'>{change}</iq>")
            alice.sees(shown)
    grace.leave()
    alice.sees({})


@case
@old_default(pair, "uds.require_authentication")
def search_and_uds_find_peer_users():
    east, west = pair()
    west.ctl("user", "add", "--entry", "Hopper", "--last-name", "Hopper", "--mail", "gh@mail.test")
    east.ctl("user", "add", "--entry", "Hopper", "--home-cluster", "false")
    west.ctl("user", "add", "--entry", "lovelace", "--last-name", "Lovelace")
    wait_drained(west)
    wire = signed_in(east, "early")
    found = wire.ask("<query xmlns='jabber:iq:search'><last>lovel</last></query>", "set", DOMAIN)
    expect(bare("lovelace") in show(found), show(found))
    users = get_xml(web_session(east), uds_url(east, "users?last=Lovelace"))
    expect([u.findtext("userName") for u in users] == ["lovelace"], show(users))
    for query in ("username=hopper", "email=GH@mail.test", "username=lovelace"):
        home = get_xml(web_session(east), uds_url(east, f"clusterUser?{query}"))
        expect(home.findtext("homeCluster") == west.address, show(home))
        expect(west.address in home.find("homeCluster").get("serversUri"))
    expect(not ctl_json(east, "peer", "duplicates")["duplicates"][1:])
    count = peers_of(east)["west"]["userCount"]
    east.ctl("peer", "sync", "west")
    wait_state(east, "west", "up")
    expect(peers_of(east)["west"]["userCount"] == count)
    url = uds_url(east, "users?last=Lovelace")
    for who, found in (("admins", 0), ("all", 1)):
        west.ctl("setting", "set", "search.allowed", who)
        wait_for(who, lambda found=found: len(get_xml(web_session(east), url)) == found)
    east.add_users("searcher")
    for value, found in (("true", 0), ("false", 1)):
        west.ctl("setting", "set", "uds.require_authentication", value)
        wait_for(value, lambda found=found: len(get_xml(web_session(east), url)) == found, 60)
        login = ("searcher", PASSWORD.format("searcher"))
        expect(len(get_xml(web_session(east), url, auth=login)) == 1, "with a login")
    wait_state(east, "west", "up")


@case
def login_at_the_wrong_cluster_is_redirected():
    east, west = pair()
    named, unnamed = Wire(west, is_direct=True), Wire(west)
    named.open(sender=bare("early"))
    unnamed.start_tls()
    unnamed.open()
    unnamed.features()
    for error, port in ((named.next(), 5223), (unnamed.plain("early"), 5222)):
        expect(
            error.tag == STREAM + "error" and error[0].text == f"{east.address}:{port}", show(error)
        )


@case
def requests_and_chat_states_cross_in_order():
    alice, grace = contacts()
    grace.ask("<vCard xmlns='vcard-temp'><FN>Grace H</FN></vCard>", "set")
    expect("Grace H" in show(alice.ask("<vCard xmlns='vcard-temp'/>", to=bare_of(grace))))
    alice.send(f"<iq type='get' id='v' to='{grace.jid}'><query xmlns='jabber:iq:version'/></iq>")
    grace.until(lambda e: e.get("id") == "v")
    grace.send(f"<iq type='result' id='v' to='{alice.jid}'/>")
    expect(alice.until(lambda e: e.get("id") == "v").get("type") == "result")
    gone = alice.ask("<ping xmlns='urn:xmpp:ping'/>", to=f"{bare_of(grace)}/gone")
    expect(condition(gone) == "service-unavailable", show(gone))
    sent = [chat(alice, grace.jid, f"<body>{n}</body>" if n % 2 else state()) for n in range(400)]
    came = [e.get("id") for e in fence(alice, grace) if e.tag == CLIENT + "message"]
    expect(came == sent, came, sent)


@case
def presence_is_sent_once_for_all_watchers():
    east, west = pair()
    alice, first = contacts()
    others = [signed_in(west, new_user(west, "watcher")) for _ in range(3)]
    for other in others:
        subscribe(alice, other)
    fence(alice, first)

    def costs_one_item():  # a snapshot may be under way
        word, before = uuid.uuid4().hex, items_sent(east)
        alice.send(f"<presence><status>{word}</status></presence>")
        for watcher in (first, *others):
            watcher.until(lambda e: e.findtext(CLIENT + "status") == word)
        return items_sent(east) - before == 1

    wait_for("update that is one item", costs_one_item, 30)


@case
def phone_state_crosses():
    alice, grace = contacts()
    trunk = sip_site.trunk(pair()[0], name_of(alice))
    busy = pidf(name_of(alice), activity="on-the-phone")
    etag = trunk.publish(busy)["SIP-ETag"]
    phone = grace.until(lambda e: "on the phone" in show(e).lower())
    expect(phone.get("from").startswith(bare_of(alice) + "/"), show(phone))
    trunk.publish(etag=etag, expires=0)
    grace.until(lambda e: (e.get("from"), e.get("type")) == (phone.get("from"), "unavailable"))


@case
@old_default(pair, "roster.auto_accept")
def sip_and_the_web_service_watch_a_user_of_the_peer():
    east, west = pair()
    grace = signed_in(west, new_user(west, "grace"), "desk")
    remote_watchers.watch_a_remote_user(east, grace)
    phone, watch = remote_watchers.approved_watch(east, grace)
    with phone:
        sip_site.trunk(west, name_of(grace), is_gateway=True).publish(
            pidf(name_of(grace), activity="on-the-phone"))
        watch.until(remote_watchers.shows("on-the-phone"))
        own = signed_in(east, phone.user)
        item = f"xmlns='urn:xmpp:blocking'><item jid='{bare_of(grace)}'/>"
        own.ask(f"<block {item}</block>", "set")
        watch.until(remote_watchers.shows(">closed<"))
        own.ask(f"<unblock {item}</unblock>", "set")
        watch.until(remote_watchers.shows(">open<"))
        phone.subscribe("nobody", status=404)
        phone.subscribe("grace@elsewhere.test", status=404)


@case
def blocking_holds_across_clusters():
    alice, grace = contacts()
    item = f"xmlns='urn:xmpp:blocking'><item jid='{bare_of(alice)}'/>"
    grace.ask(f"<block {item}</block>", "set")
    presence_of(alice, grace.jid, "unavailable")
    number = alice.message(bare_of(grace), "unwanted")
    expect(condition(alice.until(lambda e: e.get("id") == number)) == "service-unavailable")
    grace.ask(f"<unblock {item}</unblock>", "set")
    presence_of(alice, grace.jid)
    expect(not bodies(fence(alice, grace)))


def publish(wire, number):
    answer = wire.ask(
        f"<pubsub xmlns='{PUBSUB}'><publish node='{TUNE}'><item id='{number}'>"
        f"<tune xmlns='{TUNE}'/></item></publish></pubsub>",
        "set",
    )
    expect(answer.get("type") == "result", show(answer))


@case
def pep_items_and_events_cross():
    alice, grace = contacts()
    publish(grace, "last")
    events.wish(alice, TUNE)
    events.event(alice, TUNE, "last")
    publish(grace, "next")
    events.event(alice, TUNE, "next")
    items = alice.ask(
        f"<pubsub xmlns='{PUBSUB}'><items node='{TUNE}'/></pubsub>", to=bare_of(grace)
    )
    expect('id="next"' in show(items), show(items))


@case
def a_non_contact_subscribes_to_an_open_node():
    alice, grace = couple()
    events.publish(grace, TUNE, "first", "open")
    events.wish(alice, TUNE)
    events.publish(alice, TUNE, "own")
    events.event(alice, TUNE, "own")
    request = f"<pubsub xmlns='{PUBSUB}'><subscribe node='{TUNE}' jid='{bare_of(alice)}'/></pubsub>"
    expect('"subscribed"' in show(alice.ask(request, "set", bare_of(grace))))
    events.publish(grace, TUNE, "next", "open")
    events.event(alice, TUNE, "next")


def has_file(node, url):
    return any(node.folder.rglob(url.split("/")[-2]))


@case
def upload_urls_work_in_both_clusters():
    east, west = pair()
    alice, _ = couple()
    data = os.urandom(1200000)  # three chunks
    uploads.expect_downloads(west, {uploads.upload(east, alice, data): data})
    put, get = uploads.slot(alice, data)
    expect(uploads.transfer(west, "GET", get)[0] == 404)
    for url, body in ((put, b"short"), (put[:-4] + "0000", b"short"), (get, b"short")):
        expect(uploads.transfer(west, "PUT", url, body)[0] == 403, url)
    expect(uploads.transfer(west, "PUT", put, data)[0] == 201)
    expect(has_file(east, get), "the cluster that issued the slot lacks the file")
    for node in (east, west):
        uploads.expect_downloads(node, {get: data})
    for first, second in ((east, west), (west, east)):
        put, get = uploads.slot(alice, b"first")
        expect(uploads.transfer(first, "PUT", put, b"first")[0] == 201)
        expect(uploads.transfer(second, "PUT", put, b"other")[0] == 409)
        uploads.expect_downloads(second, {get: b"first"})


@case
def a_message_and_a_subject_from_the_admin_api_reach_a_peer():
    east, west = pair()
    alice, grace = couple()
    room = occupant.create(alice, "Alice")
    wait_drained(east)
    occupant.entered(grace, room, "Grace")
    east.ctl("message", "send", "disk full", "--room", room)
    expect(occupant.nick(occupant.hear(grace, room, "disk full")[0]) == DOMAIN)
    east.ctl("room", "update", room, "--subject", "Incident")
    expect("Incident" in show(grace.until(occupant.is_subject)))
    for arguments in (("message", "send", "x", "--room"), ("archive", "keep", "hold")):
        done = west.ctl(*arguments, room, may_fail=True)
        expect(done.returncode == 1 and "peer cluster" in done.stderr, done)


@case
def a_destroyed_room_is_gone_for_peers():
    alice, grace = couple()
    room = occupant.create(alice, "Alice", persistentroom=1)
    alice.ask(f"<query xmlns='{occupant.MUC}#owner'><destroy/></query>", "set", room)
    pair()[0].ctl("peer", "sync", "west")
    wait_drained(pair()[0])
    expect(occupant.enter(grace, room, "Grace").error == "gone")


@case
def rooms_at_a_peer_work_like_local_ones():
    east, _ = pair()
    alice, grace = couple()
    room = occupant.create(alice, "Alice", passwordprotectedroom=1, roomsecret="pw", roomname="Lab")
    occupant.say(alice, room, "before")
    alice.send(f"<message to='{room}' type='groupchat'><subject>Plans</subject></message>")
    alice.until(occupant.is_subject)
    wait_drained(east)
    rooms = grace.ask(
        "<query xmlns='http://jabber.org/protocol/disco#items'/>", to=occupant.SERVICE
    )
    expect(room in show(rooms), show(rooms))
    password = "<password>pw</password>"
    expect(occupant.enter(grace, room, "Grace").error == "not-authorized")
    expect(occupant.enter(grace, room, "Alice", password).error == "conflict")
    welcome = occupant.entered(grace, room, "Grace", password)
    expect(
        (list(welcome.others), bodies(welcome.history), welcome.subject)
        == (["Alice"], ["before"], "Plans")
    )
    expect(occupant.item(occupant.told(alice, room, "Grace"))["jid"] == grace.jid)

    occupant.say(grace, room, "hello")
    ids = {
        occupant.hear(wire, room, "hello")[0].find("{urn:xmpp:sid:0}stanza-id").get("id")
        for wire in (alice, grace)
    }
    expect(len(ids) == 1, ids)
    grace.message(f"{room}/Alice", "psst")
    expect(alice.wait_message("psst").get("from") == f"{room}/Grace")
    alice.send(f"<iq type='get' id='p' to='{room}/Grace'><ping xmlns='urn:xmpp:ping'/></iq>")
    expect(grace.until(lambda e: e.get("id") == "p").get("from") == f"{room}/Alice")
    grace.send(f"<iq type='set' id='m' to='{room}'><query xmlns='urn:xmpp:mam:2'/></iq>")
    page = []
    grace.until(lambda e: page.append(show(e)) or e.get("id") == "m")
    expect("before" in "".join(page) and ids.pop() in "".join(page), page)

    expect(condition(occupant.configure(grace, room, roomname="Mine")) == "forbidden")
    occupant.administrate(alice, room, f"jid='{bare_of(grace)}' affiliation='owner'")
    expect(occupant.item(occupant.told(grace, room, "Grace"))["affiliation"] == "owner")
    expect(occupant.configure(grace, room, roomname="Ours").get("type") == "result")
    grace.send(f"<presence to='{room}/Hopper'/>")
    occupant.told(alice, room, "Hopper")
    grace.leave()
    occupant.told(alice, room, "Hopper", "unavailable")


@case
def remote_users_are_invited_and_banned():
    alice, grace = couple()
    room = occupant.create(alice, "Alice", membersonly=1)
    alice.send(
        f"<message to='{room}'><x xmlns='{occupant.MUC}#user'>"
        f"<invite to='{bare_of(grace)}'/></x></message>"
    )
    grace.until(lambda e: e.get("from") == room and "invite" in show(e))
    occupant.entered(grace, room, "Grace")
    occupant.administrate(alice, room, f"jid='{bare_of(grace)}' affiliation='outcast'")
    expect(301 in occupant.codes(occupant.told(grace, room, "Grace", "unavailable")))
    number = occupant.say(grace, room, "still here?")
    expect(condition(grace.until(lambda e: e.get("id") == number)) == "not-acceptable")
    expect(occupant.enter(grace, room, "Grace").error == "forbidden")


@case
def a_moved_user_keeps_roster_archive_and_subscriptions():
    east, west = pair()
    alice, grace = contacts()
    bob = signed_in(east, new_user(east, "bob"))
    subscribe(alice, bob)
    alice.ask("<vCard xmlns='vcard-temp'><FN>Alice A</FN></vCard>", "set")
    alice.ask("<block xmlns='urn:xmpp:blocking'><item jid='spam.test'/></block>", "set")
    privacy = "<query xmlns='jabber:iq:privacy'><list name='off'>{}</list></query>"
    alice.ask(privacy.format(f"<item type='jid' value='{bare_of(bob)}' action='deny' order='1'/>"),
              "set")
    alice.message(bare_of(bob), "one")
    bob.wait_message("one")
    grace.message(bare_of(alice), "two")
    alice.wait_message("two")
    alice.leave()
    presence_of(bob, alice.jid, "unavailable")
    bob.message(bare_of(alice), "waiting")
    fence(bob, grace)

    expect("not the user's home" in refusal(west, "user", "move", name_of(alice), "east"))
    east.ctl("user", "move", name_of(alice), "west")
    expect("home cluster is west" in refusal(east, "user", "show", name_of(alice)))
    moved = arriving(west, name_of(alice))
    moved.wait_message("waiting")
    presence_of(bob, moved.jid)
    presence_of(grace, moved.jid)
    expect(
        {j: i.get("subscription") for j, i in roster(moved).items()}
        == dict.fromkeys((bare_of(bob), bare_of(grace)), "both")
    )
    expect(bodies(m for _, m in moved.archive()) == ["one", "two", "waiting"])
    expect(bodies(m for _, m in bob.archive(bare_of(alice))) == ["one", "waiting"])
    expect("Alice A" in show(bob.ask("<vCard xmlns='vcard-temp'/>", to=bare_of(alice))))
    expect("spam.test" in show(moved.ask("<blocklist xmlns='urn:xmpp:blocking'/>")))
    expect(bare_of(bob) in show(moved.ask(privacy.format(""))), "the privacy list did not move")
    bob.message(bare_of(alice), "after")
    moved.wait_message("after")


@case
def a_move_takes_any_name_and_refuses_a_taken_one():
    east, west = pair()
    east.ctl("user", "add", "jd", "--address", f"jane.doe@{DOMAIN}", "--display-name", "Jane",
             "--user-principal-name", "jd@ad.test")
    west.ctl("user", "add", "jd", "--address", f"john.doe@{DOMAIN}")
    wait_drained(west)
    expect(f"john.doe@{DOMAIN}" in refusal(east, "user", "move", "jd", "west"))
    # The peer's directory does not list a user who is not at home there.
    west.ctl("user", "update", "jd", "--name", "john", "--mail", "jd@ad.test",
             "--home-cluster=false")
    wait_drained(west)
    expect("one of the user's names" in refusal(east, "user", "move", "jd", "west"))
    west.ctl("user", "remove", "john", "--yes")
    expect(f"jane.doe@{DOMAIN} moved" in east.ctl("user", "move", "jd", "west").stdout)
    expect("Jane" in west.ctl("user", "show", "jd@ad.test", "--entry").stdout)

    name = new_user(east, "ann")
    key = epas.login(east, name, PASSWORD.format(name))
    epas.call(east, key, "add-contact",
              f"<group name='West'><persona-id>jane.doe@{DOMAIN}</persona-id></group>")
    expect(f"jane.doe@{DOMAIN}" in east.ctl("user", "roster", name).stdout)


@case
def a_third_cluster_serves_its_own_domain_and_can_be_removed():
    east, _ = pair()
    north = started("north", Server)
    north.ctl("domain", "add", "north.test")
    north.ctl("user", "add", "nina@north.test", "--password-stdin", stdin=PASSWORD.format("nina"))
    add_peer(east, north)
    wait_state(east, "north", "up")
    alice = signed_in(east, new_user(east, "alice"))
    number = alice.message("nobody@north.test", "anybody?")
    expect(condition(alice.until(lambda e: e.get("id") == number)) == "service-unavailable")
    one, other = couple()
    north.kill()
    number = alice.message("nina@north.test", "too late")
    wait_for("queued message", lambda: peers_of(east)["north"].get("queueDepth"))
    fence(one, other)  # a dead peer delays no other
    east.ctl("peer", "remove", "north", "--yes")
    expect(condition(alice.until(lambda e: e.get("id") == number)) == "remote-server-not-found")
    expect(list(peers_of(east)) == ["west"])
    east.ctl("domain", "add", "north.test")
    east.ctl("user", "add", "nina@north.test", "--password-stdin", stdin="now-local")


@case
@old_default(pair, "roster.auto_accept")
def an_outage_queues_bounces_and_heals():
    east, west = pair()
    alice, grace = contacts()
    wait_drained(east)
    watcher = Watcher(signed_in(east, name_of(alice), "watcher", has_presence=False))
    expect(watcher.watch(bare_of(grace)) == grace.jid)
    phone, watch = remote_watchers.approved_watch(east, grace)
    wait_drained(east)
    for node in (east, west):
        node.ctl("setting", "set", "peering.outage_after", "3s")
        node.relay.cut()
    presence_of(alice, grace.jid, "unavailable", 60)
    watcher.sees({}, 60)
    watch.until(remote_watchers.shows(">closed<"))
    wait_state(east, "west", "down")
    expect("west is down" in findings(east, "peers")["peers.link"])
    expect(
        condition(alice.ask("<ping xmlns='urn:xmpp:ping'/>", to=grace.jid))
        == "remote-server-timeout"
    )

    east.ctl("setting", "set", "peering.queue_max", "10")
    east.ctl("setting", "set", "peering.expiry", "1s")
    number = alice.message(bare_of(grace), "expires")
    expect(condition(alice.until(lambda e: e.get("id") == number, 60)) == "remote-server-timeout")
    east.ctl("setting", "set", "peering.expiry", "--default")
    numbers = [alice.message(bare_of(grace), n) for n in range(11)]
    expect(condition(alice.until(lambda e: e.get("id") in numbers)) == "resource-constraint")
    expect(peers_of(east)["west"]["queueDepth"] == 10)

    for node in (east, west):
        node.ctl("setting", "set", "peering.outage_after", "30s")
        node.ctl("setting", "set", "peering.queue_max", "--default")
        node.relay.heal()
    seen = []
    alice.until(lambda e: seen.append(e) or presences(seen, bare_of(grace)), 60)
    expect(seen[-1].get("type") is None, show(seen[-1]))
    watcher.sees({grace.jid: "available"}, 60)
    watch.until(remote_watchers.shows(">open<"))
    phone.close()
    watcher.wire.leave()
    wait_drained(east)
    expect(bodies(fence(alice, grace, 60)) == [str(n) for n in range(10)])


if __name__ == "__main__":
    sys.exit(cases.main())
