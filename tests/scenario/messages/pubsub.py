#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The publish-subscribe service (XEP-0060)."""

import pathlib
import sys
import uuid

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
import clusterwork
from cases import case, expect
from occupant import DATA, form
from people import bare, condition, fence, online, people, server, with_settings
from server import DOMAIN
from wire import CLIENT, show

SERVICE = f"pubsub.{DOMAIN}"
NS = "http://jabber.org/protocol/pubsub"
EVENT = f"{{{NS}#event}}"
DISCO = "http://jabber.org/protocol/disco"
DONE = "iq result"


def ask(wire, inner, kind="set", wanted=DONE, detail=None, ns=NS):
    answer = wire.ask(f"<pubsub xmlns='{ns}'>{inner}</pubsub>", kind, SERVICE)
    expect(condition(answer) == wanted, inner, "wanted", wanted, "got", show(answer))
    expect(
        not detail or answer.find(f".//{{{NS}#errors}}{detail}") is not None, detail, show(answer)
    )
    return answer


def manage(wire, inner, kind="set", wanted=DONE, detail=None):
    return ask(wire, inner, kind, wanted, detail, NS + "#owner")


def options(values):
    return form({f"pubsub#{name}": value for name, value in values.items()})


def create(wire, **values):
    node = uuid.uuid4().hex[:8]
    ask(wire, f"<create node='{node}'/><configure>{options(values)}</configure>")
    return node


def publish(wire, node, item, text="text", **expected):
    ask(
        wire,
        f"<publish node='{node}'><item id='{item}'><t xmlns='urn:t'>{text}</t></item></publish>",
        **expected,
    )


def user(wire):
    return wire.jid.partition("/")[0]


def subscribe(wire, node, jid=None, **expected):
    return ask(wire, f"<subscribe node='{node}' jid='{jid or user(wire)}'/>", **expected)


def affiliate(wire, node, jid, affiliation, **expected):
    manage(
        wire,
        f"<affiliations node='{node}'><affiliation jid='{jid}' affiliation='{affiliation}'/>"
        "</affiliations>",
        **expected,
    )


def items(wire, node):
    return [i.get("id") for i in ask(wire, f"<items node='{node}'/>", "get").iter(f"{{{NS}}}item")]


def entries(answer):
    return sorted(tuple(sorted(e.attrib.values())) for e in answer[0][0])


def describe(message):
    event = message.find(EVENT + "event")[0]
    inner = event[0] if len(event) else event
    return f"{inner.tag.rpartition('}')[2]} {inner.get('id', '')}".strip()


def events(wire):
    """The notifications of everything committed so far."""
    return [
        describe(e)
        for e in fence(wire, wire)
        if e.get("from") == SERVICE and e.tag == CLIENT + "message"
    ]


def disco(wire, what, node=None, to=SERVICE, inner=""):
    named = f" node='{node}'" if node else ""
    return wire.ask(f"<query xmlns='{DISCO}#{what}'{named}>{inner}</query>", to=to)


@case
def life_of_a_node():
    names = people("owner", "reader")
    owner, reader, second = online(names[0]), online(names[1]), online(names[1])
    node = ask(owner, "<create/>")[0][0].get("node")
    ask(reader, f"<create node='{node}'/>", wanted="conflict")
    publish(owner, node, "1")
    expect(subscribe(reader, node)[0][0].get("subscription") == "subscribed", "not subscribed")
    expect(events(reader) == ["item 1"], "no last item")
    publish(owner, node, "2", "a &lt; b")
    for wire in (reader, second):
        seen = wire.until(lambda e: e.get("from") == SERVICE)
        expect(seen.findtext(".//{urn:t}t") == "a < b", show(seen))
    expect(items(reader, node) == ["2", "1"] and events(owner) == [], "items")
    subscribe(reader, node, reader.jid)
    events(reader)
    ask(owner, f"<retract node='{node}'><item id='1'/></retract>")
    manage(owner, f"<purge node='{node}'/>")
    expect(events(reader) == events(second) == ["retract 1", "purge"], "once for each resource")
    ask(reader, f"<unsubscribe node='{node}' jid='{user(reader)}'/>")
    ask(
        reader,
        f"<unsubscribe node='{node}' jid='{user(reader)}'/>",
        wanted="unexpected-request",
        detail="not-subscribed",
    )
    manage(owner, f"<delete node='{node}'/>")
    expect(events(reader) == ["delete"] and events(second) == [], "only the full JID is subscribed")
    publish(owner, node, "3", wanted="item-not-found")
    subscribe(reader, node, wanted="item-not-found")


