#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Every outgoing client gives up a connection that has gone silent, and uses a new one.

A row sets a client up behind a relay, and returns the relay and a function that uses the client.
That must work, and again after the relay has silenced its connections."""

import concurrent.futures
import contextlib
import functools
import itertools
import os
import pathlib
import sys
import time
import traceback
import uuid

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from admin.jobs import add_directory
from admin.rsyslog import Rsyslog
from backup import sshd
from cases import case, expect, wait_for
from compliance import postgresql
from login import tokens
from login.identity_provider import Login, OidcProvider
from messages.push_providers import KEY_ID, TEAM, TOPIC, Providers
from messages.uploads import upload
from occupant import form
from peering import peers
from peering.federated import Client, Presenced, dns_of, records
from proxy import Proxy
from server import DOMAIN, PASSWORD, Server, free_address, make_certificate
from sip import calendars
from telephony import ils_site
from telephony.provisioning import Telephony, add_app_user, ctl_json
from users import ldap_site, slapd
from wire import CLIENT, signed_in

Server.has_plain_sip = True

LIMIT_S = 120
USES_MAX = 6  # of a row: two in each attempt
started = contextlib.ExitStack()
numbers = itertools.count()


def owned(thing):
    return started.enter_context(contextlib.closing(thing))


@functools.cache
def node():
    ldap_site.shared["node"] = made = owned(Presenced()).start()
    ldap_site.shared["slapd"] = ldap_site.new_slapd()
    started.callback(ldap_site.to_close.close)
    return made


def trust():
    return "--ca-certificate", node().pki / "ca.pem"


def relay_to(address, port):
    """At the server's own address, for which its certificate is valid."""
    return owned(Proxy(address, port, (address, 0)))


def new_user(server=None):
    name = f"user{next(numbers)}"
    (server or node()).ctl(
        "user", "add", name, "--password-stdin", stdin=PASSWORD.format(name)
    )
    return name


def secret_file(text):
    path = node().folder / f"secret{next(numbers)}"
    path.write_text(text)
    return path


def ldap_unit(name, count):
    """Has `count` new users for each use, because a successful bind is remembered."""
    node()
    relay = relay_to(ldap_site.slapd().address, slapd.TLS_PORT)
    users = [f"{name}{n}" for n in range(count * USES_MAX)]
    unit = ldap_site.Unit(
        name, users, servers=[f"ldaps://{relay.address}:{relay.port}"]
    )
    return relay, unit, iter(users)


def ldap_login():
    relay, unit, users = ldap_unit("login", 9)
    unit.sync()
    node().ctl("ldapauth", "update", "--enabled")

    def use():
        expect(ldap_site.logs_in(next(users)), "a login failed")
        with concurrent.futures.ThreadPoolExecutor(8) as threads:  # fills the pool
            outcomes = threads.map(ldap_site.logs_in, itertools.islice(users, 8))
            expect(all(outcomes), "a concurrent login failed")

    return relay, use


def ldap_bind():
    """Only the connection for binds goes silent, which a login uses last."""
    relay, unit, users = ldap_unit("bind", 1)
    unit.sync()
    relay.silence = lambda _: relay.silent.update(relay.latest)
    return relay, lambda: expect(ldap_site.logs_in(next(users)), "the login failed")


def ldap_sync():
    """On a node of its own, because a sync closes the connections that logins have pooled."""
    server, directory = (
        owned(Server(name="sync", pki=node().pki)).start(),
        ldap_site.slapd(),
    )
    relay = relay_to(directory.address, slapd.TLS_PORT)
    directory.add(*(slapd.person(f"sync{n}", f"sync{n}@{DOMAIN}") for n in range(40)))
    add_directory(
        server, "people", directory, servers=[f"ldaps://{relay.address}:{relay.port}"]
    )

    def use():
        server.ctl("ldap", "sync", "people")
        server.ctl("user", "show", "sync39")

    return relay, use


