#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Configuration objects, directory entries, several domains and SNI, on three nodes."""
import base64
import hashlib
import hmac
import json
import pathlib
import shutil
import signal
import ssl
import subprocess
import sys
from xml.etree import ElementTree

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
import clusterwork
from cases import case, expect, wait_for
from clusterwork import OK, REFUSED, USAGE, says, sees
from login.tokens import attempt, bound, opened, vtg
from peering.federated import Presenced
from server import DOMAIN, PASSWORD, Server, make_certificate, openssl
from telephony import epas
from wire import CLIENT, SASL, Wire, can_sign_in, signed_in, stream_error

CORP = "corp.test"


def nodes():
    return clusterwork.cluster().nodes


def run(*arguments, stdin=""):
    return clusterwork.clusters[0].nodes[0].ctl(*arguments, stdin=stdin, may_fail=True)


def show(noun, *arguments):
    return json.loads(run(noun, "show", *arguments, "-o", "json").stdout)


def add_user(user_id, *options):
    says(run("user", "add", "--entry", user_id, "--password-stdin", *options,
             stdin=PASSWORD.format(user_id)), OK)


class Unverified(Wire):
    """The nodes' certificates do not name the second domain."""

    def wrap(self, alpn="xmpp-client"):
        domain, self.domain = self.domain, DOMAIN
        super().wrap(alpn)
        self.domain = domain


def in_corp(node, user):
    wire = Unverified(node, is_direct=True, domain=CORP)
    wire.login(user)
    wire.bind("r")
    wire.send("<presence/>")
    return wire


@case
def objects_are_validated_and_referenced():
    _, n2, _ = nodes()
    says(run("template", "add", "Staff", "--service-profile", "Sales"), REFUSED,
         "there is no service profile Sales", "presencectl profile add Sales")
    says(run("ucservice", "add", "imp", "--host", "not a host"), REFUSED, "host must be")
    says(run("ucservice", "add", "imp", "--hots", "x"), USAGE, "unknown option --hots")
    says(run("ucservice", "add", "imp", "--host", "2001:db8::1"), OK)
    says(run("ucservice", "add", "IMP", "--host", "imp.test"), REFUSED, "already exists")
    says(run("profile", "add", "Sales", "--im-primary", "IMP"), OK)
    says(run("template", "add", "Staff", "--service-profile", "sales", "--im-enabled"), OK)
    template = json.loads(n2.ctl("template", "show", "staff", "-o", "json", "--consistent").stdout)
    expect((template["name"], template["serviceProfile"], template["homeCluster"]) ==
           ("Staff", "Sales", True), template)
    says(run("profile", "remove", "Sales", "--yes"), REFUSED,
         "in use by feature group template staff")
    says(run("template", "update", "Staff", "--name", "All", "--im-enabled", "false"), OK,
         "bulk update")
    renamed = show("template", "{%s}" % template["uuid"].upper())
    expect((renamed["name"], renamed["imEnabled"], renamed["serviceProfile"]) ==
           ("All", False, "Sales"), renamed)
    for noun, name in (("template", "All"), ("profile", "Sales"), ("ucservice", "imp")):
        says(run(noun, "remove", name, "--yes"), OK)
        says(run(noun, "show", name), REFUSED, "there is no")


@case
def secrets_stay_inside():
    n1, _, _ = nodes()
    says(run("appuser", "add", "crm", "--role", "axl"), USAGE, "--password-stdin")
    says(run("appuser", "add", "crm", "--role", "axl", "--password-stdin",
             stdin="t0p owls fly by night\n"), OK)
    shown = show("appuser", "crm")
    expect(shown["roles"] == ["axl"] and not shown["password"] and not shown["verifier"], shown)
    for path in [n1.log, *(n1.folder / "data").rglob("*.log")]:
        expect(b"t0p owls fly by night" not in path.read_bytes(), path, "holds the password")


@case
def accounts_without_an_entry_are_enabled_for_im():
    n1, _, _ = nodes()
    before = show("user", "--entry", f"carol@{DOMAIN}")
    expect((before["name"], before["imEnabled"], before["homeCluster"]) == ("carol", True, True))
    says(run("user", "update", "{%s}" % before["uuid"], "--last-name", "Ørsted"), OK)
    after = show("user", "--entry", "CAROL")
    expect(after["uuid"] == before["uuid"] and after["lastName"] == "Ørsted", after)
    says(run("user", "add", "--entry", "Bob"), REFUSED, "user ID Bob belongs to")
    alice = signed_in(n1, "alice")
    found = alice.ask("<query xmlns='jabber:iq:search'><last>ørs</last></query>", "set", DOMAIN)
    expect([i.get("jid") for i in found.iter("{jabber:iq:search}item")] == [f"carol@{DOMAIN}"])
    alice.leave()


