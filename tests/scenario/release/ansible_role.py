#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The Ansible role over SSH, against clean Debian systems under systemd.

It builds HEAD's packages.
"""
import contextlib
import functools
import http.server
import json
import os
import pathlib
import platform
import shutil
import sys
import tempfile
import threading

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import Skip, case, expect, wait_for
from failover.chatters import Chatters
from release import built_package
from release.debian_root import host
from release.managed_hosts import Site
from release.released import PREVIOUS, released_package
from server import DOMAIN, ROOT, START_LIMIT_S, free_address, make_certificate
from wire import can_sign_in, signed_in

ADMIN_PASSWORD = "it's \"long\" enough, $USER"
# It passes the check of the node file, and then does not start.
BROKEN_PROGRAM = """#!/bin/sh
[ "$1" != --config ] || { echo 'this build cannot start' >&2; exit 3; }
exec /usr/bin/presenced.real "$@"
"""


def variables(site, **more):
    return {"presenced_domain": DOMAIN, "presenced_formation_secret": "0123456789abcdef" * 4,
            "presenced_admin": "alice", "presenced_admin_password": ADMIN_PASSWORD,
            "presenced_cert_file": f"{site.folder}/{{{{ presenced_name }}}}.pem",
            "presenced_key_file": f"{site.folder}/{{{{ presenced_name }}}}.key",
            "presenced_node": {"limits": {"workers": 1}}, **more}


def pids(site):
    return [one.pid() for one in site.hosts]


def expect_no_change(site, given, *options):
    before, done = pids(site), site.play(given, *options)
    expect(done.changed == {one.name: 0 for one in site.hosts}, done.stdout)
    expect(pids(site) == before, "a node was restarted")


@case
def lint():
    if not shutil.which("ansible-lint"):
        raise Skip("./deploy/packages containers")
    with tempfile.TemporaryDirectory() as folder:
        copy = shutil.copytree(ROOT / "deploy/ansible", pathlib.Path(folder, "ansible"))
        host("ansible-lint", "--offline", "--strict", "--profile=production", cwd=copy,
             input="", env=os.environ | {"LC_ALL": "C.UTF-8", "HOME": folder})


class QuietHandler(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass


@contextlib.contextmanager
def repository(folder):
    """Serves a signed repository of both packages; yields the role's variables for it."""
    for codename in ("bookworm", "trixie"):
        (folder / "pool" / codename).mkdir(parents=True)
        shutil.copy(built_package.package(codename), folder / "pool" / codename)
    handler = functools.partial(QuietHandler, directory=folder)
    with (http.server.ThreadingHTTPServer((free_address(), 0), handler) as server,
          tempfile.TemporaryDirectory() as keyring):
        url, environment = "http://{}:{}".format(*server.server_address), os.environ | {
            "GNUPGHOME": keyring}
        host("gpg", "--batch", "--passphrase=", "--quick-generate-key", "test", "ed25519", "sign",
             env=environment)
        host(ROOT / "deploy/release_repository", "test", url, folder, env=environment)
        host("gpgconf", "--kill", "gpg-agent", env=environment)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield {"presenced_repository_url": url,
                   "presenced_repository_key_file": f"{folder}/presenced.asc"}
        finally:
            server.shutdown()


def check_refusals(site, given):
    """None of them may touch a node or its files."""
    (site.folder / "parallel.yml").write_text("- {hosts: all, become: true, roles: [presenced]}\n")
    digest = "sha256sum /etc/presenced/*"
    before = pids(site), site.hosts[0].run(digest)
    said = site.play(given | {"presenced_formation_secret": "short", "presenced_domain": ""},
                     must_fail=True, playbook=site.folder / "parallel.yml").stdout
    expect(all(cause in said for cause in ("serial: 1", "32 to 1,024", "presenced_domain")), said)
    for wrong, cause in (({"presenced_node": {"log": {"level": "loud"}}}, "log.level"),
                         ({"presenced_node": {"data_dir": "/srv/other"}}, "have that data_dir"),
                         ({"presenced_node": {"run_dir": "/run/other"}}, "have that run_dir"),
                         ({"presenced_key_file": f"{site.folder}/ca.key"}, "does not match")):
        done = site.play(given | wrong, must_fail=True)
        expect(cause in done.stdout and done.changed == {"im1": 0}, wrong, done.stdout[-3000:])
    expect(before == (pids(site), site.hosts[0].run(digest)))


