#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The commands of docs/deploy/sso.md against Keycloak: logins, second factors, and logout.

Each case has a new realm with Keycloak's defaults, and changes only what the manual says.
"""

import contextlib
import functools
import hmac
import os
import pathlib
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
import requests
from cases import case, expect, wait_for
from login import keycloak, tokens
from login.identity_provider import Login, expect_refusal
from server import PASSWORD, Server
from telephony.provisioning import Telephony, add_app_user, findings
from tools import manual
from wire import stream_error

PAGE = "deploy/sso.md#"
USERS = ("alice", "bob", "carol")
OTP_KEY = "a key of twenty byte"
RULES = dict.fromkeys(("required_acr", "required_amr", "login_age_max"), "--default")
ADFS_URL = "https://adfs.example.com/FederationMetadata/2007-06/FederationMetadata.xml"


class Site(contextlib.ExitStack):
    """The telephony cluster issues the tokens."""

    def open(self):
        kept = os.environ.get("PRESENCED_KEYCLOAK")
        self.central = central = self.start(Server(pki=kept and pathlib.Path(kept)))
        self.issuer = issuer = self.start(Telephony(pki=central.pki))
        self.keycloak = self.enter_context(keycloak.Keycloak(central.pki))
        for node in (central, issuer):
            node.add_users(*USERS)
            for user in USERS:
                node.ctl("user", "update", user, "--mail", f"{user}@corp.test")
        tokens.enable(issuer)
        add_app_user(issuer, "axl", "axl")
        central.ctl("telephony", "add", "t1", "--address", issuer.address, "--axl-user", "axl",
                    "--ca-certificate", central.pki / "ca.pem", "--axl-password-stdin",
                    stdin=PASSWORD.format("axl"))

    def start(self, node):
        return self.enter_context(contextlib.closing(node)).start()


site = Site()


@functools.cache
def opened():
    site.open()


def new_realm():
    """Alice has a second factor, and Bob has none."""
    opened()
    site.issuer.ctl("sso", "update", "--provider", "")
    site.issuer.ctl("idp", "remove", "corp", "--yes", may_fail=True)
    for node in (site.central, site.issuer):
        for name, value in RULES.items():
            node.ctl("setting", "set", f"oauth.{name}", value)
    realm = site.keycloak.add_realm("corp")
    realm.add_user("alice", "alice@corp.test", OTP_KEY)
    realm.add_user("bob", "bob@corp.test")
    return realm


def shell(node, command, **options):
    program = f"{node.build}/presencectl --socket {node.folder}/run/admin.sock"
    return subprocess.Popen(
        ["bash", "-c", f'presencectl() {{ {program} "$@"; }}; {command}'], cwd=node.folder,
        text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        **options)


def run(node, command, stdin=""):
    with shell(node, command) as process:
        output = process.communicate(stdin, timeout=120)[0]
    expect(process.returncode == 0, command, output)
    return output


def commands(heading, values=None):
    lines = manual.commands(PAGE + heading)
    return [command for _, command in (manual.adapted(lines, values) if values else lines)]


def one_time_code():
    digest = hmac.digest(OTP_KEY.encode(), (int(time.time()) // 30).to_bytes(8), "sha1")
    return f"{(int.from_bytes(digest[digest[-1] & 15:][:4]) & 0x7FFFFFFF) % 10**6:06}"


class User:
    """A browser, without scripts. `forms` has the forms that Keycloak showed at the last login."""

    def __init__(self, name):
        self.name, self.forms = name, []
        self.session = tokens.trust(requests.Session(), site.issuer)

    def follow(self, url):
        """Returns the node's last answer."""
        self.forms = []
        page = self.session.get(url, allow_redirects=False, timeout=120)
        while True:
            if page.is_redirect and not page.headers["location"].startswith(tokens.REDIRECT_URI):
                page = self.session.get(page.headers["location"], allow_redirects=False,
                                        timeout=120)
            elif not page.url.startswith(site.keycloak.url):
                return page
            elif "SAMLResponse" in page.text:
                page = keycloak.submit(self.session, page)
            elif 'name="otp"' in page.text:
                self.forms.append("otp")
                page = keycloak.submit(self.session, page, otp=one_time_code())
            else:
                self.forms.append("password")
                page = keycloak.submit(self.session, page, username=self.name,
                                       password=keycloak.PASSWORD)
            expect(len(self.forms) < 5, self.forms, page.text[-3000:])

    def try_login(self, **parameters):
        self.login = Login(site.issuer, session=self.session, **parameters)
        return self.follow(self.login.location)

    def log_in(self, **parameters):
        answer = self.try_login(**parameters)
        return self.login.tokens(answer)


