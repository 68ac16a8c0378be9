#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""SIP devices that reconnect, sit behind NAT or never publish; their lists and busy lamps."""

import pathlib
import sys
import zlib

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from people import bare, befriend, close, online, server
from server import old_default
from sip.agent import DIALOG, Agent, call, pidf, uri
from sip.sip_site import records, setting, sip_users, trunk

PRIVATE = {"Contact": "<sip:ua@192.168.1.10:5060>"}
LIST = {"Supported": "eventlist", "Content-Type": "application/resource-lists+xml"}


def friends(transport="udp"):
    names = sip_users(server(), "alice", "bob")
    befriend(*names)
    return [Agent(server(), name, transport) for name in names]


def has(text):
    return lambda notify: text in notify.body


def list_of(*uris):
    entries = "".join(f'<entry uri="{each}"/>' for each in uris)
    return (
        '<resource-lists xmlns="urn:ietf:params:xml:ns:resource-lists">'
        f"<list>{entries}</list></resource-lists>"
    )


@case
def subscription_survives_a_closed_connection_behind_nat():
    alice, bob = friends("tcp")
    witness = alice.subscribe(alice.user)
    watch = bob.subscribe(alice.user, headers=PRIVATE)
    watch.next()
    bob.disconnect()
    alice.publish(pidf(alice.user, note="missed"))
    witness.until(has("missed"))
    bob.move(server())
    watch.refresh(headers=PRIVATE)
    watch.until(has("missed"))


@case
def subscription_follows_a_new_nat_port():
    alice, bob = friends()
    bob.register(headers=PRIVATE)
    watch = bob.subscribe(alice.user, headers=PRIVATE)
    watch.next()
    watch.agent = moved = Agent(server(), bob.user)
    moved.call_id, moved.cseq = bob.call_id, bob.cseq
    expect(len(moved.register(headers=PRIVATE).all("Contact")) == 1)
    alice.publish(pidf(alice.user, note="moved"))
    watch.until(has("moved"))


@case
def another_device_does_not_end_a_subscription():
    alice, bob = friends("tcp")
    watch = bob.subscribe(alice.user, headers=PRIVATE)
    watch.next()
    bob.disconnect()
    other = Agent(server(), bob.user, "tcp", address=bob.address)
    other.status_for = lambda _request: 481
    other.register()
    other.receive("NOTIFY")
    other.request("OPTIONS", other.user)
    bob.move(server())
    bob.register(headers=PRIVATE)
    expect(watch.next().state == "active", watch.last)
    bob.status_for = lambda _request: 481  # from the right device it is final
    alice.publish(pidf(alice.user, note="forgotten"))
    watch.next()
    wait_for("its end", lambda: not records(server(), "subscriptions", bob.user))


@case
def contacts_are_compared_as_uris():
    alice, _ = friends()
    for contact in ("<sip:a@Desk;transport=TCP;x=1>", "<sip:a@desk;x=1;transport=tcp>"):
        expect(len(alice.register(headers={"Contact": contact}).all("Contact")) == 1)
    for device in (alice, Agent(server(), alice.user)) * 2:
        device.register(headers=PRIVATE)
    expect(len(records(server(), "registrations", alice.user)) == 3)


@case
def an_instance_replaces_its_contact_in_one_request():
    alice, _ = friends()
    old, new = (f'<sip:a@desk:{port}>;+sip.instance="<urn:uuid:1>"' for port in (5071, 5072))
    alice.register(headers={"Contact": old})
    response = alice.register(headers={"Contact": f"{new}, {old};expires=0"})
    expect(response.all("Contact") == [f"{new};expires=600"], response)


@case
def presence_follows_registration_and_flow():
    alice, bob = friends("tcp")
    watch = bob.subscribe(alice.user)
    watch.until(has("<basic>closed"))
    alice.register()
    watch.until(has("<basic>open"))
    alice.register(0)
    watch.until(has("<basic>closed"))

    alice.register()
    alice.publish(pidf(alice.user, activity="on-the-phone"))
    watch.until(has("on-the-phone"))
    alice.disconnect()
    watch.until(has("<basic>closed"))
    alice.move(server())
    alice.register()
    watch.until(has("on-the-phone"))

    alice.call_id = "restarted"
    alice.register()
    etag = alice.publish(pidf(alice.user, note="idle"))["SIP-ETag"]
    expect("on-the-phone" not in watch.until(has(">idle<")).body, watch.last)
    alice.publish(pidf(alice.user, "closed"), etag)
    watch.until(has("<basic>closed"))


