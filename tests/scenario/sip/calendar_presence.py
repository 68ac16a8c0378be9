#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Calendar presence from Radicale and from emulations of Microsoft Graph and EWS."""

import contextlib
import functools
import pathlib
import sys
import time
import zoneinfo

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from server import DOMAIN, Cluster, Server
from sip.agent import Agent, pidf
from sip.calendars import SECRET, SUBJECT, Exchange, Graph, Radicale, iso
from sip.kerberos import CLIENT as PRINCIPAL
from sip.kerberos import Realm
from sip.sip_site import metric, sip_users, trunk
from telephony.provisioning import Axl, add_app_user, ctl_json, findings
from wire import CLIENT, signed_in

LIMIT_S = 30
MEETING, ABSENT = "In a meeting", "Out of office"
FAST = ("--poll-seconds", 1)
started = contextlib.ExitStack()


@functools.cache
def cluster():
    return started.enter_context(contextlib.closing(Cluster(3)))


def node():
    return cluster().living()[0]


def now(status="busy"):
    return [(time.time() - 60, time.time() + 3600, status)]


def mail(user):
    return f"{user}@mail.{DOMAIN}"


def refused(words, *arguments, stdin=""):
    done = node().ctl(*arguments, stdin=stdin, may_fail=True)
    expect(done.returncode != 0 and words in done.stderr, *arguments, "gave", done)


def state_of(user):
    return ctl_json(node(), "calendar", "status", user)


def totals():
    return ctl_json(node(), "calendar", "status")["servers"][0]


class Scene:
    """Users with calendar_presence. The first `online` are signed in, and have watchers."""

    def __init__(self, stack, count, online):
        self.stack = stack
        self.watcher, *self.users = sip_users(node(), "w", *(f"u{n}-" for n in range(online)))
        for user in self.users:
            node().ctl("user", "link", self.watcher, user)
            node().ctl("user", "update", user, "--calendar-presence", "--mail", mail(user))
        for n in range(online, count):
            user = f"{self.watcher}-{n}"
            node().ctl("user", "add", "--entry", user, "--calendar-presence", "--mail", mail(user))
            self.users.append(user)
        stack.callback(self.clear)
        cluster().wait_well()
        self.wires = [signed_in(node(), user) for user in self.users[:online]]
        self.wire = signed_in(cluster().living()[1], self.watcher, has_presence=False)
        self.wire.send("<presence/>")
        for wire in (*self.wires, self.wire):
            stack.callback(wire.leave)
        self.resources = {}

    def clear(self):
        for user in self.users:
            node().insist("user", "update", user, "--calendar-presence=false")
        node().ctl("calendar", "remove", "main", "--yes", may_fail=True)

    def start(self, kind):
        return self.stack.enter_context(contextlib.closing(kind(node())))

    def sees(self, user, state):
        def current():
            shown = {s for jid, s in self.resources.items() if jid.startswith(user + "@")}
            states = ("On the phone", MEETING, "available", ABSENT)
            return next((s for s in states if s in shown), None)

        while current() != state:
            try:
                stanza = self.wire.until(lambda e: e.tag == CLIENT + "presence", LIMIT_S)
            except TimeoutError:
                raise AssertionError(f"{current()}, not {state}: {state_of(user)}") from None
            expect(SUBJECT not in "".join(stanza.itertext()))
            self.resources[stanza.get("from")] = stanza.get("type") or stanza.findtext(
                CLIENT + "status", "available"
            )


@contextlib.contextmanager
def scene(count=1, online=1):
    with contextlib.ExitStack() as stack:
        yield Scene(stack, count, online)