@case
def switching_im_off_ends_sessions_and_keeps_data():
    n1, n2, _ = nodes()
    add_user("dora")
    n1.ctl("user", "link", "dora", "alice")
    clusterwork.cluster()
    dora = signed_in(n2, "dora")
    says(run("user", "update", "dora", "--no-such"), USAGE)
    says(run("user", "update", "dora", "--im-enabled=false"), OK)
    expect(stream_error(dora), "the session goes on")
    expect(not can_sign_in(n2, "dora", PASSWORD.format("dora")), "she logs in")
    says(run("user", "update", "dora", "--im-enabled"), OK)
    signed_in(n1, "dora").leave()
    says(run("user", "roster", "dora"), OK, "alice")


@case
def both_address_schemes():
    nodes()
    says(run("user", "add", "--entry", "O'Neil Jr", "--directory-uri", f"oneil@{CORP}"), OK)
    expect(show("user", "--entry", "o'neil jr")["address"] == f"o\\27neil\\20jr@{DOMAIN}")
    says(run("user", "add", "--entry", "other", "--directory-uri", f"ONEIL@{CORP}"), REFUSED,
         "already has this directory_uri")
    says(run("setting", "set", "directory.im_address_scheme", "directory-uri"), OK)
    says(run("user", "add", "--entry", "u1", "--directory-uri", "u1@other.test"), REFUSED,
         "presencectl domain add other.test")
    says(run("domain", "add", "Other.Test"), OK)
    says(run("user", "add", "--entry", "u1", "--directory-uri", "Una.One@other.test"), OK)
    says(run("setting", "set", "directory.im_address_scheme", "--default"), OK)
    says(run("user", "update", "u1", "--name", "u2"), OK)
    expect(show("user", "u2")["user"] == "una.one@other.test")
    says(run("domain", "remove", "other.test", "--yes"), REFUSED, "una.one@other.test")
    says(run("user", "remove", "u2", "--yes"), OK)
    says(run("domain", "remove", "other.test", "--yes"), OK)
    says(run("domain", "add", f"upload.{DOMAIN}"), REFUSED, "service")


@case
def users_of_two_domains_talk():
    n1, n2, n3 = nodes()
    says(run("domain", "add", CORP), OK)
    add_user("erin", "--address", f"erin@{CORP}")
    says(run("user", "add", f"bob@{CORP}", "--password-stdin", stdin=PASSWORD.format("bob")), OK)
    n1.ctl("user", "link", "erin", "alice")
    clusterwork.cluster()
    alice, erin = signed_in(n1, "alice", "r"), in_corp(n2, "erin")
    expect(erin.jid == f"erin@{CORP}/r", erin.jid)
    sees(alice, erin.jid)
    sees(erin, alice.jid)
    erin.message(f"alice@{DOMAIN}", "hello")
    alice.wait_message("hello")
    alice.message(f"bob@{CORP}", "for later")
    wait_for("n2 applying the message", lambda: len(erin.archive()) == 1)
    for to in (CORP, DOMAIN):
        answer = erin.ask("<query xmlns='http://jabber.org/protocol/disco#items'/>", to=to)
        expect(answer.get("from") == to and f"conference.{DOMAIN}" in
               [i.get("jid") for i in answer.iter()], ElementTree.tostring(answer))
    for wire, nick in ((alice, "a"), (erin, "e")):
        wire.send(f"<presence to='team@conference.{DOMAIN}/{nick}'/>")
        sees(wire, f"team@conference.{DOMAIN}/{nick}")
    erin.send(f"<message type='groupchat' to='team@conference.{DOMAIN}'><body>all</body></message>")
    alice.wait_message("all")
    bob = in_corp(n3, "bob")
    bob.wait_message("for later")
    expect(attempt(n1, ("PLAIN", f"\0alice\0{PASSWORD.format('alice')}"), CORP) == "not-authorized",
           "alice logs in to the wrong domain")
    for wire in (alice, erin, bob):
        wire.leave()

    n1.ctl("user", "export", n1.folder / "all.xml")
    hosts = [(host.get("jid"), [user.get("name") for user in host])
             for host in ElementTree.parse(n1.folder / "all.xml").getroot()]
    expect([h[0] for h in hosts] == [DOMAIN, CORP] and hosts[1][1] == ["bob", "erin"], hosts)


