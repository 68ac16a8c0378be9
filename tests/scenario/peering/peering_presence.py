#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A colleague at a peer cluster: busy lamps, the Presence Web Service, rooms and invisibility."""

import contextlib
import functools
import pathlib
import sys
from xml.etree import ElementTree

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
import occupant
from cases import case, expect, wait_for
from peering.peers import peer, subscribe, wait_drained, wait_state
from server import DOMAIN, Server
from sip import pws
from sip.agent import DIALOG, Agent, call
from sip.occupations import CALL, Occupations, online, set_invisible
from sip.phone_peer import PhonePeer
from sip.remote_watchers import shows, web_user
from sip.sip_site import setting, sip_users, trunk

PLAIN, BUSY = (None, None, None), ("dnd", CALL, None)
stack = contextlib.ExitStack()


@functools.cache
def pair():
    east = stack.enter_context(contextlib.closing(Server(name="east"))).start()
    west = Server(name="west", pki=east.pki, settings={"roster.auto_accept": "false"})
    stack.enter_context(contextlib.closing(west)).start()
    east.ctl("setting", "set", "pws.callback_networks", pws.CALLBACK_ADDRESS)
    peer(east, west)
    return east, west


def colleagues():
    """The two nodes, a new user of each, and the address of the second user."""
    east, west = pair()
    (erin,), (grace,) = sip_users(east, "erin"), sip_users(west, "grace")
    wait_drained(east)
    wait_drained(west)
    return east, west, erin, grace, f"{grace}@{DOMAIN}"


@case
def lamps_follow_the_policy_of_the_home():
    east, west, erin, grace, _ = colleagues()
    west.ctl("line", "add", "4712", "--user", grace)
    wait_drained(west)
    with Agent(east, erin) as phone, trunk(west, grace) as pbx:
        phone.subscribe("4713", "dialog", status=404)
        with trunk(east, "1000@pbx.test", is_gateway=True) as gateway:
            gateway.subscribe(grace, "dialog", status=302)
            answer = gateway.publish(call(grace, "early"), user=grace, headers=DIALOG, status=404)
            expect("west" in answer["Warning"], answer)
        lamps = [phone.subscribe(name, "dialog") for name in (grace, "4712")]
        etag = pbx.publish(call(grace, "early"), headers=DIALOG)["SIP-ETag"]
        expect(all(lamp.next().state == "pending" for lamp in lamps))
        with (
            setting(east, "sip.blf_pickup", "true"),
            setting(west, "sip.blf_watchers", "everyone"),
        ):
            for lamp in lamps:
                expect("caller" not in lamp.until(shows(">early<")).body, lamp.last)
            expect(phone.subscribe(grace).next().state == "pending")
            with setting(west, "sip.blf_pickup", "true"):
                pbx.publish(call(grace, "confirmed"), etag, headers=DIALOG)
                lamps[1].until(shows(">confirmed<", "caller@pstn"))
        lamps[1].until(lambda notify: notify.state == "pending")


@case
def a_lamp_makes_the_home_follow_a_logged_out_user():
    east, west, erin, grace, _ = colleagues()
    with (
        PhonePeer() as pbx,
        Agent(east, erin) as phone,
        setting(west, "sip.blf_watchers", "everyone"),
    ):
        west.ctl("acl", "add", pbx.address)
        where = ("--address", pbx.address, "--transport=udp", "--mirror-dnd=false")
        west.ctl("gateway", "add", "lamps", *where, "--event=dialog")
        wait_for("a probe", lambda: "Up" in west.ctl("gateway", "list").stdout)
        lamp = phone.subscribe(grace, "dialog")
        pbx.notify(pbx.wait("SUBSCRIBE", grace), call(grace, "confirmed"), DIALOG)
        lamp.until(shows(">confirmed<"))
        west.ctl("gateway", "remove", "lamps", "--yes")


@case
def a_wallboard_needs_no_approval_if_both_clusters_accept():
    east, west, erin, grace, address = colleagues()
    web, desk = web_user(east, erin), online(west, grace, content="<show>away</show>")
    expect(web.poll(address) == "UNKNOWN")
    with setting(west, "roster.auto_accept", "true"), pws.Endpoint() as endpoint:
        wait_for("the state", lambda: web.poll(address) == "AWAY")
        app = pws.application(east, f"app-{erin}")
        number = web.subscribe(app.register(endpoint.url), [address])
        endpoint.follow(number, web.fetch, {address: "AWAY"})
        desk.wire.send("<presence/>")
        endpoint.follow(number, web.fetch, {address: "AVAILABLE"})
        expect(len(desk.wire.ask("<query xmlns='jabber:iq:roster'/>")[0]) == 0, "a new contact")
        set_invisible(desk.wire)
        endpoint.follow(number, web.fetch, {address: "UNAVAILABLE"})


@case
def a_team_of_the_home_admits_a_peers_user():
    east, west, erin, grace, _ = colleagues()
    west.ctl("user", "add", erin, "--im-enabled=false")
    west.ctl("team", "join", f"team-{erin}", erin, grace)
    with (
        Agent(east, erin) as phone,
        trunk(west, grace) as pbx,
        setting(west, "sip.blf_watchers", "team"),
    ):
        lamp = phone.subscribe(grace, "dialog")
        etag = pbx.publish(call(grace, "early"), headers=DIALOG)["SIP-ETag"]
        lamp.until(shows(">early<"))
        west.ctl("team", "leave", f"team-{erin}", erin)
        pbx.publish(call(grace, "confirmed"), etag, headers=DIALOG)
        lamp.until(lambda notify: notify.state == "terminated" or "confirmed" in notify.body)
        expect(lamp.last.state == "terminated" and "confirmed" not in lamp.last.body, lamp.last)