@case
def radicale_event_reaches_xmpp_and_sip_watchers():
    with scene() as s:
        (user,) = s.users
        radicale = s.start(Radicale)
        radicale.add_calendars(user, "home", "work")
        radicale.add_to(node(), "main", *FAST)
        agent = s.stack.enter_context(Agent(cluster().nodes[2], s.watcher))
        subscription = agent.subscribe(user)
        s.sees(user, "available")

        # A daily series in another time zone, whose occurrence of today is running.
        start = iso(time.time() - 7 * 86400 - 600, "%Y%m%dT%H%M%S", zoneinfo.ZoneInfo("Asia/Seoul"))
        series = (f"DTSTART;TZID=Asia/Seoul:{start}", "DURATION:PT1H", "RRULE:FREQ=DAILY")
        radicale.put(f"/{user}/work/daily.ics", *series)
        s.sees(user, MEETING)
        notify = subscription.until(lambda notify: ":meeting" in notify.body, LIMIT_S)
        expect(SUBJECT not in notify.body, notify)
        expect(not findings(node(), "calendar"))

        with trunk(node(), "pbx", is_gateway=True) as pbx:
            etag = pbx.publish(pidf(user, activity="on-the-phone"), user=user)["SIP-ETag"]
            s.sees(user, "On the phone")
            pbx.publish(etag=etag, expires=0, user=user)
        s.sees(user, MEETING)

        subscription.refresh()
        radicale.request("DELETE", f"/{user}/work/daily.ics")
        s.sees(user, "available")
        subscription.until(lambda notify: ":meeting" not in notify.body, LIMIT_S)

        odd = (f'DTSTART;TZID="(UTC+01:00) Brussel":{iso(time.time(), "%Y%m%d")}T000000',)
        radicale.put(f"/{user}/work/odd.ics", *odd, "DURATION:P2D")
        radicale.put(f"/{user}/work/daily.ics", *series, "X-MICROSOFT-CDO-BUSYSTATUS:OOF")
        read = ctl_json(node(), "calendar", "refresh", user)
        expect(read["state"] == "away" and "Brussel" in read["skipped"], read)
        wait_for("finding", lambda: "calendar.event" in findings(node(), "calendar"), LIMIT_S)
        s.sees(user, ABSENT)

        node().ctl("calendar", "update", "main", "--password-stdin", stdin="wrong")
        refused("HTTP 401", "calendar", "refresh", user)
        wait_for("finding", lambda: "HTTP 401" in str(findings(node(), "calendar")), LIMIT_S)


@case
def graph_paging_tokens_and_missing_mailboxes():
    with scene(8) as s:
        user, tentative, *others = s.users
        graph = s.start(Graph)
        graph.page_size = 1
        graph.events = {mail(u): now() for u in (user, *others[:3])}
        graph.events[mail(tentative)] = now("tentative")
        graph.add_to(node(), "main", "--domain", f"mail.{DOMAIN}", secret="wrong")
        refused("AADSTS7000215", "calendar", "refresh", user)
        node().ctl("calendar", "update", "main", "--client-secret-stdin", stdin=SECRET)
        s.sees(user, MEETING)
        wanted = {"users": 8, "current": 5, "inMeeting": 4, "failing": 3}.items()
        wait_for("results", lambda: totals().items() >= wanted, LIMIT_S)
        expect("3 cannot be read" in findings(node(), "calendar")["calendar.poll"])
        expect(mail(others[-1]) in node().ctl("calendar", "status").stdout)
        expect(state_of(tentative)["state"] == "free")

        graph.tokens.clear()  # revoked
        graph.events[mail(user)] = now("free")
        expect(ctl_json(node(), "calendar", "refresh", user)["state"] == "free")
        s.sees(user, "available")

        graph.events[mail(user)] = now()
        node().ctl("calendar", "update", "main", "--tentative-is-busy")
        wait_for("meeting", lambda: state_of(tentative)["state"] == "meeting", LIMIT_S)
        s.sees(user, MEETING)
        node().ctl("user", "update", user, "--calendar-presence=false")
        s.sees(user, "available")

        node().ctl("user", "update", tentative, "--mail", "x@other.example")
        refused("no enabled calendar server", "calendar", "status", tentative)
        expect("calendar.domain" in findings(node(), "calendar"))
        expect(not graph.violations, graph.violations)
        shown = node().ctl("calendar", "show", "main", "-o", "json").stdout
        for text in (shown, *(n.log.read_text() for n in cluster().nodes)):
            expect("s3cret" not in text and SUBJECT not in text, text)


@case
def ews_with_basic_and_ntlm():
    with scene(4) as s:
        user, away, *_ = s.users
        exchange = s.start(Exchange)
        exchange.events = {mail(user): now("Busy"), mail(away): now("OOF")}
        exchange.add_to(node(), "main")
        s.sees(user, MEETING)
        wanted = {"current": 2, "inMeeting": 1, "failing": 2}.items()
        wait_for("results", lambda: totals().items() >= wanted, LIMIT_S)
        refused("ErrorMailRecipientNotFound", "calendar", "refresh", s.users[-1])

        exchange.scheme = "NTLM"
        refused("HTTP 401", "calendar", "refresh", user)
        expect(state_of(user)["state"] == "meeting", "a failed poll cleared the state")
        node().ctl("calendar", "update", "main", "--authentication", "ntlm")
        node().ctl("calendar", "refresh", user)
        node().ctl("calendar", "update", "main", "--enabled=false")
        s.sees(user, "available")
        expect(not exchange.violations, exchange.violations)


