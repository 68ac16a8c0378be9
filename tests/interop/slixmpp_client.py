#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""slixmpp, a client library nobody here wrote, against a running node."""
import asyncio
import hashlib
import io
import os
import pathlib
import sys
from xml.etree import ElementTree as ET

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import aiohttp
import slixmpp
from slixmpp.exceptions import IqError

import cases
from cases import case, expect
from server import DOMAIN
from sip.occupations import Occupations
from slixperson import Client, close, connect, friends, server

ADMIN = "http://jabber.org/protocol/admin#"


@case
async def sign_in():
    client = await Client("alice", "desk").enter()
    expect(client.boundjid.full == f"alice@{DOMAIN}/desk", client.boundjid)
    await client.leave()


@case
async def wrong_password():
    client = Client("alice")
    client.credentials["password"] = client.password = "wrong"
    connect(client, server().address)
    await client.wait("failed_all_auth")
    await client.leave()


@case
async def new_password():
    """Changed from one device: it stays, the other is put out, the old one opens nothing."""
    phone = await Client("dave", "phone").enter()
    desk = await Client("dave", "desk").enter()
    await phone["xep_0077"].change_password("quite new", jid=DOMAIN)
    await desk.wait("disconnected")
    expect(await phone["xep_0199"].ping(jid=DOMAIN) >= 0, "the asking device is gone")
    try:
        await phone["xep_0077"].cancel_registration(jid=DOMAIN)
        expect(False, "an account was removed")
    except IqError as error:
        expect(error.condition == "not-allowed", error)
    late = Client("dave", "late")
    connect(late, server().address)
    await late.wait("failed_all_auth")
    await late.leave()
    again = Client("dave", "desk")
    again.credentials["password"] = again.password = "quite new"
    await again.enter()
    for client in (phone, again):
        await client.leave()


@case
async def commands():
    """XEP-0050: who may is offered them; one is asked, its form filled in, and answered."""
    server().ctl("user", "role", "carol", "viewer")
    carol = Client("carol")
    carol.register_plugin("xep_0133")
    await carol.enter()
    offered = (await carol["xep_0133"].get_commands(jid=DOMAIN))["disco_items"]["items"]
    expect(f"{ADMIN}user-stats" in [node for _, node, _ in offered], offered)

    def asked(iq, session):
        session["payload"] = iq["command"]["form"]
        session["payload"]["type"] = "submit"
        session["payload"]["values"] = {"accountjid": f"bob@{DOMAIN}"}
        session["next"] = lambda iq, _: carol.note("answered", iq)
        carol["xep_0050"].complete_command(session)

    carol["xep_0133"].user_stats(jid=DOMAIN, session={
        "next": asked, "error": lambda iq, _: carol.note("answered", iq)})
    told = (await carol.wait("answered"))["command"]
    expect(told["status"] == "completed" and "rostersize" in told["form"]["values"], told)
    await carol.leave()


@case
async def presence_both_ways():
    """Subscription by both, then each sees the other come, change and go."""
    alice, bob = await friends("alice", "bob")
    bob.send_presence(pshow="dnd", pstatus="in a meeting")
    seen = await alice.wait("changed_status", lambda p: p["from"] == bob.boundjid
                            and p["show"] == "dnd")
    expect(seen["status"] == "in a meeting", seen)
    await bob.leave()
    await alice.wait("got_offline", lambda p: p["from"].bare == bob.boundjid.bare)
    bob = await Client("bob").enter()
    await alice.wait("got_online", lambda p: p["from"] == bob.boundjid)
    await bob.wait("got_online", lambda p: p["from"] == alice.boundjid)
    await alice.leave()
    await bob.leave()


@case
async def chat():
    """200 messages arrive in order, with ids and no delay; a reply goes back."""
    alice, bob = await Client("alice").enter(), await Client("bob").enter()
    for i in range(200):
        alice.send_message(mto=f"bob@{DOMAIN}", mbody=f"hello {i}", mtype="chat")
    last = await bob.wait("message", lambda m: m["body"] == "hello 199")
    expect(bob.bodies() == [f"hello {i}" for i in range(199)], bob.bodies()[:5])
    expect(str(last["stanza_id"]["by"]) == f"bob@{DOMAIN}" and last["stanza_id"]["id"], last)
    expect(not last["delay"]["stamp"], last)
    last.reply("안녕하세요 <&>").send()
    await alice.wait("message", lambda m: m["body"] == "안녕하세요 <&>")
    await alice.leave()
    await bob.leave()


