#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The Presence Web Service on three nodes, driven by requests, curl and zeep."""

import contextlib
import pathlib
import subprocess
import sys
import uuid
from concurrent.futures import ThreadPoolExecutor
from xml.etree import ElementTree

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
import zeep
from cases import case, expect, wait_for
from failover.outage import close_together
from login import tokens
from lxml import etree
from server import DOMAIN, PASSWORD, Cluster
from sip import pws
from sip.pws import LIMIT_S, Endpoint, Session, contact_list
from sip.pws_soap import Soap
from sip.sip_site import metric
from telephony import epas
from telephony.provisioning import add_app_user, ctl_json, findings
from wire import CLIENT, signed_in

PIDF, RPID = "{urn:ietf:params:xml:ns:pidf}", "{urn:cisco:params:xml:ns:pidf:rpid}"
shared = []


def cluster():
    if not shared:
        shared.append(Cluster(3, extra="listeners:\n  pws_http:\n    enabled: true\n"))
        node = shared[0].nodes[0]
        for name in ("app", "other"):
            add_app_user(node, name, "presence-api")
        add_app_user(node, "axl", "axl")
        tokens.wait_for_keys(node)
        setting("pws.callback_networks", pws.CALLBACK_ADDRESS)
    return shared[0]


def setting(name, value):
    shared[0].nodes[0].insist("setting", "set", name, value)
    shared[0].wait_well()


def new_users(*roles):
    mark = uuid.uuid4().hex[:6]
    cluster().nodes[0].add_users(*(role + mark for role in roles))
    cluster().wait_well()
    return [role + mark for role in roles]


def logged_in(*roles):
    """A new application session, and a session of a new user for each role."""
    names = new_users(*roles)
    app = pws.application(cluster().nodes[0], "app")
    return [app, *map(app.login, names)]


def address(session):
    return f"{session.name}@{DOMAIN}"


def sees(watcher, contact, wanted):
    wait_for(wanted, lambda: watcher.poll(address(contact)) == wanted, LIMIT_S)


def rows(kind, *name, node=None):
    return ctl_json(node or cluster().nodes[0], "pws", kind, *name).get(kind, [])


def rich(activities, tuple_id, source="Presence Web Service", note=""):
    """Without namespaces, as applications send it."""
    return (
        f'<presence entity="sip:x"><person id="x"><activities>{activities}</activities>{note}'
        f'</person><tuple id="{tuple_id}"><source xmlns="urn:cisco:params:xml:ns:pidf:source">'
        f"{source}</source><servcaps><text>true</text></servcaps>"
        "<status><basic>open</basic></status></tuple></presence>"
    )


@case
def sessions_begin_and_end():
    app, alice, bob = logged_in("alice", "bob")
    node = alice.node = cluster().nodes[1]
    sees(bob, alice, "AVAILABLE")
    epas.call(node, alice.key, "get-system-config")
    expect(app.error("POST", f"/users/{alice.name}/sessions") == (409, 160))
    second = pws.application(node, "app").login(alice.name, "POST")
    expect(second.key == alice.key, "the application's sessions share the user's session")
    other = pws.application(node, "other").login(alice.name, "POST")
    again = app.login(alice.name)
    expect(alice.error("DELETE", "session") == (401, 101))
    again.ask("DELETE", "session")
    expect(epas.fault_of(epas.call, again.node, again.key, "get-system-config"))
    expect(other.poll(address(alice)) == "AVAILABLE", "the other application's session ended")
    node.ctl("pws", "logout", "other", alice.name)
    sees(bob, alice, "UNAVAILABLE")
    expect(node.ctl("pws", "logout", "other", alice.name, may_fail=True).returncode != 0)

    jabber = Session(node, bob.name, epas.try_login(node, bob.name, PASSWORD.format(bob.name))[0])
    expect(jabber.error("DELETE", "session") == (401, 101))
    watcher = pws.application(node, "other").login(alice.name)
    app.ask("DELETE", "session")
    expect(bob.error("DELETE", "session") == (401, 101))
    sees(watcher, bob, "UNAVAILABLE")
    node.ctl("pws", "logout", "other")
    expect(not rows("sessions", "other", node=node))