@case
def privileges():
    owner, other = (online(n) for n in people("owner", "other"))
    node = create(owner, access_model="whitelist", send_last_published_item="never")
    publish(owner, node, "owners")
    for affiliation, reads, publishes, replaces in (
        ("none", "not-allowed", "forbidden", "forbidden"),
        ("outcast", "forbidden", "forbidden", "forbidden"),
        ("publish-only", "forbidden", DONE, "forbidden"),
        ("member", DONE, "forbidden", "forbidden"),
        ("publisher", DONE, DONE, DONE),
    ):
        affiliate(owner, node, user(other), affiliation)
        ask(other, f"<items node='{node}'/>", "get", reads)
        subscribe(other, node, wanted=reads)
        publish(other, node, affiliation, wanted=publishes)
        publish(other, node, "owners", wanted=replaces)
        ask(other, f"<retract node='{node}'><item id='owners'/></retract>", wanted=replaces)
        affiliate(other, node, user(other), "owner", wanted="forbidden")
        for request, kind in (
            ("delete", "set"),
            ("purge", "set"),
            ("configure", "get"),
            ("affiliations", "get"),
            ("subscriptions", "get"),
        ):
            manage(other, f"<{request} node='{node}'/>", kind, "forbidden")
    expect(
        entries(ask(other, "<affiliations/>", "get")) == [tuple(sorted((node, "publisher")))],
        "own list",
    )
    expect(len(entries(ask(other, "<subscriptions/>", "get"))) == 1, "own subscriptions")
    expect(
        len(entries(manage(owner, f"<affiliations node='{node}'/>", "get"))) == 2, "owner's list"
    )
    affiliate(owner, node, user(owner), "none", wanted="not-acceptable")
    affiliate(owner, node, user(other), "none")
    events(other)
    publish(owner, node, "later")
    expect(events(other) == [], "a subscription outlived its access")
    subscribe(other, node, user(owner), wanted="bad-request", detail="invalid-jid")
    ask(other, f"<unsubscribe node='{node}' jid='{user(owner)}'/>", wanted="forbidden")


@case
def configuration():
    owner, other = (online(n) for n in people("owner", "other"))
    node = create(owner, publish_model="subscribers", max_items=2)
    publish(other, node, "0", wanted="forbidden")
    manage(
        owner,
        f"<subscriptions node='{node}'><subscription jid='{user(other)}' "
        "subscription='subscribed'/></subscriptions>",
    )
    for number in "123":
        publish(other, node, number)
    expect(items(other, node) == ["3", "2"], "max_items")
    for values, detail in (
        ({"access_model": "presence"}, "unsupported-access-model"),
        ({"publish_model": "anyone"}, None),
        ({"max_items": "x"}, None),
    ):
        manage(
            owner,
            f"<configure node='{node}'>{options(values)}</configure>",
            "set",
            "not-acceptable",
            detail,
        )
    manage(owner, f"<configure node='{node}'>{options({'access_model': 'whitelist'})}</configure>")
    shown = {
        f.get("var"): f.findtext(DATA + "value")
        for f in manage(owner, f"<configure node='{node}'/>", "get").iter(DATA + "field")
    }
    expect(
        [shown[f"pubsub#{n}"] for n in ("access_model", "publish_model", "max_items")]
        == ["whitelist", "subscribers", "2"],
        shown,
    )
    expect(
        entries(manage(owner, f"<subscriptions node='{node}'/>", "get")) == [], "still subscribed"
    )


@case
def options_take_effect_or_are_refused():
    owner, other = (online(n) for n in people("owner", "other"))
    node = create(owner, deliver_payloads=0, deliver_notifications=1, node_type="leaf")

    def has_payload(item):
        event = other.until(lambda e: e.find(f".//{EVENT}item[@id='{item}']") is not None)
        return len(event.find(f".//{EVENT}item")) > 0

    publish(owner, node, "last")
    subscribe(other, node)
    publish(owner, node, "next")
    expect(not has_payload("last") and not has_payload("next"))
    expect("urn:t" in show(ask(other, f"<items node='{node}'/>", "get")))
    shown = manage(owner, f"<configure node='{node}'/>", "get")
    expect(shown.findtext(f".//{DATA}field[@var='pubsub#deliver_payloads']/{DATA}value") == "0")
    manage(owner, f"<configure node='{node}'>{options({'deliver_payloads': 1})}</configure>")
    publish(owner, node, "whole")
    expect(has_payload("whole"))
    for values in ({"deliver_notifications": 0}, {"item_expire": 60}, {"node_type": "collection"}):
        request = f"<configure node='{node}'>{options(values)}</configure>"
        manage(owner, request, wanted="not-acceptable")
    request = f"<create node='a'/><configure>{options({'publish_model': 'open'})}</configure>"
    answer = owner.ask(f"<pubsub xmlns='{NS}'>{request}</pubsub>", "set")
    expect(condition(answer) == "not-acceptable", show(answer))


