#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A release, and its manual's installation and upgrades on clean Debian systems, with the nodes
under systemd.

The release and the clones are of HEAD. The release and the systems that built it are kept in
build/releases.
"""
import contextlib
import functools
import http.client
import json
import os
import pathlib
import platform
import re
import shlex
import shutil
import socket
import ssl
import sys
import tempfile
import urllib.request
from unittest import mock

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from clusterwork import Writer
from release.debian_root import DebianRoot, host
from release.signing_key import signing_key
from release.static_site import static_site
from server import (ADMIN_PORT, DOMAIN, PASSWORD, ROOT, START_LIMIT_S, Server, free_address,
                    make_authority, make_certificate, openssl)
from sip.sip_site import metric
from tools.manual import commands
from web import web_client as chat
from web.browser import Browser
from wire import CLIENT, Wire, signed_in

APT_INSTALL = "apt-get install -y --no-install-recommends"
MANUAL_PASSWORD = "long enough for setup --secure"
RELEASES = ROOT / "build/releases"
REPOSITORY_HOST = f"packages.{DOMAIN}"


class Node:
    """An instance of presenced@.service, configured from an installed example."""

    def __init__(self, root, name, example="node"):
        self.root, self.name, self.address = root, name, free_address()
        self.pki = root.path / "root/pki"
        self.unit = f"presenced@{name}"
        self.ctl = f"presencectl --socket /run/presenced/{name}/admin.sock"
        if not self.pki.exists():
            make_authority(self.pki)
        make_certificate(self.pki, name, f"/CN={name}.{DOMAIN}",
                         f"subjectAltName=DNS:{DOMAIN},IP:{self.address}")
        root.run(f"""install -m 644 /root/pki/{name}.pem /etc/presenced/
            install -m 640 -g presenced /root/pki/{name}.key /etc/presenced/
            sed -E 's/\\b(im|w)1\\b/{name}/; s/192[.0-9]+/{self.address}/' \
                /usr/share/presenced/examples/{example}.yaml >/etc/presenced/{name}.yaml
            systemctl enable --now {self.unit}""")

    def connect(self, port, limit_s):
        return socket.create_connection((self.address, port), limit_s)

    def show(self, name):
        return self.root.run(f"systemctl show --value -p {name} {self.unit}").strip()

    def wait_status(self, text):
        wait_for(f"status {text!r} of {self.name}", lambda: self.show("StatusText") == text,
                 START_LIMIT_S)

    def insist(self, words):
        """For commands that are refused while a leader is being elected."""
        wait_for(words, lambda: self.root.succeeds(f"{self.ctl} {words}"), START_LIMIT_S)

    def sign_in(self, user):
        self.wait_status(f"serving {DOMAIN}")
        wire = Wire(self)
        wire.login(user)
        wire.bind()
        return wire


def wait_healthy(nodes):
    for node in nodes:
        node.insist("cluster status --consistent")


def form_cluster(root):
    """Two full nodes and a witness, with the users alice and bob."""
    nodes = [Node(root, "n1"), Node(root, "n2"), Node(root, "w1", "witness")]
    first = nodes[0]
    root.run(f"{first.ctl} cluster init --domain {DOMAIN}")
    for node in nodes[1:]:
        root.run(f"{first.ctl} node token | {node.ctl} node join {first.address} --token -")
    for user in ("alice", "bob"):
        root.run(f"{first.ctl} user add {user} --password-stdin", PASSWORD.format(user))
    wait_healthy(nodes)
    return nodes


def send_to_bob(node, text):
    alice = node.sign_in("alice")
    alice.enable(is_resumable=False)
    alice.message(f"bob@{DOMAIN}", text)
    alice.send("<r xmlns='urn:xmpp:sm:3'/>")
    alice.until(lambda element: element.tag == "{urn:xmpp:sm:3}a" and element.get("h") == "1")
    alice.socket.close()


def bob_receives(node, text):
    bob = node.sign_in("bob")
    bob.send("<presence/>")
    bob.until(lambda element: element.findtext("{jabber:client}body") == text)
    bob.send("</stream:stream>")
    bob.socket.close()


def check_service(nodes):
    """A message crosses the cluster, and the console is in the program."""
    send_to_bob(nodes[0], "installed")
    bob_receives(nodes[1], "installed")
    context = ssl.create_default_context(cafile=nodes[0].pki / "ca.pem")
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                         urllib.request.HTTPSHandler(context=context))
    with opener.open(f"https://{nodes[0].address}:{ADMIN_PORT}/console.js", timeout=60) as script:
        expect("javascript" in script.headers["Content-Type"], script.headers)


def check_unit(root, nodes):
    first = nodes[0]
    stats = root.run(f"cat /proc/{first.show('MainPID')}/task/*/stat").splitlines()
    nice_values = {line.rpartition(")")[2].split()[16] for line in stats}
    expect(len(nice_values) > 1, "no thread could lower its priority:", nice_values)
    root.run(f"systemctl reload {first.unit}; systemctl kill --signal=KILL {first.unit}")
    wait_for("restart", lambda: first.show("NRestarts") == "1", START_LIMIT_S)
    wait_healthy(nodes)

    root.run("echo 'name: [' >/etc/presenced/bad.yaml")
    expect(not root.succeeds("systemctl start presenced@bad"), "a bad node file was accepted")
    state = root.run("systemctl show -p ActiveState,NRestarts,ExecMainStatus presenced@bad").split()
    expect(set(state) == {"ActiveState=failed", "NRestarts=0", "ExecMainStatus=2"}, state)

    root.run(f"systemctl stop 'presenced@*'; systemctl start {first.unit}")
    first.wait_status("waiting for a quorum")
    root.run("systemctl start " + " ".join(node.unit for node in nodes))
    wait_healthy(nodes)


def check_upgrade(root, nodes):
    send_to_bob(nodes[0], "before the upgrade")
    pids = [node.show("MainPID") for node in nodes]
    said = root.run(f"{APT_INSTALL} /root/new.deb")
    expect("until you restart them" in said, said)
    expect([node.show("MainPID") for node in nodes] == pids, "the upgrade restarted a node")
    for node in nodes:
        root.run(f"systemctl restart {node.unit}")
        wait_healthy(nodes)
    bob_receives(nodes[1], "before the upgrade")


def check_removal(root, nodes):
    send_to_bob(nodes[0], "before the removal")
    root.run("apt-get remove -y presenced; test ! -e /usr/bin/presenced")
    expect([node.show("MainPID") for node in nodes] == ["0"] * 3, "a node still runs")
    said = root.run("apt-get purge -y presenced")
    expect("purge keeps /var/lib/presenced" in said and "purge keeps /etc/presenced" in said, said)
    expect(not root.run("find /etc/systemd -name 'presenced*'"), "a unit is still enabled")
    root.run(f"{APT_INSTALL} /root/new.deb; systemctl start " + " ".join(n.unit for n in nodes))
    wait_healthy(nodes)
    bob_receives(nodes[1], "before the removal")


@case
def package():
    with DebianRoot(platform.freedesktop_os_release()["VERSION_CODENAME"]) as root:
        for name, version in (("old", ["0.0.1"]), ("new", [])):
            host(ROOT / "deploy/debian/build", *version)
            shutil.copy(ROOT / "build/deb/presenced.deb", root.path / f"root/{name}.deb")
        root.run("apt-get update")
        root.run(f"{APT_INSTALL} /root/old.deb")
        nodes = form_cluster(root)
        check_service(nodes)
        check_unit(root, nodes)
        check_upgrade(root, nodes)
        check_removal(root, nodes)


# ---- The release


def make_release(folder, *options, **variables):
    with signing_key() as keyring:
        host(ROOT / "deploy/release", "--key", f"release@{DOMAIN}", "--url",
             f"https://{REPOSITORY_HOST}/presenced", *options, folder,
             env=os.environ | variables | {"GNUPGHOME": keyring})


@functools.cache
def release():
    folder = RELEASES / host(ROOT / "deploy/version").strip()
    if not folder.exists():
        make_release(folder, "--roots", RELEASES / "roots")
    return folder


def only(folder, pattern):
    found = list(folder.glob(pattern))
    expect(len(found) == 1, pattern, "matches", found)
    return found[0]


@case
def the_release_is_complete_and_signed():
    folder = release()
    with tempfile.TemporaryDirectory() as keyring:
        host("gpg", "--homedir", keyring, "--dearmor", "-o", f"{keyring}/key",
             folder / "presenced.asc")
        host("gpgv", "--keyring", f"{keyring}/key", "SHA256SUMS.asc", "SHA256SUMS", cwd=folder)
    checked = host("sha256sum", "--check", "SHA256SUMS", cwd=folder).splitlines()
    expect(len(checked) == sum(path.is_file() for path in folder.rglob("*")) - 2, "unlisted files")
    only(folder, "manual/start/install.html")
    only(folder, "*.oci.tar")
    for pattern, more in (("*+deb12_*", {"node-llhttp", "librocksdb7.8"}),
                          ("*+deb13_*", {"librocksdb9.10"}), ("*.oci", {"presenced", "bash"})):
        parts = json.loads(only(folder, pattern + ".cdx.json").read_text())["components"]
        names = {part["name"] for part in parts if "version" in part}
        expect(more | {"raft", "preact", "strophe.js", "libc6"} <= names, pattern, names)
        expect(not names & {"esbuild", "typescript", "libraft0"}, pattern, names)
    # The packages were built from the source archive, which has no .git.
    for package in folder.glob("pool/*/presenced_*.deb"):
        version = host("dpkg-deb", "--field", package, "Version")
        expect(version.startswith(host(ROOT / "deploy/version", "--package").strip()), version)


@case
def a_second_release_has_the_same_packages():
    """In new systems, and without the compiler's cache."""
    with tempfile.TemporaryDirectory(dir="/var/tmp") as folder:
        second = pathlib.Path(folder, "second")
        make_release(second, CCACHE_DIR="")
        paths = [*second.glob("pool/*/*.deb"), only(second, "presenced-*.tar.gz")]
        expect(len(paths) == 5, paths)
        for path in paths:
            host("cmp", path, release() / path.relative_to(second))


