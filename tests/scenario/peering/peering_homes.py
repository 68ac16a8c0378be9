#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Logins and commands for a peer's user, and revocations between clusters.

The central clusters hq and eu are peers, and t1 is a telephony cluster. Grace and Lena are at home
at eu. hq lists Lena without IM, as an LDAP sync would.
"""

import base64
import contextlib
import functools
import pathlib
import sys
import time
from xml.etree import ElementTree

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from login import tokens
from peering import peers
from peering.peers import add_user
from server import DOMAIN, PASSWORD, Server
from sip import agent as sip
from telephony import epas
from telephony.provisioning import Telephony, add_app_user, findings
from web import web_client
from web.browser import Browser
from wire import SASL, Wire, show, signed_in, stream_error

LIMIT_S = 60
FREE_FAILURES = 20  # of a source address; the next one delays its logins by 2 s
GRACE, LENA = f"g.hopper@{DOMAIN}", f"lena@{DOMAIN}"
AT_EU = "the user's home cluster is eu"


class Site(contextlib.ExitStack):
    def open(self) -> None:
        self.hq = hq = self.start(Server(name="hq"))
        extra = "listeners:\n  sips:\n    port: 5071\n"
        self.eu = eu = self.start(Server(name="eu", pki=hq.pki, extra=extra))
        self.t1 = self.start(Telephony(pki=hq.pki))
        tokens.enable(self.t1)
        chat = web_client.url(hq.address)
        self.t1.ctl("oauthclient", "add", web_client.CLIENT_ID, "--redirect-uri", chat)
        add_app_user(self.t1, "axl", "axl")
        self.add_telephony(hq)
        add_user("erin", hq)
        add_user("lena", eu, options=("--last-name", "Listed"))
        add_user("lena", hq, options=("--home-cluster", "false"))
        names = ("--directory-uri", GRACE, "--mail", "gh@mail.test", "--last-name", "Hopper")
        add_user("grace", eu, self.t1, options=(*names, "--address", GRACE))
        peers.peer(hq, eu)

    def start(self, node: Server) -> Server:
        return self.enter_context(contextlib.closing(node)).start()

    def add_telephony(self, node: Server) -> None:
        if "t1" not in node.ctl("telephony", "list").stdout:
            node.ctl(
                *("telephony", "add", "t1", "--address", self.t1.address, "--axl-user", "axl"),
                *("--ca-certificate", node.pki / "ca.pem", "--axl-password-stdin"),
                stdin=PASSWORD.format("axl"),
            )


site = Site()


@functools.cache
def opened() -> tuple[Server, Server, Server]:
    site.open()
    return site.hq, site.eu, site.t1


def xmpp_answer(mechanism: str, response: str) -> str:
    wire = tokens.opened(site.hq)
    payload = base64.b64encode(response.encode()).decode()
    wire.send(f"<auth xmlns='{SASL[1:-1]}' mechanism='{mechanism}'>{payload}</auth>")
    answer = show(wire.next())
    wire.cut()
    return answer


def header_answer(sender: str) -> str:
    wire = Wire(site.hq, is_direct=True)
    wire.open(sender=sender)
    answer = show(wire.next())
    wire.cut()
    return answer


def soap_failure(name: str, secret: str) -> tuple[str | None, str]:
    content = f"<username>{name}</username><password>{secret}</password>"
    failure = epas.post(site.hq, epas.envelope("login", content)).find(epas.EPAS + "failure")
    return failure.get("server.primary"), failure.findtext(epas.EPAS + "reason")


def restart(hq: Server) -> None:
    """Clears the throttle."""
    hq.stop()
    hq.start()
    peers.wait_state(hq, "eu", "up")
    peers.wait_state(site.eu, "hq", "up")


def cluster_user(name: str) -> dict[str, str]:
    answer = tokens.http(site.hq, "GET", f"/cucm-uds/clusterUser?username={name}")
    return ElementTree.fromstring(answer.content).find("result").attrib


def works(node: Server, issued: dict[str, str]) -> bool:
    return tokens.attempt(node, tokens.oauthbearer(issued["access_token"])) == "success"


def write_to_erin(node: Server, name: str, text: str) -> None:
    erin, sender = signed_in(site.hq, "erin"), signed_in(node, name)
    sender.message(erin.jid, text)
    erin.wait_message(text)
    erin.leave()
    sender.leave()


def refreshed(issued: dict[str, str]) -> dict[str, str]:
    return tokens.refresh(site.t1, issued["refresh_token"]).json()


@case
def a_login_by_any_name_leads_home() -> None:
    hq, eu, t1 = opened()
    for name in ("grace", GRACE, "GH@mail.test", "lena"):
        expect(f">{eu.address}:5223<" in xmpp_answer("PLAIN", f"\0{name}\0any"), name)
        expect(soap_failure(name, "any") == (eu.address, AT_EU), name)
        expect(cluster_user(name)["webUrl"] == f"https://{eu.address}:5443", name)
    wire = Wire(hq, is_direct=True)
    wire.open(sender=GRACE)
    expect(stream_error(wire) == "see-other-host")
    token = tokens.get_tokens(t1, "grace")["access_token"]
    expect(f">{eu.address}:5223<" in xmpp_answer(*tokens.oauthbearer(token)))
    expect(soap_failure("", token) == (eu.address, AT_EU))
    expect(soap_failure("nobody", "any") == soap_failure("erin", "wrong"))
    with sip.Agent(hq, "grace", transport="tls") as phone:
        wanted = f"<sip:{eu.address}:5071;transport=tls>;q=1"
        wait_for("eu's port", lambda: phone.register(status=302)["Contact"] == wanted, LIMIT_S)
        contact = phone.message("erin", "hello", status=302)["Contact"]
        expect(contact.startswith(f"<sip:erin@{DOMAIN}:5071;maddr={eu.address};"), contact)
    with sip.Agent(hq, "nobody", password="") as phone:
        phone.register(status=401)


@case
def a_failure_that_is_not_throttled_reveals_no_name() -> None:
    _, eu, t1 = opened()
    for attempt in (
        functools.partial(tokens.oauthbearer, "forged"),
        functools.partial(tokens.vtg, "forged"),
        lambda name: ("PLAIN", f"erin@{DOMAIN}\0{name}\0any"),
    ):
        unknown = xmpp_answer(*attempt("nobody@mail.test"))
        for name in ("grace", "gh@mail.test"):
            expect(xmpp_answer(*attempt(name)) == unknown, attempt(name))
        expect(eu.address in xmpp_answer(*attempt(GRACE)), attempt(GRACE))
    token = tokens.get_tokens(t1, "grace")["access_token"]
    expect(eu.address in xmpp_answer(*tokens.oauthbearer(token, "gh@mail.test")))
    with sip.Agent(site.hq, "grace", password="") as phone:
        phone.register(status=401)


@case
def unknown_names_delay_the_answer_for_a_peers_user() -> None:
    hq, eu, _ = opened()
    for ask in (
        lambda name: xmpp_answer("PLAIN", f"\0{name}\0any"),
        lambda name: soap_failure(name, "any"),
    ):
        restart(hq)
        for n in range(FREE_FAILURES):
            ask(f"nobody{n}")
        began = time.monotonic()
        ask("nobody")
        expect(eu.address in ask("gh@mail.test"))
        expect(time.monotonic() - began >= 2, "no delay")
    restart(hq)


@case
def a_client_that_guesses_names_learns_no_homes() -> None:
    hq, eu, _ = opened()
    hq.ctl("setting", "set", "auth.home_lookups_max", "1")
    restart(hq)
    try:
        for name in (LENA, GRACE):  # an office behind one address has no limit
            expect(eu.address in xmpp_answer("PLAIN", f"\0{name}\0any"))
        wait_for("the link", lambda: eu.address in header_answer(GRACE), LIMIT_S)
        header_answer(f"nobody@{DOMAIN}")
        for attempt in (
            lambda name: ("PLAIN", f"\0{name}\0any"),
            functools.partial(tokens.oauthbearer, "forged"),
        ):
            answer = xmpp_answer(*attempt(GRACE))
            expect(answer == xmpp_answer(*attempt(f"nobody@{DOMAIN}")), answer)
        expect(soap_failure(GRACE, "any") == soap_failure("nobody", "any"))
        expect("mechanisms" in header_answer(GRACE))
        with sip.Agent(hq, "nobody", password="") as phone:
            phone.register(status=401)
        with sip.Agent(hq, "g.hopper", password="", address=phone.address) as phone:
            phone.register(status=401)
        hq.ctl("setting", "set", "auth.trusted_networks", "127.0.0.0/8")
        expect(eu.address in xmpp_answer("PLAIN", f"\0{GRACE}\0any"))
    finally:
        hq.ctl("setting", "set", "auth.trusted_networks", "--default")
        hq.ctl("setting", "set", "auth.home_lookups_max", "--default")
        restart(hq)


@case
def a_login_from_outside_leads_to_the_home_s_edge() -> None:
    hq, eu, _ = opened()

    def answer() -> str:
        wire = Wire(hq)
        wire.start_tls()
        wire.open()
        wire.features()
        text = show(wire.plain("grace"))
        wire.cut()
        return text

    edge = ("edge", "update", "--enabled", "--host", "edge.test", "--proxy-protocol", "none")
    hq.ctl(*edge, "--proxy", "127.0.0.1", "--user-credentials")
    eu.ctl(*edge, "--proxy", "127.0.0.1", "--xmpp-port", "5322")
    wait_for("redirect", lambda: ">edge.test:5322<" in answer(), LIMIT_S)
    eu.ctl("edge", "update", "--xmpp-port", "5222")
    wait_for("refusal", lambda: AT_EU in answer(), LIMIT_S)
    for node in (hq, eu):
        node.ctl("edge", "update", "--enabled=false", "--proxy", "")
    wait_for("redirect inside", lambda: eu.address in answer(), LIMIT_S)


@case
def a_colleague_is_found_by_any_name() -> None:
    hq, eu, _ = opened()
    erin, grace = signed_in(hq, "erin"), signed_in(eu, "grace")
    for last, address in (("Hopper", GRACE), ("Listed", LENA)):
        query = f"<query xmlns='jabber:iq:search'><last>{last}</last></query>"
        expect(address in show(erin.ask(query, "set", DOMAIN)), last)
        expect(last in show(erin.ask("<vCard xmlns='vcard-temp'/>", to=address)), last)
    sip.set_password(hq, "erin")
    with sip.Agent(hq, "erin") as phone:
        expect(phone.message("grace", "by user ID").status in (200, 202))
    grace.wait_message("by user ID")
    erin.leave()
    grace.leave()


@case
def commands_take_the_user_or_name_the_home() -> None:
    hq, _, _ = opened()
    expect(GRACE in hq.ctl("user", "link", "erin", "gh@mail.test").stdout)
    hq.ctl("room", "add", "sales", "grace")
    for words in (
        "user show {}",
        "user update {} --title Admiral",
        "user disable {}",
        "user role {} viewer",
        "user remove {} --yes",
        "oauth revoke {}",
        "archive keep 30 {}",
        "line add 1001 --user {}",
        "session list {}",
        "session end {} --revoke --yes",
    ):
        done, unknown = (
            hq.ctl(*words.format(name).split(), may_fail=True) for name in ("grace", "nobody")
        )
        expect(AT_EU in done.stderr and done.returncode == unknown.returncode, done)
    expect(AT_EU in hq.ctl("user", "show", "lena").stdout)
    expect(AT_EU in hq.ctl("oauth", "revoke", "lena").stderr)


@case
def an_entry_without_im_stands_for_the_peer_s_user() -> None:
    hq, eu, _ = opened()
    address = f"m.curie@{DOMAIN}"
    add_user("marie", hq, options=("--home-cluster", "false"))
    add_user("marie", eu, options=("--address", address))
    peers.wait_drained(eu)
    expect(address in hq.ctl("user", "link", "erin", "marie").stdout)
    expect(AT_EU in hq.ctl("session", "end", "marie", "--yes").stderr)
    write_to_erin(eu, "marie", "from eu")
    expect("from eu" in hq.ctl("compliance", "search", "--user", "marie").stdout)
    add_user("pierre", hq)
    table = hq.pki / "contacts.csv"
    table.write_text(
        "User ID,User Domain,Contact ID,Contact Domain,Nickname,Group Name\n"
        f"pierre,{DOMAIN},marie,{DOMAIN},,\n"
    )
    hq.ctl("bulk", "import-contacts", table)
    expect("m.curie" in hq.ctl("bulk", "export-contacts", "-", "--where", "name=pierre").stdout)


@case
def a_former_address_does_not_mean_a_namesake_at_the_peer() -> None:
    hq, eu, _ = opened()
    add_user("sam", hq)
    write_to_erin(hq, "sam", "from the leaver")
    hq.ctl("user", "remove", "sam", "--yes")
    peers.wait_drained(hq)
    add_user("sam", eu, options=("--address", f"samuel@{DOMAIN}"))
    peers.wait_drained(eu)
    write_to_erin(eu, "sam", "from the namesake")
    found = hq.ctl("compliance", "search", "--user", f"sam@{DOMAIN}").stdout
    expect("the leaver" in found and "the namesake" not in found, found)
    hq.ctl("user", "remove", f"sam@{DOMAIN}", "--erase", "--yes")


@case
def a_refused_removal_revokes_nothing() -> None:
    hq, _, t1 = opened()
    add_user("tess", hq, t1)
    tokens.wait_for_keys(hq)
    issued = tokens.get_tokens(t1, "tess")
    hq.ctl("archive", "keep", "hold", "tess")
    table = hq.pki / "leavers.csv"
    table.write_text("USER ID\ntess\n")
    done = hq.ctl("bulk", "delete", table, "--yes", may_fail=True)
    expect("on hold" in done.stdout + done.stderr and works(hq, issued), done)


@case
def a_move_names_what_is_missing_and_keeps_revocations() -> None:
    hq, eu, t1 = opened()
    add_user("uma", hq, t1)
    lost = tokens.get_tokens(t1, "uma")
    hq.ctl("session", "end", "uma", "--revoke", "--yes")
    hq.ctl("gateway", "add", "pbx", "--address", t1.address, "--subscribe", "false")
    advice = hq.ctl("user", "move", "uma", "eu", "--dry-run").stderr
    expect(all(w in advice for w in ("tokens: t1", "calls: pbx", "service profile")), advice)
    expect(hq.ctl("user", "move", "uma", "eu").stderr.startswith(advice))
    expect({"peers.telephony", "peers.gateways"} <= findings(hq, "peers").keys())
    found = findings(hq, "telephony")
    expect("telephony.peer" in found and "telephony.missing" not in found, found)
    site.add_telephony(eu)
    wait_for("no warning", lambda: "peers.telephony" not in findings(hq, "peers"), LIMIT_S)
    expect(not works(eu, refreshed(lost)) and works(eu, tokens.get_tokens(t1, "uma")))

    t1.ctl("ucservice", "add", "hq", "--host", hq.address)
    t1.ctl("profile", "add", "central", "--im-primary", "hq", "--default")
    tokens.wait_for_keys(eu)
    steps = hq.ctl(
        *("login", "test", "uma", "--server", t1.address, "--ca", hq.pki / "ca.pem"),
        "--password-stdin",
        stdin=PASSWORD.format("uma"),
    ).stdout
    expect(AT_EU in steps and f"uma@{DOMAIN} at {eu.address}" in steps, steps)


@case
def a_leaver_s_token_opens_no_namesake_s_account() -> None:
    hq, eu, t1 = opened()
    site.add_telephony(eu)
    for name, node, options in (
        ("vic", hq, ()),
        ("wes", hq, ("--address", f"wesley@{DOMAIN}")),
        ("xena", eu, ()),
    ):
        add_user(name, hq, t1)
        old = tokens.get_tokens(t1, name)
        hq.ctl("user", "remove", name, "--yes")
        peers.wait_drained(hq)
        add_user(name, node, options=options)
        expect(not works(node, refreshed(old)), name)
        expect(works(node, tokens.get_tokens(t1, name)), name)


@case
def changes_at_the_telephony_cluster_end_its_tokens() -> None:
    hq, _, t1 = opened()
    add_user("yan", hq, t1)
    tokens.wait_for_keys(hq)
    for words in (
        "user passwd yan --password-stdin",
        "user update yan --password-stdin",
        f"oauthclient update {tokens.CLIENT_ID} --name renamed",
        f"oauthclient remove {tokens.CLIENT_ID} --yes",
    ):
        issued = tokens.get_tokens(t1, "yan")
        key = epas.login(hq, "yan", issued["access_token"])
        t1.ctl(*words.split(), stdin=PASSWORD.format("yan"))
        hq.ctl("telephony", "sync", "t1")
        expect(not works(hq, issued) and epas.fault_of(epas.system_config, hq, key), words)
        if words.startswith("oauthclient"):
            tokens.enable(t1)


@case
def the_web_client_opens_that_of_the_home() -> None:
    hq, eu, _ = opened()
    with (
        contextlib.closing(Browser()) as browser,
        browser.open_url(web_client.url(hq.address)) as page,
    ):
        page.enter("#address", "lena")
        wait_for("eu's page", lambda: eu.address in str(page.hosts()), LIMIT_S)


@case
def an_unreachable_home_is_a_temporary_error() -> None:
    hq, eu, _ = opened()
    eu.kill()
    peers.wait_state(hq, "eu", "down")
    text = f"{AT_EU}, which is unreachable"
    answer = xmpp_answer("PLAIN", "\0grace\0any")
    expect("temporary-auth-failure" in answer and text in answer, answer)
    expect(soap_failure("grace", "any") == (None, text))
    expect(cluster_user("grace")["unreachable"] == "eu")
    uds = tokens.http(hq, "GET", "/cucm-uds/user/grace", auth=("grace", "any"))
    expect(uds.status_code == 503 and "eu, which is unreachable" in uds.text, uds.text)
    with sip.Agent(hq, "grace") as phone:
        expect(text in phone.register(status=480)["Warning"])
    with (
        contextlib.closing(Browser()) as browser,
        browser.open_url(web_client.url(hq.address)) as page,
    ):
        page.enter("#address", "lena")
        page.see("[role=alert]", "Your home cluster eu is unreachable")


if __name__ == "__main__":
    sys.exit(cases.main(site.close))