@case
def compressed_list_with_a_bad_entry():
    alice, bob = friends()
    alice.publish(pidf(alice.user, note="listed"))
    body = zlib.compress(list_of("sip:+1 555 0100@example.com", uri(alice.user)).encode())
    for data, status in ((body[:-5], 400), (zlib.compress(b" " * 70000), 413), (body, 200)):
        headers = {**LIST, "Event": "presence", "Contact": bob.contact}
        headers |= {"Content-Encoding": "deflate", "Content-Length": len(data)}
        bob.request("PUBLISH", bob.user, {"Event": "presence"}, status=400)  # for a nonce
        response = bob.exchange(bob.compose("SUBSCRIBE", "rls", headers) + data)
        expect(response.status == status, response)
    expect("noresource" in bob.receive("NOTIFY", has("listed")).body)


@case
@old_default(server, "roster.auto_accept")
def lamps_by_number_and_policy():
    alice, bob, carol = (Agent(server(), name) for name in sip_users(server(), "a", "b", "c"))
    server().ctl("line", "add", "4712", "--user", alice.user)
    server().ctl("team", "join", "sales", alice.user, bob.user)
    pbx = trunk(server(), alice.user)
    with setting(server(), "sip.blf_watchers", "team"):
        bob.subscribe("4713", "dialog", status=404)
        lamp = bob.subscribe("4712", "dialog")
        lamps = bob.subscribe("blf", "dialog", headers=LIST, body=list_of(uri("4712"), uri("4713")))
        expect(lamp.next().state == "active" and "noresource" in lamps.next().body, lamps.last)
        expect(bob.subscribe(alice.user).next().state == "pending")
        outsider = carol.subscribe("4712", "dialog")
        expect(outsider.next().state == "pending", outsider.last)

        etag = pbx.publish(call(alice.user, "early"), headers=DIALOG)["SIP-ETag"]
        for each in (lamp, lamps):
            body = each.until(has(">early<")).body
            expect(f'entity="{uri("4712")}"' in body and "caller" not in body, body)
        with setting(server(), "sip.blf_pickup", "true"):
            for each in (lamp, lamps):
                expect('call-id="the-call"' in each.until(has("caller@pstn")).body, each.last)
        server().ctl("setting", "set", "sip.blf_watchers", "everyone")
        outsider.until(has(">early<"))
        pbx.publish(call(alice.user, "confirmed"), etag, headers=DIALOG)
        outsider.until(has(">confirmed<"))
        item = f"<item jid='{bare(carol.user)}'/>"
        online(alice.user).ask(f"<block xmlns='urn:xmpp:blocking'>{item}</block>", "set")
        expect(outsider.until(lambda n: "confirmed" not in n.body).state == "active")
        lamps.until(has(">confirmed<"))
    lamps.until(has('state="pending"'))


@case
def any_user_of_a_shared_line_may_block_its_lamp():
    first, second, watcher = sip_users(server(), "a", "b", "c")
    server().ctl("line", "add", "4720", "--user", first, "--user", second)
    trunk(server(), first).publish(call(first, "confirmed"), headers=DIALOG)
    with setting(server(), "sip.blf_watchers", "everyone"):
        lamp = Agent(server(), watcher).subscribe("4720", "dialog")
        lamp.until(has(">confirmed<"))
        item = f"<item jid='{bare(watcher)}'/>"
        online(second).ask(f"<block xmlns='urn:xmpp:blocking'>{item}</block>", "set")
        lamp.refresh()
        expect(lamp.until(lambda n: "confirmed" not in n.body).state == "active")


@case
def a_call_that_its_pbx_does_not_refresh_ends():
    alice, bob = friends()
    lamp, pbx = bob.subscribe(alice.user, "dialog"), trunk(server(), alice.user)
    with setting(server(), "sip.call_expires_max", "60s"):
        idle = pbx.publish(call(alice.user, "terminated").replace("the-", "a-"), headers=DIALOG)
        busy = pbx.publish(call(alice.user, "confirmed"), headers=DIALOG)
    with setting(server(), "sip.call_expires_max", "2s"):
        refreshed = pbx.publish(etag=busy["SIP-ETag"], headers={"Event": "dialog"})
    expect(busy["Expires"] == "60" != idle["Expires"], busy, idle)
    expect(refreshed["Expires"] == "2", refreshed)
    lamp.until(has(">confirmed<"))
    lamp.until(has(">terminated<"))


@case
def roster_as_lamp_list():
    alice, bob = friends()
    lamps = bob.subscribe(f"{bob.user}-list", "dialog", headers={"Supported": "eventlist"})
    expect(lamps.next()["Event"] == "dialog", lamps.last)
    alice.publish(call(alice.user, "confirmed"), headers=DIALOG)
    expect('fullState="false"' in lamps.until(has(">confirmed<")).body, lamps.last)


if __name__ == "__main__":
    sys.exit(cases.main(close))