@case
def a_disabled_user_loses_the_session():
    app, alice = logged_in("alice")
    with Endpoint() as endpoint:
        alice.subscribe(app.register(endpoint.url), [address(alice)])
        app.node.ctl("user", "disable", alice.name)
        expect(alice.error("GET", f"presence/basic/contacts/{address(alice)}") == (401, 101))
        wait_for(
            "removal",
            lambda: not rows("sessions", alice.name) and not rows("subscriptions", alice.name),
            LIMIT_S,
        )
        app.ask("DELETE", "session")


@case
def presence_is_composed_and_overridden():
    app, alice, bob = logged_in("alice", "bob")
    bob.node = cluster().nodes[2]
    app.node.ctl("user", "link", alice.name, bob.name)
    client = signed_in(app.node, bob.name)
    client.send("<presence/>")
    for value, override, seen in (
        ("AWAY", "false", "AWAY"),
        ("DND", "true", "DND"),
        ("AVAILABLE", "false", "AVAILABLE"),
        ("BUSY", "true", "AWAY"),
        ("UNAVAILABLE", "true", "UNAVAILABLE"),
        ("DND", "true", "DND"),
        ("UNAVAILABLE", "true", "UNAVAILABLE"),
        ("VACATION", "false", "AWAY"),
    ):
        alice.set(value, override)
        sees(bob, alice, seen)
    client.until(lambda e: e.findtext(CLIENT + "show") == "dnd")
    client.send("<presence><show>dnd</show></presence>")
    sees(alice, bob, "DND")

    alice.ask("PUT", "presence/rich", rich("<busy/><meeting/>", "room", note="<note>a&lt;b</note>"))
    sees(bob, alice, "BUSY")
    document = ElementTree.fromstring(
        bob.ask("GET", f"presence/rich/contacts/{address(alice)}").text
    )
    expect(document.find(f"{RPID}person/{RPID}activities/{RPID}meeting") is not None)
    expect(document.findtext(f"{RPID}person/{RPID}note") == "a<b")
    expect({t.get("id") for t in document.iter(PIDF + "tuple")} == {"cisco-pws", "room"})
    alice.ask(
        "PUT", "presence/rich", rich("<available/>", "pws-override", "Human"), override="true"
    )
    sees(bob, alice, "AVAILABLE")
    alice.ask("PUT", "presence/rich", rich("<clear/>", "pws_override"), override="false")
    sees(bob, alice, "BUSY")
    alice.ask("PUT", "presence/rich", rich("<dnd/>", "pws-persistent"), override="true")
    alice.ask("DELETE", "session")
    sees(bob, alice, "UNAVAILABLE")
    sees(bob, app.login(alice.name), "DND")
    client.socket.close()


@case
def watchers_need_permission():
    app, alice, bob, carol = logged_in("alice", "bob", "carol")
    client = signed_in(app.node, carol.name)
    client.ask(f"<block xmlns='urn:xmpp:blocking'><item jid='{address(alice)}'/></block>", "set")
    client.socket.close()
    wanted = {
        address(bob): "AVAILABLE",
        address(carol): "UNAVAILABLE",
        f"nobody@{DOMAIN}": "UNKNOWN",
    }
    wait_for(
        "poll",
        lambda: (
            wanted
            == pws.statuses(alice.ask("POST", "presence/basic/contacts", contact_list(wanted)).text)
        ),
        LIMIT_S,
    )
    setting("roster.auto_accept", "false")
    with Endpoint() as endpoint:
        number = alice.subscribe(app.register(endpoint.url), [address(bob)])
        endpoint.follow(number, alice.fetch, {address(bob): "UNKNOWN"})
        client = signed_in(app.node, bob.name, has_presence=False)
        client.ask("<query xmlns='jabber:iq:roster'/>")
        client.send("<presence/>")
        client.until(lambda e: e.get("type") == "subscribe")
        client.send(f"<presence type='subscribed' to='{address(alice)}'/>")
        endpoint.follow(number, alice.fetch, {address(bob): "AVAILABLE"})
        client.socket.close()
        app.ask("DELETE", "session")
    setting("roster.auto_accept", "true")