def scram_succeeds(node, name, password):
    """RFC 5802, 3."""
    def exchange(element, text, attributes=""):
        wire.send(f"<{element} xmlns='{SASL[1:-1]}' {attributes}>"
                  f"{base64.b64encode(text.encode()).decode()}</{element}>")
        return wire.next()

    wire, first = opened(node), f"n={name},r=abcdefgh"
    challenge = base64.b64decode(
        exchange("auth", "n,," + first, "mechanism='SCRAM-SHA-256'").text).decode()
    given = dict(part.split("=", 1) for part in challenge.split(","))
    salted = hashlib.pbkdf2_hmac("sha256", password.encode(), base64.b64decode(given["s"]),
                                 int(given["i"]))
    key, final = hmac.digest(salted, b"Client Key", "sha256"), f"c=biws,r={given['r']}"
    signature = hmac.digest(hashlib.sha256(key).digest(),
                            f"{first},{challenge},{final}".encode(), "sha256")
    proof = base64.b64encode(bytes(a ^ b for a, b in zip(key, signature, strict=True))).decode()
    answer = exchange("response", f"{final},p={proof}")
    wire.cut()
    return answer.tag == SASL + "success"


@case
def every_name_means_the_same_person():
    n1, _, _ = nodes()
    address, password = "yuna.lim@names.test", "4 owls fly"
    names = ["Y O'Lim", address, "yuna@uri.test", "ylim@ad.test", "Y.Lim@mail.test"]
    says(run("domain", "add", "names.test"), OK)
    says(run("user", "add", names[0], "--address", address, "--directory-uri", names[2],
             "--user-principal-name", names[3], "--mail", names[4], "--password-stdin",
             stdin=password), OK, address)
    for name in names:
        expect(show("user", name)["user"] == address, name)
        expect(scram_succeeds(n1, name, password), "SCRAM as", name)
        key = epas.login(n1, name, password, attributes="force='true'")
        for domain in (DOMAIN, "names.test"):
            for login in (("PLAIN", f"\0{name}\0{password}"),
                          vtg(epas.one_time_password(n1, key), f"{name}@{domain}")):
                wire = bound(n1, login, domain)
                expect(wire.jid.startswith(address + "/"), name, login[0], wire.jid)
                wire.leave()
    expect(attempt(n1, vtg(epas.one_time_password(n1, key), f"bob@{DOMAIN}")) == "not-authorized")
    expect(attempt(n1, ("PLAIN", f"bob@{DOMAIN}\0{names[3]}\0{password}")) == "invalid-authzid")

    says(run("user", "add", "o2", "--mail", names[3]), REFUSED, "belongs to " + address)
    says(run("user", "add", f"alice@{DOMAIN}", "--address", f"o2@{DOMAIN}"), REFUSED, "belongs to")
    says(run("user", "update", names[4], "--name", "ylim"), OK, address)
    says(run("user", "add", "ylim", "--password-stdin", stdin=password), REFUSED, address)
    (n1.folder / "ylim.csv").write_text("user,password\nylim,secret\n")
    says(run("user", "import", n1.folder / "ylim.csv"), REFUSED, address)
    says(run("user", "show", "ylim", "--entry"), OK, names[3])
    says(run("user", "list", "--entry"), OK, "ylim")
    says(run("check", "users"), OK, "no two users share a name")
    says(run("user", "role", "ylim", "viewer"), OK, address)
    wait_for("the audit record", lambda: address in run("audit", "--method", "SetRole").stdout)
    says(run("user", "remove", "ylim", "--yes"), OK, f"user {address} removed")
    says(run("domain", "remove", "names.test", "--yes"), OK)


@case
def the_password_policy_covers_every_way_to_set_one():
    n1, _, _ = nodes()
    says(run("user", "add", "paula", "--password-stdin", stdin=PASSWORD.format("paula")), OK)
    paula, table = signed_in(n1, "paula"), n1.folder / "weak.csv"
    for password, rule in (("short", "must have at least"), ("Paula-Peter-Owls", "user's name")):
        for command in (("user", "add", "peter"), ("user", "add", "peter", "--title", "x"),
                        ("user", "passwd", "paula"), ("user", "update", "paula"),
                        ("appuser", "add", "peter")):
            says(run(*command, "--password-stdin", stdin=password), REFUSED, rule)
        table.write_text(f"user,password\npeter,{password}\n")
        says(run("user", "import", table), REFUSED, rule)
        table.write_text(f"USER ID,PASSWORD\npeter,{password}\n")
        says(run("bulk", "insert", table), REFUSED, rule)
        answer = paula.ask("<query xmlns='jabber:iq:register'><username>paula</username>"
                           f"<password>{password}</password></query>", "set")
        expect(rule in "".join(answer.itertext()), ElementTree.tostring(answer))
    says(run("user", "show", "peter"), REFUSED, "no user")
    paula.leave()
    says(run("user", "passwd", "paula", "--password-stdin", stdin="long enough"), OK)