@functools.cache
def push_providers():
    providers = Providers(node().pki)
    node().ctl("push", "update", "--enabled", "true")
    node().ctl("setting", "set", "inbox.unreached_after", "1s")
    return providers


def push(app, options):
    providers = push_providers()
    relay = relay_to(*providers.listener.getsockname())
    url = f"https://{relay.address}:{relay.port}"
    node().ctl("push-app", "add", app, "--url", url, *trust(), *options)
    name, token = new_user(), uuid.uuid4().hex * 2
    wire = signed_in(node(), name, "phone")
    fields = form(
        {"FORM_TYPE": "http://jabber.org/protocol/pubsub#publish-options", "app": app}
    )
    wire.ask(
        f"<enable xmlns='urn:xmpp:push:0' jid='{DOMAIN}' node='{token}'>{fields}</enable>",
        "set",
    )
    wire.leave()

    def use():
        count = len(providers.accepted.get(token, []))
        node().ctl("message", "send", "wake up", "--user", name)
        wait_for(
            "the push", lambda: len(providers.accepted.get(token, [])) > count, LIMIT_S
        )

    return relay, use


def apns(app="apns"):
    key = secret_file(push_providers().apns_key_file())
    return push(
        app,
        (
            "--type",
            "apns",
            "--key-file",
            key,
            "--key-id",
            KEY_ID,
            "--team-id",
            TEAM,
            "--topic",
            TOPIC,
        ),
    )


def apns_connecting():
    return apns("apns2")


def fcm():
    return push(
        "fcm",
        ("--type", "fcm", "--key-file", secret_file(push_providers().fcm_key_file())),
    )


def telephony(name, *options):
    """A telephony cluster whose port 8443 is also at the relay's address."""
    home, address = owned(Telephony(name=name, pki=node().pki)), free_address()
    make_certificate(
        home.pki,
        name,
        f"/CN={name}",
        f"subjectAltName=IP:{address},IP:{home.address},DNS:{DOMAIN}",
    )
    relay = owned(Proxy(home.start().address, 8443, (address, 8443)))
    add_app_user(home, "axl", "axl-read-only")
    tokens.enable(home)
    home.add_users(name)
    node().add_users(name)
    login = ("--axl-user", "axl", "--axl-password-stdin", *trust())
    node().ctl(
        "telephony",
        "add",
        name,
        "--address",
        address,
        *options,
        *login,
        stdin=PASSWORD.format("axl"),
    )
    return relay, home


def uds():
    relay, home = telephony("uds", "--uds-tokens")

    def use():
        token = tokens.get_tokens(home, "uds")["access_token"]
        outcome = tokens.attempt(node(), tokens.oauthbearer(token, f"uds@{DOMAIN}"))
        expect(outcome == "success", outcome)

    return relay, use


def axl():
    """A sync that has timed out is followed by the next, which the command starts early."""
    relay, _ = telephony("axl")

    def is_synchronized():
        node().ctl("telephony", "sync", "axl", may_fail=True)
        return ctl_json(node(), "telephony", "show", "axl")["status"] == "Synchronized"

    return relay, lambda: wait_for("the key sync", is_synchronized, LIMIT_S)


def openid_connect():
    provider, name = owned(OidcProvider(node().pki)), new_user()
    relay = relay_to(*provider.server.server_address)
    provider.issuer = f"https://{relay.address}:{relay.port}"
    provider.userinfo = {"sub": "42", "uid": name}
    tokens.enable(node())
    client = ("--client-id", provider.CLIENT, "--user-attribute", "uid")
    node().ctl("idp", "add", "cloud", "--issuer", provider.issuer, *client, *trust())
    node().ctl("sso", "update", "--provider", "cloud")

    def use():
        login = Login(node())
        login.redeem(provider.finish(login, provider.id_token(login)))

    return relay, use


