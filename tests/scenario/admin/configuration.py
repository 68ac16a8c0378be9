#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A centralized deployment from empty clusters, by curl alone and by `config apply` alone; and
config export, diff and completion."""

import contextlib
import functools
import json
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
import yaml
from admin.empty_site import CORP, EmptySite
from cases import case, expect, wait_for
from login import tokens
from release.released import PREVIOUS, released_build
from server import DOMAIN, PASSWORD, Cluster, Server
from terminal import Terminal
from users.slapd import MANAGER_DN, MANAGER_PASSWORD, PEOPLE
from wire import can_sign_in

to_close = contextlib.ExitStack()


def curl(node, path, body=None, verb=None):
    pki = node.pki
    done = subprocess.run(
        [
            "curl",
            "-sS",
            "--fail-with-body",
            "--noproxy",
            "*",
            "--cacert",
            pki / "ca.pem",
            "--cert",
            pki / "admin.pem",
            "--key",
            pki / "admin.key",
            *(["-X", verb] if verb else []),
            *([] if body is None else ["--json", json.dumps(body)]),
            f"https://{node.address}:9443/v1/{path}",
        ],
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )
    expect(done.returncode == 0, path, done.stdout, done.stderr)
    return json.loads(done.stdout)


@case
def curl_alone():
    with EmptySite() as site:
        central, telephony, ca = site.central, site.telephony, site.ca.read_text()
        for node in (central, telephony):
            curl(node, "cluster:initialize", {"domain": DOMAIN})
        curl(central, "settings/directory.im_address_scheme", {"value": "directory-uri"}, "PATCH")
        curl(central, "domains", {"name": CORP, "authentication": "ldap"})
        curl(
            central,
            "featureGroupTemplates",
            {"name": "all", "homeCluster": True, "imEnabled": True},
        )
        curl(telephony, "ucServices", {"name": "n1", "host": central.address})
        curl(
            telephony, "serviceProfiles", {"name": "central", "imPrimary": "n1", "isDefault": True}
        )
        curl(
            telephony,
            "featureGroupTemplates",
            {"name": "all", "homeCluster": True, "imEnabled": False},
        )
        for node in (central, telephony):
            curl(
                node,
                "ldapDirectories",
                {
                    "name": "corp",
                    "servers": [site.slapd.tls_uri],
                    "caCertificate": ca,
                    "bindDn": MANAGER_DN,
                    "bindPassword": MANAGER_PASSWORD,
                    "searchBase": PEOPLE,
                    "featureGroupTemplate": "all",
                },
            )
            job = "jobs/" + curl(node, "ldap:sync", {"name": "corp"})["name"]
            wait_for("sync", lambda node=node, job=job: curl(node, job)["state"] == "succeeded", 60)
            curl(node, "ldapAuthentication", {"enabled": True}, "PATCH")
        curl(telephony, "settings/oauth.enabled", {"value": "true"}, "PATCH")
        curl(
            telephony,
            "oauthClients",
            {"name": tokens.CLIENT_ID, "redirectUris": [tokens.REDIRECT_URI]},
        )
        account = {"name": "axl", "password": "4-owls-fly-by-9", "roles": ["axl"]}
        curl(telephony, "appUsers", account)
        wait_for("keys", lambda: curl(telephony, "oauth:listKeys")["keys"], 60)
        curl(
            central,
            "telephonyClusters",
            {
                "name": "t1",
                "address": telephony.address,
                "axlUser": "axl",
                "axlPassword": "4-owls-fly-by-9",
                "caCertificate": ca,
            },
        )
        site.expect_working()
        for listing, key in (("users", "users"), ("endUsers", "objects")):
            found = [
                len(curl(central, f"{listing}?prefix={prefix}")[key])
                for prefix in ("Er", "eq", "es")
            ]
            expect(found == [1, 0, 0], listing, found)


DEPLOYMENT = """\
cluster: {{domain: {domain}, node: "{telephony.folder}/run/admin.sock"}}
line:
  - {{name: "1001", users: [erin@{domain}]}}
ldapauth: {{enabled: true}}
ldap: [&corp {{name: corp, servers: "{slapd.tls_uri}", ca_certificate: {{file: pki/ca.pem}},
  bind_dn: "{manager}", bind_password: {{env: LDAP_SECRET}}, search_base: "{people}",
  feature_group_template: all}}]
template: [{{name: all, home_cluster: true, im_enabled: false, service_profile: central}}]
profile: [{{name: central, im_primary: n1, is_default: true}}]
ucservice: [{{name: n1, host: {central.address}}}]
oauthclient: [{{name: {client}, redirect_uris: ["{redirect}"]}}]
appuser: [{{name: axl, roles: [axl], password: {{file: axl.secret}}}}]
settings: {{oauth.enabled: true}}
---
cluster:
  domain: {domain}
  node: {central.address}
  cert: pki/admin.pem
  key: pki/admin.key
  ca: pki/ca.pem