def follow_moves(is_contact):
    east, west, erin, grace, address = colleagues()
    if is_contact:
        with setting(east, "roster.auto_accept", "false"):
            subscribe(online(east, erin).wire, online(west, grace).wire)
    policy = "contacts" if is_contact else "everyone"
    desks = []
    with (
        setting(east, "sip.blf_watchers", policy),
        setting(west, "sip.blf_watchers", policy),
        setting(east, "roster.auto_accept", str(not is_contact).lower()),
        setting(west, "roster.auto_accept", str(not is_contact).lower()),
        pws.Endpoint() as endpoint,
        Agent(east, erin) as phone,
    ):
        web, app = web_user(east, erin), pws.application(east, f"app-{erin}")
        number = web.subscribe(app.register(endpoint.url), [address])
        lamp = phone.subscribe(grace, "dialog")
        expect(lamp.next().state == "active", lamp.last)
        for former, home, name, show, state in (
            (west, east, "east", "away", "early"),
            (east, west, "west", "dnd", "confirmed"),
        ):
            former.ctl("user", "move", grace, name)
            desks.append(online(home, grace, content=f"<show>{show}</show>"))
            endpoint.follow(number, web.fetch, {address: show.upper()})
            with trunk(home, grace) as pbx:
                pbx.publish(call(grace, state), headers=DIALOG)
                lamp.until(shows(f">{state}<"))


@case
def watchers_follow_a_colleague_who_moves():
    follow_moves(is_contact=False)


@case
def watchers_follow_a_contact_who_moves():
    follow_moves(is_contact=True)


@case
def a_call_shows_in_a_peers_room_unless_the_user_is_invisible():
    east, west, erin, grace, address = colleagues()
    owner, caller = online(east, erin), online(west, grace)
    with setting(east, "roster.auto_accept", "false"):
        subscribe(owner.wire, caller.wire)
    room = occupant.create(owner.wire, "Erin")
    wait_drained(east)
    occupant.enter(caller.wire, room, "Grace", status="<status>Q&amp;A</status>")
    with Occupations(west) as occupations, Agent(east, erin) as phone:
        occupations.call(grace)
        owner.sees(room, {"Erin": PLAIN, "Grace": BUSY})
        occupations.call(grace, False)
        owner.sees(room, {"Erin": PLAIN, "Grace": (None, "Q&A", None)})
        occupations.call(grace)
        caller.wire.send(f"<presence to='{room}/G'><show>xa</show></presence>")
        owner.sees(room, {"Erin": PLAIN, "G": BUSY})
        lamp = phone.subscribe(grace, "dialog")
        lamp.until(shows(">confirmed<"))
        set_invisible(caller.wire)
        owner.sees(room, {"Erin": PLAIN, "G": ("xa", None, None)})
        owner.sees(address, {})
        lamp.until(lambda notify: "confirmed" not in notify.body)


@case
def a_login_leads_home_and_an_outage_names_it():
    east, west, erin, grace, address = colleagues()
    web = web_user(east, erin)
    app, path = pws.application(east, f"app-{erin}"), f"/users/{grace}/session"
    answer = app.send("PUT", path)
    server = ElementTree.fromstring(answer.text).find("redirect").get("primaryServer")
    expect((answer.status_code, server) == (307, west.address), answer.text)
    expect(answer.headers["Location"] == pws.base_url(west) + path, answer.headers)
    expect(app.error("PUT", "/users/nobody/session") == (404, 113))
    login = (
        "<Envelope xmlns='http://schemas.xmlsoap.org/soap/envelope/'><Body><login>"
        f"<username>{grace}</username><app-session-id>{app.key}</app-session-id>"
        "</login></Body></Envelope>"
    )
    answer = ElementTree.fromstring(app.ask("POST", "/soap", login).text)
    expect(answer.find(f".//{pws.NS}redirect").get("primaryServer") == server)

    west.ctl("setting", "set", "sip.blf_watchers", "everyone")
    with Agent(east, erin) as phone, trunk(west, grace) as pbx:
        lamp = phone.subscribe(grace, "dialog")
        pbx.publish(call(grace, "confirmed"), headers=DIALOG)
        lamp.until(shows(">confirmed<"))
        with setting(east, "peering.outage_after", "3s"):
            west.kill()
            expect(lamp.until(shows(">terminated<")).state == "active")
            wait_state(east, "west", "down")
            for answer in (
                app.send("PUT", path),
                web.send("GET", f"presence/basic/contacts/{address}"),
            ):
                expect(answer.status_code == 503 and "west" in answer.text, answer.text)
            expect("west" in phone.subscribe(grace, "dialog", status=480).response["Warning"])
        west.start()
        pbx.publish(call(grace, "early"), headers=DIALOG)
        lamp.until(shows(">early<"), 60)
    west.ctl("setting", "set", "sip.blf_watchers", "--default")


if __name__ == "__main__":
    sys.exit(cases.main(stack.close))