@case
def subscriptions_report_changes_at_any_node():
    app, alice, bob, carol = logged_in("alice", "bob", "carol")
    with Endpoint() as endpoint:
        number = alice.subscribe(app.register(endpoint.url + "?tenant=7"), [address(bob)])
        call = endpoint.next()
        expect((call["tenant"], call["eventType"]) == ("7", "PRESENCE_NOTIFICATION"), call)
        expect(list(alice.fetch(number)) == [address(bob)])
        path = f"subscriptions/{number}"
        alice.ask(
            "PUT",
            path,
            f"<subscription>{contact_list([address(carol)])}</subscription>",
            expiry="0",
        )
        seen = endpoint.follow(number, alice.fetch, {address(carol): "AVAILABLE"})
        expect(list(seen) == [address(carol)], "an unchanged contact:", seen)
        for node, value in zip(cluster().nodes * 2, ("AWAY", "AVAILABLE") * 3, strict=True):
            bob.set(value)
            alice.node = node
            endpoint.follow(number, alice.fetch, {address(bob): value})
        alice.ask("PUT", path, expiry="7200")
        (row,) = rows("subscriptions", alice.name)
        expect(
            (row["node"], row["contacts"]) == (alice.node.name, 2) and row["expiresSeconds"] > 3600,
            row,
        )
        expect(address(alice) in app.node.ctl("pws", "subscriptions").stdout)
        for contact in (bob, carol):
            alice.ask(
                "DELETE", path, f"<subscription>{contact_list([address(contact)])}</subscription>"
            )
        expect(alice.error("DELETE", path) == (400, 133))

        def register(node):
            return Session(node, "app", app.key).register(endpoint.url)

        with ThreadPoolExecutor(6) as pool:
            numbers = list(pool.map(register, cluster().nodes * 4))
        expect(len(set(numbers)) == 12, "an ID was given out twice:", numbers)
        app.ask("DELETE", "session")
        expect(not rows("endpoints", "app"))


@case
def errors_have_their_codes():
    app, alice, bob = logged_in("alice", "bob")
    other, nobody = pws.application(app.node, "other"), Session(app.node, "app")
    one = contact_list([address(bob)])
    with Endpoint() as endpoint:
        own = app.register(endpoint.url)
        number = alice.subscribe(own, [address(bob)])
        many = contact_list(f"u{n}@{DOMAIN}" for n in range(5000))
        for wanted, session, *request in (
            ((401, 100), nobody, "DELETE", "session"),
            ((401, 101), Session(app.node, "app", "x"), "DELETE", "session"),
            ((401, 101), alice, "DELETE", f"/users/{bob.name}/session"),
            ((400, 102), alice, "PUT", "presence/basic", "<presence>"),
            ((404, 113), app, "PUT", "/users/nobody/session"),
            ((400, 114), nobody, "POST", "sessions", "<session><password>x</password></session>"),
            (
                (400, 114),
                nobody,
                "POST",
                "/users/axl/sessions",
                f"<session><password>{PASSWORD.format('axl')}</password></session>",
            ),
            (
                (400, 123),
                app,
                "PUT",
                f"/endpoints/{own}",
                f"<endpoint><url>{endpoint.url}2</url></endpoint>",
            ),
            (
                (201, None),
                app,
                "PUT",
                f"/endpoints/{own}",
                f"<endpoint><url>{endpoint.url}</url></endpoint>",
            ),
            ((400, 124), alice, "GET", "presence/basic/contacts/a@b@c"),
            ((400, 132), app, "DELETE", "/endpoints/999"),
            ((400, 132), alice, "POST", "subscriptions", pws.subscription(999, one)),
            ((400, 135), alice, "PUT", f"subscriptions/{number}", pws.subscription(own, many)),
            ((400, 136), other, "DELETE", f"/endpoints/{own}"),
            ((400, 137), bob, "GET", f"presence/basic/subscriptions/{number}"),
            ((400, 140), app, "PUT", "presence/basic", "<presence>AWAY</presence>"),
            ((400, 141), alice, "DELETE", f"/endpoints/{own}"),
            (
                (400, 144),
                alice,
                "DELETE",
                f"subscriptions/{number}",
                pws.subscription(own, contact_list([address(alice)])),
            ),
        ):
            expect(
                session.error(*request) == wanted, wanted, request[:2], session.send(*request).text
            )
        setting("pws.contacts_max", "1")
        expect(alice.error("POST", "subscriptions", pws.subscription(own, one)) == (503, 211))
        setting("pws.contacts_max", "--default")
        app.ask("DELETE", f"/endpoints/{own}")
        expect(alice.error("DELETE", f"subscriptions/{number}") == (400, 133))
    setting("pws.request_rate", "1")
    wait_for("throttling", lambda: other.error("DELETE", "/endpoints/999") == (503, 212), LIMIT_S)
    setting("pws.request_rate", "--default")


