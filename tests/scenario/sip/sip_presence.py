#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The SIP registrar and presence server on one node: REGISTER, PUBLISH, SUBSCRIBE and NOTIFY."""
import email
import pathlib
import sys
import time
from xml.etree import ElementTree

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from people import bare, befriend, close, online, presence_of, server
from server import old_default
from sip.agent import PIDF, Agent, param, pidf, uri
from sip.sip_site import metric, records, setting, sip_users, trunk
from wire import CLIENT

RLMI = "{urn:ietf:params:xml:ns:rlmi}"
WINFO = "{urn:ietf:params:xml:ns:watcherinfo}"
LIST = {"Supported": "eventlist", "Accept": f"{PIDF}, application/rlmi+xml, multipart/related"}


def agents(*roles, transport="udp"):
    """Fresh users; the first is a mutual contact of all the others."""
    names = sip_users(server(), *roles)
    befriend(*names)
    return [Agent(server(), name, transport) for name in names]


def publish_note(agent, note):
    former = getattr(agent, "etag", None)
    agent.etag = agent.publish(pidf(agent.user, note=note), former)["SIP-ETag"]


def noted(note):
    return lambda notify: f">{note}<" in notify.body


def watching(watcher, presentity, **options):
    """A subscription whose first NOTIFY has arrived."""
    subscription = watcher.subscribe(presentity.user, **options)
    subscription.next()
    return subscription


@case
def register_bindings():
    alice, bob = agents("alice", "bob")
    desk = f"<sip:desk@{alice.address}:5070>"
    expect(alice.register(99999)["Contact"] == f"{alice.contact};expires=3600")
    contacts = alice.register(headers={"Contact": f"{desk};q=0.5;expires=90"}).all("Contact")
    expect(len(contacts) == 2 and f"{desk};q=0.5;expires=90" in contacts, contacts)
    expect(len(alice.register(headers={"Contact": None}).all("Contact")) == 2, "a query changed it")
    rows = records(server(), "registrations", alice.user)
    expect({r["contact"] for r in rows} == {desk[1:-1], alice.contact[1:-1]}, rows)
    expect(desk[1:-1] in server().ctl("sip", "registrations").stdout)

    expect(alice.register(30, status=423)["Min-Expires"] == "60")
    alice.register(headers={"CSeq": "1 REGISTER"}, status=500)
    alice.register(headers={"To": f"<{uri(bob.user)}>"}, status=403)
    alice.register(headers={"Contact": "*"}, status=400)
    alice.register(headers={"Contact": "<mailto:alice@example.com>"}, status=400)
    expect(len(alice.register(0).all("Contact")) == 1)
    expect(not alice.register(0, {"Contact": "*"}).all("Contact"))
    expect(not records(server(), "registrations", alice.user))


@case
def register_instance_path_and_limit():
    (alice,) = agents("alice")
    for port in (5071, 5072):
        response = alice.register(headers={
            "Contact": f'<sip:a@{alice.address}:{port}>;+sip.instance="<urn:uuid:1>"',
            "Supported": "path", "Path": f"<sip:{alice.address}:{alice.port};lr>"})
    expect(len(response.all("Contact")) == 1 and ":5072" in response["Contact"], response)
    expect(response["Path"] == f"<sip:{alice.address}:{alice.port};lr>", response)
    with setting(server(), "sip.registrations_per_user_max", 2):
        alice.register(3000)
        response = alice.register(headers={"Contact": f"<sip:c@{alice.address}>"})
    expect(len(response.all("Contact")) == 2 and ":5072" not in str(response), response)