@case
async def offline_delivery():
    alice = await Client("alice").enter()
    for i in range(50):
        alice.send_message(mto=f"carol@{DOMAIN}", mbody=f"later {i}", mtype="chat")
    await alice["xep_0199"].ping(jid=DOMAIN)
    carol = await Client("carol").enter()
    last = await carol.wait("message", lambda m: m["body"] == "later 49")
    expect(last["delay"]["stamp"], "no delay:", last)
    expect(carol.bodies() == [f"later {i}" for i in range(49)], carol.bodies())
    await asyncio.sleep(1.5)  # its acknowledgement travels
    await carol.leave()
    carol = await Client("carol").enter()
    await carol["xep_0199"].ping(jid=DOMAIN)
    expect(not carol.bodies(), "delivered again:", carol.bodies())
    await carol.leave()
    await alice.leave()


@case
async def carbons():
    desk, phone = await Client("alice", "desk").enter(), await Client("alice", "phone").enter()
    bob = await Client("bob").enter()
    for client in (desk, phone):
        await client["xep_0280"].enable()
    bob.send_message(mto=desk.boundjid, mbody="to the desk", mtype="chat")
    await desk.wait("message", lambda m: m["body"] == "to the desk")
    seen = await phone.wait("carbon_received")
    expect(seen["carbon_received"]["body"] == "to the desk", seen)
    expect(seen["from"] == f"alice@{DOMAIN}", seen)
    desk.send_message(mto=f"bob@{DOMAIN}", mbody="from the desk", mtype="chat")
    await bob.wait("message", lambda m: m["body"] == "from the desk")
    seen = await phone.wait("carbon_sent")
    expect(seen["carbon_sent"]["body"] == "from the desk", seen)
    await phone["xep_0280"].disable()
    bob.send_message(mto=desk.boundjid, mbody="only the desk", mtype="chat")
    await desk.wait("message", lambda m: m["body"] == "only the desk")
    await phone["xep_0199"].ping(jid=DOMAIN)
    expect(not [e for e, _ in phone.seen if e.startswith("carbon")], "a carbon after disable")
    for client in (desk, phone, bob):
        await client.leave()


@case
async def archive():
    """Both archives have the talk, in order, under the id that was seen live; pages."""
    alice, carol = await Client("alice").enter(), await Client("carol").enter()
    for i in range(30):
        alice.send_message(mto=f"carol@{DOMAIN}", mbody=f"kept {i}", mtype="chat")
    last = await carol.wait("message", lambda m: m["body"] == "kept 29")
    for client, other in ((carol, "alice"), (alice, "carol")):
        rows = []
        async for row in client["xep_0313"].iterate(with_jid=slixmpp.JID(f"{other}@{DOMAIN}"),
                                                    rsm={"max": 7}):
            rows.append(row["mam_result"])
        kept = [r for r in rows if r["forwarded"]["stanza"]["body"].startswith("kept")]
        expect([r["forwarded"]["stanza"]["body"] for r in kept] == [f"kept {i}" for i in range(30)],
               [r["forwarded"]["stanza"]["body"] for r in kept])
        if client is carol:
            expect(kept[-1]["id"] == last["stanza_id"]["id"], "two ids for one message")
        expect(kept[0]["forwarded"]["delay"]["stamp"], "no stamp in the archive")
    await alice.leave()
    await carol.leave()


@case
async def resume():
    """The connection is cut; the stream goes on, contacts see nothing, all arrives once."""
    alice, bob = await friends("alice", "bob")
    await bob.wait("sm_enabled")
    bob.comes_back = True
    alice.seen.clear()
    bob.transport.abort()
    await bob.wait("disconnected")
    for i in range(20):
        alice.send_message(mto=bob.boundjid.bare, mbody=f"meanwhile {i}", mtype="chat")
    await bob.wait("session_resumed")
    await bob.wait("message", lambda m: m["body"] == "meanwhile 19")
    # What an earlier case took without an acknowledgement is delivered again: not of here.
    told = [b for b in bob.bodies() if b.startswith("meanwhile")]
    expect(told == [f"meanwhile {i}" for i in range(19)], told)
    await alice["xep_0199"].ping(jid=DOMAIN)
    expect(not [e for e, _ in alice.seen if e in ("got_offline", "got_online")], "a flicker")
    await alice.leave()
    await bob.leave()


