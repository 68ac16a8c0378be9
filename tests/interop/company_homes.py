#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Asks every interface of two central clusters, inside and through the edge, about a user of
each, a moved user and nobody. Each must serve the user or name the home."""

import base64
import contextlib
import functools
import pathlib
import re
import sys
from urllib.parse import urlsplit
from xml.etree import ElementTree

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from company.company_clusters import EDGE, EU_EDGE, Endpoint, TwoClusters
from company.company_machine import LIMIT_S
from company.company_site import host
from company.company_staff import SUFFIX, Person
from company.deployment import ADMIN_PASSWORD, DOMAIN, STAFF_DOMAIN
from login import tokens
from sip import agent as sip, pws
from telephony import epas
from telephony.provisioning import web_session
from users import slapd
from web import web_client as chat
from web.browser import Browser
from wire import SASL, Wire, show

HOMES = {"heidi": "hq", "grace": "eu", "karl": "eu", "nobody": None}
NOBODY = Person("nobody", STAFF_DOMAIN, "e9001")
NODES, EDGES = {"hq": "im1", "eu": "eu1"}, {"hq": EDGE, "eu": EU_EDGE}
COLLEAGUES = {"hq": "ivan", "eu": "pablo"}
CLUSTERS = {host("im1"): "hq", host("im2"): "hq", host("eu1"): "eu", EDGE: "hq", EU_EDGE: "eu"}
SIP_PASSWORD = "secret of a desk phone"
STAFF_WIRE = functools.partial(Wire, domain=STAFF_DOMAIN)
SERVED = "served"
stack = contextlib.ExitStack()


@functools.cache
def company():
    """The users are online and on the phone. Each cluster has a colleague who looks them up."""
    new = stack.enter_context(TwoClusters())
    for cluster, node in NODES.items():
        new[node].ctl("appuser", "add", "wallboard", "--role", "presence-api", "--password-stdin",
                      stdin=ADMIN_PASSWORD)
        new[node].ctl("setting", "set", "sip.blf_watchers", "everyone")
        for name in (COLLEAGUES[cluster], *(name for name in HOMES if HOMES[name] == cluster)):
            sip.set_password(new[node], new.people[name].address, SIP_PASSWORD)
    new.online = {name: new.client("slixmpp", name) for name in HOMES if HOMES[name]}
    for client in new.online.values():
        new.telephony_of(client.person).ctl("line", "state", client.person.user_id, "busy")
        client.wait("presence", client.address, "", "dnd", "On the phone")
    return new


class Place(Endpoint):
    """A central cluster, as a client inside or outside reaches it."""

    def __init__(self, cluster, is_outside):
        self.cluster, self.is_outside, self.node = cluster, is_outside, company()[NODES[cluster]]
        self.machine = company()["outside" if is_outside else "you"]
        self.colleague = company().people[COLLEAGUES[cluster]]
        super().__init__(company(), EDGES[cluster] if is_outside else host(self.node.name))

    def http(self, path, target=None, data=None, **options):
        target = target or f"{DOMAIN}/https/{host(self.node.name)}/8443"
        prefix = "/" + base64.b64encode(target.encode()).decode() if self.is_outside else ""
        with web_session(self) as session:
            return session.request("POST" if data else "GET", tokens.url(self, prefix + path),
                                   data=data, timeout=LIMIT_S, **options)

    def phone(self, person):
        return sip.Agent(self, person.address, "tls", SIP_PASSWORD, self.machine.address)

    @functools.cached_property
    def wire(self):
        wire = tokens.bound(self, plain(self.colleague), STAFF_DOMAIN, STAFF_WIRE)
        stack.callback(wire.cut)
        return wire

    @functools.cached_property
    def application(self):
        return pws.application(self, "wallboard", ADMIN_PASSWORD)


def plain(person):
    return "PLAIN", f"\0{person.name}\0{person.password}"


@functools.cache
def token_of(person):
    if person == NOBODY:
        return "no.such.token"
    login = company().login(person)
    with company()["you"].entered():
        login.get_token(login.find_home([host("t3")])[0])
    return login.token


def outcome(text, served, unknown):
    """SERVED, None for an unknown user, the cluster to which the answer leads, or the answer."""
    if down := re.search(r"(\w+), which is unreachable", text):
        return f"{down[1]} is down"
    if re.search(served, text):
        return SERVED
    named = {cluster for name, cluster in CLUSTERS.items() if name in text}
    named.update(re.findall(r"home cluster is (\w+)", text))
    return named.pop() if len(named) == 1 else None if re.search(unknown, text) else text


# ---- Logins

def xmpp_login(at, mechanism, response):
    wire = tokens.opened(at, STAFF_DOMAIN, STAFF_WIRE)
    wire.send(f"<auth xmlns='{SASL[1:-1]}' mechanism='{mechanism}'>"
              f"{base64.b64encode(response.encode()).decode()}</auth>")
    answer = show(wire.next())
    wire.cut()
    expect(not (at.is_outside and ".dc." in answer), "an inside host in", answer)
    expect("home cluster" not in answer or "not-authorized" not in answer, "no redirect:", answer)
    return outcome(answer, "success", "not-authorized|challenge")


def xmpp_password(at, person):
    return xmpp_login(at, *plain(person))


def xmpp_token(at, person):
    return xmpp_login(at, *tokens.oauthbearer(token_of(person)))


def epas_login(at, person, secret):
    content = f"<username>{person.user_id}</username><password>{secret}</password>"
    answer = at.http(epas.PATH, data=epas.envelope("login", content))
    return outcome(answer.text, "session-key", "failure")


def epas_password(at, person):
    return epas_login(at, person, person.password)


def epas_token(at, person):
    return epas_login(at, person, token_of(person))


def sip_register(at, person):
    with at.phone(person) as phone:
        answer = phone.register(status=None)
        if answer.status == 200:
            phone.register(expires=0)
    return outcome(f"{answer.status} {answer['Contact']} {answer['Warning']}", "^200", "^401")


def pws_login(at, person):
    answer = at.application.send("PUT", f"/users/{person.user_id}/session")
    return outcome(f"{answer.status_code} {answer.text}", "^20[01]", "^404")


def uds_home(at, person):
    answer = at.http(f"/cucm-uds/clusterUser?username={person.user_id}")
    result = ElementTree.fromstring(answer.content).find("result")
    home = result.get("uri") and CLUSTERS[urlsplit(result.get("uri")).hostname]
    if result.get("unreachable"):
        return f"{home} is down"
    return SERVED if home == at.cluster else home


def admin_sessions(at, person):
    done = at.node.ctl("session", "list", person.user_id, may_fail=True)
    return outcome(done.stderr or done.stdout, f"{person.address} .* online", "nothing was found")


# ---- A colleague's questions

def vcard(at, person):
    card = show(at.wire.ask("<vCard xmlns='vcard-temp'/>", to=person.address))
    return outcome(card, f"{person.name.title()} Example", "service-unavailable")


def xmpp_search(at, person):
    query = f"<query xmlns='jabber:iq:search'><first>{person.name}</first></query>"
    return {0: None, 1: SERVED}[show(at.wire.ask(query, "set", STAFF_DOMAIN)).count(" jid=")]


def uds_search(at, person):
    answer = at.http(f"/cucm-uds/users?number={person.user_id[1:]}",
                     auth=(at.colleague.user_id, at.colleague.password))
    return {"0": None, "1": SERVED}[ElementTree.fromstring(answer.content).get("totalCount")]


def arrives(sender, person, text):
    company().online[person.name].wait_message(sender.address, text)
    return SERVED


def xmpp_message(at, person):
    at.wire.send(f"<message to='{person.address}' type='chat' id='{person.name}'>"
                 f"<body>by {at.address}</body></message>")
    if person != NOBODY:
        return arrives(at.colleague, person, f"by {at.address}")
    error = at.wire.until(lambda stanza: stanza.get("id") == person.name)
    return outcome(show(error[-1]), "^$", "service-unavailable")


def sip_message(at, person):
    with at.phone(at.colleague) as phone:
        answer = phone.message(person.address, "by SIP")
    return None if answer.status == 404 else arrives(at.colleague, person, "by SIP")


def lamp(at, person, target):
    with at.phone(at.colleague) as phone:
        if person == NOBODY:
            phone.subscribe(target, "dialog", status=404)
            return None
        phone.subscribe(target, "dialog").until(lambda notify: ">confirmed<" in notify.body)
    return SERVED


def lamp_by_address(at, person):
    return lamp(at, person, person.address)


def lamp_by_number(at, person):
    return lamp(at, person, f"{person.user_id[1:]}@{STAFF_DOMAIN}")


def pws_poll(at, person):
    return outcome(at.application.login(at.colleague.user_id).poll(person.address),
                   "BUSY", "UNKNOWN")


def admin_link(at, person):
    done = at.node.ctl("user", "link", at.colleague.user_id, person.user_id, may_fail=True)
    return outcome(done.stdout + done.stderr, person.address, "no user")


# ---- The calls of the edge, which name the user's telephony cluster

def edge_sso(at, person):
    answer = at.http(f"/get_edge_sso?email={person.address}", DOMAIN)
    prefix = urlsplit(ElementTree.fromstring(answer.content).findtext(".//Uri")).path.split("/")[1]
    server = base64.b64decode(prefix + "==").decode().split("/")[2]
    return None if server == host("t1") else server  # t1 answers for an unknown user


def edge_config(at, person):
    answer = at.http("/get_edge_config?service_name=_cisco-uds", DOMAIN,
                     headers={"Authorization": f"Bearer {token_of(person)}"})
    return None if answer.status_code == 401 else ElementTree.fromstring(
        answer.content).findtext(".//userUdsServer//address")


def leads_home(at, person):
    return SERVED if HOMES[person.name] == at.cluster else HOMES[person.name]


def is_like_a_local_user(_, person):
    return HOMES[person.name] and SERVED


def names_the_telephony_cluster(_, person):
    return HOMES[person.name] and host(company().telephony_of(person).name)


INSIDE, OUTSIDE, BOTH = (False,), (True,), (False, True)
TABLE = (
    (leads_home, BOTH, (xmpp_password, xmpp_token, epas_password, epas_token, uds_home)),
    (leads_home, INSIDE, (sip_register, pws_login, admin_sessions)),
    (is_like_a_local_user, BOTH, (vcard, xmpp_search, uds_search, xmpp_message)),
    (is_like_a_local_user, INSIDE, (sip_message, lamp_by_address, lamp_by_number, pws_poll,
                                    admin_link)),
    (names_the_telephony_cluster, OUTSIDE, (edge_sso, edge_config)),
)


def check(table, clusters):
    people = [company().people.get(name, NOBODY) for name in HOMES]
    wrong = []
    for at in (Place(cluster, is_outside) for cluster in clusters for is_outside in BOTH):
        rows = [(ask, person, rule(at, person)) for rule, sides, interfaces in table
                if at.is_outside in sides for ask in interfaces for person in people]
        with at.machine.entered():
            for ask, person, wanted in rows:
                if (got := ask(at, person)) != wanted:
                    wrong.append(f"\n{ask.__name__} at {at.address} for {person.name}: "
                                 f"{got!r}, not {wanted!r}")
    expect(not wrong, *wrong)


@case
def every_interface_agrees_on_the_home():
    check(TABLE, NODES)


@case
def an_ldap_group_is_whole_in_both_clusters():
    members = [client.person for client in company().online.values()]
    with company()["ldap1"].entered():
        company().directory.add(slapd.entry(
            f"cn=Project,{SUFFIX}", objectClass="groupOfNames", cn="Project",
            member=[person.dn for person in members]))
    for node in NODES.values():
        company()[node].ctl("ldap", "update", "corporate", "--sync-groups")
        company()[node].ctl("ldap", "sync", "corporate")
        team = company()[node].ctl("team", "show", "Project").stdout
        expect(all(person.address in team for person in members), node, team)


def cluster_of(page):
    with contextlib.suppress(AssertionError):  # the page is being replaced
        return CLUSTERS[page.evaluate("location.hostname")]
    return None


@case
def the_web_client_opens_at_the_home():
    for name, start in (("karl", "im1"), ("grace", "im1"), ("heidi", "eu1")):
        person = company().people[name]
        with contextlib.closing(Browser(company()["you"].inside)) as browser:
            page = browser.open_url(chat.url(host(start)))
            page.enter("#address", person.user_id)
            wait_for("the home's page",
                     lambda page=page, name=name: cluster_of(page) == HOMES[name], LIMIT_S)
            page.enter("#address", person.user_id)
            page.see("#password", "")
            page.enter("#password", person.password)
            page.see(chat.READY, "")
            expect(cluster_of(page) == HOMES[name], name)


@case
def an_unreachable_home_is_named():
    def while_down(at, person):
        return "eu is down" if HOMES[person.name] == "eu" else leads_home(at, person)

    company()["eu1"].kill()
    for name in company().central:
        wait_for("the outage", lambda name=name: " down" in company()[name].ctl(
            "peer", "list", may_fail=True).stdout, LIMIT_S)
    check([(while_down, *row[1:]) for row in TABLE if row[0] is leads_home], ["hq"])


if __name__ == "__main__":
    sys.exit(cases.main(stack.close))