@case
def installs_and_forms_a_cluster_from_the_repository():
    with (Site(im1="trixie", im2="bookworm", w1="bookworm") as site,
          repository(site.folder / "repository") as source):
        given, (first, second, _) = variables(site, **source), site.hosts
        site.host_variables["w1"] = {"presenced_node": {"role": "witness"}}
        site.play(given)
        expect([one.status()["role"] for one in site.hosts] == ["full", "full", "witness"])
        expect(can_sign_in(second, "alice", ADMIN_PASSWORD))
        first.run("presencectl check passwords security --strict")
        expect("has the recommended" in first.run("presencectl setting recommend --dry-run"))
        expect("enough" not in first.run("journalctl"), "the journal has the password")
        expect(first.run("stat -c '%U %G %a' /etc/presenced/im1.{secret,tls.pem}")
               == "root presenced 640\n" * 2)
        first.run("presencectl setting set password.reject_name false")
        first.run("presencectl setting set password.reject_common false")
        first.add_users("bob", "carol")
        bob, carol = signed_in(first, "bob"), signed_in(second, "carol")
        bob.message(carol.jid, "installed")
        carol.wait_message("installed")
        bob.leave()
        carol.leave()
        expect_no_change(site, given)
        check_refusals(site, given)

        # A new certificate restarts nothing, and a new node file restarts its node.
        make_certificate(site.folder, "im1", "/CN=renewed", f"subjectAltName=DNS:{DOMAIN}")
        site.host_variables["im2"] = {"presenced_node": {"log": {"level": "warn"}}}
        site.host_variables["w1"]["presenced_node"]["log"] = {"level": "warn"}
        before = pids(site)
        expect(all(site.play(given, "--check", "--diff").changed.values()) and pids(site) == before)
        site.play(given)
        expect([a != b for a, b in zip(before, pids(site), strict=True)] == [False, True, True])
        wait_for("the new certificate", lambda: "renewed" in str(
            signed_in(first, "bob").socket.getpeercert()), START_LIMIT_S)


def broken_package(good, folder):
    """It sorts before the good one."""
    host("dpkg-deb", "--raw-extract", good, folder / "broken")
    program = folder / "broken/usr/bin/presenced"
    program.rename(program.with_suffix(".real"))
    program.write_text(BROKEN_PROGRAM)
    program.chmod(0o755)
    host("sed", "-i", "/^Version:/s/$/~broken/", folder / "broken/DEBIAN/control")
    host("dpkg-deb", "-Zgzip", "-z1", "--build", folder / "broken", folder / "broken.deb")
    return folder / "broken.deb"


def set_up_by_hand(site, package):
    """As the previous release's manual says."""
    for one in site.hosts:
        for path in (package, *site.folder.glob(f"{one.name}.*")):
            shutil.copy(path, one.path / "srv")
        one.run(f"apt-get install -y --no-install-recommends /srv/{package.name}")
        setup = f"presencectl setup {one.host} --cert /srv/{one.name}.pem --key /srv/{one.name}.key"
        if one is site.hosts[0]:
            one.run(f"{setup} --domain {DOMAIN} --admin alice --password-stdin", "her own password")
        else:
            token = site.hosts[0].run("presencectl node token 2>/dev/null")
            one.run(f"{setup} --join {site.hosts[0].host}", token)


@case
def upgrades_the_previous_release_under_load():
    release = platform.freedesktop_os_release()["VERSION_CODENAME"]
    old, new = released_package(), built_package.package(release)
    with Site(im1=release, im2=release, im3=release) as site:
        first, second, third = site.hosts
        set_up_by_hand(site, old)
        first.run("presencectl group add pair im1 im2")
        version = first.status()["version"]
        expect(PREVIOUS in version, version)
        given = variables(site, presenced_package_file=str(new), presenced_cert_file="",
                          presenced_key_file="")
        done = site.play(given, must_fail=True)
        expect("presenced_replace_node_file" in done.stdout and done.changed == {"im1": 0}, done)
        given["presenced_replace_node_file"] = True

        with Chatters(site.hosts, 30) as chatters:
            chatters.wait_progress()
            before = pids(site)
            broken = broken_package(new, site.folder)
            done = site.play(given | {"presenced_package_file": str(broken)}, must_fail=True)
            expect("this build cannot start" in done.stdout and list(done.changed) == ["im1"], done)
            expect(pids(site) == [0, *before[1:]], before, pids(site))
            for one in (second, third):
                expect(one.run("presenced --version").split()[-1] == version)
            chatters.wait_progress()

            # While im1 is down, a restart of im2 would lose the quorum.
            done = site.play(given | {"presenced_timeout": 2}, "--limit", second.host,
                             must_fail=True)
            expect("not ready after 2 s" in done.stdout and pids(site)[1:] == before[1:], done)

            trial = given | {"presenced_defer_upgrade": True}
            site.play(trial)
            status = json.loads(first.run("presencectl cluster status -o json"))
            expect(status.get("isUpgradeDeferred"), status)
            site.play(trial | {"presenced_package_file": str(old),
                               "presenced_allow_downgrade": True})
            expect({one.status()["version"] for one in site.hosts} == {version})

            site.play(given)
            chatters.wait_progress()
            print("#", chatters.check_archives())
        installed = first.run("presenced --version").split()[-1]
        expect({one.status()["version"] for one in site.hosts} == {installed} != {version})
        expect("Idle" in third.run("presencectl node events im3"), "im3 was not drained")
        expect(can_sign_in(third, "alice", "her own password"))
        expect_no_change(site, given)


if __name__ == "__main__":
    sys.exit(cases.main())
