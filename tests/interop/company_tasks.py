#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The 32 tasks and claims of Cisco's chapter "Configure Centralized Deployment", one case each,
in the example company with two central clusters. The cases share the company."""

import contextlib
import functools
import html
import pathlib
import re
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from company import company_staff
from company.company_clusters import EDGE, PAGE, Endpoint, TwoClusters
from company.company_machine import LIMIT_S
from company.company_site import a_record, host
from company.deployment import ADMIN_PASSWORD, DOMAIN, PARTNER_DOMAIN
from login import simplesaml, tokens
from telephony import epas
from telephony.provisioning import ctl_json, web_session
from tools.manual import blocks, commands
from web import web_client as chat
from web.browser import Browser

HQ = [host("im1"), host("im2")]
stack, undo = contextlib.ExitStack(), contextlib.ExitStack()
cases.after_each.append(undo.close)


@functools.cache
def company():
    return stack.enter_context(TwoClusters("witness", "partner"))


def ctl(node, words, **options):
    return company()[node].ctl(*words.split(), **options)


def shown(node, words):
    return ctl_json(company()[node], *words.split())


def refused(node, words, reason):
    done = ctl(node, words, may_fail=True)
    expect(done.returncode != 0 and reason in done.stderr, done)


def online(name):
    return undo.enter_context(contextlib.closing(company().client("slixmpp", name)))


def log_in(name, edge=None, first="t1"):
    """From UDS to XMPP, with a token."""
    login = company().login(company().people[name], edge)
    with company()["outside" if edge else "you"].entered():
        login.run([host(first)])
    return login


def login_test(name):
    person = company().people[name]
    return company()["you"].run(f"presencectl login test {person.address}", person.password)


def servers_of(name):
    login = log_in(name)
    with company()["you"].entered():
        return login.read_profile(login.find_home([host("t1")])[1])


def kill(name):
    company()[name].kill()
    undo.callback(company().bring_back if name in company().central else
                  lambda _: company()[name].start(), name)


def exchange(one, other):
    for sender, recipient in ((one, other), (other, one)):
        sender.send(recipient.address, "hello")
        recipient.wait_message(sender.address, "hello")


def contacts(watcher_name, name):
    watcher, user = online(watcher_name), online(name)
    watcher.subscribe(user.address)
    watcher.wait("presence", user.address, "")
    return watcher, user


def call_shows(watcher, user):
    for state, show in (("busy", "dnd"), ("idle", "")):
        company().telephony_of(user.person).ctl("line", "state", user.person.user_id, state)
        watcher.wait_until(state, lambda show=show: watcher.available.get(user.jid) == show)


# ---- Users

@case
def a_template_enables_im():
    user = shown("im1", "user show --entry e1001")
    expect(user["imEnabled"] and user["homeCluster"], user)


@case
def ldap_sync_gives_every_cluster_its_users():
    for node, name in (("im1", "heidi"), ("t2", "heidi"), ("eu1", "grace"), ("im1", "grace")):
        person = company().people[name]
        expect(shown(node, f"user show --entry {person.user_id}")["directoryUri"] == person.address)
    refused("t3", "user show --entry e2001", "e2001")


@case
def bulk_update_enables_im():
    for is_enabled in (False, True):
        ctl("im1", f"bulk update --where name=e1008 --im-enabled={str(is_enabled).lower()}")
        expect(shown("im1", "user show --entry e1008")["imEnabled"] == is_enabled)
    log_in("walt")


@case
def a_csv_file_inserts_users():
    (company()["im1"].folder / "new.csv").write_text(
        f"USER ID,DIRECTORY URI,PASSWORD\r\nc1,casey@{DOMAIN},{ADMIN_PASSWORD}\r\n")
    ctl("im1", "bulk insert new.csv")
    with company()["you"].entered():
        epas.login(Endpoint(company(), host("im1")), "c1", ADMIN_PASSWORD)


@case
def im_is_off_on_the_telephony_cluster():
    ctl("t1", "user update e1008 --im-enabled")
    expect("e1008" in str(company()["im1"].problems("telephony")))
    ctl("t1", "user update e1008 --im-enabled=false")
    company().wait_checks("im1", "telephony")


# ---- Login

@case
def telephony_clusters_are_synchronized():
    for node in ("im1", "eu1"):
        entries = shown(node, "telephony list")["objects"]
        expect([entry["status"] for entry in entries] == ["Synchronized"] * 4, entries)


@case
def uc_services_name_the_central_nodes():
    expect(servers_of("heidi") == HQ and servers_of("grace") == [host("eu1")])


@case
def a_service_profile_leads_a_moved_user_home():
    expect("home cluster is eu" in login_test("karl"))
    company().follow(blocks(PAGE + "Move a user")[1])
    expect(servers_of("karl") == [host("eu1")])


@case
def a_refreshed_token_logs_in():
    t2, im1 = (Endpoint(company(), host(name)) for name in ("t2", "im1"))
    ctl("t2", f"oauthclient add {tokens.CLIENT_ID} --redirect-uri {tokens.REDIRECT_URI}")
    with company()["you"].entered():
        issued = tokens.get_tokens(t2, "e2001", company().people["heidi"].password)
        epas.login(im1, "e2001", tokens.refresh(t2, issued["refresh_token"]).json()["access_token"])


@case
def dns_leads_to_uds():
    company()["you"].run(f"presencectl dns check {DOMAIN}")
    expect(f"is at {host('t4')}" in login_test("grace"))


@case
def a_browser_logs_in():
    browser = undo.enter_context(contextlib.closing(Browser(company()["you"].inside)))
    page = browser.open_url(chat.url(host("im1")))
    page.enter("#address", "e3001")
    page.see("#password", "")
    expect(page.evaluate("location.hostname") == host("t3"))
    page.enter("#password", company().people["mona"].password)
    page.see(chat.READY, "")


@case
def the_secondary_takes_the_token():
    kill("im1")
    log_in("heidi")


@case
def passwords_work_while_not_synchronized():
    ctl("t3", "setting set oauth.enabled false")
    undo.callback(ctl, "t3", "setting set oauth.enabled true")
    ctl("im1", "telephony sync t3", may_fail=True)
    expect(shown("im1", "telephony show t3")["status"] == "Not synchronized")
    online("mona")


# ---- ILS

@case
def a_cluster_id_is_fixed_in_the_network():
    refused("t2", "setting set cluster.id t3", "ILS")


@case
def a_central_cluster_refuses_ils():
    refused("im1", "ils update --role hub --use-tls --ca-certificate ca.pem", "central")


@case
def hub_and_spokes_connect_with_tls():
    company().wait_ils()
    log_in("mona", first="t2")


@case
def hub_and_spokes_connect_with_a_password():
    for name in company().telephony:
        ctl(name, "ils update --use-password --password-stdin", stdin=ADMIN_PASSWORD)
    company().wait_ils()


@case
def a_spokes_user_logs_in_while_the_hub_is_down():
    kill("t1")
    log_in("mona", first="t2")


# ---- Remote access

def configure_edge(options):
    for name in ("im1", *company().telephony):
        ctl(name, f"edge update --check-internal-authentication yes {options}")
    ctl("im2", "edge show --consistent")


def edge_config_with_password(name):
    person = company().people[name]
    with company()["outside"].entered(), web_session(company().site) as session:
        return session.get(company().login(person, EDGE).edge_url(DOMAIN, "/get_edge_config"),
                           auth=(person.user_id, person.password), timeout=LIMIT_S)


@case
def remote_access_without_oauth():
    configure_edge("--oauth-refresh off --oauth-token off --user-credentials on")
    expect(host("t2") in edge_config_with_password("heidi").text)
    undo.callback(company().client("slixmpp", "heidi", "outside").close)


@case
def remote_access_with_oauth():
    configure_edge("--oauth-refresh on --oauth-token on --user-credentials no")
    expect(edge_config_with_password("heidi").status_code == 401)
    log_in("heidi", EDGE, "t2")


@case
def remote_access_serves_every_leaf_cluster():
    wait_for("t1 at the proxy", lambda: edge_config_with_password("erin").status_code != 503, 60)
    for name in ("erin", "heidi", "mona", "grace"):
        log_in(name, EDGE)
    ctl("t3", "edge update --enabled=false")
    wait_for("a warning", lambda: "t3" in company()["t2"].problems("edge").get("edge.ils", ""), 60)
    ctl("t3", "edge update --enabled")
    kill("t3")
    answer = edge_config_with_password("mona")
    expect(answer.status_code == 503 and "t3 is unreachable" in answer.text, answer.text)


# ---- Single sign-on

def submit(session, page, **fields):
    form = dict(re.findall(r'type="hidden" name="(\w+)" value="(.*?)"', page.text)) | fields
    action = re.search(r'action="(https:.*?)"', page.text)
    return session.post(action[1] if action else page.url, allow_redirects=not action,
                        data={name: html.unescape(value) for name, value in form.items()})


@case
def namesakes_in_two_subdomains_sign_on_through_the_edge():
    people = [company_staff.Person("sam", f"{side}.{DOMAIN}", f"e290{number}", "t2")
              for number, side in enumerate(("east", "west"))]
    with company()["ldap1"].entered():
        company().directory.add(*(person.entry() for person in people))
    for person in people:
        ctl("im1", f"domain add {person.domain} --authentication ldap")
    for name in ("im1", "t2"):
        ctl(name, "ldap sync corporate")
    company()["t2"].pki = company().site.pki
    with company()["outside"].entered():
        undo.enter_context(simplesaml.SimpleSaml(
            company()["t2"], {person.user_id: {"mail": [person.address]} for person in people}))
    ctl("t2", "idp update simplesaml --user-attribute mail --user-field directory-uri")
    ctl("t2", "sso update --provider simplesaml")
    undo.callback(company()["t2"].ctl, "sso", "update", "--provider", "")
    for person in people:
        login = company().login(person, EDGE)
        with company()["outside"].entered(), web_session(company().site) as session:
            wait_for("the user at the hub", functools.partial(login.find_home, [host("t1")]), 90)
            url = login.get_xml(
                login.edge_url(DOMAIN, f"/get_edge_sso?email={person.address}")).findtext(".//Uri")
            query, verifier = tokens.authorization_request(**login.client)
            page = submit(session, session.get(url, params=query), username=person.user_id,
                          password=simplesaml.PASSWORD)
            login.token = session.post(url.replace(tokens.AUTHORIZE, tokens.TOKEN), {
                "grant_type": "authorization_code", "code_verifier": verifier, **login.client,
                "code": tokens.redirected(submit(session, page))["code"]}).json()["access_token"]
            expect(login.soap_login(host("im1"))[1]["Presence.Domain"] == person.domain)


@case
def the_central_default_profile_serves_a_user_without_one():
    ctl("im1", f"ucservice add only --host {host('im2')}")
    ctl("im1", "profile add central --im-primary only --default")
    ctl("im1", "telephony sync t1")
    ctl("t1", "profile update central-imp --default=false")
    company()["t1"].ctl("user", "update", "e1007", "--service-profile", "")
    expect(servers_of("vera") == [host("im2")])


# ---- Phones

@case
def a_call_shows_by_trunk_gateway_acl_and_subject():
    call_shows(*contacts("ivan", "erin"))
    trunk = shown("t1", "trunk show IM-and-Presence")
    expect(sorted(trunk["destinations"]) == [f"{name}:5061" for name in HQ], trunk)


@case
def a_gateway_guards_removal_and_a_new_address():
    refused("im1", "telephony remove t3 --yes", "in use by presence gateway")
    refused("im1", f"telephony update t3 --address {host('t9')}", "readdress")
    company().site.publish([a_record(host("t9"), company()["t3"].address)])
    for name in ("t9", "t3"):
        ctl("im1", f"telephony readdress t3 {host(name)} --password-stdin", stdin=ADMIN_PASSWORD)
        expect(shown("im1", "gateway show t3")["address"] == host(name))


@case
def dnd_reaches_a_shared_line():
    ctl("t1", "line add 2000 --user e1001 --user e1002")
    watcher, erin = contacts("ivan", "erin")
    for show in ("dnd", ""):
        erin.show(show)
        wait_for("the line", lambda show=show: shown("t1", "line show 2000")["dnd"] == bool(show))
    expect(not watcher.found("presence", watcher.address, "", "dnd"), watcher.events)


@case
def a_logged_out_user_shows_no_call():
    watcher, erin = contacts("ivan", "erin")
    ctl("t1", "line state 1001 busy")
    undo.callback(ctl, "t1", "line state 1001 idle")
    watcher.wait("presence", erin.address, "", "dnd")
    erin.close()
    watcher.wait_until("the logout", lambda: not watcher.resources(erin.address))


@case
def spokes_are_further_gateways():
    for names in (("judy", "heidi"), ("pablo", "mona"), ("sven", "grace"), ("tara", "karl")):
        call_shows(*contacts(*names))


# ---- Other clusters

@case
def peers_chat():
    exchange(*contacts("erin", "grace"))


@case
def a_partner_federates():
    exchange(online("pat"), online("erin"))


@case
def a_partner_reaches_the_users_and_rooms_of_both_clusters():
    pat, colleagues = online("pat"), [online(name) for name in ("heidi", "grace", "karl")]
    for node, owner in (("im1", "alice"), ("eu1", "eva")):
        ctl(node, f"room add at-{node} {owner}")
    for node in ("im1", "eu1"):
        ctl(node, f"peer sync {'eu' if node == 'im1' else 'hq'} --wait")
    for colleague in colleagues:
        exchange(pat, colleague)
    for room in (f"at-im1@conference.{DOMAIN}", f"at-eu1@conference.{DOMAIN}",
                 f"support@conference.{PARTNER_DOMAIN}"):
        for user in (pat, *colleagues):
            user.join(room)
        pat.send(room, "to all")
        for user in (pat, *colleagues):
            user.wait_message(room, "to all")


@case
def a_second_telephony_network_finds_its_users():
    ctl("t4", "ils update --role standalone")
    wait_for("t4 to leave", lambda: "t4" not in ctl("t1", "ils status", may_fail=True).stdout, 60)
    company().follow(commands(PAGE + "A second telephony network"))
    log_in("grace", first="t1")
    log_in("heidi", first="t4")


if __name__ == "__main__":
    sys.exit(cases.main(stack.close))
