#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The example company, installed by the manual's commands and used by stock clients."""

import contextlib
import http.client
import pathlib
import re
import secrets
import ssl
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from company.company_site import a_record, host
from company.deployment import DOMAIN, GUIDE, INSTALL, PARTNER_DOMAIN, STAFF_DOMAIN, Company
from login.client_login import RemoteLogin
from telephony.provisioning import ctl_json
from tools import manual
from web import web_client as chat
from web.browser import Browser

USUAL = ("witness", "ils", "eu", "edge")
USERS = {"slixmpp": "ivan", "nbxmpp": "karl", "xmpp.js": "mona", "strophe": "lena"}
current = []  # the company, which consecutive cases share if they ask for the same parts
clients = contextlib.ExitStack()
cases.after_each.append(clients.close)


def close():
    if current:
        current.pop().close()


def company_with(*parts):
    if not current or current[0].parts != set(parts):
        close()
        current.append(Company(*parts))
    return current[0]


def online(*arguments):
    return clients.enter_context(contextlib.closing(current[0].client(*arguments)))


def web_chat(machine, url, person, login_host):
    browser = clients.enter_context(contextlib.closing(Browser(machine.inside)))
    page = browser.open_url(url)
    page.enter("#address", person.user_id)
    page.see("#password", "")
    expect(page.evaluate("location.hostname") == login_host, page.evaluate("location.href"))
    page.enter("#password", person.password)
    page.see(chat.READY, "")
    return page


def chat_on_page(page, person, other):
    chat.open_chat(page, other.address)
    chat.say(page, "a question")
    other.wait_message(person.address, "a question")
    other.send(person.address, "the answer")
    chat.has_once(page, ["a question", "the answer"])


def ring(users):
    return zip(users, [*users[1:], users[0]], strict=True)


def converse(*users):
    """Each writes to the next, and in its rooms. Direct messages must come once and in order."""
    texts = [f"<{number}> & é {secrets.token_hex(4)}" for number in range(3)]
    for sender, recipient in ring(users):
        for text in texts:
            sender.send(recipient.address, text)
        recipient.wait_message(sender.address, texts[-1])
        got = [e[3] for e in recipient.found("message", sender.address) if e[3] in texts]
        expect(got == texts, recipient.library, got)
        for room in sender.rooms:
            sender.send(room, texts[0] + sender.address)
            for user in users:
                user.wait_message(room, texts[0] + sender.address)


def meet(company, name, *users):
    company["im1"].ctl("room", "add", name, "alice")
    for user in users:
        user.join(f"{name}@conference.{DOMAIN}")


def share_presence(*users):
    for watcher, watched in ring(users):
        watcher.subscribe(watched.address)
        watched.show("away")
        watcher.wait("presence", watched.address, "", "away")


def sessions(company, user):
    return ctl_json(company["im1"], "session", "list", user.address)["sessions"]


@contextlib.contextmanager
def killed(company, name, users):
    """Kills a node, and waits until its clients are back."""
    marks = {user: len(user.events) for user in users
             if any(session["node"] == name for session in sessions(company, user))}
    company[name].kill()
    try:
        for user, mark in marks.items():
            user.wait("offline", since=mark)
            user.wait_until("new connection", lambda user=user: user.is_online)
        yield set(marks)
    finally:
        company.bring_back(name)


def fail_over(company, *users):
    """Kills one node after the other, until every client has lost its own."""
    moved = set()
    for name in company.central:
        with killed(company, name, users) as affected:
            converse(*users)
        moved |= affected
        if moved == set(users):
            break
    expect(moved == set(users), "not every client had to reconnect")


def expect_quiet_checks(company: Company) -> None:
    """With backups, and a line for each user of t1, `check` passes at every node."""
    if company.telephony:
        users = [p.user_id for p in company.people.values() if p.home == "t1" and p.name != "erin"]
        for number, user in enumerate(["alice", *users], 7000):
            company["t1"].ctl("line", "add", number, "--user", user)
    for name in ("im1", *company.telephony, *company.peers):
        company[name].run("presencectl cluster backup first.backup --passphrase-file ldap.secret")
    witnesses = company.names_for(witness="w1")
    for name in (*company.central, *witnesses, *company.telephony, *company.peers):
        company.wait_checks(name)


class OneNode(Company):
    def install(self) -> None:
        self.central, self.telephony = ["im1"], []
        self.certify("im1")
        self.follow(manual.commands(INSTALL + "3."))
        self.site.publish(self.records("im1"))


@case
def a_spokes_user_logs_in_sees_a_call_and_chats_with_the_other_cluster():
    company = company_with(*USUAL)
    heidi, erin = company.people["heidi"], company.people["erin"]
    steps = company.follow(manual.adapted(manual.commands("operate/help-desk.md#Test a login"),
                                          {"jdijk@example.com": heidi.address}),
                           "you", heidi.password)
    expect(re.search(rf"OAuth.*{host('t2')}", steps), steps)
    url = re.search(r"`(https:.*?)`", manual.section(GUIDE + "Connect them", 11))[1]
    page = web_chat(company["you"], url, heidi, host("t2"))
    online("nbxmpp", "erin")
    chat.open_chat(page, erin.address)  # who is not a contact
    page.see("#conversation header", "Erin Example")
    for state, text in (("busy", "On the phone"), ("idle", "Available")):
        company["t1"].ctl("line", "state", erin.user_id, state)
        page.see("#conversation header", text)
    chat_on_page(page, heidi, online("slixmpp", "grace"))


