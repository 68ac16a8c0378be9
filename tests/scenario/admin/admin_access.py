#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Administrators' tokens, certificates and logins, and the audit trail, on a pair of nodes."""

import contextlib
import functools
import json
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from admin.jobs import add_directory
from cases import case, expect, wait_for
from server import DOMAIN, PASSWORD, Cluster, make_authority, make_certificate, openssl
from telephony.provisioning import Axl, AxlFault, add_app_user, ctl_json, login_of, web_session
from users.slapd import Slapd, person
from wire import signed_in, stream_error

CLIENT_USE = "extendedKeyUsage=clientAuth"
to_close = contextlib.ExitStack()


@functools.cache
def cluster():
    pair = to_close.enter_context(contextlib.closing(Cluster(2)))
    pair.nodes[0].add_users("alice", "bob")
    pair.nodes[0].ctl("user", "role", "alice", "operator")
    pair.wait_well()
    return pair


def ctl(*arguments, **options):
    """On the first node; the second has applied it when this returns."""
    done = cluster().nodes[0].ctl(*arguments, **options)
    cluster().wait_well()
    return done.stdout.strip()


def client(token=None, certificate=None):
    """It keeps its connection to the second node."""
    session = web_session(cluster().nodes[1])
    session.cert = certificate
    if token:
        session.headers["Authorization"] = f"Bearer {token}"
    return session


def call(session, path, body=None, status=200, says=""):
    answer = session.request(
        "GET" if body is None else "POST",
        f"https://{cluster().nodes[1].address}:9443{path}",
        json=body,
        timeout=60,
    )
    expect(
        answer.status_code == status and says in answer.text, path, answer.status_code, answer.text
    )
    return answer


def pair_of(folder, name):
    return str(folder / f"{name}.pem"), str(folder / f"{name}.key")


def records(*options):
    return ctl_json(cluster().nodes[0], "audit", "--limit", "1000", *options)["records"]


@case
def a_token_has_its_role_until_it_is_revoked():
    token = ctl("apitoken", "add", "monitor", "--role", "viewer", "--valid", "1h")
    session, node = client(token), cluster().nodes[1]
    call(session, "/v1/auth:getIdentity", says="token monitor")
    call(session, "/v1/users", {"user": "x", "password": "y"}, 403, "helpdesk")
    call(client(token[:-1] + "x"), "/v1/users", status=401, says="unknown")
    subprocess.run(
        [
            node.build / "presencectl",
            "--node",
            node.address,
            "--ca",
            node.pki / "ca.pem",
            "user",
            "list",
        ],
        env={"PRESENCECTL_TOKEN": token},
        check=True,
        capture_output=True,
    )
    listed = ctl("apitoken", "list", "-o", "json")
    expect(token[20:] not in listed, "the secret is listed")
    ctl("apitoken", "remove", json.loads(listed)["credentials"][0]["name"])
    call(session, "/v1/users", status=401, says="revoked")


@case
def an_issued_certificate_works_until_it_is_revoked():
    file = cluster().nodes[0].folder / "carol.pem"
    made = json.loads(ctl("admincert", "add", "carol", file, "--role", "auditor", "-o", "json"))
    expect(file.stat().st_mode & 0o077 == 0 and not made["key"], "the key is exposed")
    session = client(certificate=str(file))
    call(session, "/v1/auditRecords")
    call(session, "/v1/apiTokens", status=403)
    ctl("admincert", "remove", made["name"])
    call(session, "/v1/users", status=401, says="revoked")


@case
def certificates_of_the_admin_ca_are_told_why_not():
    pki = cluster().nodes[0].pki
    make_certificate(pki, "it", "/CN=it/OU=IT", CLIENT_USE)
    call(client(certificate=pair_of(pki, "it")), "/v1/users", status=401, says="no role as OU")
    make_certificate(pki, "old", "/CN=old/OU=admin", CLIENT_USE, days=-1)
    call(client(certificate=pair_of(pki, "old")), "/v1/users", status=401, says="expired")
    call(client(), "/v1/users", status=401, says="no client certificate or token")
    make_certificate(pki, "dave", "/CN=dave/OU=admin", CLIENT_USE)
    session = client(certificate=pair_of(pki, "dave"))
    call(session, "/v1/users")
    ctl("admincert", "revoke", pki / "dave.pem")
    call(session, "/v1/users", status=401, says="it is revoked")