settings:
  directory.im_address_scheme: directory-uri
  oauth.access_token_lifetime: 1800s
groups: [{{name: pair, nodes: [n1], mode: active-standby}}]
domain: [{{name: {corp}, authentication: LDAP}}]
template: [{{name: all, home_cluster: true, im_enabled: true}}]
ldap: [{{name: corp, servers: "{slapd.tls_uri}", ca_certificate: {{file: pki/ca.pem}},
  bind_dn: "{manager}", bind_password: {{env: LDAP_SECRET}}, search_base: "{people}",
  feature_group_template: all}}]
ldapauth: {{enabled: true}}
telephony:
  - name: t1
    address: {telephony.address}
    ca_certificate: {{file: pki/ca.pem}}
    axl_user: axl
    axl_password: {{file: axl.secret}}
"""


def config(node, verb, text, *options, code=0):
    """The file is in the node's folder."""
    (node.folder / "site.yaml").write_bytes(text if isinstance(text, bytes) else text.encode())
    done = node.ctl("config", verb, "-f", node.folder / "site.yaml", *options, may_fail=True)
    expect(done.returncode == code, verb, "ended with", done.returncode, done.stdout, done.stderr)
    return done.stdout + done.stderr


@case
def config_apply_alone():
    with EmptySite() as site:
        node = site.central
        text = DEPLOYMENT.format(
            domain=DOMAIN,
            corp=CORP,
            manager=MANAGER_DN,
            people=PEOPLE,
            client=tokens.CLIENT_ID,
            redirect=tokens.REDIRECT_URI,
            **vars(site),
        )
        node.environment["LDAP_SECRET"] = MANAGER_PASSWORD
        expect("axl.secret: No such file" in config(node, "apply", text, code=1), "another error")
        expect(
            not curl(site.telephony, "cluster")["isInitialised"], "a faulty file changed something"
        )
        (node.folder / "axl.secret").write_text("4-owls-fly-by-9\r\n")
        expect("+ telephony t1" in config(node, "diff", text, code=4), "diff lacks an addition")
        config(node, "apply", text)
        site.expect_working()
        expect("0 changes" in config(node, "diff", text), "a second run would change something")
        for cluster in (node, site.telephony):
            exported = cluster.ctl("config", "export").stdout
            expect(MANAGER_PASSWORD not in exported and "4-owls-fly-by-9" not in exported, exported)
            expect(
                yaml.safe_load(exported)["ldap"][0]["bind_password"]["env"]
                == "PRESENCED_LDAP_CORP_BIND_PASSWORD",
                exported,
            )
            config(cluster, "diff", exported, "--prune")


@functools.cache
def server():
    return to_close.enter_context(contextlib.closing(Server())).start()


@case
def an_export_restores_what_was_changed():
    node = server()
    node.ctl("ucservice", "add", "null", "--host", "a.test", "--description", '한: #1 "x"')
    node.ctl("setting", "set", "roster.max", "77")
    node.ctl(
        "setting", "set", f"component.gw.{DOMAIN}", "--password-stdin", stdin="component-secret"
    )
    before = node.ctl("config", "export").stdout
    node.ctl("ucservice", "update", "null", "--host", "b.test")
    node.ctl("ucservice", "add", "extra", "--host", "c.test")
    node.ctl("setting", "set", "roster.max", "78")
    node.ctl("setting", "set", "block.max", "5")
    shown = config(node, "diff", before, "--prune", code=4)
    for line in (
        "host: b.test -> a.test",
        "roster.max: 78 -> 77",
        "- ucservice extra",
        "- setting block.max",
    ):
        expect(line in shown, shown)
    config(node, "apply", b"\xef\xbb\xbf" + before.replace("\n", "\r\n").encode())
    node.ctl("ucservice", "show", "extra")
    warned = config(node, "apply", before.encode("utf-16"), "--prune", "--yes")
    expect("warning: n1: ucservice extra is removed" in warned, warned)
    expect(
        node.ctl("config", "export").stdout == before and "component-secret" not in before, before
    )