@case
def callbacks_stay_in_allowed_networks():
    app, alice = logged_in("alice")
    node = app.node

    def failure(number, text):
        wait_for(
            text,
            lambda: any(
                text in row.get("error", "") for row in rows("endpoints") if row["id"] == number
            ),
            LIMIT_S,
        )

    with Endpoint("127.0.0.1") as outside, Endpoint(pki=node.pki) as secure:
        body = f"<endpoint><url>{outside.url}</url></endpoint>"
        expect(app.error("POST", "/endpoints", body) == (400, 130))
        # Only resolution shows where this host is, as with a DNS name.
        number = app.register(outside.url.replace("127.0.0.1", "127.1"))
        alice.subscribe(number, [address(alice)])
        failure(number, "outside the allowed networks")
        expect(outside.calls.empty())
        expect({"pws.endpoint", "pws.plain_http"} <= findings(node, "pws").keys())
        app.ask("DELETE", f"/endpoints/{number}")

        number = app.register(secure.url)
        alice.subscribe(number, [address(alice)])
        failure(number, "certificate")
        setting("pws.callback_ca_file", node.pki / "ca.pem")
        secure.next()
        wait_for("recovery", lambda: "pws.endpoint" not in findings(node, "pws"), LIMIT_S)
        setting("pws.callback_networks", "--default")
        expect("pws.callback_networks is empty" in app.send("POST", "/endpoints", body).text)
        expect("pws.networks" in findings(node, "pws"))
        setting("pws.callback_networks", pws.CALLBACK_ADDRESS)
        app.ask("DELETE", "session")


@case
def a_dead_endpoint_delays_no_other():
    app, alice, bob = logged_in("alice", "bob")
    with Endpoint() as dead, Endpoint() as alive:
        dead.may_answer.clear()
        dead.status = 503
        number = app.register(dead.url)
        waiting = {alice.subscribe(number, [address(bob)]) for _ in range(20)}
        dead.next()
        number = alice.subscribe(app.register(alive.url), [address(bob)])
        bob.set("AWAY")
        alive.follow(number, alice.fetch, {address(bob): "AWAY"})
        expect(dead.calls.qsize() < 19, "it waited for the dead endpoint's queue")
        dead.status = 200
        dead.may_answer.set()
        while waiting:  # also those whose first callback failed
            call = dead.next()
            waiting.discard(int(call["id"]) if call["status"] == 200 else None)
        alive.status = 404  # a refused callback is repeated too
        bob.set("AVAILABLE")
        alive.next()
        alive.status = 200
        alive.follow(number, alice.fetch, {address(bob): "AVAILABLE"})
        expect(metric(app.node, 'pws_callbacks_total{result="failed"}') > 0)
        app.ask("DELETE", "session")