@case
def a_domain_with_exchange_server_and_microsoft_365():
    with scene(3, 2) as s:
        cloud, local, missing = s.users
        graph, exchange = s.start(Graph), s.start(Exchange)
        graph.events[mail(cloud)] = now() + now("oof")
        exchange.events[mail(local)] = now("OOF")
        exchange.add_to(node(), "exchange", "--domain", f"mail.{DOMAIN}")
        s.stack.callback(node().ctl, "calendar", "remove", "exchange", "--yes")
        graph.add_to(node(), "main", "--domain", f"mail.{DOMAIN}")
        s.sees(cloud, ABSENT)
        s.sees(local, ABSENT)
        wait_for("results", lambda: state_of(missing).get("error"), LIMIT_S)
        refused("ErrorMailRecipientNotFound", "calendar", "refresh", missing)
        expect(ctl_json(node(), "calendar", "refresh", local)["server"] == "exchange")

        del exchange.events[mail(local)]  # the mailbox is migrated
        graph.events[mail(local)] = now()
        expect(ctl_json(node(), "calendar", "refresh", local)["server"] == "main")
        s.sees(local, MEETING)


def read_beside_a_failing_graph(is_down, secret):
    with scene(2, 2) as s:
        graph, exchange = s.start(Graph), s.start(Exchange)
        graph.is_down = is_down
        graph.add_to(node(), "main", "--domain", f"mail.{DOMAIN}", secret=secret)
        for user in s.users:
            exchange.events[mail(user)] = now("Busy")
        exchange.add_to(node(), "exchange", "--domain", f"mail.{DOMAIN}")
        s.stack.callback(node().ctl, "calendar", "remove", "exchange", "--yes")
        for user in s.users:
            s.sees(user, MEETING)
        wait_for("a clean check", lambda: not findings(node(), "calendar"), LIMIT_S)


@case
def an_outage_of_microsoft_365_spares_exchange_server():
    read_beside_a_failing_graph(is_down=True, secret=None)
    read_beside_a_failing_graph(is_down=False, secret="expired")


def expect_polled(server, users, count, limit_s=LIMIT_S):
    """Each of the users is read so many more times."""
    before = server.polls.copy()
    wait_for(
        f"{count} more polls",
        lambda: all(server.polls[mail(user)] >= before[mail(user)] + count for user in users),
        limit_s,
    )


def pauses():
    return sum(n.log.read_text().count("polling is paused") for n in cluster().nodes)


@case
def graph_mailboxes_in_trouble_delay_no_others():
    with scene(30) as s:
        graph = s.start(Graph)
        graph.events = {mail(user): now("Busy") for user in s.users}
        graph.add_to(node(), "main", *FAST)
        s.sees(s.users[0], MEETING)
        others, before = s.users, pauses()
        for refusal in ((503, {}), (500, {}), (429, {"Retry-After": 120}), (401, {})):
            graph.refuses_next = refusal
            wait_for("refusal", lambda: not graph.refuses_next)
            others = [user for user in others if mail(user) not in graph.refusals]
            expect_polled(graph, others, 2)
        expect(pauses() == before, "the whole server was paused")


@case
def graph_names_the_mailbox_by_its_upn():
    with scene() as s:
        (user,) = s.users
        graph = s.start(Graph)
        graph.events[mail(user)], graph.url_names = now(), {f"{user}@login.test"}
        node().ctl("user", "update", user, "--user-principal-name", f"{user}@login.test")
        graph.add_to(node(), "main", "--use-upn")
        s.sees(user, MEETING)


@case
def ews_mailboxes_in_trouble_delay_no_others():
    with scene(30) as s:
        slow, bad, *others = s.users
        exchange = s.start(Exchange)
        exchange.events = {mail(user): [] for user in (bad, *others)}
        exchange.slow_s, exchange.slow_mailbox, exchange.bad_mailbox = 24, mail(slow), mail(bad)
        exchange.add_to(node(), "main", *FAST)
        wait_for("results", lambda: totals()["failing"] == 2, 120)
        expect("SOAP fault" in state_of(bad)["error"], state_of(bad))
        expect_polled(exchange, others, 3, exchange.slow_s - 4)


@case
def ews_with_kerberos():
    with contextlib.ExitStack() as stack:
        server = stack.enter_context(contextlib.closing(Server()))
        exchange = stack.enter_context(contextlib.closing(Exchange(server)))
        realm = Realm(server.folder / "realm", exchange.address)
        exchange.scheme = "Negotiate"
        exchange.realm = stack.enter_context(contextlib.closing(realm))
        exchange.events[f"alice@{DOMAIN}"] = now("Busy")
        server.environment |= realm.node_environment
        server.start().ctl("user", "add", "--entry", "alice", "--calendar-presence")
        options = ("--url", f"{exchange.url}/EWS/Exchange.asmx", "--ca-certificate", exchange.ca)
        server.ctl("calendar", "add", "ex", "--type=ews", "--authentication=negotiate", *options)
        done = server.ctl("calendar", "test", "ex", may_fail=True)
        expect(done.returncode and "client keytab" in done.stdout, done)
        realm.add_principal(PRINCIPAL, "client.keytab")
        expect("meeting" in server.insist("calendar", "refresh", "alice").stdout)