@contextlib.contextmanager
def programs_of(codename):
    """A folder like a build's, whose programs are the package's, with that system's libraries."""
    with DebianRoot(codename) as root:
        shutil.copy(only(release(), f"pool/{codename}/presenced_*.deb"), root.path / "root/p.deb")
        root.run(f"apt-get update; {APT_INSTALL} /root/p.deb")
        loader = only(root.path, "usr/lib/*-linux-gnu*/ld-linux*.so.?")
        for name in ("presenced", "presencectl"):
            (root.folder / name).write_text(
                f'#!/bin/sh\nexec {loader} --library-path {loader.parent} '
                f'{root.path}/usr/bin/{name} "$@"\n')
            (root.folder / name).chmod(0o755)
        yield root.folder


def move_data(writing, reading):
    """One program writes; the other gets that as a snapshot, as a backup and as its own data."""
    count = 1600  # more entries than the log keeps

    def node(name, programs, pki=None):
        made = Server(name=name, pki=pki, extra="limits: {log_entries: 1000}\n")
        made.build = programs
        return stack.enter_context(contextlib.closing(made))

    def expect_messages(server):
        carol = signed_in(server, "carol", has_presence=False)
        carol.enable(is_resumable=False)  # it acknowledges nothing, so the messages stay
        carol.send("<presence/>")
        first = carol.until(lambda element: element.tag == CLIENT + "message")
        expect(first.get("id") == "alice-1", first.attrib)
        carol.socket.close()
        server.ctl("user", "show", "alice")

    with contextlib.ExitStack() as stack:
        writer = node("n1", writing).start()
        writer.add_users("alice", "carol")
        writer.ctl("setting", "set", "inbox.max", "10000")
        Writer(writer, "alice", count).finish()
        (writer.folder / "passphrase").write_text(MANUAL_PASSWORD)
        backup = (writer.folder / "backup", "--passphrase-file", writer.folder / "passphrase")
        writer.ctl("cluster", "backup", *backup)

        joiner = node("n2", reading, writer.pki).join(writer)
        expect(metric(joiner, "snapshot_received_bytes_total") > 0, "it got no snapshot")
        expect_messages(joiner)
        joiner.stop()
        writer.stop()
        writer.build = reading
        writer.start_blank()
        joiner.start()
        expect_messages(writer.wait_clients())
        expect(not metric(writer, "snapshot_received_bytes_total"), "it discarded its data")
        joiner.stop()
        writer.stop()

        restored = node("n3", reading, writer.pki).start_blank()
        restored.ctl("cluster", "verify", *backup)
        restored.ctl("cluster", "restore", *backup)
        expect_messages(restored.wait_clients())