@case
def publish_rules():
    """Each row of RFC 3903, 6."""
    alice, bob = agents("alice", "bob")
    watch = watching(bob, alice)
    expect("<basic>closed" in watch.last.body and watch.last["Content-Type"] == PIDF, watch.last)
    created = alice.publish(pidf(alice.user, note="one"), expires=99999)
    expect(created["Expires"] == "3600", created)
    watch.until(noted("one"))
    etag = alice.publish(etag=created["SIP-ETag"])["SIP-ETag"]
    expect(etag != created["SIP-ETag"], "a refresh kept the entity tag")

    body = pidf(alice.user, note="refused")
    alice.publish(status=400)
    alice.publish(body, "0" * 32, status=412)
    bob.publish(pidf(bob.user), etag, status=412)
    bob.publish(body, user=alice.user, status=403)
    bob.publish(body, status=403)
    alice.publish(body[:-5], etag, status=400)
    alice.publish('<!DOCTYPE a [<!ENTITY b "c">]>' + body.partition("?>")[2], etag, status=400)
    expect(alice.publish(body, etag, 10, status=423)["Min-Expires"] == "60")
    for event in (None, "message-summary"):
        refusal = alice.publish(body, etag, headers={"Event": event}, status=489)
        expect(refusal["Allow-Events"] == "presence, dialog", refusal)
    refusal = alice.publish(body, etag, headers={"Content-Type": "text/plain"}, status=415)
    expect(PIDF in refusal["Accept"], refusal)

    etag = alice.publish(pidf(alice.user, note="two", activity="away"), etag)["SIP-ETag"]
    expect(noted("two")(watch.next()), "a refresh or a refusal was notified:", watch.last)
    rows = records(server(), "publications", alice.user)
    expect([(r["state"], r["node"]) for r in rows] == [("away", "n1")], rows)
    alice.publish(etag=etag, expires=0)
    expect("<basic>closed" in watch.next().body, watch.last)


@case
def everything_expires():
    alice, bob = agents("alice", "bob")
    lasting = watching(bob, alice)
    with setting(server(), "sip.expires_min", "1s"):
        alice.register(1)
        alice.publish(pidf(alice.user), expires=1)
        brief = alice.subscribe(bob.user, expires=1)
    brief.until(lambda notify: notify["Subscription-State"] == "terminated;reason=timeout")
    brief.refresh(status=481)
    for kind in ("registrations", "publications"):
        wait_for(f"end of {kind}", lambda k=kind: not records(server(), k, alice.user), 30)
    lasting.refresh()
    lasting.until(lambda notify: "<basic>closed" in notify.body)


@case
def subscription_life_cycle():
    alice, bob, carol = agents("alice", "bob", "carol")
    session = "ab30317f1a784dc48ff824d0d3715d86"
    watch = watching(bob, alice, event="presence;id=7",
                     headers={"Session-ID": f"{session};remote={'0' * 32}"})
    expect(watch.last["Event"] == "presence;id=7" and watch.last.state == "active", watch.last)
    expect(param(watch.last["Session-ID"], "remote") == session
           and watch.last["Session-ID"] == watch.response["Session-ID"], watch.last)
    expect(watch.last["From"] == watch.response["To"], watch.last)
    rows = records(server(), "subscriptions", bob.user)
    expect([(r["user"], r["watcher"], r["state"]) for r in rows]
           == [(bare(alice.user), bare(bob.user), "active")], rows)

    expect(watch.refresh(120)["Expires"] == "120")
    expect(0 < int(param(watch.next()["Subscription-State"], "expires")) <= 120, watch.last)
    watch.refresh(headers={"CSeq": "1 SUBSCRIBE"}, status=500)
    watch.refresh(headers={"Call-ID": "another"}, status=481)
    watch.refresh(headers={"Event": "presence;id=8"}, status=403)
    watch.refresh(5, status=423)
    carol.request("SUBSCRIBE", watch.target, {
        **watch.dialog, "From": f"<{uri(carol.user)}>;tag={bob.call_id[:8]}",
        "CSeq": "99 SUBSCRIBE"}, status=481)
    watch.refresh(0)
    expect(watch.next()["Subscription-State"] == "terminated;reason=timeout", watch.last)
    watch.refresh(status=481)

    publish_note(alice, "fetched")
    fetch = bob.subscribe(alice.user, expires=0)
    expect(noted("fetched")(fetch.next()) and fetch.last.state == "terminated", fetch.last)
    expect(not records(server(), "subscriptions", bob.user))