@case
async def resume_twice_with_the_same_h():
    """After the second resumption, the server sends stanzas only once slixmpp has answered <r/>."""
    alice, bob = await Client("alice").enter(), await Client("bob").enter()
    await bob.wait("sm_enabled")
    bob.comes_back = True
    counts = []

    def note_h(stanza):
        if stanza.name == "resume":
            counts.append(stanza["h"])
        return stanza
    bob.add_filter("out", note_h)
    while len(counts) < 2 or counts[-1] != counts[-2]:  # late stanzas of the login change h
        expect(len(counts) < 10, counts)
        bob.transport.abort()
        await bob.wait("session_resumed")
    alice.send_message(mto=bob.boundjid.full, mbody="after both", mtype="chat")
    await bob.wait("message", lambda m: m["body"] == "after both")
    await alice.leave()
    await bob.leave()


@case
async def privacy_lists():
    alice, bob = await friends("alice", "bob")
    alice.register_plugin("xep_0016")
    iq = alice.make_iq_set()  # the plugin's edit_list() sends nothing
    iq["privacy"]["list"]["name"] = "invisible"
    item = iq["privacy"]["list"].add_item(bob.boundjid.bare, "deny", "1", "jid")
    # Its presence_out=True writes <presence-in/>.
    item.xml.append(item.xml.makeelement("{jabber:iq:privacy}presence-out", {}))
    await iq.send()
    alice["xep_0016"].activate("invisible")
    await bob.wait("got_offline", lambda p: p["from"].bare == alice.boundjid.bare)
    alice["xep_0016"].deactivate()
    await bob.wait("got_online", lambda p: p["from"].bare == alice.boundjid.bare)
    await alice.leave()
    await bob.leave()


@case
async def blocking():
    alice, bob = await friends("alice", "bob")
    await alice["xep_0191"].block([bob.boundjid.bare])
    await bob.wait("got_offline", lambda p: p["from"].bare == alice.boundjid.bare)
    bob.send_message(mto=alice.boundjid.bare, mbody="do you read me", mtype="chat")
    error = await bob.wait("message_error")
    expect(error["error"]["condition"] == "service-unavailable", error)
    expect("do you read me" not in alice.bodies(), "a blocked message arrived")
    listed = await alice["xep_0191"].get_blocked_jids()
    expect({str(j) for j in listed} == {bob.boundjid.bare}, listed)
    await alice["xep_0191"].unblock([bob.boundjid.bare])
    await bob.wait("got_online", lambda p: p["from"].bare == alice.boundjid.bare)
    bob.send_message(mto=alice.boundjid.bare, mbody="and now", mtype="chat")
    await alice.wait("message", lambda m: m["body"] == "and now")
    await alice.leave()
    await bob.leave()


@case
async def roster():
    """Name and groups are kept and pushed to the other device; removal ends both sides."""
    alice, bob = await friends("alice", "bob")
    other = await Client("alice", "other").enter()
    await alice.update_roster(f"bob@{DOMAIN}", name="Robert", groups=["work", "동료"])
    for _ in range(100):
        item = other.client_roster[f"bob@{DOMAIN}"]
        if item["name"] == "Robert":
            break
        await asyncio.sleep(0.05)
    expect(item["name"] == "Robert" and set(item["groups"]) == {"work", "동료"}, item["groups"])
    await alice.del_roster_item(f"bob@{DOMAIN}")
    for _ in range(100):
        if bob.client_roster[f"alice@{DOMAIN}"]["subscription"] == "none":
            break
        await asyncio.sleep(0.05)
    expect(bob.client_roster[f"alice@{DOMAIN}"]["subscription"] == "none", "bob still sees alice")
    for client in (alice, bob, other):
        await client.leave()


