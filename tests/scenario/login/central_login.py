#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Logins in a centralized deployment: users from LDAP, tokens from a telephony cluster, and a
central cluster of three nodes, of which some fail. Later cases start what earlier ones killed."""
import base64
import contextlib
import hmac
import json
import pathlib
import signal
import sys
import types
from datetime import datetime, timedelta, timezone

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from login import tokens
from login.tokens import attempt, get_tokens, oauthbearer, vtg
from server import DOMAIN, PASSWORD, Cluster, Server
from telephony import epas
from telephony.provisioning import Telephony, im_servers
from users.slapd import MANAGER_DN, MANAGER_PASSWORD, PEOPLE, Slapd, person, person_dn
from wire import SASL, show

CORP = "corp.test"
SASL2, FAST = "urn:xmpp:sasl:2", "urn:xmpp:fast:0"
USERS = ("erin", "frank", "gina", "hal")
started, sites = contextlib.ExitStack(), []


def sync_users(node, slapd):
    node.ctl("ldap", "add", "corp", "--server", slapd.tls_uri, "--ca-certificate", slapd.ca,
             "--bind-dn", MANAGER_DN, "--bind-password-stdin", "--search-base", PEOPLE,
             "--directory-uri-attribute", "mail", stdin=MANAGER_PASSWORD)
    node.ctl("ldap", "sync", "corp")
    node.ctl("ldapauth", "update", "--enabled")


def start_site():
    """The central cluster names users by directory URI, the telephony cluster by user ID."""
    central = Cluster(3)
    started.callback(central.close)
    n1, n2, _ = central.nodes
    slapd = Slapd([person(name, f"{name}.x@{CORP}") for name in USERS], pki=n1.pki)
    telephony = Telephony(pki=n1.pki)
    started.callback(slapd.close)
    started.callback(telephony.close)
    slapd.start()
    telephony.start()
    n1.ctl("group", "add", "pair", n1.name, n2.name, "--mode", "active-standby")
    n1.ctl("setting", "set", "directory.im_address_scheme", "directory-uri")
    n1.ctl("domain", "add", CORP, "--authentication", "ldap")
    for node in (n1, telephony):
        sync_users(node, slapd)
    for name in USERS:
        n1.ctl("user", "update", name, "--home-cluster", "true", "--im-enabled", "true")
    for node in (n1, n2):
        telephony.ctl("ucservice", "add", node.name, "--host", node.address)
    telephony.ctl("profile", "add", "central", "--im-primary", n1.name, "--im-secondary", n2.name,
                  "--default")
    tokens.enable(telephony)
    secret = PASSWORD.format("axl")
    telephony.ctl("appuser", "add", "axl", "--role", "axl", "--password-stdin", stdin=secret)
    n1.ctl("telephony", "add", "t1", "--address", telephony.address, "--axl-user", "axl",
           "--axl-password-stdin", "--ca-certificate", n1.pki / "ca.pem", stdin=secret)
    tokens.wait_for_keys(n1)
    return types.SimpleNamespace(central=central, nodes=central.nodes, t1=telephony, slapd=slapd)


def site():
    if not sites:
        sites.append(start_site())
    central = sites[0].central
    dead = [node for node in central.nodes if node not in central.living()]
    for node in dead:
        node.spawn()
    for node in dead:
        node.wait_clients()
    central.wait_well()
    return sites[0]


def address(name):
    return f"{name}.x@{CORP}"


def plain(name, password=None):
    return "PLAIN", f"\0{name}.x\0{password or PASSWORD.format(name)}"


def access_token(node, name):
    return get_tokens(node, name)["access_token"]


def findings(node):
    done = node.ctl("check", "auth", "-o", "json", may_fail=True)
    return {finding["id"]: finding for finding in json.loads(done.stdout)["findings"]}


@case
def t8_telephony_token_at_every_node():
    made = site()
    issued = get_tokens(made.t1, "erin")
    for node in made.nodes:
        key = epas.login(node, "erin", issued["access_token"])
        expect(epas.system_config(node, key)["Presence.UserAddress"] == address("erin"))
        expect('enabled="true"' in tokens.http(node, "GET", "/ssosp/ws/public/singleSignOn").text)
        wire = tokens.token_login(node, issued["access_token"], CORP)
        expect(wire.jid.startswith(address("erin") + "/"), wire.jid)
        wire.leave()
    expect(attempt(node, oauthbearer(issued["refresh_token"]), CORP) == "not-authorized")


@case
def same_user_id_with_another_directory_uri_is_another_person():
    made = site()
    for node, uri in ((made.t1, "pat@elsewhere.test"), (made.nodes[0], address("pat"))):
        node.ctl("user", "add", "--entry", "pat", "--directory-uri", uri, "--password-stdin",
                 stdin=PASSWORD.format("pat"))
    _, reason = epas.try_login(made.nodes[0], "pat", access_token(made.t1, "pat"))
    expect("not in this cluster" in str(reason), reason)
    # Without a directory URI, the IM address is compared.
    made.nodes[0].ctl("user", "update", "pat", "--directory-uri", "")
    _, reason = epas.try_login(made.nodes[0], "pat", access_token(made.t1, "pat"))
    expect("not in this cluster" in str(reason), reason)
    made.t1.ctl("user", "update", "pat", "--directory-uri", f"Pat@{DOMAIN}")
    made.nodes[0].ctl("user", "remove", "pat", "--yes")
    made.nodes[0].ctl("user", "add", "pat", "--password-stdin", stdin=PASSWORD.format("pat"))
    epas.login(made.nodes[0], "pat", access_token(made.t1, "pat"))


@case
def ldap_domain_offers_no_scram():
    node = site().nodes[0]

    def has_scram(domain):
        wire = tokens.opened(node, domain)
        wire.cut()
        expect({"OAUTHBEARER", "CISCO-VTG-TOKEN"} <= set(wire.mechanisms), wire.mechanisms)
        return any("SCRAM" in name for name in wire.mechanisms)

    node.ctl("domain", "add", "local.test")
    node.ctl("domain", "update", CORP, "--authentication", "local")
    expect(not has_scram(CORP) and not has_scram(DOMAIN) and has_scram("local.test"))
    expect(attempt(node, plain("erin"), CORP) == "success")
    expect(attempt(node, plain("erin", "wrong"), CORP) == "not-authorized")
    expect(epas.try_login(node, "erin", PASSWORD.format("erin"))[0])
    for name, password in (("erin", ""), ("eri*", PASSWORD.format("erin"))):
        expect(not epas.try_login(node, name, password)[0], "accepted:", name, password)
    expect(list(findings(node)) == ["auth.mechanisms"], findings(node))
    node.ctl("setting", "set", "auth.plain", "false")
    found = findings(node)
    expect(has_scram(CORP), "local users have no mechanism left")
    node.ctl("domain", "update", CORP, "--authentication", "ldap")
    expect(not has_scram(CORP))
    node.ctl("setting", "set", "auth.plain", "true")
    expect(set(found) == {"auth.plain"} and address("erin") in str(found), found)


def fast_token(node, mechanism, message):
    """Logs in by SASL2 and asks for a FAST token. Returns its element, or None."""
    wire = tokens.opened(node, CORP)
    message = message if isinstance(message, bytes) else message.encode()
    wire.send(f"<authenticate xmlns='{SASL2}' mechanism='{mechanism}'>"
              f"<initial-response>{base64.b64encode(message).decode()}</initial-response>"
              "<user-agent id='d4565fa7-4d72-4749-b3d3-740edbf87770'/>"
              + (f"<fast xmlns='{FAST}'/>" if mechanism.startswith("HT-") else "")
              + f"<request-token xmlns='{FAST}' mechanism='HT-SHA-256-NONE'/></authenticate>")
    answer = wire.next()
    wire.cut()
    expect(answer.tag == f"{{{SASL2}}}success", show(answer))
    return answer.find(f"{{{FAST}}}token")


@case
def fast_tokens_do_not_outlive_their_source():
    made = site()
    node = made.nodes[0]
    token = fast_token(node, *plain("frank"))
    expiry = datetime.fromisoformat(token.get("expiry"))
    expect(expiry <= datetime.now(timezone.utc) + timedelta(hours=1), expiry)
    proof = hmac.digest(token.get("token").encode(), b"Initiator", "sha256")
    expect(fast_token(node, "HT-SHA-256-NONE", b"frank.x\0" + proof) is None, "it was renewed")
    expect(fast_token(node, *oauthbearer(access_token(made.t1, "frank"))) is None)


@case
def directory_password_replaces_an_earlier_local_one():
    made = site()
    node = made.nodes[0]
    node.ctl("user", "add", "--entry", "ivy", "--directory-uri", address("ivy"), "--password-stdin",
             stdin="local-secret")
    expect(attempt(node, plain("ivy", "local-secret"), CORP) == "success")
    made.slapd.add(person("ivy", address("ivy")))
    node.ctl("ldap", "sync", "corp")
    expect(attempt(node, plain("ivy", "local-secret"), CORP) == "not-authorized")
    expect(attempt(node, plain("ivy"), CORP) == "success")


@case
def new_directory_password_works_at_once():
    made = site()
    expect(attempt(made.nodes[0], plain("hal"), CORP) == "success")
    made.slapd.replace(person_dn("hal"), userPassword="changed")
    expect(attempt(made.nodes[0], plain("hal", "changed"), CORP) == "success")
    expect(attempt(made.nodes[1], plain("hal"), CORP) == "not-authorized")
    wire = tokens.bound(made.nodes[0], plain("hal", "changed"), CORP)
    answer = wire.ask("<query xmlns='jabber:iq:register'><username>hal.x</username>"
                      "<password>local</password></query>", kind="set")
    expect("not-allowed" in show(answer), "a directory user set a local password:", show(answer))
    wire.leave()


@case
def hung_directory_and_telephony_cluster_delay_no_token_login():
    made = site()
    node, token = made.nodes[0], access_token(made.t1, "erin")
    waiting = tokens.opened(node, CORP)
    made.slapd.freeze()
    made.t1.process.send_signal(signal.SIGSTOP)
    try:
        waiting.send(f"<auth xmlns='{SASL[1:-1]}' mechanism='PLAIN'>"
                     f"{base64.b64encode(plain('gina')[1].encode()).decode()}</auth>")
        epas.login(node, "erin", token)
        wire = tokens.token_login(node, token, CORP)
        wire.message(wire.jid, "not delayed")
        wire.wait_message("not delayed")
        wire.leave()
    finally:
        made.slapd.thaw()
        made.t1.process.send_signal(signal.SIGCONT)
    answer = waiting.next(30)  # it would have failed by now if the token logins had waited for it
    expect(answer.tag == SASL + "success", show(answer))
    waiting.cut()


@case
def t9_keys_regenerated_on_the_telephony_cluster():
    made = site()
    old = access_token(made.t1, "erin")
    wires = [tokens.token_login(node, old, CORP) for node in made.nodes]
    made.t1.ctl("oauth", "rotate")
    new = access_token(made.t1, "erin")
    for node in reversed(made.nodes):  # nobody has asked for a sync
        for token in (new, old):
            expect(attempt(node, oauthbearer(token), CORP) == "success", node.name)
    made.t1.ctl("oauth", "rotate", "--revoke", "--yes")
    made.nodes[0].ctl("telephony", "sync", "t1")
    expect(attempt(made.nodes[0], vtg(new, address("erin")), CORP) == "not-authorized")
    epas.login(made.nodes[0], "erin", access_token(made.t1, "erin"))
    for wire in wires:
        wires[0].message(wire.jid, "no session was dropped")
        wire.wait_message("no session was dropped")
    for wire in wires:
        wire.leave()


@case
def oauth_on_the_telephony_cluster_switches_token_logins():
    made = site()
    node, token = made.nodes[0], access_token(made.t1, "erin")
    made.t1.ctl("setting", "set", "oauth.enabled", "false")
    node.ctl("telephony", "sync", "t1", may_fail=True)
    expect(not any(key.get("telephonyCluster") for key in tokens.keys(node)), tokens.keys(node))
    made.t1.ctl("setting", "set", "oauth.enabled", "true")
    expect(attempt(node, oauthbearer(token), CORP) == "success", "refused without a manual sync")


@case
def token_of_an_unknown_cluster_is_refused():
    made = site()
    other = Server(name="other", pki=made.t1.pki)
    started.callback(other.close)
    other.start().add_users("erin")
    tokens.enable(other)
    token = access_token(other, "erin")
    other.stop()
    expect(attempt(made.nodes[0], oauthbearer(token), CORP) == "not-authorized")
    expect("unknown key" in epas.try_login(made.nodes[0], "erin", token)[1])


@case
def logout_revocation_and_single_use_reach_every_node():
    made = site()
    n1, n2, n3 = made.nodes
    token = access_token(made.t1, "frank")
    key = epas.login(n1, "frank", token)
    password = epas.one_time_password(n2, key)
    expect(attempt(n3, vtg(password, address("frank")), CORP) == "success")
    expect(attempt(n1, vtg(password, address("frank")), CORP) == "not-authorized")
    epas.call(n2, key, "logout")
    n3.ctl("oauth", "revoke", "frank")
    made.central.wait_well()
    for node in made.nodes:
        expect("revoked" in str(epas.fault_of(epas.system_config, node, key)), node.name)
        expect(attempt(node, oauthbearer(token), CORP) == "not-authorized", node.name)


@case
def revocation_on_the_telephony_cluster_reaches_the_central_one():
    made = site()
    node = made.nodes[0]
    by_user, by_grant, kept = (access_token(made.t1, name) for name in ("gina", "erin", "erin"))
    key = epas.login(node, "gina", by_user)
    made.t1.ctl("oauth", "revoke", "gina")
    tokens.http(made.t1, "POST", tokens.REVOKE,
                data={"client_id": tokens.CLIENT_ID, "token": by_grant}).raise_for_status()
    later = access_token(made.t1, "gina")
    node.ctl("telephony", "sync", "t1")
    results = [attempt(node, oauthbearer(token), CORP)
               for token in (by_user, by_grant, kept, later)]
    expect(results == ["not-authorized"] * 2 + ["success"] * 2, results)
    expect("revoked" in str(epas.fault_of(epas.system_config, node, key)))


@case
def t6_primary_killed_soap_and_xmpp_go_on_at_the_secondary():
    made = site()
    n1, n2, n3 = made.nodes
    token = access_token(made.t1, "erin")
    key = epas.login(n1, "erin", token)

    def servers(node):
        config = epas.system_config(node, key)
        return [config[f"Presence.{rank}.Address"] for rank in ("Primary", "Backup")]
    expect(im_servers(made.t1, "erin") == [n1.address, n2.address], "the service profile differs")
    expect(servers(n1) == servers(n2) == [n1.address, n2.address], servers(n1))
    n1.kill()
    wait_for("the new primary", lambda: servers(n2) == [n2.address, n3.address], 60)
    for exchange in (oauthbearer(token), vtg(epas.one_time_password(n2, key), address("erin"))):
        wire = tokens.bound(n2, exchange, CORP)
        wire.message(wire.jid, "at the secondary")
        wire.wait_message("at the secondary")
        wire.leave()


@case
def logins_need_no_quorum():
    made = site()
    node = made.nodes[2]
    tokens.enable(node)
    foreign = access_token(made.t1, "erin")
    for other in made.nodes[:2]:
        other.kill()
    form = tokens.get_code(node, "erin")
    issued = tokens.http(node, "POST", tokens.TOKEN, data=form).json()
    own = tokens.refresh(node, issued["refresh_token"]).json()["access_token"]
    password = epas.one_time_password(node, epas.login(node, "erin", foreign))
    for token in (foreign, own, password):
        expect(attempt(node, vtg(token, address("erin")), CORP) == "success")
    expect(attempt(node, vtg(password, address("erin")), CORP) == "not-authorized")
    tokens.token_login(node, own, CORP).cut()
    expect(not tokens.http(node, "POST", tokens.TOKEN, data=form).ok, "the code worked twice")


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