@case
def another_spelling_of_a_value_is_no_difference():
    node = server()
    node.add_users("ann", "ben")
    text = "webhook: [{{name: builds, user: {}, per_minute: {}}}]"
    config(node, "apply", text.format("ann", 10))
    expect("0 changes" in config(node, "diff", text.format("ann", 10)))
    shown = config(node, "diff", text.format("ann", 20), code=4)
    expect("per_minute: 10 -> 20" in shown and "user:" not in shown, shown)
    for other in ("ben", "nobody"):
        shown = config(node, "diff", text.format(other, 10), code=4)
        expect(f"user: ann@{DOMAIN} -> {other}" in shown, shown)
    config(node, "apply", text.format("ben", 10))
    expect(f"ben@{DOMAIN}" in node.ctl("webhook", "show", "builds").stdout)
    node.ctl("webhook", "remove", "builds", "--yes")


@case
def a_terminal_is_asked_before_a_removal():
    node = server()
    node.ctl("oauthclient", "add", "app", "--redirect-uri", "https://localhost/")
    config(node, "diff", "oauthclient: []", "--prune", code=4)
    expect("add --yes" in config(node, "apply", "oauthclient: []", "--prune", code=2))
    apply = (f"{node.build}/presencectl --socket {node.folder}/run/admin.sock config apply "
             f"-f {node.folder}/site.yaml --prune")
    with contextlib.closing(Terminal(node.folder, f"{apply}; {apply}; cat")) as terminal:
        expect("OAuth client app end permanently" in terminal.wait("Continue?"), terminal.screen())
        terminal.type("n")
        terminal.wait("Continue?", count=2)
        node.ctl("oauthclient", "show", "app")
        terminal.type("y")
        terminal.wait("1 change made")


@case
def faults_are_named_with_their_line():
    good = "ucservice: [{name: unmade, host: a.test}]\n"
    rows = [
        ("settings: {roster.max: many}", "line 2: setting roster.max"),
        ("settings: {roster.mux: 1}", "roster.max"),
        ("ucservices: []", "line 2: ucservices is not"),
        ("domain: [{name: a.test, colour: red}]", "no field colour"),
        ("domain: [{name: a.test, authentication: x}]", "line 2: domain a.test"),
        ("appuser: [{name: a, password: hunter2}]", "password is a secret"),
        ("appuser: [{name: a, password: {env: UNSET_VARIABLE}}]", "UNSET_VARIABLE is not set"),
        ("appuser: [{name: a}]", "password is required"),
        (
            "ldap: [{name: a, servers: 'ldaps://127.0.0.1', search_base: dc=a, bind_dn: cn=a,"
            " bind_password: {env: UNSET_VARIABLE, optional: true}}]",
            "bind_password is required with bind_dn",
        ),
        ("cluster: {domain: other.test}", "another domain"),
        ("\tx: 1", "line 2: not valid YAML"),
    ]
    for text, cause in rows:
        said = config(server(), "apply", good + text, code=1)
        expect(cause in said and "hunter2" not in said, text, "gave:", said)
    expect(
        server().ctl("ucservice", "show", "unmade", may_fail=True).returncode == 1, "it was made"
    )
    said = config(server(), "apply", "template: [{name: t, service_profile: missing}]", code=1)
    expect("missing" in said and "0 changes made" in said, said)


@case
def settings_are_written_as_yaml_allows():
    text = """settings:
      presence: {show_offline_phones: True}
      xmpp: {reach: 4000, ping_after_idle: 9m}
      auth.trusted_networks: [192.0.2.0/24, 198.51.100.0/24]"""
    config(server(), "apply", text)
    pruned = config(server(), "apply", text, "--prune", "--yes")
    expect("- setting xmpp" not in pruned, "an old name")
    expect(
        yaml.safe_load(server().ctl("config", "export").stdout)["settings"]
        == {
            "presence.show_offline_phones": True,
            "xmpp.recipients_per_second": 4000,
            "xmpp.ping_after_idle": "9m",
            "auth.trusted_networks": "192.0.2.0/24 198.51.100.0/24",
        }
    )
    config(server(), "apply", "settings:", "--prune", "--yes")


RENAMED = (
    ("xmpp.reach", "xmpp.recipients_per_second", "4000"),
    ("xmpp.work", "xmpp.cpu_ms_per_second", "300"),
    ("xmpp.silence", "xmpp.ping_after_idle", "9m"),
    ("rooms.made_max", "rooms.created_per_user_max", "7"),
    ("calls.credential_life", "calls.turn_credential_lifetime", "1h"),
)


@case
def a_retired_name_is_refused_with_the_present_one():
    node = server()
    for arguments, code, hint in (
        *((("setting", "set", old, value), 1, f"did you mean {new}?")
          for old, new, value in RENAMED),
        (("enduser", "list"), 2, 'did you mean "user"?'),
        (("room", "destroy", "tea", "--yes"), 2, 'did you mean "remove"?'),
        (("group", "add", "words", "n1", "--mode", "none"), 2, "manual"),
        (("group", "add", "words", "n1", "--fallback", "never"), 2, "manual"),
    ):
        done = node.ctl(*arguments, may_fail=True)
        expect(done.returncode == code and hint in done.stderr, arguments, done)