@case
def subscribe_refusals_and_formats():
    alice, bob = agents("alice", "bob")
    bob.subscribe("nobody", status=404)
    bob.subscribe(f"{alice.user}@elsewhere.example", status=404)
    bob.subscribe(alice.user, headers={"Contact": None}, status=400)
    bob.subscribe(alice.user, headers={"Accept": "text/plain"}, status=406)
    bob.subscribe(alice.user, "presence.winfo", status=403)
    refusal = bob.subscribe(alice.user, "reg", status=489).response
    expect(refusal["Allow-Events"] == "presence, presence.winfo, dialog", refusal)
    cisco = watching(bob, alice, headers={"Accept": "application/cpim-pidf+xml"}).last
    expect(cisco["Content-Type"] == "application/cpim-pidf+xml", cisco)
    by_address = bob.subscribe(f"sip:{alice.user}@{server().address}").next()
    expect(f'entity="{uri(alice.user)}"' in by_address.body, by_address)
    for name, most, status in (("sip.subscriptions_per_user_max", 2, 403),
                               ("sip.subscriptions_max", 1, 503)):
        with setting(server(), name, most):
            refusal = bob.subscribe(alice.user, status=status).response
        expect(name in refusal["Warning"], refusal)
        expect(bool(refusal["Retry-After"]) == (status == 503), refusal)


@case
@old_default(server, "roster.auto_accept")
def roster_and_block_list_authorize():
    (alice,), (bob,) = agents("alice"), agents("bob")
    client = online(alice.user)
    client.send("<presence><status>secret</status></presence>")
    watch = watching(bob, alice)
    expect(watch.last.state == "pending" and "secret" not in watch.last.body, watch.last)
    presence_of(client, bare(bob.user), "subscribe")
    client.send(f"<presence type='subscribed' to='{bare(bob.user)}'/>")
    expect(watch.until(noted("secret")).state == "active", watch.last)

    item = f"xmlns='urn:xmpp:blocking'><item jid='{bare(bob.user)}'/>"
    client.ask(f"<block {item}</block>", "set")
    watch.until(lambda notify: "<basic>closed" in notify.body)
    expect(watch.last.state == "active" and "secret" not in watch.last.body, watch.last)
    client.ask(f"<unblock {item}</unblock>", "set")
    watch.until(noted("secret"))
    client.send(f"<presence type='unsubscribed' to='{bare(bob.user)}'/>")
    watch.until(lambda notify: notify["Subscription-State"] == "terminated;reason=rejected")
    expect(not watch.last.body, watch.last)


@case
def disabled_user_ends_subscriptions():
    alice, bob = agents("alice", "bob")
    watch = watching(bob, alice)
    server().ctl("user", "disable", alice.user)
    watch.until(lambda notify: notify["Subscription-State"] == "terminated;reason=noresource")
    alice.register(status=401)


@case
def one_notify_at_a_time():
    """Changes behind an unanswered NOTIFY coalesce into the newest."""
    alice, bob = agents("alice", "bob")
    witness = watching(alice, alice)
    bob.status_for = lambda request: None
    watch = watching(bob, alice)
    for note in ("one", "two", "three"):
        publish_note(alice, note)
    witness.until(noted("three"))
    bob.request("OPTIONS", bob.user)
    expect(not bob.requests, "sent before the answer:", bob.requests)
    bob.answer(watch.last)
    expect(noted("three")(watch.next()) and watch.last.cseq == 2, watch.last)

    bob.answer(watch.last, 503, {"Retry-After": 1})
    expect(noted("three")(watch.next()), watch.last)
    bob.answer(watch.last, 481)
    wait_for("end of it", lambda: not records(server(), "subscriptions", bob.user), 30)