def run_test_login(command, user):
    with shell(site.issuer, command, start_new_session=True) as process:
        try:
            process.stdout.readline()
            User(user).follow(process.stdout.readline().strip())
            output = process.communicate(timeout=120)[0]
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, 9)
    expect(process.returncode == 0 and f"logged in as {user}@" in output, output)
    return output


def works(issued):
    return tokens.attempt(site.central, tokens.oauthbearer(issued["access_token"])) == "success"


def sync():
    site.central.ctl("telephony", "sync", "t1")


def connect_by_oidc(realm):
    """Returns the client's ID in Keycloak's admin API."""
    trust = f"{realm.issuer} --ca-certificate {site.keycloak.pki}/ca.pem"
    uris, add, test, select = commands("OpenID Connect", {"https://login.example.com": trust})
    client = realm.add_client("presenced", run(site.issuer, uris).split())
    run(site.issuer, add, keycloak.CLIENT_SECRET)
    run_test_login(test, "bob")
    run(site.issuer, select)
    sync()
    return client


def import_saml_client(realm, export):
    run(site.issuer, export)
    client = realm.admin("POST", "/client-description-converter",
                         data=(site.issuer.folder / "sp.xml").read_text(),
                         headers={"Content-Type": "application/xml"})
    client["protocolMappers"] = [
        {"name": "uid", "protocol": "saml", "protocolMapper": "saml-user-property-mapper",
         "config": {"user.attribute": "username", "attribute.name": "uid"}}]
    realm.admin("POST", "/clients", json=client)


@case
def saml_by_file_and_by_url():
    realm = new_realm()
    export, add, test, select = commands("SAML")
    descriptor = f"{realm.issuer}/protocol/saml/descriptor"
    import_saml_client(realm, export)
    (site.issuer.folder / "idp.xml").write_text(site.keycloak.session.get(descriptor).text)
    run(site.issuer, add)
    expect("AuthnContextClassRef=" in run_test_login(test, "bob"))
    run(site.issuer, select)
    sync()
    bob = User("bob")
    expect(works(bob.log_in()) and bob.forms == ["password"], bob.forms)
    expect(works(bob.log_in()) and not bob.forms, "Keycloak's session is not used")
    expect(works(bob.log_in(max_age="0")) and bob.forms == ["password"], "ForceAuthn is ignored")
    site.issuer.ctl("setting", "set", "oauth.required_acr",
                    "urn:oasis:names:tc:SAML:2.0:ac:classes:TimeSyncToken")
    expect_refusal(site.issuer, User("bob").try_login(), "classes:unspecified")

    site.issuer.ctl("setting", "set", "oauth.required_acr", "--default")
    site.issuer.ctl("sso", "update", "--provider", "")
    site.issuer.ctl("idp", "remove", "corp", "--yes")
    url = f"{descriptor} --ca-certificate {site.keycloak.pki}/ca.pem"
    run(site.issuer, *commands("Key changes", {ADFS_URL: url}))
    wait_for("the metadata", lambda: realm.issuer in site.issuer.ctl("idp", "list").stdout, 120)
    run(site.issuer, select)
    expect(works(User("bob").log_in()))