@case
def each_debian_reads_the_data_of_the_other():
    with programs_of("bookworm") as twelve, programs_of("trixie") as thirteen:
        move_data(twelve, thirteen)
        move_data(thirteen, twelve)


# ---- The manual's own commands


def manual(page):
    return (ROOT / "docs" / page).read_text().replace("example.com", DOMAIN)


def install_step(heading):
    """The commands of a section of install.md, as (machine, command). A number selects a step."""
    found = commands(f"start/install.md#{heading}")
    expect(not any(re.search(r"[|;&]", text) for _, text in found), found)
    return [(machine, text.replace("example.com", DOMAIN)) for machine, text in found]


def script_of(page):
    return re.search(r"(?ms)^```sh\n(.*?)^```", manual(page))[1]


class Administrator:
    """Types the commands of install.md on clean systems, and counts them. The test stands in for
    DNS, the CA and the web server, and gives passwords on standard input. The package comes from a
    clone, or else from a release's apt repository."""

    def __init__(self, stack, has_clone=False):
        self.folder = "/root/presenced" if has_clone else "/root"
        self.stack, self.count, self.roots, self.said = stack, 0, {}, ""
        self.pki = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.addresses = {f"im{n}.dc.{DOMAIN}": free_address() for n in (1, 2, 3)}
        make_authority(self.pki)
        self.repository = None if has_clone else stack.enter_context(
            static_site(release(), REPOSITORY_HOST, "/presenced", self.pki))

    def boot(self, name, codename):
        root = self.roots[name] = self.stack.enter_context(DebianRoot(codename, "ca-certificates"))
        with (root.path / "etc/hosts").open("a") as hosts:
            hosts.writelines(f"{address} {host}\n" for host, address in self.addresses.items())
            if self.repository:
                hosts.write(f"{self.repository} {REPOSITORY_HOST}\n")
        (root.path / "usr/bin/sudo").write_text('#!/bin/sh\nexec "$@"\n')
        (root.path / "usr/bin/sudo").chmod(0o755)
        shutil.copy(self.pki / "ca.pem", root.path / "usr/local/share/ca-certificates/test.crt")
        root.run("update-ca-certificates")
        if not self.repository:
            serve_repository(root)
            root.run(f"git clone file:///srv/presenced.git {self.folder}")

    def type(self, name, command):
        root, stdin = self.roots[name], "y\n"
        self.count += 1
        if re.search(r"(?:--admin|user add) \w+", command):
            command, stdin = command + " --password-stdin", MANUAL_PASSWORD
        elif "--join" in command:
            stdin = re.search(r"(?m)^\S{80,}$", self.said)[0]
        self.said = root.run(f"cd {self.folder}; {command}", stdin)
        if "openssl req" in command:
            folder = root.path / self.folder.lstrip("/")
            self.sign(folder / f"{name}.csr", folder / f"{name}.pem")

    def sign(self, request, certificate):
        openssl("x509", "-req", "-in", request, "-CA", self.pki / "ca.pem", "-CAkey",
                self.pki / "ca.key", "-copy_extensions", "copy", "-days", 90, "-out", certificate)

    def install(self, name, codename, last_step):
        self.boot(name, codename)
        package = install_step("From an apt repository" if self.repository else 1)
        for _, command in package + install_step(2):
            if codename == "trixie":
                command = command.replace("debian12", "debian13")
            self.type(name, command.replace("im1", name))
        for machine, command in install_step(last_step):
            self.type(machine.replace("im2", name), command.replace("im2", name))

    def get(self, host, port, path):
        """With a client that verifies the name. Returns the server's certificate."""
        context = ssl.create_default_context(cafile=self.pki / "ca.pem")
        with contextlib.closing(http.client.HTTPConnection(host, port)) as connection:
            connection.sock = context.wrap_socket(
                socket.create_connection((self.addresses[host], port), 60), server_hostname=host)
            certificate = connection.sock.getpeercert()
            connection.request("GET", path)
            expect(connection.getresponse().status == 200, host, port, path)
        return certificate

    def browser(self):
        rules = ",".join(f"MAP {host} {address}" for host, address in self.addresses.items())
        chromium = shutil.which("chromium-headless-shell") or shutil.which("chromium")
        wrapper = self.pki / "chromium-headless-shell"
        wrapper.write_text(
            f'#!/bin/sh\nexec {chromium} --no-proxy-server "--host-resolver-rules={rules}" "$@"\n')
        wrapper.chmod(0o755)
        with mock.patch.dict(os.environ, PATH=f"{self.pki}:{os.environ['PATH']}"):
            return contextlib.closing(Browser())

    def run_with_ssh(self, script):
        lines = [f'{name}) {shlex.join(root.command("")[:-1])} "$*" ;;'
                 for name, root in self.roots.items()]
        return host("sh", "-c", f"ssh() {{ to=$1; shift; case $to in {' '.join(lines)} esac; }}\n"
                    + script, env=self.roots["im1"].environment)