@case
def a_file_with_former_names_applies():
    node = server()
    present = {new: value for _, new, value in RENAMED}
    text = yaml.safe_dump({
        "settings": {old: value for old, _, value in RENAMED},
        "groups": [{"name": "words", "nodes": ["n1"], "mode": "none", "fallback_seconds": "never"}],
        "enduser": [{"name": "former", "title": "Chief"}],
    })
    config(node, "apply", text)
    config(node, "diff", text, "--prune")
    for name, value in present.items():
        found = curl(node, f"settings/{name}")
        expect((found["name"], found["value"], found["isSet"]) == (name, value, True), found)
    exported = yaml.safe_load(node.ctl("config", "export").stdout)
    expect({name: str(value) for name, value in exported["settings"].items()} == present, exported)
    (group,) = exported["groups"]
    expect((group["mode"], group["fallback_seconds"]) == ("manual", "manual"), group)
    config(node, "diff", "user: [{name: former, title: Chief}]")
    twice = "settings: {xmpp.work: 300, xmpp.cpu_ms_per_second: 400}"
    expect("xmpp.cpu_ms_per_second is given twice" in config(node, "apply", twice, code=1))
    node.ctl("user", "remove", "former", "--yes")
    config(node, "apply", "{settings: {}, groups: []}", "--prune", "--yes")


@case
def renamed_settings_are_shared_with_the_previous_release():
    def values(node):
        return [node.ctl("setting", "get", new, "--consistent").stdout.strip()
                for _, new, _ in RENAMED]

    with contextlib.closing(Cluster(0)) as cluster:
        old, new = cluster.fresh(), cluster.fresh()
        build = new.build
        old.build = new.build = released_build(PREVIOUS)
        new.join(old.start())
        standard, changed = values(old), [value for _, _, value in RENAMED]
        for name, _, value in RENAMED:
            old.ctl("setting", "set", name, value)
        new.stop()
        new.build = build
        new.start()
        expect(values(new) == changed, "stored values were lost")
        for writer, reader in ((new, old), (old, new)):
            for _, name, _ in RENAMED:
                writer.insist("setting", "set", name, "--default")
            expect(values(reader) == standard, reader.name)
            for _, name, value in RENAMED:
                writer.insist("setting", "set", name, value)
            expect(values(reader) == changed, reader.name)


@case
def a_mask_does_not_replace_its_secret():
    for name in ("calls.secret", f"component.masked.{DOMAIN}"):
        server().ctl("setting", "set", name, "--password-stdin", stdin="a real secret")
        shown = curl(server(), f"settings/{name}")
        done = server().ctl(
            "setting", "set", name, "--password-stdin", stdin=shown["value"], may_fail=True
        )
        expect(shown["isSecret"] and done.returncode == 1 and "mask" in done.stderr, shown, done)
        exported = yaml.safe_load(server().ctl("config", "export").stdout)["settings"]
        expect(list(exported[name]) == ["env"], exported)
        server().ctl("setting", "set", name, "--default")


@case
def an_end_user_gets_a_password_by_reference():
    server().environment["USER_SECRET"] = PASSWORD.format("zoe")
    text = (
        "user: [{name: zoe, home_cluster: true, im_enabled: true, password: {env: USER_SECRET}}]"
    )
    config(server(), "apply", text)
    expect(can_sign_in(server(), "zoe", PASSWORD.format("zoe")), "the password does not work")
    config(server(), "diff", text)
    expect(
        "password: replaced" in config(server(), "diff", text, "--secrets", code=4), "not listed"
    )


@case
def bash_completes_commands_and_options():
    script = server().ctl("completion", "bash").stdout
    for words, wanted in (
        ("conf", "config"),
        ("--node x config di", "diff"),
        ("ldap add corp --bind-d", "--bind-dn"),
        ("user list -o y", "yaml"),
        ("user role zoe h", "helpdesk"),
        ("check ld", "ldap"),
        ("room update desk --listed f", "false"),
    ):
        completed = subprocess.check_output(
            [
                "bash",
                "-c",
                script
                + f"""
            COMP_WORDS=(presencectl {words}); COMP_CWORD={len(words.split())}
            _presencectl; echo "${{COMPREPLY[@]}}" """,
            ],
            text=True,
        )
        expect(completed.strip() == wanted, words, "gave", completed)


if __name__ == "__main__":
    sys.exit(cases.main(to_close.close))