@case
def every_cluster_has_the_values_of_setup():
    company = company_with(*USUAL)
    for name in ("im1", "eu1", *company.telephony):
        company[name].ctl("check", "passwords", "security", "ils", "--strict")
        expect(not ctl_json(company[name], "setting", "recommend", "--dry-run")["changes"], name)
    im1 = company["im1"]
    online("slixmpp", "judy").join(f"judys@conference.{DOMAIN}")
    expect(ctl_json(im1, "room", "show", "judys")["options"]["nonAnonymous"])
    im1.ctl("setting", "set", "presence.temporary", "false")
    company.follow(manual.commands(INSTALL + "3.")[:1])  # a repeated setup must not apply it
    changed = company.follow(manual.commands("operate/upgrade.md#The defaults change"), "im1")
    expect(changed.endswith("presence.temporary changed from false to true\n"), changed)


@case
def check_is_quiet_in_every_cluster() -> None:
    expect_quiet_checks(company_with(*USUAL))


@case
def the_witness_is_scraped_like_any_node():
    def scrape():
        connection = http.client.HTTPSConnection(host("t1"), 9444, context=context, timeout=30)
        with company["you"].entered(), contextlib.closing(connection):
            connection.request("GET", "/metrics")
            return b"presenced_node_impaired" in connection.getresponse().read()

    company = company_with(*USUAL)
    company.follow(manual.blocks("operate/monitoring.md#Metrics")[0], "im1")
    context = ssl.create_default_context(cafile=company.site.ca)
    context.load_cert_chain(company["im1"].folder / "viewer.pem")
    wait_for("the witness's metrics", scrape, 30)


@case
def ils_refuses_a_hub_whose_certificate_has_another_name():
    company = company_with(*USUAL)
    company.site.publish([a_record(host("alias"), company["t1"].address)])
    done = company["t3"].ctl("ils", "update", "--registration-server", host("alias"), may_fail=True)
    expect(done.returncode == 1 and "name mismatch" in done.stderr, done)


@case
def clients_outside_log_in_through_the_edge():
    company = company_with(*USUAL)
    company["outside"].run(f"presencectl dns check {DOMAIN} --edge")
    judy = company.people["judy"]
    login = RemoteLogin(f"edge.{DOMAIN}", DOMAIN, judy.user_id, judy.password, company.site.ca)
    login.client = {"client_id": chat.CLIENT_ID, "redirect_uri": chat.url(host("im1"))}
    with company["outside"].entered():
        login.run([host("t1")])
    remote = online("slixmpp", "olga", "outside")
    converse(remote, online("nbxmpp", "pablo"))
    expect(company["outside"].address in str(sessions(company, remote)), sessions(company, remote))


@case
def stock_clients_share_presence_messages_and_a_room():
    company = company_with(*USUAL)
    users = [online(library, name) for library, name in (*USERS.items(), ("strophe-bosh", "nils"))]
    share_presence(*users)
    meet(company, "lounge", *users)
    converse(*users)


@case
def stock_clients_survive_their_node():
    """Without BOSH and roster pushes, for the libraries' faults in tested-clients.md."""
    company = company_with(*USUAL)
    users = [online(library, name) for library, name in USERS.items()]
    meet(company, "operations", *users)
    converse(*users)
    fail_over(company, *users)


@case
def smack_chats_and_survives_its_node():
    company = company_with(*USUAL)
    users = online("smack", "judy"), online("slixmpp", "olga")
    share_presence(*users)
    meet(company, "java", *users)
    converse(*users)
    fail_over(company, *users)


@case
def a_pair_without_a_witness_chats_on_one_node():
    company = company_with()
    expect_quiet_checks(company)
    fail_over(company, online("slixmpp", "erin"), online("nbxmpp", "ivan"))


@case
def check_is_quiet_on_one_node() -> None:
    close()
    with OneNode() as company:
        expect_quiet_checks(company)


@case
def check_is_quiet_with_one_srv_record_for_the_load_balancer() -> None:
    company = company_with("im3", "balancer")
    zones = company.site.zones
    zones["dns"] = {record for record in zones["dns"] if not re.match("_xmpps?-client", record)}
    company.site.publish([])
    problems = company["im1"].problems("dns")
    company.site.publish(record.replace(STAFF_DOMAIN, domain) for domain in (DOMAIN, STAFF_DOMAIN)
                         for record in zones["publicdns"] if record.startswith("_xmpp"))
    expect("does not exist" in problems["dns.clients"], problems)
    expect_quiet_checks(company)


@case
def a_browser_outside_needs_only_the_load_balancer():
    company = company_with("im3", "balancer")
    erin = company.people["erin"]
    page = web_chat(company["outside"], f"https://chat.{DOMAIN}/chat/", erin, f"login.{DOMAIN}")
    ivan = online("strophe", "ivan")
    with killed(company, sessions(company, erin)[0]["node"], [ivan]):
        chat_on_page(page, erin, ivan)


@case
def a_partner_on_prosody_chats_and_shares_rooms():
    company = company_with("partner")
    users = online("slixmpp", "pat"), online("xmpp.js", "erin")
    meet(company, "project", *users)
    for user in users:
        user.join(f"support@conference.{PARTNER_DOMAIN}")
    converse(*users)


if __name__ == "__main__":
    sys.exit(cases.main(close))