def chat_in_the_browser(admin, alice_host, bob_host, text):
    for name in (alice_host, bob_host):
        admin.get(name, 5443, "/chat/")
        admin.get(name, ADMIN_PORT, "/")
    with admin.browser() as browser:
        alice, bob = (browser.open_url(chat.url(name)) for name in (alice_host, bob_host))
        chat.log_in(alice, "alice", MANUAL_PASSWORD)
        chat.log_in(bob, "bob", MANUAL_PASSWORD)
        chat.open_chat(alice, f"bob@{DOMAIN}")
        chat.say(alice, text)
        chat.open_listed(bob, f"alice@{DOMAIN}")
        bob.see(chat.MESSAGE, text)


def check_operation(admin):
    """The scripts of upgrade.md and production.md, and the move of maintenance.md."""
    first, second = admin.roots["im1"], admin.roots["im2"]
    said = first.run(install_step(3)[0][1].replace("sudo", "cd /root;") + " --password-stdin", "x")
    expect("keeps its password" in said, said)
    expect(first.run("stat -c '%U %G %a' /etc/presenced/im1.key") == "root presenced 640\n")
    first.run("test -s /usr/share/doc/presenced/manual/docs/start/install.md")
    said = admin.run_with_ssh(script_of("operate/upgrade.md"))
    expect(said.count("serves its users again") == 3, said)

    before = admin.get(f"im1.dc.{DOMAIN}", 5443, "/chat/")
    admin.sign(first.path / "root/im1.csr", first.path / "root/fullchain.pem")
    first.run("cp /root/im1.key /root/privkey.pem; RENEWED_LINEAGE=/root\n"
              + script_of("start/production.md"))
    wait_for("renewal", lambda: admin.get(f"im1.dc.{DOMAIN}", 5443, "/chat/") != before)

    move = re.search(r"(?s)## Move the data directory\n\n(.*?)\n\n",
                     manual("operate/maintenance.md"))[1]
    edit = ("mkdir /etc/systemd/system/presenced@im2.service.d; printf '[Service]\\nReadWritePaths="
            "/srv/presenced\\n' >$_/override.conf; systemctl daemon-reload #")
    second.run(move.replace("sudo systemctl edit", edit) + "\npresencectl cluster wait")
    expect(not second.run("ls /var/lib/presenced/im2"), "the node writes to its former directory")