def calendar():
    server, name = owned(calendars.Exchange(node())), new_user()
    relay, mail = relay_to(server.address, calendars.PORT), f"{name}@mail.{DOMAIN}"
    server.url = f"https://{relay.address}:{relay.port}"
    server.events[mail] = []
    node().ctl("user", "update", name, "--calendar-presence", "--mail", mail)
    started.callback(signed_in(node(), name).leave)
    server.add_to(node(), "main", "--poll-seconds", 1)

    def use():
        count = server.polls[mail]
        wait_for("two polls", lambda: server.polls[mail] > count + 1, LIMIT_S)

    return relay, use


def syslog():
    server = owned(Rsyslog(node().pki, node().folder))
    server.start()
    relay, pki = relay_to(server.address, 6514), node().pki
    identity = (
        "--client-certificate",
        pki / "sender.pem",
        "--client-key-file",
        pki / "sender.key",
    )
    node().ctl(
        "syslog",
        "update",
        "--host",
        relay.address,
        "--port",
        relay.port,
        *trust(),
        *identity,
    )

    def use():
        node().ctl("team", "join", team := f"team-{next(numbers)}-")
        wait_for("the audit record", lambda: server.received(team), LIMIT_S)

    return relay, use


def postgresql_feed():
    database = owned(postgresql.PostgreSQL(node().pki)).create("im")
    relay = relay_to(database.server.address, postgresql.PORT)
    node().ctl("setting", "set", "compliance.record_all", "true")
    database.feed(node(), "add", "--port", relay.port)
    wire, recipient = signed_in(node(), new_user()), new_user()

    def use():
        wire.message(f"{recipient}@{DOMAIN}", text := f"text {next(numbers)}")
        query = f"SELECT direction FROM jm WHERE body_string = '{text}'"
        wait_for("the row", lambda: time.sleep(0.5) or database.rows(query), LIMIT_S)

    return relay, use


@functools.cache
def sftp_server():
    return owned(sshd.Sshd())


def sftp_access():
    server = sftp_server()
    secrets = (
        "--private-key-file",
        server.key,
        "--passphrase-file",
        secret_file("a long passphrase"),
    )
    relay = relay_to(server.address, sshd.PORT)
    url = f"sftp://{sshd.USER}@{relay.address}:{relay.port}/~"
    return relay, url, ("--host-key", server.fingerprint, *secrets)


def sftp_write():
    """The connection goes silent in the second window of a file."""
    relay, url, options = sftp_access()
    node().ctl(
        "backupschedule",
        "add",
        "remote",
        "--target",
        url,
        *options,
        "--enabled",
        "false",
    )
    wire = signed_in(node(), new_user())

    def use():
        upload(node(), wire, os.urandom(5_000_000))
        node().ctl("backup", "run")
        node().ctl("backup", "verify")

    use()  # for sftp_read
    return relay, use


def sftp_read():
    relay, url, options = sftp_access()
    return relay, lambda: node().ctl("cluster", "verify", url, *options)


def exchange_message(sender, recipient):
    sender.message(recipient.jid, text := f"text {next(numbers)}")
    recipient.wait_message(text)


def federation():
    other = owned(Presenced("other.test", name="other", pki=node().pki)).start()
    relay = relay_to(other.address, 5269)
    zone = [line.replace(" 5269 ", f" {relay.port} ") for line in records(other)]
    dns = dns_of(started, records(node()), zone)
    for server in (node(), other):
        server.federate(dns)
    sender, recipient = Client(node(), new_user()), Client(other, new_user(other))

    def use():
        exchange_message(sender, recipient)
        exchange_message(recipient, sender)
        exchange_message(sender, recipient)
        node().wait_drained()

    return relay, use


def behind_relay(server, extra=""):
    """Starts a node whose port 7400 is advertised at a relay."""
    relay = relay_to(owned(server).address, 7400)
    server.write_config(
        f'{extra}peering:\n  advertise: "{relay.address}:{relay.port}"\n'
    )
    server.start()
    return relay