@case
def configuration_and_provisioning():
    add = ("calendar", "add", "main", "--enabled=false", "--type")
    dav = (*add, "caldav", "--user", "u", "--password-stdin", "--url")
    graph = (*add, "graph", "--client-id", "a", "--client-secret-stdin")
    url = "https://127.0.0.1:1/{user}/"
    for words, *arguments in (
        ("must begin with https://", *dav, "http://127.0.0.1:1/{user}/"),
        ("must begin with https://", *dav, "https://{user}/"),
        ("{user} or {mail}", *dav, "https://127.0.0.1:1/"),
        ("time_zone", *dav, url, "--time-zone", "Mars/Olympus"),
        ("twice poll_seconds", *dav, url, "--stale-seconds", 301),
        ("needs a tenant", *graph),
        ("needs its token_url", *graph, "--tenant", "t", "--url", "https://127.0.0.1:1"),
    ):
        refused(words, *arguments, stdin="secret")
    node().ctl(*dav, url, "--enabled=true", stdin="secret")
    second = ("calendar", "add", "second", *dav[4:], url)
    refused("already serves all other domains", *second, stdin="secret")
    expect("calendar.users" in findings(node(), "calendar"))
    node().ctl("calendar", "remove", "main", "--yes")

    add_app_user(node(), "axl", "axl")
    Axl(node()).addFeatureGroupTemplate(
        featureGroupTemplate={"name": "meetings", "meetingInformation": "true"}
    )
    node().ctl("user", "add", "--entry", "templated", "--template", "meetings")
    expect(ctl_json(node(), "user", "show", "--entry", "templated")["calendarPresence"])
    Axl(node()).updateUser(userid="templated", calendarPresence="false")
    refused("calendar_presence is off", "calendar", "status", "templated")


@case
def throttling_and_token_expiry():
    def throttled():
        name = 'calendar_requests_total{result="throttled"}'
        return sum(metric(n, name) for n in cluster().nodes)

    before = throttled()
    for kind, status in ((Graph, "busy"), (Exchange, "Busy")):
        with scene() as s:
            (user,) = s.users
            server = s.start(kind)
            server.events[mail(user)] = now(status)
            server.throttle_s, server.token_s = 3, 3
            server.add_to(node(), "main", *FAST)
            s.sees(user, MEETING)
            expect(server.retried_at - server.refused_at >= 3, "it did not wait")
            expect(kind is Exchange or len(server.tokens) > 1, "the token was not renewed")
    expect(throttled() - before == 2, before, throttled())


@case
def meeting_starts_and_ends_between_polls():
    with scene() as s:
        (user,) = s.users
        graph = s.start(Graph)
        graph.events[mail(user)] = [(time.time() + 4, time.time() + 10, "busy")]
        graph.add_to(node(), "main")
        s.sees(user, MEETING)
        expect(time.time() >= int(graph.events[mail(user)][0][0]), "too early")
        s.sees(user, "available")
        expect(time.time() >= int(graph.events[mail(user)][0][1]) - 1, "too early")
        expect(graph.polls[mail(user)] == 1, graph.polls)


@case
def stale_calendar_clears_the_state():
    with scene() as s:
        (user,) = s.users
        graph = s.start(Graph)
        graph.events[mail(user)] = now()
        graph.add_to(node(), "main", *FAST, "--stale-seconds", 4)
        s.sees(user, MEETING)
        graph.is_down = True
        s.sees(user, "available")
        wait_for("stale", lambda: state_of(user)["state"] == "stale", LIMIT_S)
        expect("HTTP 500" in findings(node(), "calendar")["calendar.poll"])
        graph.is_down = False
        s.sees(user, MEETING)


@case
def polling_survives_its_node():
    with scene() as s:
        (user,) = s.users
        graph = s.start(Graph)
        graph.events[mail(user)] = now()
        graph.add_to(node(), "main", *FAST)
        s.sees(user, MEETING)
        name = 'calendar_users{state="meeting"}'
        (poller,) = (n for n in cluster().nodes if metric(n, name) == 1)
        survivor = next(n for n in cluster().nodes if n is not poller)
        s.stack.callback(signed_in(survivor, user, "second").leave)
        s.wire, s.resources = signed_in(survivor, s.watcher, "second", has_presence=False), {}
        s.stack.callback(s.wire.leave)
        s.wire.send("<presence/>")
        s.sees(user, MEETING)
        poller.kill()
        graph.events[mail(user)] = []
        s.sees(user, "available")
        graph.events[mail(user)] = now()
        s.sees(user, MEETING)


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