def first_chat(admin, codename):
    admin.install("im1", codename, 3)
    chat_in_the_browser(admin, f"im1.dc.{DOMAIN}", f"im1.dc.{DOMAIN}", "first chat")
    print(f"# {admin.count} commands to the first chat")
    expect(admin.count <= 6, admin.count)
    if admin.repository:
        expect(not admin.roots["im1"].succeeds("type cc || type gcc || type clang"), "a compiler")


def upgrade_debian(admin, name):
    """The commands of platforms.md. The reboot only restarts the node."""
    root = admin.roots[name]
    section = manual("start/platforms.md").partition("## From Debian 12 to 13")[2]
    for command in re.findall(r"(?m)^    im2\$ (.*)", section):
        command = command.replace("reboot", f"systemctl restart presenced@{name}")
        root.run(command.replace("im2", name), "y\n")
    pid = root.run(f"systemctl show --value -p MainPID presenced@{name}").strip()
    root.run(f"grep librocksdb.so.9 /proc/{pid}/maps")


@case
def the_manual_leads_from_a_clone_to_a_chat():
    with contextlib.ExitStack() as stack:
        first_chat(Administrator(stack, has_clone=True), "trixie")


@case
def the_manual_leads_to_a_chat_on_debian_13():
    with contextlib.ExitStack() as stack:
        first_chat(Administrator(stack), "trixie")