@case
def unreachable_watcher_is_dropped():
    alice, bob = agents("alice", "bob")
    watching(bob, alice)
    dropped = metric(server(), "sip_subscriptions_dropped_total")
    bob.close()
    publish_note(alice, "anyone?")
    wait_for("end of it", lambda: not records(server(), "subscriptions", bob.user), 60)
    expect(metric(server(), "sip_subscriptions_dropped_total") > dropped)


@case
def silent_watcher_is_dropped():
    alice, bob = agents("alice", "bob")
    bob.status_for = lambda request: None
    watching(bob, alice)
    wait_for("Timer F", lambda: not records(server(), "subscriptions", bob.user), 120)
    expect(metric(server(), 'sip_request_failures_total{cause="timeout"}') > 0)


@case
def cseq_crosses_reserved_blocks():
    alice, bob = agents("alice", "bob", transport="tcp")
    watch = watching(bob, alice)
    for count in range(1100):
        publish_note(alice, count + 1)
        expect(noted(count + 1)(watch.next()) and watch.last.cseq == count + 2, watch.last)


@case
def conditional_notification():
    """RFC 5839."""
    alice, bob = agents("alice", "bob")
    watch = watching(bob, alice)
    known = {"Suppress-If-Match": watch.last["SIP-ETag"]}
    watch.refresh(headers=known, status=204)
    resumed = watching(bob, alice, headers=known)
    expect(not resumed.last.body and resumed.last["SIP-ETag"] == watch.last["SIP-ETag"])
    publish_note(alice, "new")
    expect(noted("new")(watch.next()) and noted("new")(resumed.next()), watch.last)
    watch.refresh(headers=known)
    expect(noted("new")(watch.next()), watch.last)

    watch.refresh(headers={"Suppress-If-Match": "*"}, status=204)
    publish_note(alice, "quenched")
    resumed.until(noted("quenched"))
    watch.refresh(0, {"Suppress-If-Match": resumed.last["SIP-ETag"]}, status=204)
    watch.refresh(status=481)
    expect(not bob.requests, bob.requests)


@case
def notification_rates():
    """RFC 6446 and sip.notify_interval. Only lower bounds of time are checked."""
    alice, bob = agents("alice", "bob")
    bob.subscribe(alice.user, "presence;max-rate=0", status=400)
    begun = time.monotonic()
    periodic = watching(bob, alice, event="presence;min-rate=50")
    expect(param(periodic.last["Subscription-State"], "min-rate") == "1", periodic.last)
    slow = watching(bob, alice, event="presence;max-rate=2")
    expect(param(slow.last["Subscription-State"], "max-rate") == "2", slow.last)
    publish_note(alice, "limited")
    slow.until(noted("limited"))
    expect(time.monotonic() - begun > 0.45, "faster than max-rate")
    periodic.until(noted("limited"))
    with setting(server(), "sip.notify_interval", "1s"):
        begun = time.monotonic()
        plain = watching(alice, bob)
        publish_note(bob, "spaced")
        plain.until(noted("spaced"))
        expect(time.monotonic() - begun > 0.95, "faster than sip.notify_interval")
    expect(noted("limited")(periodic.next()), "no NOTIFY without a change")


def watchers_in(notify):
    root = ElementTree.fromstring(notify.body)
    return {watcher.text: watcher.get("status") for watcher in root.iter(WINFO + "watcher")}


@case
@old_default(server, "roster.auto_accept")
def watcher_information():
    (alice, bob), (carol,) = agents("alice", "bob"), agents("carol")
    winfo = watching(alice, alice, event="presence.winfo")
    expect(watchers_in(winfo.last) == {uri(bob.user): "active"}, winfo.last)
    carol.subscribe(alice.user)
    winfo.until(lambda notify: watchers_in(notify).get(uri(carol.user)) == "pending")
    befriend(alice.user, carol.user)
    winfo.until(lambda notify: watchers_in(notify).get(uri(carol.user)) == "active")
    expect(ElementTree.fromstring(winfo.last.body).get("version") == str(winfo.last.cseq - 1))


