#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Every kind of grant against every way in which access ends.

Each column of the table has a user who obtains all grants at n2. An administrator then acts at
n1 or at the telephony cluster t1, and each grant is tried at n2 on every interface that takes it.
"""

import contextlib
import functools
import pathlib
import sys
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from admin.jobs import add_directory, contacts
from cases import case, expect, wait_for
from login import tokens
from messages.push_providers import KEY_ID, TEAM, TOPIC, Providers
from occupant import SERVICE, form
from release.upgrade_site import admin_call, fast_token, fast_works
from server import DOMAIN, PASSWORD, Cluster, Server, free_address
from sip import agent as sip, pws
from sip.sip_site import records
from telephony import epas
from telephony.provisioning import Telephony, add_app_user, ctl_json
from users.slapd import Slapd, person, person_dn
from wire import Ended, Wire, can_sign_in, signed_in, stream_error

LIMIT_S = 30

# "+" still works; "-" has ended; ">" belongs to the new address, and not to the old one.
# The letters name the columns in WAYS.
TABLE = """
                                A B C D E F G H I J K L M N O P Q
    password                    + + + - + - + - - - + - + + + + +
    SIP password                + + + + - - + - - - + - + + + + +
    XMPP session                + - - - + - - - - - - - + + + + +
    FAST token                  + + - - + - - - - - - - + + + + +
    console session             + + - - + - - - - - - - + + + + +
    authorization code          + + - - + - - - - - - - - + + - +
    access token                + + - - + - - - - - - - - + + - +
    refresh token               + + - - + - - - - - - - - + + - +
    key from password           + + - - + - - - - - - - + + + - +
    key from token              + + - - + - - - - - - - - + + - +
    one-time password of that   + + - - + - - - - - - - - + + - +
    key from application        + + - - + - - - - - - - + - - - +
    one-time password of app    + + - - + - - - - - - - + - - - +
    PWS key                     + + - - + - - - - - - - + - - - +
    PWS subscription            + + - - + - - - - - - - + - - - +
    token of t1                 + + - + + - - - - - - + + + + - -
    key from token of t1        + + - - + - - - - - - - + + + - -
    one-time password of t1     + + - - + - - - - - - - + + + - -
    SIP binding                 + - - - - - - - - - - - + + + + +
    SIP dialog                  + - - - - - - - - - - - + + + + +
    SIP publication             + - - - - - - - - - - - + + + + +
    push registration           + + - - + - - - - - - - + + + + +
    room affiliation            + + + + + + + - - > + + + + + + +
    presence subscription       + + + + + + + - - > + + + + + + +