def peer():
    other = Presenced("peer.test", name="peer", pki=node().pki)
    relay = behind_relay(other)
    peers.peer(node(), other)
    sender, recipient = Client(node(), new_user()), Client(other, new_user(other))
    return relay, lambda: exchange_message(sender, recipient)


def ils():
    hub = Telephony(name="hub", pki=node().pki)
    relay = behind_relay(hub, "kind: telephony\n")
    spoke = owned(Telephony(name="spoke", pki=node().pki)).start()
    ils_site.join(ils_site.name_cluster(hub), "hub")
    server = ("--registration-server", f"{relay.address}:{relay.port}")
    ils_site.update(ils_site.name_cluster(spoke), "--role", "spoke", *server)

    def use():
        ils_site.add_user(hub, name := f"user{next(numbers)}")
        ils_site.wait_home(spoke, hub, username=name)

    return relay, use


def sip_trunk():
    home, name = owned(Telephony(name="pbx", pki=node().pki)).start(), new_user()
    relay, wire = relay_to(node().address, 5060), signed_in(node(), name)
    node().ctl("acl", "add", "127.0.0.1")  # the relay's source address
    home.ctl("user", "add", "--entry", name, "--im-enabled=false", "--publish-phone-presence")
    home.ctl("line", "add", 1001, "--user", name)
    home.ctl(
        "trunk",
        "add",
        "im",
        "--destination",
        f"{relay.address}:{relay.port}",
        "--publish",
        "--transport=tcp",
    )
    states = itertools.cycle(["busy", "idle"])

    def use():
        home.ctl("line", "state", 1001, state := next(states))

        def shows_it(stanza):
            is_busy = stanza.findtext(CLIENT + "status") == "On the phone"
            is_line = stanza.get("from") == f"{name}@{DOMAIN}/published"
            return is_line and is_busy == (state == "busy")

        wire.until(shows_it, LIMIT_S)

    return relay, use


# The row; seconds within which it works again; and 0 to silence the kept connections, or
# else the bytes after which a new one goes silent.
ROWS = [
    (ldap_login, 10, 0),
    (ldap_bind, 10, 0),
    (ldap_sync, 90, 6000),
    (apns, 15, 0),
    (apns_connecting, 15, 1000),
    (fcm, 15, 0),
    (axl, 30, 1000),
    (uds, 10, 0),
    (openid_connect, 10, 0),
    (calendar, 55, 0),
    (syslog, 45, 2500),
    (postgresql_feed, 90, 0),
    (sftp_write, 90, 3_000_000),
    (sftp_read, 90, 3_000_000),
    (federation, 90, 0),
    (peer, 60, 0),
    (ils, 60, 0),
    (sip_trunk, 45, 0),
]


def recovers(name, relay, use, limit_s, after_bytes):
    # The silence may miss: the client has changed its connection, or a check has come in between.
    for _ in range(USES_MAX // 2):
        use()
        time.sleep(1)  # for the last response, which use() may not await
        if after_bytes:
            relay.cut()
        accepted, begun = relay.accepted + bool(after_bytes), time.monotonic()
        relay.silence(after_bytes)
        use()
        took_s = time.monotonic() - begun
        if relay.swallowed and relay.accepted > accepted:
            break
    print(f"# {name}: {took_s:.1f} s", flush=True)
    expect(relay.swallowed, "the silence did not hit the client")
    expect(relay.accepted > accepted, "there is no new connection")
    expect(took_s < limit_s, "it took", took_s)


def run_side_by_side(rows):
    prepared = [(row.__name__, *row(), *terms) for row, *terms in rows]
    with concurrent.futures.ThreadPoolExecutor(len(rows)) as pool:
        runs = {row[0]: pool.submit(recovers, *row) for row in prepared}
    errors = {name: run.exception() for name, run in runs.items() if run.exception()}
    expect(
        not errors,
        *(
            f"\n{n}: {''.join(traceback.format_exception(e))}"
            for n, e in errors.items()
        ),
    )


@case
def clients_replace_a_silent_connection():
    run_side_by_side(ROWS)


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