@case
def a_changed_ca_file_counts_at_once():
    """Only an issuing CA is trusted, not its sibling, and then its revocation list is added."""
    node = cluster().nodes[0]
    root, trusted = node.folder / "root", node.folder / "admin-ca.pem"
    make_authority(root)
    for name in ("issuing", "sibling"):
        make_certificate(root, name, f"/CN={name}", "basicConstraints=critical,CA:TRUE")
        (root / name).mkdir()
        for suffix in ("pem", "key"):
            (root / name / f"ca.{suffix}").write_bytes((root / f"{name}.{suffix}").read_bytes())
        make_certificate(root / name, "admin", "/CN=erin/OU=admin", CLIENT_USE)
    second, issuing = cluster().nodes[1], root / "issuing"
    trusted.write_bytes((node.pki / "ca.pem").read_bytes())
    second.stop()
    second.config.write_text(second.config.read_text().replace(f"{node.pki}/ca.pem", str(trusted)))
    second.start()
    former, new = (client(certificate=pair_of(folder, "admin")) for folder in (node.pki, issuing))
    call(former, "/v1/users")
    trusted.write_bytes((issuing / "ca.pem").read_bytes())
    call(former, "/v1/users", status=401, says="tls.admin_ca")
    call(new, "/v1/users")
    call(client(certificate=pair_of(root / "sibling", "admin")), "/v1/users", status=401)
    (issuing / "index").touch()
    (issuing / "conf").write_text(
        f"[ca]\ndefault_ca=c\n[c]\ndatabase={issuing}/index\ndefault_md=sha256\n"
    )
    signer = (
        "ca",
        "-config",
        issuing / "conf",
        "-cert",
        issuing / "ca.pem",
        "-keyfile",
        issuing / "ca.key",
    )
    openssl(*signer, "-revoke", issuing / "admin.pem")
    openssl(*signer, "-gencrl", "-crldays", 1, "-out", issuing / "crl")
    trusted.write_bytes((issuing / "ca.pem").read_bytes() + (issuing / "crl").read_bytes())
    call(new, "/v1/users", status=401, says="certificate revoked")


def login(user, password=None, status=200):
    session = client()
    answer = call(
        session,
        "/v1/auth:login",
        {"user": user, "password": password or PASSWORD.format(user)},
        status,
    )
    return session, answer


@case
def a_login_follows_the_user():
    session, answer = login("alice")
    expect(
        answer.json() == {"user": f"alice@{DOMAIN}", "role": "operator"}
        and "HttpOnly; Secure; SameSite=Strict" in answer.headers["set-cookie"],
        answer.text,
    )
    login("alice", "wrong-password", 401)
    login("bob", status=403)
    ctl("user", "role", "alice", "viewer")
    call(session, "/v1/auth:getIdentity", says="viewer")
    token = session.cookies["presenced_session"]
    call(client(token.replace(".", "0.")), "/v1/users", status=401)
    call(session, "/v1/auth:logout", {})
    call(client(token), "/v1/users", status=401, says="log in again")
    session, _ = login("alice")
    ctl("user", "passwd", "alice", "--password-stdin", stdin=PASSWORD.format("alice"))
    call(session, "/v1/users", status=401)


@case
def an_ldap_password_logs_in():
    node = cluster().nodes[0]
    with contextlib.closing(Slapd([person("erin")], pki=node.pki)) as slapd:
        slapd.start()
        add_directory(node, "corp", slapd)
        node.ctl("ldap", "sync", "corp")
        node.ctl("ldapauth", "update", "--enabled")
        ctl("user", "role", "erin", "admin")
        call(login("erin")[0], "/v1/apiTokens")


@case
def the_trail_has_changes_and_refusals_without_secrets():
    second = cluster().nodes[1]
    second.ctl("log", "set", "error")
    second.ctl("user", "add", "audited", "--password-stdin", stdin="hunter2 owls fly by")
    second.ctl("user", "disable", "audited")
    second.ctl("user", "enable", "audited")
    second.ctl(
        "setting", "set", f"component.a.{DOMAIN}", "--password-stdin", stdin="hunter2-and-more"
    )
    second.ctl("appuser", "add", "audited", "--password-stdin", stdin="hunter2 owls fly by")
    second.add_users("hunter")
    second.ctl("user", "remove", "audited-nobody", "--yes", may_fail=True)
    call(client(ctl("apitoken", "add", "audited", "--role", "viewer")), "/v1/sessions:end", {}, 403)
    refused = wait_for("records", lambda: records("--refused", "--caller", "token audited"), 30)
    expect(
        refused[0]["code"] == "PERMISSION_DENIED"
        and refused[0]["node"] == "n2"
        and refused[0]["address"].startswith("127."),
        refused,
    )
    seen = [
        (r["method"], r["request"], r["code"])
        for r in records("audited", "--method", "userservice/")
    ]
    expect(
        seen[0][2] == "NOT_FOUND"
        and [request for _, request, _ in seen[2:]]
        == [
            '{"user":"audited","isDisabled":false}',
            '{"user":"audited","isDisabled":true}',
            '{"user":"audited"}',
        ],
        seen,
    )
    everything = json.dumps(records())
    expect(
        "hunter2 owls fly by" not in everything
        and "Zq-" not in everything
        and "wrong-password" not in everything,
        everything,
    )