def resources_in(notify):
    """Whether it is the full state, and {URI: PIDF, or the state without one}."""
    expect(notify["Require"] == "eventlist", notify)
    parts = email.message_from_string(
        f"Content-Type: {notify['Content-Type']}\r\n\r\n{notify.body}").get_payload()
    bodies = {part["Content-ID"].strip("<>"): part.get_payload() for part in parts}
    root = ElementTree.fromstring(parts[0].get_payload())
    expect(root.get("version") == str(notify.cseq - 1), notify)
    return root.get("fullState") == "true", {
        r.get("uri"): bodies.get(i.get("cid"), i.get("state"))
        for r in root.iter(RLMI + "resource") for i in r.iter(RLMI + "instance")}


@case
def list_from_roster():
    (alice, bob, carol), (dave,) = agents("alice", "bob", "carol"), agents("dave")
    publish_note(bob, "bob is here")
    alice.subscribe(f"{alice.user}-list", status=421)
    dave.subscribe(f"{alice.user}-list", headers=LIST, status=404)
    watch = alice.subscribe(f"{alice.user}-list", headers=LIST)
    is_full, resources = resources_in(watch.next())
    expect(is_full and set(resources) == {uri(bob.user), uri(carol.user)}, resources)
    expect("bob is here" in resources[uri(bob.user)], resources)
    publish_note(carol, "carol too")
    is_full, resources = resources_in(watch.until(noted("carol too")))
    expect(not is_full and list(resources) == [uri(carol.user)], resources)
    befriend(alice.user, dave.user)
    is_full, resources = resources_in(watch.until(lambda notify: dave.user in notify.body))
    expect(is_full and len(resources) == 3, resources)
    online(alice.user).ask(f"<query xmlns='jabber:iq:roster'><item jid='{bare(bob.user)}' "
                           "subscription='remove'/></query>", "set")
    watch.until(lambda n: resources_in(n)[0] and uri(bob.user) not in resources_in(n)[1])


@case
@old_default(server, "roster.auto_accept")
def list_in_request():
    """RFC 5367."""
    (alice, bob), (carol,) = agents("alice", "bob"), agents("carol")
    members = [uri(bob.user), uri(carol.user), uri("nobody"), "tel:+15550100"]
    body = ('<resource-lists xmlns="urn:ietf:params:xml:ns:resource-lists"><list>'
            + "".join(f'<entry uri="{member}"/>' for member in members)
            + "</list></resource-lists>")
    headers = {**LIST, "Require": "recipient-list-subscribe", "Content-Disposition":
               "recipient-list", "Content-Type": "application/resource-lists+xml"}
    alice.subscribe("rls", headers=headers, body=body[:-3], status=400)
    with setting(server(), "sip.subscriptions_per_user_max", 3):
        alice.subscribe("rls", headers=headers, body=body, status=403)
    watch = alice.subscribe("rls", headers=headers, body=body)
    _, resources = resources_in(watch.next())
    expect([resources[m] for m in members[1:]] == ["pending", "terminated", "terminated"],
           resources)
    publish_note(carol, "approved")
    befriend(carol.user, alice.user)
    expect(list(resources_in(watch.until(noted("approved")))[1]) == [uri(carol.user)], watch.last)
    watch.refresh(headers=LIST)
    expect(len(resources_in(watch.next())[1]) == 4, watch.last)