@case
def a_long_language_tag_breaks_nobody():
    n1, _, _ = nodes()
    bob = signed_in(n1, "bob", "r")

    class Verbose(Wire):
        def send(self, text):
            super().send(text.replace("<stream:stream ", f"<stream:stream xml:lang='{'語' * 22}' "))

    alice = signed_in(n1, "alice", "r", kind=Verbose)
    alice.send(f"<message type='headline' to='{bob.jid}'><body>news</body></message>")
    bob.wait_message("news")
    n1.ctl("announce", "send", "not a character: \ufffe")
    bob.until(lambda e: e.findtext(CLIENT + "body") == "not a character: \ufffd")
    alice.leave()
    bob.leave()


def certificate_names(node, port, host, stream_to=None):
    plain = node.connect(port, 10)
    if stream_to:
        space = "jabber:server" if port == 5269 else "jabber:client"
        header = (f"<stream:stream xmlns='{space}' to='{stream_to}' version='1.0' "
                  "xmlns:stream='http://etherx.jabber.org/streams'>")
        starttls = "<starttls xmlns='urn:ietf:params:xml:ns:xmpp-tls'/>"
        for request, end in ((header, b"</stream:features>"), (starttls, b"/>")):
            plain.sendall(request.encode())
            answer = b""
            while not answer.endswith(end):
                expect(byte := plain.recv(1), answer)
                answer += byte
    context = ssl.create_default_context(cafile=node.pki / "ca.pem")
    context.check_hostname = False
    with context.wrap_socket(plain, server_hostname=host) as tls:
        return [name for _, name in tls.getpeercert()["subjectAltName"]]


@case
def certificates_by_server_name():
    node = Server()
    try:
        folder = node.folder / "sni"
        folder.mkdir()
        node.write_config(f'  sni_dir: "{folder}"\n')
        node.start()
        node.ctl("domain", "add", CORP)
        says(node.ctl("check", "certs", may_fail=True), clusterwork.DEGRADED,
             f"no certificate covers {CORP}")
        make_certificate(node.pki, "corp", "/CN=corp", f"subjectAltName=DNS:{CORP}")
        for name in ("corp.key", "corp.pem"):
            shutil.copy(node.pki / name, folder)
        for port in (5223, 5443, 8443):
            wait_for("new certificate", lambda p=port: CORP in certificate_names(node, p, CORP), 30)
            for host in (DOMAIN, "unknown.test", None):
                expect(DOMAIN in certificate_names(node, port, host), port, host)
        wire = Wire(node, domain=CORP)
        wire.start_tls()  # verifies the name
        wire.cut()
        node.ctl("setting", "set", "federation.enabled", "true")
        wait_for("federation ports", lambda: Presenced.accepts_servers(node), 30)
        for port in (5222, 5269):
            for host, stream_to in ((None, CORP), (None, DOMAIN), (DOMAIN, CORP)):
                names = certificate_names(node, port, host, stream_to)
                expect((host or stream_to) in names, port, host, stream_to, names)
        node.ctl("setting", "set", "federation.enabled", "false")
        expect("no certificate covers" not in node.ctl("check", "certs", may_fail=True).stdout)

        # A key of another algorithm is refused, and the former pair stays in force.
        openssl("genpkey", "-algorithm", "RSA", "-out", node.pki / "n1.key")
        node.process.send_signal(signal.SIGHUP)
        wait_for("refusal", lambda: "the key does not match the certificate" in node.tail())
        expect(DOMAIN in certificate_names(node, 5223, DOMAIN))
    finally:
        node.close()


def remote(node, certificate, *arguments):
    return subprocess.run(
        [node.build / "presencectl", "--node", f"{node.address}:9443", "--ca", node.pki / "ca.pem",
         "--cert", node.pki / f"{certificate}.pem", "--key", node.pki / f"{certificate}.key",
         *arguments], text=True, capture_output=True, check=False)


@case
def an_operator_cannot_add_a_node():
    n1, _, _ = nodes()
    make_certificate(n1.pki, "operator", "/CN=test/OU=operator", "extendedKeyUsage=clientAuth")
    says(remote(n1, "operator", "node", "token"), REFUSED, "admin")
    says(remote(n1, "admin", "node", "token"), OK)


if __name__ == "__main__":
    sys.exit(cases.main(clusterwork.close))
