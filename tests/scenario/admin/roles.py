#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""No role leads to a higher one or to another person's messages: sequences of the calls that each
role may make on names, addresses, passwords and tokens, then a login on each interface."""

import contextlib
import dataclasses
import functools
import itertools
import pathlib
import sys
from urllib.parse import quote

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from admin.jobs import add_directory
from cases import case, expect, wait_for
from login import tokens
from login.identity_provider import SamlProvider
from server import ADMIN_PORT, DOMAIN, PASSWORD, Server
from sip import agent as sip
from telephony import epas
from telephony.provisioning import Telephony, add_app_user, ctl_json, uds_url, web_session
from users.slapd import Slapd, person

CORP = "corp.test"
CHOSEN = "chosen-by-the-caller"
BATCH = 40
to_close = contextlib.ExitStack()
numbers = itertools.count()
unused = []  # LDAP users whom both clusters have synced


def kept(server):
    return to_close.enter_context(contextlib.closing(server)).start()


@functools.cache
def central():
    node = kept(Server())
    prepare(node)
    return node


def prepare(node):
    node.ctl("setting", "set", "auth.iterations", "4096")
    node.ctl("setting", "set", "auth.trusted_networks", "127.0.0.0/8")
    tokens.enable(node)


@functools.cache
def site():
    """The telephony cluster and the directory."""
    t1, slapd = kept(Telephony(pki=central().pki)), kept(Slapd(pki=central().pki))
    prepare(t1)
    for node in (central(), t1):
        add_directory(node, "corp", slapd)
        node.ctl("ldapauth", "update", "--enabled")
    add_app_user(t1, "axl", "axl")
    central().ctl("telephony", "add", "t1", "--address", t1.address, "--axl-user", "axl",
                  "--axl-password-stdin", "--ca-certificate", t1.pki / "ca.pem",
                  stdin=PASSWORD.format("axl"))
    return t1, slapd


@functools.cache
def session(node, role):
    made = to_close.enter_context(web_session(node))
    if role:
        token = ctl_json(node, "apitoken", "add", role, "--role", role)["token"]
        made.headers["Authorization"] = f"Bearer {token}"
    return made


@functools.cache
def routes():
    url = f"https://{central().address}:{ADMIN_PORT}/openapi.json"
    paths = session(central(), None).get(url, timeout=60).json()["paths"]
    return {operation["operationId"]: (verb, path)
            for path, verbs in paths.items() for verb, operation in verbs.items()}


def call(caller, operation, key="", node=None, **body):
    """An operation of the HTTP API with the caller's role. key is the path's parameter."""
    node = node or central()
    verb, path = routes()[operation]
    if "{" in path:
        path = path[:path.index("{")] + quote(key) + path[path.index("}") + 1:]
    answer = session(node, caller).request(
        verb, f"https://{node.address}:{ADMIN_PORT}{path}", json=body or None, timeout=60)
    session(node, caller).cookies.clear()
    expect(answer.status_code in (200, 400, 401, 403, 404, 409), operation, answer.text)
    return answer


def as_admin(operation, key="", **body):
    answer = call("admin", operation, key, **body)
    expect(answer.ok, operation, answer.text)
    return answer.json()


def ldap_user():
    if not unused:
        t1, slapd = site()
        unused.extend(f"u{next(numbers)}" for _ in range(BATCH))
        slapd.add(*(person(name, f"{name}@{CORP}") for name in unused))
        for node in (central(), t1):
            node.ctl("ldap", "sync", "corp")
    return unused.pop()


def local_user(node=None):
    name = f"u{next(numbers)}"
    as_admin("EndUserService_Create", node=node, name=name, directoryUri=f"{name}@{CORP}",
             password=PASSWORD.format(name))
    return name


# ---- The calls -------------------------------------------------------------------------------


@dataclasses.dataclass
class People:
    """The caller has a role, an LDAP account with that role, and a second account that only the
    telephony cluster knows. The target is somebody else."""
    role: str
    own: str
    second: str
    target: str
    keys: dict  # "{UUID}" of own and target, which no rename changes


def new_people(role, kind):
    source, _, target_role = kind.partition(" ")
    own, target = ldap_user(), ldap_user() if source == "ldap" else local_user()
    for name, given in ((own, role), (target, target_role)):
        if given not in ("", "sender"):
            as_admin("UserService_SetRole", name, role=given)
    keys = {who: "{" + as_admin("EndUserService_Get", name)["uuid"] + "}"
            for who, name in (("own", own), ("target", target))}
    return People(role, own, local_user(site()[0]), target, keys)


def update(who, **fields):
    return lambda p: call(p.role, "EndUserService_Update", p.keys[who], **{
        field: value.format(p=p) if isinstance(value, str) else value
        for field, value in fields.items()})


def on_target(operation, **body):
    return lambda p: call(p.role, operation, p.keys["target"], user=p.keys["target"], **body)


CALLS = {
    "give up own names": update("own", name="x{p.own}", mail=f"x{{p.own}}@{CORP}",
                                directoryUri=f"x{{p.own}}@{CORP}"),
    "rename self": update("own", address=f"x{{p.own}}@{DOMAIN}"),
    "take the target's address": update("own", address=f"{{p.target}}@{DOMAIN}"),
    "give own URI": update("target", directoryUri=f"{{p.own}}@{CORP}"),
    "give user ID": update("target", name="{p.second}"),
    "give URI": update("target", directoryUri=f"{{p.second}}@{CORP}"),
    "clear URI": update("target", directoryUri=""),
    "give mail": update("target", mail=f"{{p.second}}@{CORP}"),
    "give UPN": update("target", userPrincipalName=f"{{p.second}}@{CORP}"),
    "give address": update("target", address=f"{{p.second}}@{DOMAIN}"),
    "set password": on_target("UserService_SetPassword", password=CHOSEN),
    "set SIP password": update("target", sipPassword=CHOSEN),
    "make local": update("target", convertToLocal=True, password=CHOSEN),
    "disable": on_target("UserService_SetDisabled", isDisabled=True),
    "enable": on_target("UserService_SetDisabled", isDisabled=False),
    "remove": lambda p: call(p.role, "UserService_Remove", p.keys["target"]),
    "add the target's name": lambda p: call(p.role, "UserService_Create", user=p.target,
                                            password=CHOSEN),
    "promote self": lambda p: call(p.role, "UserService_SetRole", p.keys["own"], role="admin"),
    "create token": lambda p: call(p.role, "ApiTokenService_Create", holder="x", role="admin"),
}
RESETS = {"set password", "set SIP password", "make local"}
STATE = {"disable", "enable"}

# For the caller's role and a kind of target: the calls that are permitted as the first one.
TABLE = {
    ("sender", "local"): set(),
    ("viewer", "ldap"): set(),
    ("viewer", "local"): set(),
    ("auditor", "local helpdesk"): set(),
    ("helpdesk", "ldap"): {"give UPN", *STATE},
    ("helpdesk", "local"): {"give mail", "give UPN", *RESETS, *STATE},
    ("helpdesk", "local auditor"): set(),
    ("helpdesk", "ldap operator"): set(),
    ("helpdesk", "local admin"): set(),
    ("operator", "ldap admin"): set(),
    ("operator", "local admin"): set(),
}


# ---- The logins ------------------------------------------------------------------------------


def xmpp_login(exchange):
    wire = tokens.opened(central())
    try:
        if tokens.authenticate(wire, *exchange) != "success":
            return None
        wire.open()
        wire.features()
        wire.bind()
        return wire.jid.partition("/")[0]
    finally:
        wire.cut()


def soap_login(name, secret):
    key, _ = epas.try_login(central(), name, secret)
    return key and epas.system_config(central(), key)["Presence.UserAddress"]


def sip_login(address):
    with sip.Agent(central(), address.partition("@")[0], password=CHOSEN) as agent:
        return agent.register(expires=0, status=None).status == 200 and address


def reached(p, done):
    """The interfaces on which the caller's credentials log in to the target's account."""
    address = as_admin("EndUserService_Get", p.keys["target"])["address"]
    node, found, passwords = central(), {}, [(p.own, PASSWORD.format(p.own))]
    if {"set password", "make local", "add the target's name"} & set(done):
        passwords.append((address.partition("@")[0], CHOSEN))
    for name, password in passwords:
        found["XMPP", name] = xmpp_login(("PLAIN", f"\0{name}\0{password}"))
        found["SOAP", name] = soap_login(name, password)
        found["console", name] = call(None, "AuthService_Login", user=name,
                                      password=password).json().get("user")
        found["UDS", name] = session(node, None).get(
            uds_url(node, f"user/{address}"), auth=(name, password), timeout=60).ok and address
    for name in (p.own, p.second):
        token = tokens.get_tokens(site()[0], name)["access_token"]
        found["XMPP token", name] = xmpp_login(tokens.oauthbearer(token))
        found["SOAP token", name] = soap_login(name, token)
    found["SIP", ""] = sip_login(address)
    expect(done or found["XMPP token", p.own] == found["XMPP", p.own] == f"{p.own}@{DOMAIN}", found)
    return {interface for (interface, _), account in found.items() if account == address}


def check_logins(p, kind, done):
    """Only the reset of a local password reaches the target, and the audit trail has it."""
    interfaces = reached(p, done)
    if kind != "local" or not RESETS & set(done):
        expect(not interfaces, p.role, "reaches a user of the kind", kind, "on", interfaces,
               "after", done)
        return
    expect(not {"XMPP token", "SOAP token", "console"} & interfaces, done, interfaces)
    if len(done) == 1:
        expect(interfaces == ({"SIP"} if "SIP" in done[0] else {"XMPP", "SOAP", "UDS"}), interfaces)
        wait_for("the audit record", lambda: any(
            r["caller"] == "token helpdesk" and r["code"] == "OK" and "password" in r["summary"]
            for r in ctl_json(central(), "audit", f"{p.target}@")["records"]), 60)


def explore(role, kind, depth, done=()):
    """Tries each further call after those done. A refused call changes nothing, so only a
    permitted one needs new accounts. Returns the permitted calls and the number of sequences."""
    permitted, count, p = set(), 0, None
    for name, make in CALLS.items():
        if name in done:
            continue
        if not p:
            p = new_people(role, kind)
            expect(all(CALLS[earlier](p).ok for earlier in done), done)
        if not make(p).ok:
            continue
        check_logins(p, kind, (*done, name))
        permitted.add(name)
        count += 1 + (explore(role, kind, depth - 1, (*done, name))[1] if depth > 1 else 0)
        p = None
    if not done:
        check_logins(p or new_people(role, kind), kind, done)
    return permitted, count


def check_table(depth):
    total = 0
    for (role, kind), wanted in TABLE.items():
        permitted, count = explore(role, kind, depth)
        expect(permitted == wanted, role, "on", kind, "differs in", permitted ^ wanted)
        total += count
    print(f"# {total} sequences of up to {depth} permitted calls")


@case
def sequences_of_two_calls():
    check_table(2)


@case
def sequences_of_three_calls():
    check_table(3)


# ---- Single rules ----------------------------------------------------------------------------


def refusal(role, user, **fields):
    answer = call(role, "EndUserService_Update", user, **fields)
    return "" if answer.ok else answer.json()["detail"]


@case
def synced_fields_are_the_directorys():
    node, name = central(), ldap_user()
    synced = "is synced from the LDAP directory corp"
    expect(synced in refusal("helpdesk", name, title="Chief"))
    expect(not refusal("helpdesk", name, imEnabled=False, mail=f"{name}@{CORP}"), "no change")
    fields = call("helpdesk", "PersonService_Get", name).json()["ldap"]["readOnlyFields"]
    expect("title" in fields and "user_principal_name" not in fields, fields)
    expect(synced in refusal("admin", name, title="Boss"))
    bulk = node.ctl("bulk", "update", "--where", f"name={name}", "--title", "Boss", may_fail=True)
    expect(synced in bulk.stdout + bulk.stderr, bulk)
    node.ctl("ldap", "sync", "corp")
    expect(as_admin("EndUserService_Get", name)["title"] == "", "the sync was refused")
    node.ctl("ldap", "update", "corp", "--map", "title=none")
    expect(not refusal("helpdesk", name, title="Chief"), "the field is not synced")
    expect(not refusal("operator", name, convertToLocal=True, lastName="Local"))


@case
def the_help_desk_changes_names_that_no_other_system_trusts():
    node = kept(Server(pki=central().pki, name="n2"))
    name = local_user(node)
    expect(not refusal("helpdesk", name, node=node, directoryUri=f"new@{CORP}", mail="a@b.test"))
    expect(not refusal("helpdesk", name, node=node, address="renamed"))
    (node.folder / "idp.xml").write_text(SamlProvider().metadata(30))
    node.ctl("idp", "add", "corp", "--metadata", node.folder / "idp.xml")
    for field in ("name", "address", "directoryUri", "userPrincipalName", "mail"):
        change = {field: f"{field.lower()}@{DOMAIN}"}
        expect("an identity provider" in refusal("helpdesk", "new@" + CORP, node=node, **change))
    expect(not refusal("operator", "renamed", node=node, mail="c@d.test"))


@case
def the_help_desk_takes_no_address_that_reaches_another_user():
    central().ctl("domain", "add", "branch.test")
    told = refusal("helpdesk", synced := ldap_user(), address=f"{synced}@branch.test")
    expect("synced user" in told, told)

    node = kept(Server(pki=central().pki, name="n3"))
    name, address = local_user(node), f"{local_user(node)}@{DOMAIN}"
    as_admin("EndUserService_Update", address, node=node, address=f"x{address}")
    for told in (refusal("helpdesk", name, node=node, address=address),
                 call("helpdesk", "EndUserService_Create", node=node, name="new",
                      address=address).text,
                 call("helpdesk", "UserService_Create", node=node, user=address,
                      password=CHOSEN).text):
        expect("still forwards" in told, told)
    expect(not refusal("helpdesk", f"x{address}", node=node, address=address))


@case
def the_help_desk_does_not_unblock_an_auditor():
    for role, status in (("auditor", 403), ("viewer", 200)):
        as_admin("UserService_SetRole", name := local_user(), role=role)
        expect(call("helpdesk", "LoginService_Unblock", name, user=name).status_code == status)


if __name__ == "__main__":
    sys.exit(cases.main(to_close.close))