@case
async def services():
    """disco, version, ping, time and capabilities of the server."""
    alice = await Client("alice").enter()
    info = await alice["xep_0030"].get_info(jid=DOMAIN, cached=False)
    features = info["disco_info"]["features"]
    for wanted in ("http://jabber.org/protocol/disco#info", "urn:xmpp:ping",
                   "jabber:iq:version", "jabber:iq:register", "urn:xmpp:carbons:2",
                   "urn:xmpp:blocking"):
        expect(wanted in features, "server lacks", wanted, features)
    own = await alice["xep_0030"].get_info(jid=alice.boundjid.bare, cached=False)
    expect("urn:xmpp:mam:2" in own["disco_info"]["features"], own)
    version = await alice["xep_0092"].get_version(DOMAIN)
    expect(version["software_version"]["name"] == "presenced", version)
    expect(await alice["xep_0199"].ping(jid=DOMAIN) >= 0, "no ping")
    try:
        await alice["xep_0030"].get_info(jid=f"nobody@{DOMAIN}", cached=False)
        expect(False, "somebody who does not exist answered")
    except IqError as error:
        expect(error.condition == "service-unavailable", error)
    await alice.leave()


class Devices(slixmpp.xmlstream.ElementBase):
    """The list of a user's devices, as OMEMO publishes it."""
    name, namespace = "list", "eu.siacs.conversations.axolotl"
    plugin_attrib, interfaces = "devices", {"ids"}

    def set_ids(self, ids):
        for one in ids:
            self.xml.append(ET.Element(f"{{{self.namespace}}}device", {"id": str(one)}))

    def get_ids(self):
        return [int(d.get("id")) for d in self.xml]


@case
async def eventing():
    """An avatar and an open device list: a contact is told, at once and at the next sign-in."""
    node = Devices.namespace + ".devicelist"
    image = b"\x89PNG, or nearly so"
    alice, bob = await friends("alice", "bob")
    bob["xep_0163"].add_interest(node)
    await asyncio.sleep(0.1)  # slixmpp works out its new capabilities
    bob.send_presence()
    avatar = {"id": hashlib.sha1(image).hexdigest(), "type": "image/png", "bytes": len(image)}
    await alice["xep_0084"].publish_avatar(image)
    await alice["xep_0084"].publish_avatar_metadata(avatar)
    seen = await bob.wait("avatar_metadata_publish", lambda m: m["from"] == alice.boundjid.bare)
    info = seen["pubsub_event"]["items"]["item"]["avatar_metadata"]["items"][0]
    expect(info["id"] == avatar["id"], seen)
    got = await bob["xep_0084"].retrieve_avatar(alice.boundjid.bare, info["id"])
    expect(got["pubsub"]["items"]["item"]["avatar_data"]["value"] == image, got)
    got = await bob["xep_0054"].get_vcard(alice.boundjid.bare, cached=False)  # as older clients do
    expect(got["vcard_temp"]["PHOTO"]["BINVAL"] == image, got)

    devices = Devices()
    devices["ids"] = [31415, 27182]
    options = alice["xep_0004"].make_form("submit")
    options.add_field("FORM_TYPE", "hidden",
                      value="http://jabber.org/protocol/pubsub#publish-options")
    options.add_field("pubsub#access_model", value="open")
    await alice["xep_0163"].publish(devices, node=node, options=options)
    seen = await bob.wait("pubsub_publish",
                          lambda m: m["pubsub_event"]["items"]["node"] == node)
    expect([d.get("id") for d in seen["pubsub_event"]["items"]["item"]["payload"]]
           == ["31415", "27182"], seen)
    carol = await Client("carol").enter()  # knows neither
    got = await carol["xep_0060"].get_items(alice.boundjid.bare, node)
    expect(len(got["pubsub"]["items"]["item"]["payload"]) == 2, got)
    await bob.leave()
    bob = await Client("bob").enter()
    await bob.wait("avatar_metadata_publish", lambda m: m["from"] == alice.boundjid.bare)
    for client in (alice, bob, carol):
        await client.leave()