@case
def the_trail_covers_the_other_interfaces():
    node = cluster().nodes[0]
    for name, role in (("writer", "axl"), ("reader", "axl-read-only"), ("portal", "presence-api")):
        add_app_user(node, name, role)
    node.add_users("yuna")
    node.ctl("setting", "set", "registration.removal", "true")
    rosters = "select count(*) from rosters"
    Axl(node, "writer").updateUser(userid="yuna", title="Engineer")
    Axl(node, "writer").rows(rosters)
    for axl in (Axl(node, "reader"), Axl(node, "portal"), Axl(node, "writer", "hunter3")):
        with contextlib.suppress(AxlFault):
            axl.rows(rosters)
    web = f"https://{node.address}:8443"
    for name in ("writer", "portal"):
        web_session(node).post(f"{web}/ssosp/token/revoke?user_id=yuna", auth=login_of(name))
    yuna = signed_in(node, "yuna")
    yuna.send("<iq type='set' id='1'><query xmlns='jabber:iq:register'><remove/></query></iq>")
    stream_error(yuna)
    url = "https://user:hunter3/@@mail.test/EWS"
    node.ctl("calendar", "add", "c", "--type", "ews", "--url", url, may_fail=True)

    wait_for("the last record", lambda: records("mail.test"), 30)
    seen = {(r["caller"].partition("@")[0], r["method"], r["code"]): r for r in records()}
    for wanted in (
        ("AXL user writer", "EndUserService/Update", "OK"),
        ("AXL user writer", "AXL/executeSQLQuery", "OK"),
        ("AXL user reader", "AXL/executeSQLQuery", "PERMISSION_DENIED"),
        ("AXL user portal", "AXL/login", "PERMISSION_DENIED"),
        ("AXL user writer", "AXL/login", "UNAUTHENTICATED"),
        ("application user writer", "OAuth/revoke", "OK"),
        ("application user portal", "OAuth/revoke", "PERMISSION_DENIED"),
        ("yuna", "UserService/Remove", "OK"),
    ):
        expect(seen.get(wanted, {}).get("address", "").startswith("127."), wanted, list(seen))
    expect("hunter3" not in json.dumps(records()) + node.log.read_text(), "a password is recorded")


@case
def the_node_list_shows_groups():
    ctl("group", "add", "pair", "n1", "n2")
    expect(
        [node["group"] for node in ctl_json(cluster().nodes[0], "node", "list")["nodes"]]
        == ["pair"] * 2
    )


@case
def without_a_quorum_logins_work_and_records_wait():
    first = cluster().nodes[0]
    first.kill()
    call(login("alice")[0], "/v1/cluster")
    login("nobody-during-outage", "x", 401)
    second = cluster().nodes[1]
    waiting = second.folder / "data/cluster/audit"
    wait_for("the file", lambda: waiting.exists() and b"nobody-during" in waiting.read_bytes(), 60)
    second.kill()
    first.start_blank()
    second.start()
    wait_for("an empty file", lambda: not waiting.read_bytes(), 60)
    wait_for("the record", lambda: records("nobody-during-outage"), 60)


@case
def a_witness_knows_the_credentials_and_its_calls_are_audited():
    cluster().wait_well()
    file = cluster().nodes[0].folder / "prometheus.pem"
    ctl("admincert", "add", "prometheus", file, "--role", "viewer")
    witness = cluster().add("w1", role="witness")
    token = json.loads(ctl("apitoken", "add", "scraper", "--role", "viewer", "-o", "json"))
    make_certificate(witness.pki, "erin", "/CN=erin/OU=admin", CLIENT_USE)
    by_token, by_admin_ca = client(token["token"]), client(certificate=pair_of(witness.pki, "erin"))
    by_certificate = client(certificate=str(file))

    def gets(session, status):
        url = f"https://{witness.address}:9443/v1/cluster"
        wait_for(f"status {status}", lambda: session.get(url, timeout=60).status_code == status, 60)

    for session in (by_token, by_admin_ca, by_certificate):
        gets(session, 200)
    ctl("apitoken", "remove", token["name"])
    ctl("admincert", "revoke", witness.pki / "erin.pem")
    for session in (by_token, by_admin_ca):
        gets(session, 401)
    witness.ctl("setting", "set", "upload.keep_days", 4321)
    found = wait_for("the record", lambda: records("upload.keep_days"), 60)
    expect([record["node"] for record in found] == ["w1"], found)
    for node in cluster().nodes[:2]:
        node.kill()
    gets(by_certificate, 200)
    witness.stop()
    witness.start_blank()
    erin = client(certificate=pair_of(witness.pki, "erin"))
    answer = erin.get(f"https://{witness.address}:9443/v1/cluster", timeout=60)
    expect(answer.status_code == 401 and "it is revoked" in answer.text, answer.text)


if __name__ == "__main__":
    sys.exit(cases.main(to_close.close))