def curl(node, key, method, path, body=""):
    return subprocess.run(
        [
            "curl",
            "-q",
            "-sS",
            "--fail-with-body",
            "--noproxy",
            "*",
            "--max-time",
            str(LIMIT_S),
            "--cacert",
            node.pki / "ca.pem",
            "-X",
            method,
            "-H",
            f"Presence-Session-Key: {key}",
            "-H",
            "Transfer-Encoding: chunked",
            "-d",
            body,
            "-w",
            "%header{location}",
            pws.base_url(node) + path,
        ],
        check=True,
        capture_output=True,
        text=True,
    ).stdout


@case
def zeep_with_ciscos_layout():
    (alice,) = new_users("alice")
    contacts = {"contact": [{"contactURI": f"{alice}@{DOMAIN}"}]}
    basic, hour = {"presenceType": "BASIC_PRESENCE"}, {"expiration": 3600}
    with contextlib.ExitStack() as stack:
        url, soap = stack.enter_context(Endpoint()).url, Soap(cluster().nodes[0], "soap11")
        success = soap.service.login(username="app", password=PASSWORD.format("app")).success
        expect(success.backupServer in [node.address for node in cluster().nodes[1:]], success)
        app = success["session-key"]
        key = soap.service.login(username=alice, **{"app-session-id": app}).success["session-key"]
        info = {"basicPresence": "AWAY", "override": False}
        statuses = [soap(key, "setPresence", presenceInfo=info, **basic, **hour)]
        endpoint = {"endPointID": soap(app, "registerEndPoint", url=url, endPointID=0, **hour)}
        new = {"subscriptionType": "PRESENCE_NOTIFICATION", "subscriptionID": 0}
        made = {"subscriptionID": soap(key, "subscribe", contactsList=contacts, **new, **endpoint)}
        for answer in (
            soap(key, "getPolledPresence", contactsList=contacts, **basic),
            soap(key, "getSubscribedPresence", **made, **basic),
        ):
            expect(answer.basicPresenceList.contact[0].presenceStatus == "AWAY", answer)
        expect(soap(key, "getSubscribedPresence", **made, **basic).basicPresenceList is None)
        statuses += [
            soap(key, "unsubscribe", unsubscribeRequest={**made, "unsubscribeAll": True}),
            soap(app, "unregisterEndPoint", **endpoint),
            soap(app, "logout"),
        ]
        expect(statuses == ["SUCCESS"] * 4, statuses)