"""


class Site(contextlib.ExitStack):
    def open(self) -> None:
        cluster = self.enter_context(contextlib.closing(Cluster(2)))
        self.n1, self.n2 = n1, _ = cluster.nodes
        self.t1 = self.enter_context(contextlib.closing(Telephony(pki=n1.pki))).start()
        self.slapd = self.enter_context(contextlib.closing(Slapd([person("stays")], pki=n1.pki)))
        self.ldap_lock = threading.Lock()
        for node in (n1, self.t1):
            node.insist("setting", "set", "auth.trusted_networks", "127.0.0.0/8")
            tokens.enable(node)
        add_app_user(self.t1, "axl", "axl")
        self.add_telephony()
        n1.ctl("ldapsystem", "update", "--server-type", "openldap")
        n1.ctl("template", "add", "staff", "--im-enabled")
        add_directory(n1, "corp", self.slapd.start(), "--template", "staff")
        n1.ctl("ldapauth", "update", "--enabled")
        n1.ctl("setting", "set", "pws.callback_networks", pws.CALLBACK_ADDRESS)
        self.endpoint = self.enter_context(pws.Endpoint())
        providers = Providers(n1.pki)
        (n1.folder / "key").write_text(providers.apns_key_file())
        n1.ctl(
            *("push-app", "add", "ios", "--type", "apns", "--key-file", n1.folder / "key"),
            *("--key-id", KEY_ID, "--team-id", TEAM, "--topic", TOPIC, "--url", providers.url),
            *("--ca-certificate", n1.pki / "ca.pem"),
        )
        n1.ctl("push", "update", "--enabled", "true")
        cluster.wait_well()

    def add_telephony(self) -> None:
        self.n1.ctl(
            *("telephony", "add", "t1", "--address", self.t1.address, "--axl-user", "axl"),
            *("--ca-certificate", self.n1.pki / "ca.pem", "--axl-password-stdin"),
            stdin=PASSWORD.format("axl"),
        )

    def change_ldap(self, change: Callable[[str], None], argument: str) -> None:
        with self.ldap_lock:
            change(argument)
            self.n1.ctl("ldap", "sync", "corp")

    def catch_up(self) -> None:
        """Waits until n2 has applied what n1 has."""
        self.n2.ctl("domain", "list", "--consistent")


site = Site()


@functools.cache
def opened() -> Site:
    site.open()
    return site


def add_user(node: Server, name: str, password: str | None = None) -> None:
    node.ctl("user", "add", name, "--password-stdin", stdin=password or PASSWORD.format(name))


def add_client(name: str, *options: str) -> None:
    site.n1.ctl("oauthclient", "add", name, "--redirect-uri", tokens.REDIRECT_URI, *options)


def redeem(code: dict[str, str]) -> dict[str, str]:
    return dict(tokens.http(site.n2, "POST", tokens.TOKEN, data=code).json())


def refresh(node: Server, client: str, token: str) -> dict[str, str]:
    request = {"grant_type": "refresh_token", "client_id": client, "refresh_token": token}
    return dict(tokens.http(node, "POST", tokens.TOKEN, data=request).json())


class Holder:
    """A user with an OAuth client, an application user, a colleague and a room of their own."""

    def __init__(self, name: str, is_in_ldap: bool = False) -> None:
        n1 = site.n1
        self.name, self.address, self.password = name, f"{name}@{DOMAIN}", PASSWORD.format(name)
        self.client, self.application = f"{name}-client", f"{name}-app"
        self.colleague, self.room = f"{name}-colleague", f"{name}@{SERVICE}"
        self.new_name = f"{name}-married"
        if is_in_ldap:
            site.change_ldap(site.slapd.add, person(name))
        else:
            add_user(n1, name)
        add_user(n1, self.colleague)
        add_user(site.t1, name)
        sip.set_password(n1, name)
        add_client(self.client)
        add_app_user(n1, self.application, "presence-api")
        n1.ctl("user", "role", name, "viewer")
        n1.ctl("user", "link", name, self.colleague)
        n1.ctl("room", "add", self.room, self.colleague)
        n1.ctl("room", "affiliate", self.room, name, "admin")
        site.catch_up()

    def code(self) -> dict[str, str]:
        return dict(tokens.get_code(site.n2, self.name, client_id=self.client))

    def obtain(self) -> dict[str, Callable[[], object]]:
        """Obtains all grants. Returns for each a function that tells whether it works."""
        n2, name = site.n2, self.name
        code, issued = self.code(), redeem(self.code())
        foreign = tokens.get_tokens(site.t1, name)["access_token"]
        fast = fast_token(n2, name)
        login = {"user": name, "password": self.password}
        console = admin_call(n2, "/v1/auth:login", body=login).cookies["presenced_session"]
        app_key = epas.login(n2, self.application, PASSWORD.format(self.application))
        keys = [
            epas.login(n2, name, self.password),
            epas.login(n2, name, issued["access_token"]),
            epas.login(n2, name, app_key, element="app-session-id"),
            epas.login(n2, name, foreign),
        ]
        passwords = [epas.one_time_password(n2, key) for key in keys]
        return {
            "password": lambda: can_sign_in(n2, name, self.password),
            "FAST token": lambda: any(fast_works(n2, one, fast) for one in (name, self.new_name)),
            "console session": lambda: admin_call(n2, "/v1/domains", token=console).ok,
            "authorization code": lambda: "access_token" in redeem(code),
            "access token": lambda: self.token_works(issued["access_token"]),
            "refresh token": lambda: (
                "access_token" in refresh(n2, self.client, issued["refresh_token"])
            ),
            "token of t1": lambda: self.token_works(foreign),
            "key from password": lambda: self.key_works(keys[0]),
            "key from token": lambda: self.key_works(keys[1]),
            "key from application": lambda: self.key_works(keys[2]),
            "key from token of t1": lambda: self.key_works(keys[3]),
            "one-time password of that": lambda: self.logs_in(passwords[1]),
            "one-time password of app": lambda: self.logs_in(passwords[2]),
            "one-time password of t1": lambda: self.logs_in(passwords[3]),
            "room affiliation": lambda: self.whose(self.room_admins()),
            "presence subscription": lambda: self.whose(self.subscribers()),
            **self.obtain_xmpp(),
            **self.obtain_pws(),
            **self.obtain_sip(),
        }

    def obtain_xmpp(self) -> dict[str, Callable[[], object]]:
        wire = signed_in(site.n2, self.name)
        options = form(
            {"FORM_TYPE": "http://jabber.org/protocol/pubsub#publish-options", "app": "ios"}
        )
        request = (
            f"<enable xmlns='urn:xmpp:push:0' jid='{DOMAIN}' node='{'ab' * 32}'>{options}</enable>"
        )
        expect(wire.ask(request, "set").get("type") == "result", "no push registration")

        def answers() -> bool:
            try:
                return bool(wire.ask("<ping xmlns='urn:xmpp:ping'/>").get("type") == "result")
            except (Ended, OSError):
                return False

        def has_device() -> bool:
            return any(
                "resource"
                in site.n2.ctl("push", "devices", name, "-o", "json", may_fail=True).stdout
                for name in (self.address, f"{self.new_name}@{DOMAIN}")
            )

        return {"XMPP session": answers, "push registration": has_device}

    def obtain_pws(self) -> dict[str, Callable[[], object]]:
        application = pws.application(site.n2, self.application)
        session = application.login(self.name)
        number = session.subscribe(
            application.register(site.endpoint.url), [f"{self.colleague}@{DOMAIN}"]
        )

        def is_listed() -> bool:
            listed = ctl_json(site.n2, "pws", "subscriptions").get("subscriptions", [])
            return any(one["application"] == self.application for one in listed)

        return {
            "PWS key": lambda: session.send("GET", f"presence/basic/subscriptions/{number}").ok,
            "PWS subscription": is_listed,
        }

    def obtain_sip(self) -> dict[str, Callable[[], object]]:
        phone = site.enter_context(sip.Agent(site.n2, self.name))
        phone.register()
        phone.publish(sip.pidf(self.name, note="at the desk"))
        dialog = phone.subscribe(self.colleague)
        dialog.until(lambda notify: notify.state == "active")

        def is_notified() -> bool:
            phone.poll(0)
            return not any(dialog.is_own(m) and m.state == "terminated" for m in phone.requests)

        def is_listed(kind: str, is_own: Callable[[dict[str, str]], bool]) -> bool:
            return any(is_own(one) for node in (site.n1, site.n2) for one in records(node, kind))

        def may_send() -> bool:
            """Not a REGISTER, which would replace the binding."""
            return bool(phone.publish(etag="none", status=None).status == 412)

        return {
            "SIP password": may_send,
            "SIP dialog": is_notified,
            "SIP binding": lambda: is_listed(
                "registrations", lambda one: f"@{phone.address}:" in one["contact"]
            ),
            "SIP publication": lambda: is_listed(
                "publications", lambda one: (one["user"], one["source"]) == (self.address, "sip")
            ),
        }

    def logs_in(self, secret: str) -> bool:
        return bool(tokens.attempt(site.n2, tokens.vtg(secret, self.name)) == "success")

    def token_works(self, token: str) -> object:
        bearer = {"Authorization": f"Bearer {token}"}
        results = {
            "OAUTHBEARER": tokens.attempt(site.n2, tokens.oauthbearer(token)) == "success",
            "CISCO-VTG-TOKEN": self.logs_in(token),
            "EPASSoap": epas.try_login(site.n2, "", token)[0] is not None,
            "UDS": tokens.http(
                site.n2, "GET", f"/cucm-uds/user/{self.name}", headers=bearer
            ).status_code
            != 401,
        }
        return results["UDS"] if len(set(results.values())) == 1 else results

    @staticmethod
    def key_works(key: str) -> bool:
        return epas.fault_of(epas.system_config, site.n2, key) is None

    def room_admins(self) -> set[str]:
        members = ctl_json(site.n2, "room", "show", self.room)["members"]
        return {m["user"].partition("@")[0] for m in members if m["affiliation"] == "admin"}

    def subscribers(self) -> set[str]:
        roster = contacts(site.n2, self.colleague)
        return {name for name, item in roster.items() if item[0] in ("from", "both")}

    def whose(self, names: set[str]) -> object:
        return ">" if names == {self.new_name} else names == {self.name} or names or False


# ---- The ways in which access ends


def admin(*words: str, stdin: str = "") -> None:
    site.n1.ctl(*words, stdin=stdin)


def disable_and_enable(h: Holder) -> None:
    admin("user", "disable", h.name)
    admin("user", "enable", h.name)


def add_successor(h: Holder) -> None:
    add_user(site.n1, h.address, "the successor's password")
    admin("user", "role", h.address, "viewer")


def create_again(h: Holder) -> None:
    admin("user", "remove", h.name, "--yes")
    add_successor(h)


def rename(h: Holder) -> None:
    admin("user", "rename", h.name, f"{h.new_name}@{DOMAIN}")
    add_successor(h)


def leave_and_return(h: Holder) -> None:
    entry = site.slapd.tool("ldapsearch", "-LLL", "-b", person_dn(h.name), "*")
    site.change_ldap(site.slapd.delete, person_dn(h.name))
    site.catch_up()
    expect(not can_sign_in(site.n2, h.name, h.password), "a leaver logs in")
    with site.ldap_lock:
        site.slapd.add(entry)
        admin("ldap", "sync", "corp", "--relink")


def take_over(h: Holder) -> None:
    with site.ldap_lock:
        site.slapd.add(person(h.name, userPassword="another person's"))
        admin("ldap", "sync", "corp", "--take-over", h.name)


def add_client_again(h: Holder) -> None:
    admin("oauthclient", "remove", h.client, "--yes")
    add_client(h.client)


def add_application_again(h: Holder) -> None:
    admin("appuser", "remove", h.application, "--yes")
    add_app_user(site.n1, h.application, "presence-api")


def revoke_and_remove_at_t1(h: Holder) -> None:
    site.t1.ctl("oauth", "revoke", h.name)
    site.t1.ctl("user", "remove", h.name, "--yes")
    admin("telephony", "sync", "t1")


def remove_telephony(_: Holder) -> None:
    admin("telephony", "remove", "t1", "--yes")


WAYS: dict[str, tuple[str, Callable[[Holder], None]]] = {
    "A": ("nothing", lambda _: None),
    "B": ("session end", lambda h: admin("session", "end", h.name, "--yes")),
    "C": ("revoked", lambda h: admin("session", "end", h.name, "--revoke", "--yes")),
    "D": (
        "new password",
        lambda h: admin("user", "passwd", h.name, "--password-stdin", stdin="a new owl flies"),
    ),
    "E": (
        "no SIP password",
        lambda h: admin("user", "update", h.name, "--has-sip-password", "false"),
    ),
    "F": ("disabled", lambda h: admin("user", "disable", h.name)),
    "G": ("disabled and enabled", disable_and_enable),
    "H": ("removed", lambda h: admin("user", "remove", h.name, "--yes")),
    "I": ("re-created", create_again),
    "J": ("renamed, and the name reused", rename),
    "K": ("left the directory, and returned", leave_and_return),
    "L": ("taken over by the directory", take_over),
    "M": ("OAuth client re-created", add_client_again),
    "N": ("application user re-created", add_application_again),
    "O": (
        "application user's new password",
        lambda h: admin(
            "appuser", "update", h.application, "--password-stdin", stdin="new and rather long"
        ),
    ),
    "P": ("revoked and removed at t1", revoke_and_remove_at_t1),
    "Q": ("t1 removed", remove_telephony),
}
# These end a moment after the command. Trying them does not use them up.
ENDS_LATER = ("XMPP session", "PWS subscription", "SIP binding", "SIP dialog", "SIP publication")


def column(letter: str) -> dict[str, object]:
    header, *rows = TABLE.strip("\n").splitlines()
    at = header.index(letter)
    values = {"+": True, "-": False, ">": ">"}
    return {row[: header.index("A")].strip(): values[row[at]] for row in rows}


def wrong_cells(letter: str) -> list[str]:
    title, end = WAYS[letter]
    wanted = column(letter)
    holder = Holder(f"user-{letter.lower()}", is_in_ldap=end is leave_and_return)
    works = holder.obtain()
    expect(works.keys() == wanted.keys(), "not in the table:", works.keys() ^ wanted.keys())
    for kind in (*ENDS_LATER, "push registration"):
        wait_for(f"{kind} before: {title}", works[kind], LIMIT_S)
    end(holder)
    site.catch_up()
    deadline = time.monotonic() + LIMIT_S
    for kind in ENDS_LATER:
        while not wanted[kind] and works[kind]() and time.monotonic() < deadline:
            time.sleep(0.1)
    seen = {kind: works[kind]() for kind in wanted}
    return [f"{title}: {kind}: {seen[kind]}" for kind in wanted if seen[kind] != wanted[kind]]


@case
def every_grant_against_every_end() -> None:
    opened()
    *letters, last = WAYS  # the last affects all users
    with ThreadPoolExecutor(6) as pool:
        wrong = [cell for cells in pool.map(wrong_cells, letters) for cell in cells]
    wrong += wrong_cells(last)
    site.add_telephony()
    expect(not wrong, "\n" + "\n".join(wrong))


@case
def a_takeover_leaves_no_local_password() -> None:
    add_user(opened().n1, "tom")
    site.change_ldap(site.slapd.add, person("tom", userPassword="another person's"))
    admin("ldapauth", "update", "--enabled=false")
    try:
        expect(not can_sign_in(site.n1, "tom", PASSWORD.format("tom")), "the former password")
        admin("user", "passwd", "tom", "--password-stdin", stdin="a new owl flies")
        expect(can_sign_in(site.n1, "tom", "a new owl flies"))
    finally:
        admin("ldapauth", "update", "--enabled")


@case
def a_successor_s_messages_reach_no_former_phone() -> None:
    n1, n2 = opened().n1, site.n2
    n1.add_users("una", "writer")
    sip.set_password(n1, "una")
    site.catch_up()
    with sip.Agent(n2, "una") as former, sip.Agent(n2, "una", password="new") as phone:
        former.register()
        admin("user", "remove", "una", "--yes")
        add_user(n1, "una")
        admin("user", "update", "una", "--sip-password-stdin", stdin="new")
        signed_in(n1, "writer").message(f"una@{DOMAIN}", "for the successor")
        site.catch_up()
        expect(phone.register().all("Contact") == [f"{phone.contact};expires=600"], "a former one")
        phone.receive("MESSAGE", lambda message: message.body == "for the successor")
        former.poll(0)
        expect(not former.requests, former.requests)


@case
def one_sip_binding_can_be_ended() -> None:
    n1, n2 = opened().n1, site.n2
    add_user(n1, "vic")
    sip.set_password(n1, "vic")
    site.catch_up()
    with sip.Agent(n2, "vic") as lost, sip.Agent(n2, "vic") as desk:
        lost.register()
        sessions = wait_for(
            "session", lambda: ctl_json(n1, "session", "list", "vic").get("sessions"), LIMIT_S
        )
        desk.register()
        admin("session", "end", f"vic/{sessions[0]['resource']}", "--yes")
        wait_for(
            "one binding",
            lambda: (
                [f"<{one['contact']}>" for one in records(n2, "registrations", "vic")]
                == [desk.contact]
            ),
            LIMIT_S,
        )


@case
def disabling_at_t1_reaches_the_central_cluster() -> None:
    for node in (opened().n1, site.t1):
        add_user(node, "wes")
    exchange = tokens.oauthbearer(tokens.get_tokens(site.t1, "wes")["access_token"])
    expect(tokens.attempt(site.n1, exchange) == "success")
    site.t1.ctl("user", "disable", "wes")
    admin("telephony", "sync", "t1")
    expect(tokens.attempt(site.n1, exchange) == "not-authorized")


@case
def a_user_who_is_added_later_only_has_to_refresh() -> None:
    add_user(opened().t1, "xena")
    issued = tokens.get_tokens(site.t1, "xena")
    add_user(site.n1, "xena")
    expect(tokens.attempt(site.n1, tokens.oauthbearer(issued["access_token"])) == "not-authorized")
    token = refresh(site.t1, tokens.CLIENT_ID, issued["refresh_token"])["access_token"]
    expect(tokens.attempt(site.n1, tokens.oauthbearer(token)) == "success")


@case
def a_login_from_before_a_change_gets_no_session() -> None:
    n1, n2 = opened().n1, site.n2
    add_user(n1, "late")
    bind = "<iq type='set' id='b'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'/></iq>"
    for change in (
        ("user", "passwd", "late", "--password-stdin"),
        ("session", "end", "late", "--revoke", "--yes"),
    ):
        site.catch_up()
        binding, resuming = Wire(n2), Wire(n2)
        for wire in (binding, resuming):
            wire.login("late")
        n1.ctl(*change, stdin=PASSWORD.format("late"))
        site.catch_up()
        rightful = signed_in(n2, "late")
        resume = f"<resume xmlns='urn:xmpp:sm:3' previd='{rightful.enable().get('id')}' h='0'/>"
        for wire, request in ((binding, bind), (resuming, resume)):
            wire.send(request)
            expect(stream_error(wire) == "not-authorized", change, request)
        expect(rightful.ask("<ping xmlns='urn:xmpp:ping'/>").get("type") == "result")
        rightful.leave()


@case
def a_rotated_refresh_token_works_once_in_the_cluster() -> None:
    n1, n2 = opened().n1, site.n2
    add_user(n1, "yan")
    add_client("rotating", "--rotate-refresh-tokens")
    site.catch_up()
    for reused in (0, 1):
        chain = [redeem(tokens.get_code(n2, "yan", client_id="rotating"))]
        for node in (n1, n2, n1):
            chain.append(refresh(node, "rotating", chain[-1]["refresh_token"]))
        expect(len({one["refresh_token"] for one in chain}) == 4, "a token was not replaced")
        expect(tokens.attempt(n2, tokens.oauthbearer(chain[-1]["access_token"])) == "success")
        for one in (chain[reused], chain[-1]):
            expect(refresh(n2, "rotating", one["refresh_token"])["error"] == "invalid_grant")
        expect(tokens.attempt(n2, tokens.oauthbearer(chain[-1]["access_token"])) != "success")
    token = redeem(tokens.get_code(n2, "yan", client_id="rotating"))["refresh_token"]
    with ThreadPoolExecutor(4) as pool:
        answers = list(pool.map(lambda node: refresh(node, "rotating", token), (n1, n2, n1, n2)))
    expect(sum("access_token" in answer for answer in answers) == 1, answers)


@case
def a_removed_telephony_cluster_is_no_sip_peer() -> None:
    n1, address = opened().n1, free_address()
    n1.add_users("zoe", "zed")
    added = n1.ctl(
        *("telephony", "add", "t2", "--address", address, "--axl-user", "axl"),
        *("--ca-certificate", str(n1.pki / "ca.pem"), "--phone-presence", "--axl-password-stdin"),
        stdin="unused",
        may_fail=True,
    )
    expect(added.returncode == 4, "nothing answers at the address", added)
    admin("gateway", "remove", "t2", "--yes")
    output = n1.ctl("telephony", "remove", "t2", "--yes").stdout
    expect(f"incoming ACL t2, TLS peer subject {address}" in output, output)
    for noun in ("acl", "tlspeer", "tlscontext"):
        expect(address not in n1.ctl(noun, "list", "-o", "json").stdout, noun)
    with sip.Agent(n1, "zoe", password="", address=address) as peer:
        wait_for("challenge", lambda: peer.message("zed", "hello").status == 401, LIMIT_S)


if __name__ == "__main__":
    sys.exit(cases.main(site.close))