@case
def a_second_factor_and_a_recent_login_are_required():
    realm = new_realm()
    client = connect_by_oidc(realm)
    earlier = User("bob").log_in()
    *rules, check = commands("Require a second factor")
    for command in rules:
        run(site.central, command)
    expect("every issuer" in run(site.central, check))
    expect(not works(earlier), "Keycloak's defaults state no amr")

    realm.admin("POST", f"/clients/{client}/protocol-mappers/models", json={
        "name": "amr", "protocol": "openid-connect", "protocolMapper": "oidc-amr-mapper",
        "config": {"id.token.claim": "true"}})
    for step in realm.admin("GET", "/authentication/flows/browser/executions"):
        if step.get("providerId") == "auth-otp-form":
            realm.admin("POST", f"/authentication/executions/{step['id']}/config", json={
                "alias": "otp", "config": {"default.reference.value": "otp",
                                           "default.reference.maxAge": "43200"}})
    expect(not works(User("bob").log_in()), "only the central cluster has the rule")
    for command in rules:
        run(site.issuer, command)
    expect_refusal(site.issuer, User("bob").try_login(), "oauth.required_amr")
    alice = User("alice")
    issued = alice.log_in()
    expect(alice.forms == ["password", "otp"] and works(issued), alice.forms)
    expect(works(tokens.refresh(site.issuer, issued["refresh_token"]).json()))
    expect(works(alice.log_in()) and not alice.forms, "Keycloak's session is not used")
    expect("sso.login_rule" not in findings(site.issuer, "sso"))


@case
def keycloaks_session_counts_for_neither_acr_1_nor_a_short_age():
    connect_by_oidc(new_realm())
    bob = User("bob")
    issued = bob.log_in()
    site.central.ctl("setting", "set", "oauth.login_age_max", "1s")
    wait_for("the login's age", lambda: not works(issued))
    expect(not works(bob.log_in()) and not bob.forms, "a new token hides the login's age")
    site.central.ctl("setting", "set", "oauth.login_age_max", "0s")
    expect(works(bob.log_in(max_age="1")) and bob.forms == ["password"], bob.forms)
    site.central.ctl("setting", "set", "oauth.required_acr", "1")
    wait_for("acr 0, for an answer from the session", lambda: not works(bob.log_in()))
    site.issuer.ctl("setting", "set", "oauth.required_acr", "1")
    expect(works(bob.log_in()) and bob.forms == ["password"], bob.forms)


@case
def back_channel_logout_ends_one_login_or_all():
    realm = new_realm()
    client = connect_by_oidc(realm)
    uri = run(site.issuer, *commands("Logout")).split()[0]
    realm.admin("PUT", f"/clients/{client}", json={"attributes": {"backchannel.logout.url": uri}})
    carol = realm.add_user("carol", "carol@corp.test")
    laptop, phone = User("bob"), User("carol")
    issued = [user.log_in() for user in (laptop, User("bob"), phone, User("carol"))]
    wires = [tokens.token_login(site.central, one["access_token"]) for one in issued]

    def logouts():
        return site.issuer.log.read_text().count("logged out")

    def expect_ended(end, *ended):
        before = logouts()
        end()
        wait_for("Keycloak's logout request", lambda: logouts() > before, 60)
        sync()
        for number in ended:
            error = stream_error(wires[number])
            expect(error == "not-authorized", number, error, site.central.tail(20))
        for number, one in enumerate(issued):
            is_valid = number > max(ended)
            seen = [works(one), tokens.refresh(site.issuer, one["refresh_token"]).ok]
            expect(seen == [is_valid] * 2, number, seen, site.issuer.tail(20))
            if is_valid:
                expect(wires[number].ask("<ping xmlns='urn:xmpp:ping'/>").get("type") == "result")

    def log_out(user):
        page = user.session.get(f"{realm.issuer}/protocol/openid-connect/logout", timeout=120)
        keycloak.submit(user.session, page)

    expect_ended(lambda: log_out(laptop), 0, 1)  # by default, the logout token has no sid
    realm.admin("PUT", f"/clients/{client}",
                json={"attributes": {"backchannel.logout.session.required": "true"}})
    expect_ended(lambda: log_out(phone), 2)
    expect_ended(lambda: realm.admin("POST", f"/users/{carol}/logout"), 3)
    expect(works(laptop.log_in()) and laptop.forms == ["password"], laptop.forms)


if __name__ == "__main__":
    sys.exit(cases.main(site.close))
