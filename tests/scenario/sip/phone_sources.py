#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Line state from gateways and PBXs: dialogs by ID, shared lines, foreign addresses, back-end
subscriptions with digest, and sources that die."""

import contextlib
import functools
import hashlib
import pathlib
import re
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from server import DOMAIN, Cluster, Server
from sip.agent import Agent, param
from sip.agent import pidf as client_pidf
from sip.phone_peer import LIMIT_S, PhonePeer, pidf
from sip.sip_site import add_gateway, records, sip_users
from telephony.provisioning import Telephony, ctl_json, findings
from wire import signed_in

DIALOG = {"Event": "dialog", "Content-Type": "application/dialog-info+xml"}
started = contextlib.ExitStack()


def start(server):
    started.enter_context(contextlib.closing(server)).start()
    server.ctl("setting", "set", "sip.phone_source_timeout", "3s")
    return server


@functools.cache
def node():
    return start(Server())


def gateway():
    peer = started.enter_context(PhonePeer())
    node().ctl("acl", "add", peer.address)
    add_gateway(node(), peer.address)
    return peer


def document(kind="full", **states):
    dialogs = "".join(
        f'<dialog id="{name}" direction="recipient"><state>{state}</state></dialog>'
        for name, state in states.items()
    )
    namespace = "urn:ietf:params:xml:ns:dialog-info"
    return f'<dialog-info xmlns="{namespace}" version="1" state="{kind}">{dialogs}</dialog-info>'


def publish(peer, target, body, etag="", expires=600, to=None):
    headers = DIALOG | {"SIP-If-Match": etag, "Expires": expires}
    answer = peer.ask(to or node(), "PUBLISH", target, body, headers)
    expect(answer.status == 200, answer)
    return answer["SIP-ETag"]


def shows(user, *states):
    """Waits until a busy lamp of the user would show dialogs in these states."""
    with Agent(node(), user) as agent:
        agent.subscribe(user, "dialog").until(
            lambda notify: sorted(re.findall(r"<state>(?!terminated)(\w+)", notify.body))
            == sorted(states)
        )


def wait_status(name, status, words="", asked=None):
    def is_there():
        found = ctl_json(asked or node(), "gateway", "show", name)
        return found.get("status") == status and words in found.get("lastError", "")

    wait_for(f"gateway that is {status}", is_there, LIMIT_S)


@case
def dialogs_are_kept_by_id():
    peer, (user,) = gateway(), sip_users(node(), "a")
    etag = publish(peer, user, document(x="confirmed", y="early"))
    shows(user, "confirmed", "early")
    publish(peer, user, document("partial", y="terminated"), etag)
    shows(user, "confirmed")
    publish(peer, user, "", publish(peer, user, document(x="terminated"), expires=11), 0)
    shows(user)
    publish(peer, user, document(z="confirmed"))
    shows(user, "confirmed")
    publish(peer, user, document(z="terminated"), expires=0)
    shows(user)


@case
def equal_tuple_ids_do_not_hide_each_other():
    peer, (user,) = gateway(), sip_users(node(), "a")
    for body in (pidf("open", "e:on-the-phone"), pidf()):
        expect(peer.ask(node(), "PUBLISH", user, body).status == 200)
    shows(user, "confirmed")


@case
def numbers_name_users():
    peer, users = gateway(), sip_users(node(), "a", "b")
    node().ctl("line", "add", 4711, "--user", users[0], "--user", users[1])
    etag = publish(peer, "4711", document(x="confirmed"))
    for user in users:
        shows(user, "confirmed")
    publish(peer, "4711", "", etag, 0)
    for user in users:
        shows(user)
    node().ctl("user", "update", users[0], "--telephone-number", "+1 408 555 0142")
    for number in ("+14085550142", "+1-408-555-0142"):
        wait_for(number, lambda n=number: peer.ask(node(), "PUBLISH", n, pidf()).status == 200, 5)


def add_partitioned_lines(server, number, users):
    for user in users:
        options = ("--number", number, "--partition", user, "--device", f"CSF{user}")
        server.ctl("line", "add", f"{number}@{user}", "--user", user, *options)


def expect_ambiguous(peer, server, number):
    answer = peer.ask(server, "PUBLISH", number, document(x="confirmed"), DIALOG)
    expect(answer.status == 404, answer)


@case
def a_number_in_two_partitions_names_no_user():
    peer, users = gateway(), sip_users(node(), "a", "b")
    add_partitioned_lines(node(), "4720", users)
    node().ctl("user", "update", users[0], "--telephone-number", "4720")
    expect_ambiguous(peer, node(), "4720")
    publish(peer, f"CSF{users[1]}", document(x="early"))
    shows(users[1], "early")
    shows(users[0])
    node().ctl("line", "update", f"4720@{users[1]}", "--user", users[0])
    publish(peer, "4720", document(y="confirmed"))
    shows(users[0], "confirmed")
    for user, other in (users, users[::-1]):  # the same users in another order
        node().ctl("line", "update", f"4720@{user}", "--user", user, "--user", other)
    node().ctl("line", "add", "4720@unused", "--number", 4720, "--partition", "unused")
    publish(peer, "4720", document(z="early"))


@case
def a_number_in_two_partitions_names_no_line_of_a_telephony_cluster():
    remote, users = start(Telephony(pki=node().pki)), ("erin", "frank")
    for user in users:
        remote.ctl("user", "add", "--entry", user, "--publish-phone-presence")
    remote.ctl("line", "add", "4721@a", "--number", 4721, "--partition", "a")  # without users
    add_partitioned_lines(remote, "4721", users[1:])
    with PhonePeer() as pbx:
        remote.ctl("acl", "add", pbx.address)
        publish(pbx, "CSFfrank", document(), to=remote)
        etag = publish(pbx, "4721", document(x="confirmed"), to=remote)
        expect(ctl_json(remote, "line", "show", "4721@frank")["state"] == "busy")
        add_partitioned_lines(remote, "4721", users[:1])
        etag = publish(pbx, "4721", document(x="terminated"), etag, to=remote)
        headers = DIALOG | {"SIP-If-Match": etag}
        expect(pbx.ask(remote, "PUBLISH", "4721", document(y="early"), headers).status == 404)
        expect(ctl_json(remote, "line", "show", "4721@frank")["state"] == "idle")
        expect_ambiguous(pbx, remote, "4721")
    expect("several partitions" in remote.ctl("line", "state", 4721, "busy", may_fail=True).stderr)


@case
def a_number_in_two_partitions_is_not_subscribed_to():
    peer = started.enter_context(PhonePeer())
    *users, without_line = sip_users(node(), "a", "b", "c")
    add_partitioned_lines(node(), "4722", users)
    node().ctl("user", "update", without_line, "--telephone-number", "4722")
    node().ctl("line", "add", 4723, "--user", users[0])
    node().ctl("acl", "add", peer.address)
    options = ("--transport=udp", "--subscribe-by=number", "--event=dialog", "--mirror-dnd=false")
    node().ctl("gateway", "add", "partitions", "--address", peer.address, *options)
    wires = [signed_in(node(), user) for user in (without_line, users[0])]
    peer.notify(peer.wait("SUBSCRIBE", "4723"), document(x="confirmed"), DIALOG)
    shows(users[0], "confirmed")
    expect(all(request.user != "4722" for request in peer.requests), peer.requests)
    for wire in wires:
        wire.leave()
    node().ctl("gateway", "remove", "partitions", "--yes")


@case
def foreign_addresses_stay_foreign():
    (user,) = sip_users(node(), "a")
    with Agent(node(), "pbx@pbx.example", password="") as agent:
        node().ctl("acl", "add", agent.address)
        add_gateway(node(), agent.address)
        agent.publish(pidf(), user=f"{user}@partner.example", status=404)
        agent.publish(pidf(), user=f"{user}@198.51.100.7", status=404)
        expect(not records(node(), "publications", user))
        for address in (agent.address, node().address):
            agent.publish(pidf(), user=f"{user}@{address}")
        node().ctl("gateway", "update", f"gw-{agent.address}", "--other-address", "198.51.100.7")
        agent.publish(pidf(), user=f"{user}@198.51.100.7")
        node().ctl("gateway", "update", f"gw-{agent.address}", "--domain", "pbx.example")
        agent.publish(pidf(), user=f"{user}@pbx.example")
        name = ctl_json(node(), "node", "list")["nodes"][0]["name"]
        agent.publish(pidf(), user=f"{user}@{name}.{DOMAIN}")


def challenge(peer, request):
    """Accepts the account "lamp" with the password "right"."""
    if request.method != "SUBSCRIBE":
        return peer.accept(request)

    def md5(*parts):
        return hashlib.md5(":".join(parts).encode()).hexdigest()

    given = functools.partial(param, request["Authorization"])
    if given("response") and given("response") == md5(
        md5("lamp", "pbx", "right"),
        *("n", given("nc"), given("cnonce"), "auth"),
        md5("SUBSCRIBE", given("uri")),
    ):
        return peer.accept(request)
    return 401, {"WWW-Authenticate": 'Digest realm="pbx", nonce="n", qop="auth,auth-int"'}


@case
def subscription_by_number_with_digest_and_an_outage():
    peer, (user,) = started.enter_context(PhonePeer()), sip_users(node(), "a")
    decide = peer.decide = functools.partial(challenge, peer)
    node().ctl("line", "add", 4712, "--user", user)
    node().ctl("acl", "add", peer.address)
    options = ("--transport=udp", "--subscribe-by=number", "--event=dialog", "--username=lamp")
    where = ("--address", peer.address, "--mirror-dnd=false")
    node().ctl("gateway", "add", "pbx", *where, *options, "--password-stdin", stdin="wrong")
    wire = signed_in(node(), user)
    wait_status("pbx", "Failing", "401")
    expect("phone.status" in findings(node(), "phone"))
    node().ctl("gateway", "update", "pbx", "--password-stdin", stdin="right")
    expect("right" not in node().ctl("gateway", "show", "pbx", "-o", "json").stdout)
    accepted = peer.wait("SUBSCRIBE", "4712", lambda request: request.answer[0] == 200)
    peer.notify(accepted, document(x="confirmed"), DIALOG)
    shows(user, "confirmed")
    peer.notify(accepted, document(x="terminated"), DIALOG)
    shows(user)
    wait_status("pbx", "Up")
    peer.decide = lambda request: None
    wait_status("pbx", "Down", "OPTIONS")
    count, peer.decide = len(peer.requests), decide
    peer.wait("SUBSCRIBE", None, start=count)
    wire.leave()
    node().ctl("gateway", "remove", "pbx", "--yes")


@case
def a_refreshed_call_ends_with_its_source():
    (user,) = sip_users(node(), "a")
    with PhonePeer() as pbx:
        node().ctl("acl", "add", pbx.address)
        publish(pbx, user, "", publish(pbx, user, document(x="confirmed"), expires=2))
        for _ in range(7):  # two probes a second, so beyond the first lifetime
            pbx.wait("OPTIONS", None, start=len(pbx.requests))
        shows(user, "confirmed")
    shows(user)


@case
def a_gateways_servers_die_one_by_one():
    first, second = sip_users(node(), "a", "b")
    with PhonePeer() as main, contextlib.ExitStack() as stack:
        other = stack.enter_context(PhonePeer())
        for peer in (main, other):
            node().ctl("acl", "add", peer.address)
        add_gateway(node(), main.address)
        node().ctl("gateway", "update", f"gw-{main.address}", "--other-address", other.address)
        publish(main, first, document(x="confirmed"))
        answer = other.ask(node(), "PUBLISH", second, pidf("closed", "e:busy"), {"Expires": 600})
        expect(answer.status == 200, answer)
        (listed,) = records(node(), "publications", second)
        expect(listed["state"] == "on-the-phone", listed)
        other.wait("OPTIONS", None)
        other.decide = lambda request: None
        shows(second)
        shows(first, "confirmed")


@case
def a_restart_ends_calls_before_the_timeout():
    (user,) = sip_users(node(), "a")
    node().ctl("setting", "set", "sip.phone_source_timeout", "10m")
    try:
        with PhonePeer() as pbx:
            node().ctl("acl", "add", pbx.address)
            publish(pbx, user, document(x="confirmed"))
            pbx.wait("OPTIONS", None)
            shows(user, "confirmed")
        shows(user)
    finally:
        node().ctl("setting", "set", "sip.phone_source_timeout", "3s")


@case
def idle_lines_displace_neither_a_call_nor_a_client():
    peer, (user,) = gateway(), sip_users(node(), "a")
    for body in (pidf("closed", "e:busy"), *[pidf()] * 19):
        expect(peer.ask(node(), "PUBLISH", user, body, {"Expires": 600}).status == 200)
    shows(user, "confirmed")
    with Agent(node(), user) as agent:
        agent.publish(client_pidf(user))


@case
def a_logged_out_users_calls_are_followed_for_a_lamp():
    watched, listed = sip_users(node(), "a", "b")
    with PhonePeer() as peer:
        node().ctl("acl", "add", peer.address)
        where = ("--address", peer.address, "--transport=udp", "--mirror-dnd=false")
        node().ctl("gateway", "add", "lamps", *where, "--event=dialog")
        with Agent(node(), watched) as agent:
            lamp = agent.subscribe(watched, "dialog")
            peer.notify(peer.wait("SUBSCRIBE", watched), document(x="confirmed"), DIALOG)
            lamp.until(lambda notify: "confirmed" in notify.body)
        expect(not any(request.user == listed for request in peer.requests))
        node().ctl("setting", "set", "presence.show_offline_phones", "true")
        peer.notify(peer.wait("SUBSCRIBE", listed), document(), DIALOG)
        count = len(peer.requests)
        node().ctl("setting", "set", "presence.show_offline_phones", "false")
        wait_for(
            "the end of a subscription",
            lambda: any(r["Expires"] == "0" and listed in r["To"] for r in peer.requests[count:]),
            LIMIT_S,
        )
        node().ctl("gateway", "remove", "lamps", "--yes")


@case
def calls_cross_the_trunk_and_end_with_their_source():
    remote, (user, other) = start(Telephony(pki=node().pki)), sip_users(node(), "a", "b")
    remote.ctl("user", "add", "--entry", user, "--publish-phone-presence")
    remote.ctl("line", "add", 1001, "--user", user)
    node().ctl("acl", "add", remote.address)
    add_gateway(node(), remote.address)
    remote.ctl("trunk", "add", "up", "--destination", node().address, "--publish",
               "--transport=tcp")
    with PhonePeer() as pbx:
        remote.ctl("acl", "add", pbx.address)
        node().ctl("acl", "add", pbx.address)
        etag = publish(pbx, "1001", document(x="confirmed", y="early"), to=remote)
        shows(user, "confirmed", "early")
        with Agent(remote, "phone@pbx.example", password="") as phone:
            remote.ctl("acl", "add", phone.address)
            body = phone.subscribe(user).next().body
            expect("on-the-phone" in body and "dialog-info" not in body, body)
            asked = phone.subscribe(user, headers={"Presenced-Scope": "user"}).next().body
            expect("on-the-phone" in asked and "dialog-info" not in asked, asked)
            watched = phone.subscribe(user)
            remote.ctl("acl", "remove", phone.address, "--yes")
            watched.until(lambda notify: "deactivated" in notify["Subscription-State"])
        publish(pbx, "1001", document("partial", y="confirmed"), etag, to=remote)
        shows(user, "confirmed", "confirmed")
        publish(pbx, "1001", document(y="terminated"), to=remote)
        shows(user, "confirmed")
        publish(pbx, other, document(x="confirmed"))
        shows(other, "confirmed")
        for prober in (remote, node()):
            pbx.wait("OPTIONS", None, lambda request, p=prober: request.source[0] == p.address)
    shows(user)
    shows(other)
    remote.ctl("line", "state", 1001, "busy")
    shows(user, "confirmed")
    remote.kill()
    shows(user)


@case
def publications_end_with_the_trust_in_their_source():
    remote, (user, other) = start(Telephony(pki=node().pki)), sip_users(node(), "a", "b")
    remote.ctl("line", "add", 1002)
    removed, kept = gateway(), gateway()
    publish(removed, user, document(x="confirmed"))
    publish(removed, user, document(y="terminated"))
    publish(kept, other, document(x="confirmed"))
    expect(len(records(node(), "publications", user)) == 2, records(node(), "publications", user))
    node().ctl("acl", "remove", removed.address, "--yes")
    wait_for("the end of the publications", lambda: not records(node(), "publications", user))
    shows(user)
    shows(other, "confirmed")

    def is_busy():
        return "busy" in remote.ctl("line", "show", 1002).stdout

    remote.ctl("acl", "add", kept.address)
    publish(kept, "1002", document(x="confirmed"), to=remote)
    wait_for("a busy line", is_busy)
    remote.ctl("acl", "remove", kept.address, "--yes")
    wait_for("an idle line", lambda: not is_busy())


@case
def a_follower_reports_its_failing_subscription():
    with contextlib.closing(Cluster(2)) as central, PhonePeer() as pbx:
        leader, wires = central.leader(), []
        pbx.decide = lambda request: (404 if request.source[0] == leader.address else 500, {})
        options = ("--address", pbx.address, "--transport=udp", "--mirror-dnd=false")
        leader.ctl("acl", "add", pbx.address)
        leader.ctl("gateway", "add", "pbx", *options)

        def follower_subscribes():
            (user,) = sip_users(leader, "a")
            wires.append(signed_in(leader, user))
            return pbx.wait("SUBSCRIBE", user).source[0] != leader.address

        wait_for("a user for whom the follower subscribes", follower_subscribes, LIMIT_S)
        wait_status("pbx", "Failing", "500", leader)


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