@case
def dialog_events():
    """A PBX publishes a call; a busy lamp field and an XMPP contact see it."""
    alice, bob = agents("alice", "bob")
    clients = [online(alice.user), online(bob.user)]
    lamp = watching(bob, alice, event="dialog")
    expect(lamp.last["Content-Type"] == "application/dialog-info+xml"
           and "<state" not in lamp.last.body, lamp.last)
    pbx = trunk(server(), alice.user)
    headers = {"Event": "dialog", "Content-Type": "application/dialog-info+xml"}
    body = ('<dialog-info xmlns="urn:ietf:params:xml:ns:dialog-info" version="0" state="full" '
            f'entity="{uri(alice.user)}"><dialog id="1"><state>confirmed</state></dialog>'
            "</dialog-info>")
    etag = pbx.publish(body, headers=headers)["SIP-ETag"]
    expect("confirmed" in lamp.next().body, lamp.last)
    clients[1].until(lambda e: e.tag == CLIENT + "presence" and e.findtext(CLIENT + "show") == "dnd"
                     and e.get("from").startswith(bare(alice.user)))
    pbx.publish(etag=etag, status=412)  # of another event package
    pbx.publish(etag=etag, expires=0, headers={"Event": "dialog"})
    expect("confirmed" not in lamp.next().body, lamp.last)


@case
@old_default(server, "roster.auto_accept")
def trunks_watch():
    """A gateway watches on its own behalf; any other trunk for whom it names."""
    (alice,) = agents("alice")
    publish_note(alice, "private")
    gateway = trunk(server(), "sip:4001@cucm.example", "tcp", is_gateway=True)
    expect(noted("private")(watching(gateway, alice).last), "the gateway sees nothing")
    partner = trunk(server(), "sip:zoe@partner.example")
    watch = watching(partner, alice)
    expect(watch.last.state == "pending" and "private" not in watch.last.body, watch.last)
    partner.subscribe(alice.user, headers={"From": f"<{uri('nobody')}>;tag=1"}, status=403)


@case
def our_own_subscriptions():
    """As the subscriber to a gateway, the server refreshes, recovers and unsubscribes."""
    (alice,) = sip_users(server(), "alice")
    gateway = trunk(server(), alice)
    gateway.status_for = lambda request: None if alice in request["To"] else 404
    server().ctl("gateway", "add", "cucm", "--address", gateway.address, "--port", gateway.port,
                 "--transport", "udp", "--mirror-dnd", "false")

    def subscribe():
        return gateway.receive("SUBSCRIBE", lambda request: alice in request["To"])

    def notify(request, state, status=200, **headers):
        gateway.request("NOTIFY", request["Contact"].strip("<>"), {
            "From": f"<{uri(alice)}>;tag=ua", "To": request["From"], "Call-ID": request["Call-ID"],
            "Event": "presence", "Subscription-State": state, "Contact": gateway.contact,
            **headers}, status=status)

    client = online(alice)
    gateway.answer(subscribe(), 423, {"Min-Expires": 7200})
    first = subscribe()
    expect(first["Expires"] == "7200", first)
    notify(first, "active;expires=7200")  # before the 200
    gateway.answer(first, 200, {"Expires": 1, "Contact": gateway.contact})
    notify(first, "active", 500, CSeq="0 NOTIFY")
    notify(first, "active", 481, From=f"<{uri(alice)}>;tag=forked")
    refresh = subscribe()
    expect(refresh["Call-ID"] == first["Call-ID"] and refresh.cseq > first.cseq
           and param(refresh["To"], "tag") == "ua", refresh)
    expect(f"<{refresh.uri}>" == gateway.contact, refresh)

    gateway.answer(refresh, 481)
    second = subscribe()
    expect(second["Call-ID"] != first["Call-ID"] and not param(second["To"], "tag"), second)
    gateway.answer(second, 200, {"Expires": 600})
    notify(second, "terminated;reason=probation;retry-after=1")
    notify(second, "active", 481)
    third = subscribe()
    gateway.answer(third, 200, {"Expires": 600})
    notify(third, "active;expires=600")
    client.leave()
    last = subscribe()
    expect((last["Call-ID"], last["Expires"]) == (third["Call-ID"], "0"), last)
    gateway.answer(last)
    notify(last, "terminated;reason=timeout")
    server().ctl("gateway", "remove", "cucm", "--yes")


if __name__ == "__main__":
    sys.exit(cases.main(close))