@case
async def upload():
    """slixmpp asks for a slot and sends the file; anybody may get it."""
    web = f"https://{server().address}:5443"
    server().ctl("setting", "set", "upload.url", web)
    # It takes no other authority. aiohttp has read the variable at its import.
    os.environ["SSL_CERT_FILE"] = str(server().pki / "ca.pem")
    aiohttp.connector._SSL_CONTEXT_VERIFIED.load_default_certs()
    alice, data = await Client("alice").enter(), os.urandom(100_000)
    alice.register_plugin("xep_0363")
    url = await alice["xep_0363"].upload_file("photo.jpg", len(data), input_file=io.BytesIO(data))
    expect(url.startswith(web) and url.endswith("photo.jpg"), url)
    async with aiohttp.ClientSession() as session, session.get(url) as answer:
        expect(answer.content_type == "image/jpeg" and await answer.read() == data, answer)
    await alice.leave()


@case
async def stored_data():
    """vCard and private data are there for the next device, and the vCard for a contact."""
    alice, bob = await friends("alice", "bob")
    vcard = alice["xep_0054"].make_vcard()
    vcard["FN"] = "Alice 앨리스"
    await alice["xep_0054"].publish_vcard(vcard=vcard)
    got = await bob["xep_0054"].get_vcard(alice.boundjid.bare, cached=False)
    expect(got["vcard_temp"]["FN"] == "Alice 앨리스", got)
    alice["xep_0049"].register(Devices)
    devices = Devices()
    devices["ids"] = [1, 2]
    await alice["xep_0049"].store(devices)
    other = await Client("alice", "other").enter()
    other["xep_0049"].register(Devices)
    got = await other["xep_0049"].retrieve("devices")
    expect(got["private"]["devices"]["ids"] == [1, 2], got)
    other.register_plugin("xep_0048")
    rooms = other["xep_0048"].stanza.Bookmarks()
    rooms.add_conference("den@rooms.example", "ali", name="Den", autojoin=True)
    await other["xep_0048"].set_bookmarks(rooms, method="xep_0049")
    got = await alice["xep_0060"].get_items(None, "urn:xmpp:bookmarks:1")  # as newer clients do
    item = got["pubsub"]["items"]["item"]
    expect(item["id"] == "den@rooms.example" and item["payload"].get("name") == "Den", got)
    for client in (alice, bob, other):
        await client.leave()


@case
async def conflict():
    """The same resource twice: the older stream ends with `conflict`, the newer works."""
    first = await Client("alice", "same").enter()
    second = await Client("alice", "same").enter()
    await first.wait("disconnected")
    second.send_message(mto=second.boundjid, mbody="me", mtype="chat")
    await second.wait("message", lambda m: m["body"] == "me")
    await second.leave()


@case
async def a_marker_reads_the_chat_on_every_device():
    positions = "urn:xmpp:mds:displayed:0"
    server().add_users("jo", "kim")
    jo, desk, phone = Client("jo"), Client("kim", "desk"), Client("kim", "phone")
    desk.register_plugin("xep_0333")
    phone["xep_0030"].add_feature(f"{positions}+notify")
    for client in (jo, phone, desk):
        await client.enter()
    jo.send_message(mto=desk.boundjid, mbody="read me", mtype="chat")
    message = await desk.wait("message", lambda m: m["body"] == "read me")
    desk["xep_0333"].send_marker(message["from"], message["id"], "displayed")
    event = await phone.wait("pubsub_publish",
                             lambda m: m["pubsub_event"]["items"]["node"] == positions)
    item = event["pubsub_event"]["items"]["item"]
    expect((item["id"], item["payload"][0].get("id")) ==
           (jo.boundjid.bare, message["stanza_id"]["id"]), event)
    for client in (jo, desk, phone):
        await client.leave()


@case
async def a_call_and_a_meeting():
    server().add_users("hal", "ivy")
    server().ctl("user", "link", "hal", "ivy")
    hal, ivy = await Client("hal").enter(), await Client("ivy", "desk").enter()

    def states():
        resources = hal.client_roster[ivy.boundjid.bare].resources
        return {(state["show"], state["status"]) for state in resources.values()}

    with Occupations(server()) as occupations:
        for text in occupations.each("ivy"):
            while states() != {("dnd", text) if text else ("", "")}:
                await hal.wait("changed_status")
    await hal.leave()
    await ivy.leave()


if __name__ == "__main__":
    sys.exit(cases.main(close))