@case
def zeep_and_curl_across_a_node_kill():
    first, second, third = cluster().nodes
    alice, bob = new_users("alice", "bob")
    contact = f"{bob}@{DOMAIN}"
    contacts = {"contact": [{"contactURI": contact}]}
    with Endpoint() as soap_endpoint, Endpoint() as rest_endpoint:
        soap = Soap(first, "soap11")
        app = soap.login("app", password=PASSWORD.format("app"))
        key = soap.login(alice, **{"app-session-id": app})
        endpoint = soap(
            app, "registerEndPoint", url=soap_endpoint.url, expiration=3600, endPointID=0
        )
        number = soap(
            key,
            "subscribe",
            contactsList=contacts,
            expiration=3600,
            endPointID=endpoint,
            subscriptionType="PRESENCE_NOTIFICATION",
            subscriptionID=0,
        )
        soap_endpoint.follow(number, soap.fetcher(key), {contact: "UNAVAILABLE"})

        login = curl(
            first,
            "",
            "POST",
            "/users/other/sessions",
            f"<session><password>{PASSWORD.format('other')}</password></session>",
        )
        expect(
            ElementTree.fromstring(login).findtext("backupServer")
            in (second.address, third.address)
        )
        rest_app = pws.key_of(login)
        rest_key = pws.key_of(curl(first, rest_app, "POST", f"/users/{bob}/sessions"))
        location = curl(
            first,
            rest_app,
            "POST",
            "/endpoints",
            f"<endpoint><url>{rest_endpoint.url}</url></endpoint>",
        )
        expect(location.startswith(pws.base_url(first) + "/endpoints/"), location)
        rest_number = int(
            curl(
                first,
                rest_key,
                "POST",
                f"/users/{bob}/subscriptions",
                pws.subscription(location.rpartition("/")[2], contact_list([contact])),
            ).rpartition("/")[2]
        )

        def rest_fetcher(node):
            return lambda n: pws.statuses(
                curl(node, rest_key, "GET", f"/users/{bob}/presence/basic/subscriptions/{n}")
            )

        rest_endpoint.follow(rest_number, rest_fetcher(first), {contact: "AVAILABLE"})
        soap_endpoint.follow(number, soap.fetcher(key), {contact: "AVAILABLE"})

        first.kill()
        curl(third, rest_key, "PUT", f"/users/{bob}/presence/basic", "<presence>AWAY</presence>")
        soap = Soap(second, "soap12", f"http://{second.address}:8082/presence-service")
        soap_endpoint.follow(number, soap.fetcher(key), {contact: "AWAY"})
        rest_endpoint.follow(rest_number, rest_fetcher(third), {contact: "AWAY"})

        soap(
            rest_key,
            "setPresence",
            presenceType="RICH_PRESENCE",
            expiration=3600,
            presenceInfo={
                "richPresence": {"_value_1": [etree.fromstring(rich("<dnd/>", "pws-override"))]},
                "override": True,
            },
        )
        soap_endpoint.follow(number, soap.fetcher(key), {contact: "DND"})
        (document,) = soap(
            key, "getPolledPresence", contactsList=contacts, presenceType="RICH_PRESENCE"
        ).richPresenceList._value_1
        expect(document.find(f".//{RPID}dnd") is not None, etree.tostring(document))
        everything = {"subscriptionID": number, "unsubscribeAll": True}
        soap(key, "unsubscribe", unsubscribeRequest=everything)
        soap(app, "unregisterEndPoint", endPointID=endpoint)
        try:
            soap(key, "setPresence", presenceInfo={"basicPresence": "DND", "override": False})
            expect(False, "DND without override was accepted")
        except zeep.exceptions.Fault as fault:
            expect(fault.detail.findtext(f".//{pws.NS}code") == "122")
        cluster().leader()
        soap(app, "logout")

        first.spawn()  # a restarted node learns the state from the others
        first.wait_clients()
        wait_for(
            "service",
            lambda: (
                Session(first, bob, rest_key)
                .send("GET", f"presence/basic/subscriptions/{rest_number}")
                .ok
            ),
            LIMIT_S,
        )
        curl(
            third, rest_key, "PUT", f"/users/{bob}/presence/basic", "<presence>AVAILABLE</presence>"
        )
        rest_endpoint.follow(rest_number, rest_fetcher(first), {contact: "AVAILABLE"})


@case
def presence_works_without_a_quorum():
    app, alice, bob = logged_in("alice", "bob")
    with Endpoint() as endpoint:
        number = alice.subscribe(app.register(endpoint.url), [address(bob)])
        endpoint.follow(number, alice.fetch, {address(bob): "AVAILABLE"})
        for node in cluster().nodes[:2]:
            node.kill()
        alice.node = bob.node = app.node = cluster().nodes[2]
        bob.set("AWAY")
        endpoint.follow(number, alice.fetch, {address(bob): "AWAY"})
        expect(bob.error("DELETE", "session") == (500, 205))
        endpoint.follow(number, alice.fetch, {address(bob): "UNAVAILABLE"})
        app.login(bob.name, "POST")
        endpoint.follow(number, alice.fetch, {address(bob): "AVAILABLE"})


if __name__ == "__main__":
    sys.exit(cases.main(lambda: close_together(shared)))