@case
def a_transient_node_without_payloads_needs_no_item():
    owner, other = (online(n) for n in people("owner", "other"))
    node, ordinary = create(owner, deliver_payloads=0, persist_items=0), create(owner)
    subscribe(other, node)
    ask(owner, f"<publish node='{ordinary}'/>", wanted="bad-request", detail="item-required")
    for _ in range(2):
        ask(owner, f"<publish node='{node}'/>")
        event = other.until(lambda e: e.find(f".//{EVENT}items[@node='{node}']") is not None)
        expect(event.find(f".//{EVENT}item") is None, show(event))
    publish(owner, node, "1")


@case
def discovery():
    owner, other = (online(n) for n in people("owner", "other"))
    expect(SERVICE in [i.get("jid") for i in disco(other, "items", to=DOMAIN)[0]], "not listed")
    expect(disco(other, "info")[0][0].get("type") == "service", "identity")
    public, closed = create(owner, title="News"), create(owner, access_model="whitelist")
    publish(owner, public, "1")
    nodes, page = {}, ""
    while True:
        query = disco(
            other,
            "items",
            inner=f"<set xmlns='http://jabber.org/protocol/rsm'><max>1</max>{page}</set>",
        )[0]
        if query[0].get("node") is None:
            break
        nodes[query[0].get("node")] = query[0].get("name")
        page = f"<after>{query[0].get('node')}</after>"
    expect(nodes[public] == "News" and closed not in nodes, nodes)
    expect([i.get("name") for i in disco(other, "items", public)[0]] == ["1"], "item ids")
    expect(
        user(owner) in [v.text for v in disco(other, "info", public).iter(DATA + "value")],
        "metadata",
    )
    expect(condition(disco(other, "info", closed)) == "item-not-found", "a closed node is shown")


@case
def nodes_count_against_their_creator():
    owner = online(people("owner")[0])

    def run():
        cases.wait_for(
            "the limit",
            lambda: (
                condition(owner.ask(f"<pubsub xmlns='{NS}'><create/></pubsub>", "set", SERVICE))
                == "resource-constraint"
            ),
        )

    with_settings({"pep.nodes_max": "16"}, run)


@case
def removed_user():
    names = people("owner", "heir")
    owner, heir = (online(n) for n in names)
    shared, single, foreign = create(owner), create(owner), create(heir)
    affiliate(owner, shared, user(heir), "owner")
    subscribe(owner, foreign)
    subscribe(heir, single)
    server().ctl("user", "remove", names[0], "--yes")
    expect(events(heir) == ["delete"], "a node without an owner stays")
    expect(
        entries(manage(heir, f"<affiliations node='{shared}'/>", "get"))
        == [(bare(names[1]), "owner")],
        "affiliations",
    )
    expect(
        entries(manage(heir, f"<subscriptions node='{foreign}'/>", "get")) == [], "subscriptions"
    )
    manage(heir, f"<delete node='{shared}'/>")


@case
def subscriber_resumes_on_another_node():
    """It gets what it missed, and nothing twice."""
    first, second, third = clusterwork.cluster().nodes
    owner, reader = clusterwork.online(first, "alice", "p"), clusterwork.online(second, "bob", "p")
    node = create(owner)
    cases.wait_for("the node", lambda: disco(reader, "info", node).get("type") == "result")
    subscribe(reader, node)
    publish(owner, node, "seen")
    expect(describe(reader.until(lambda e: e.get("from") == SERVICE)) == "item seen", "no event")
    fence(reader, reader)
    reader.cut()
    publish(owner, node, "missed")
    reader, _ = clusterwork.resume(third, reader, "bob")
    expect(events(reader) == ["item missed"], "after resumption")


if __name__ == "__main__":
    sys.exit(cases.main())