@case
def the_manual_leads_to_a_chat_and_to_three_nodes():
    """Two nodes have Debian 12, and one of them is upgraded. The third has Debian 13."""
    with contextlib.ExitStack() as stack:
        admin = Administrator(stack)
        _, second, third = admin.addresses
        first_chat(admin, "bookworm")
        admin.install("im2", "bookworm", 4)
        admin.install("im3", "trixie", 4)
        wait_for("every node's health report", lambda: all(
            root.succeeds("presencectl cluster status") for root in admin.roots.values()))
        # No server has the test's domain, and backups follow in the production checklist.
        admin.roots["im1"].run(f"presencectl setting set check.ignored_hosts {DOMAIN}; "
                               "presencectl setting set backup.warning_days 0")
        for machine, command in install_step(5):
            admin.type(machine, command)
        print(f"# {admin.count} commands to three nodes")
        expect(admin.count <= 20 and "checks passed" in admin.said, admin.count, admin.said)
        check_operation(admin)
        upgrade_debian(admin, "im2")
        chat_in_the_browser(admin, second, third, "across the cluster")


def serve_repository(root):
    host("git", "init", "--bare", "--initial-branch=main", root.path / "srv/presenced.git")
    host("git", "-C", ROOT, "push", root.path / "srv/presenced.git", "HEAD:refs/heads/main")
    root.run(f"apt-get update; {APT_INSTALL} git")
    root.use_ccache()


def install_clone(root):
    serve_repository(root)
    said = root.run("""git clone file:///srv/presenced.git /root/presenced
        cd /root/presenced
        ./deploy/packages build
        . build/toolchain/bin/activate
        cmake --preset release
        cmake --build --preset release
        cmake --install build/release
        systemd-sysusers && systemd-tmpfiles --create presenced.conf
        mv /root/presenced /root/moved""")
    check_service(form_cluster(root))
    warnings = [line for line in said.splitlines() if "warning:" in line and "[-W" in line]
    expect(not warnings, *warnings)


@case
def clone_on_debian_12():
    with DebianRoot("bookworm") as root:
        install_clone(root)


def enabled_services(root):
    return set(root.run("find /etc/systemd/system /etc/rc2.d -type l ! -name 'K*'").split())


@case
def tests_as_the_first_command_on_debian_12():
    """Run by a user with sudo. Neither this nor the packages of --ci enable a service, and one
    that was enabled before stays so."""
    with DebianRoot("bookworm") as root:
        serve_repository(root)
        root.run(f"""{APT_INSTALL} sudo rsyslog
            useradd --create-home tester
            echo 'tester ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/tester
            git clone file:///srv/presenced.git /home/tester/presenced
            chown -R tester: /home/tester""")
        before = enabled_services(root)
        expect(any("rsyslog" in link for link in before), before)
        output = root.run("cd /home/tester/presenced; runuser -u tester ./tests/run")
        print("# " + "\n# ".join(output[output.index("packages: ok"):].splitlines()))
        expect(" passed, 0 failed, " in output.splitlines()[-1], output[-2000:])
        root.run("/home/tester/presenced/deploy/packages interop")
        changed = {link for link in enabled_services(root) ^ before if "dbus" not in link}
        expect(not changed, changed)


@case
def demo_and_first_level_on_debian_13():
    """In the folder that the packages are built in, so that the compiler's cache serves both."""
    with DebianRoot("trixie") as root:
        serve_repository(root)
        root.run("git clone file:///srv/presenced.git /build/presenced")
        # The demo's addresses are fixed, so it gets a network of its own once it is built.
        root.run("cd /build/presenced; ./deploy/packages build; . build/toolchain/bin/activate\n"
                 "cmake --preset release\n"
                 "cmake --build --preset release --target presenced presencectl")
        said = root.run("""cd /build/presenced; unshare --net sh -ec 'ip link set lo up
            ./deploy/demo; ./deploy/demo login erin; ./deploy/demo down'""")
        expect("checks passed" in said, said)
        output = root.run("cd /build/presenced; ./tests/run")
        print("# " + output.splitlines()[-1])
        expect(" passed, 0 failed, " in output.splitlines()[-1], output[-2000:])


@case
def clone_on_debian_13():
    with DebianRoot("trixie") as root:
        install_clone(root)
        root.run("/root/moved/deploy/packages --list test | xargs apt-get install --simulate")


if __name__ == "__main__":
    sys.exit(cases.main())
