#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The container image and the Quadlet unit under Podman, with the commands of containers.md.

built_package.py makes the image.
"""
import contextlib
import functools
import os
import pathlib
import re
import shutil
import signal
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from failover.chatters import Chatters
from release import built_package
from release.debian_root import DebianRoot
from release.podman import IMAGE, LIMIT_S, Container, Podman
from server import DOMAIN, PASSWORD, ROOT, make_authority, make_certificate
from web import web_client as chat
from web.browser import Browser
from wire import can_sign_in

ADMIN_PASSWORD = "long enough for the policy"
BOB_PASSWORD = "a colleague"
LOCKED_DOWN = ("--read-only", "--read-only-tmpfs=false", "--cap-drop=ALL",
               "--security-opt=no-new-privileges")
to_close = contextlib.ExitStack()


@functools.cache
def podman():
    engine = to_close.enter_context(contextlib.closing(Podman()))
    engine("load", "--input", built_package.image())
    return engine


def remove_containers():
    if podman.cache_info().currsize:
        podman().clear()


def done():
    podman.cache_clear()
    to_close.close()


@functools.cache
def files():
    """A folder of secrets that the containers' user can read."""
    folder = pathlib.Path(to_close.enter_context(tempfile.TemporaryDirectory()))
    make_authority(folder)
    make_certificate(folder, "node", "/CN=node", f"subjectAltName=DNS:{DOMAIN}")
    (folder / "formation").write_text("0123456789abcdef" * 4 + "\n")
    (folder / "password").write_bytes(f"\ufeff{ADMIN_PASSWORD}\r\n".encode())
    (folder / "short").write_text("too short\n")
    (folder / "empty").write_text("")
    for path in (folder, *folder.iterdir()):
        path.chmod(0o755)
    (folder / "private").touch(0o600)
    return folder


def environment(**variables):
    return [f"--env=PRESENCED_{name}={value}" for name, value in variables.items()]


def own_certificate():
    return [f"--volume={files()}:/secrets:ro", *environment(
        NODE_DOMAIN=DOMAIN, NODE_TLS_CERT="/secrets/node.pem", NODE_TLS_KEY="/secrets/node.key")]


def manual_commands(heading):
    """The first block of commands under a heading."""
    text = (ROOT / "docs/start/containers.md").read_text().partition(f"## {heading}\n")[2]
    return re.search(r"(?m)(^    .*\n)+", text)[0]


def answers(url):
    return podman().run("curl", "--silent", "--fail", "--insecure", "--noproxy", "*", "--max-time",
                        5, url, may_fail=True).returncode == 0


def first_chat(node, password, alice_url, bob_url):
    node.ctl("user", "add", "bob", "--password-stdin", stdin=BOB_PASSWORD)
    with contextlib.closing(Browser(podman().place)) as browser:
        admin, bob = browser.open_url(alice_url), browser.open_url(bob_url)
        chat.log_in(admin, "admin", password)
        chat.log_in(bob, "bob", BOB_PASSWORD)
        chat.open_chat(admin, "bob@localhost")
        chat.say(admin, "first chat")
        chat.open_listed(bob, "admin@localhost")
        bob.see(chat.MESSAGE, "first chat")
        chat.send_file(admin, files() / "short")
        expect(chat.download(bob, "short") == "too short\n")


@case
def one_command_gives_a_chat():
    command = manual_commands("One node")
    node = Container(podman(), "presenced")
    begun = time.monotonic()
    podman().run("sh", "-ec", command.replace("podman run", "podman run --detach"))
    wait_for("chat page", lambda: answers("https://localhost:5443/chat/"), LIMIT_S)
    took_s = time.monotonic() - begun
    print(f"# the chat page answered after {took_s:.1f} s")
    expect(took_s <= 15, took_s)
    log = node.wait_log("self-signed")
    password = re.search(r"Log in as admin, with the password (\w+)", log)[1]
    url, console = (re.search(rf"{name}: +(\S+)", log)[1] for name in ("Web chat", "Console"))
    expect(node.is_healthy() and answers(console + "console.js"), log)
    expect(node.json("user", "show", "admin")["role"] == "admin")
    first_chat(node, password, url, url)

    owners = podman()("top", node.name, "huser").stdout.split()[1:]
    expect(owners and "root" not in owners and "0" not in owners, owners)
    expect(node.inspect()["HostConfig"]["ReadonlyRootfs"] and len(node.inspect()["Mounts"]) == 1)
    second = podman()("run", "--rm", "--volume=presenced:/var/lib/presenced", IMAGE, may_fail=True)
    expect(second.returncode == 2 and "another container uses" in second.stderr, second)

    certificate = podman()("exec", node.name, "cat", "/var/lib/presenced/self-signed.pem").stdout
    expect(node.stop() == 0, node.log())
    podman()("rm", node.name)
    podman().run("sh", "-ec", command.replace("podman run", "podman run --detach"))
    expect("with the password" not in node.wait_log("self-signed"), node.log())
    expect(certificate == podman()("exec", node.name, "cat",
                                   "/var/lib/presenced/self-signed.pem").stdout)
    with contextlib.closing(Browser(podman().place)) as browser:
        admin = browser.open_url(url)
        chat.log_in(admin, "admin", password)
        chat.open_listed(admin, "bob@localhost")
        admin.see(chat.MESSAGE, "first chat")

    expect(node.stop() == 0, node.log())
    for variable, cause in (("NODE_NAME", "im1"), ("NODE_DOMAIN", "localhost")):
        other = podman()("run", "--rm", "--volume=presenced:/var/lib/presenced",
                         *environment(**{variable: "other"}), IMAGE, may_fail=True)
        expect(other.returncode in (2, 3) and cause in other.stderr, variable, other)


@case
def bad_input_stops_the_container_with_its_cause():
    cluster = {"NODE_SEEDS": "im1,im2", "NODE_NAME": "im1", "NODE_ADDRESSES": "127.0.0.1",
               "NODE_DOMAIN": DOMAIN}
    rows = (
        (environment(NODE_LOG_LEVEL="loud"), "PRESENCED_NODE_LOG_LEVEL"),
        (environment(NODE_DOMAIN="no domain"), "PRESENCED_NODE_DOMAIN"),
        (environment(NODE_COLOUR="red"), "PRESENCED_NODE_COLOUR: the node file has no such key"),
        (environment(DOMAIN=DOMAIN), "PRESENCED_DOMAIN: there is no such variable"),
        (environment(WEB_PORT=80), "PRESENCED_WEB_PORT: there is no such variable"),
        (environment(PUBLIC_URL="chat.example.com"), "is not of the form https://HOST"),
        (environment(INIT="maybe"), "is not true or false"),
        (environment(DRAIN_SECONDS="1m"), "is not a number"),
        (environment(ADMIN="two words"), "PRESENCED_ADMIN=two words"),
        (environment(NODE_TLS_CERT="/secrets/node.pem"), "PRESENCED_NODE_TLS_KEY"),
        (environment(NODE_TLS_CERT="/secrets/node.pem", NODE_TLS_KEY="/secrets/absent"),
         "/secrets/absent"),
        (environment(NODE_TLS_CERT="/secrets/node.pem", NODE_TLS_KEY="/secrets/ca.key"), "ca.key"),
        (environment(ADMIN_PASSWORD_FILE="/secrets/absent"), "/secrets/absent: No such file"),
        (environment(ADMIN_PASSWORD_FILE="/secrets/private"), "private: Permission denied"),
        (environment(ADMIN_PASSWORD_FILE="/secrets/empty"), "the first line is empty"),
        (environment(ADMIN_PASSWORD_FILE="/secrets/short"), "at least 15 characters"),
        (environment(**cluster), "PRESENCED_NODE_FORMATION_SECRET_FILE"),
        (environment(**cluster, NODE_FORMATION_SECRET_FILE="/secrets/absent"),
         "/secrets/absent: No such file"),
        (environment(**cluster, NODE_FORMATION_SECRET_FILE="/secrets/short"), "32 to 1024"),
        ([f"--volume={files()}:/var/lib/presenced"], "not writable for user 5222: Permission"),
        (["--volume=fixed:/var/lib/presenced:ro"], "not writable for user 5222: Read-only"))
    for options, cause in rows:
        begun = time.monotonic()
        ended = podman()("run", "--rm", "--timeout=60", "--network=none", *LOCKED_DOWN,
                         f"--volume={files()}:/secrets:ro", *options, IMAGE, may_fail=True)
        print(f"# {time.monotonic() - begun:.1f} s: {cause}")
        expect(ended.returncode == 2 and cause in ended.stderr, options, ended)


@case
def an_empty_node_restores_a_backup():
    """Also with Kubernetes' variables, another user ID, and a password saved on Windows."""
    for name in ("old", "new", "backup"):
        (files() / name).mkdir()
        os.chown(files() / name, 1234, 1234)
    options = [*LOCKED_DOWN, *own_certificate(), "--publish=127.0.0.1:5223:5223",
               "--user=1234:1234",
               *environment(SERVICE_HOST="192.0.2.1", PORT_5222_TCP_ADDR="192.0.2.1",
                            ADMIN_PASSWORD_FILE="/secrets/password"),
               f"--volume={files()}/backup:/backup"]
    backup = ("/backup/one", "--passphrase-file", "/secrets/formation")
    old, new = (Container(podman(), name, files()) for name in ("old", "new"))
    podman()("run", "--detach", "--name=old", f"--volume={files()}/old:/var/lib/presenced",
             *options, IMAGE)
    expect(ADMIN_PASSWORD not in old.wait_log("Console:"), "the log has the password")
    old.ctl("cluster", "backup", *backup)
    expect(old.stop() == 0, old.log())
    podman()("run", "--detach", "--name=new", f"--volume={files()}/new:/var/lib/presenced",
             *options, "--tmpfs=/tmp", *environment(INIT="false"), IMAGE)
    new.wait_log("the node is empty")
    expect(not new.is_healthy(), "an empty node is healthy")
    new.ctl("cluster", "restore", *backup, "--isolated")
    new.wait_healthy()
    expect(new.json("user", "show", "admin")["role"] == "admin")
    expect(can_sign_in(new, "admin", ADMIN_PASSWORD))


class Member(Container):
    """One of three nodes that find each other by name."""

    def __init__(self, number):
        super().__init__(podman(), f"im{number}", files(), 10000 * number)

    def start(self, last_byte):
        podman()("run", "--detach", f"--name={self.name}", "--network=cluster", *LOCKED_DOWN,
                 f"--ip=10.89.7.{last_byte}", f"--volume={self.name}:/var/lib/presenced",
                 f"--publish=127.0.0.1:{5223 + self.shift}:5223", *own_certificate(),
                 *environment(NODE_NAME=self.name, NODE_ADDRESSES=self.name,
                              NODE_SEEDS="im1,im2,im3", DRAIN_SECONDS=10,
                              NODE_FORMATION_SECRET_FILE="/secrets/formation"), IMAGE)

    def add_users(self, *names):
        expect("has the recommended" in str(self.ctl("setting", "recommend", "--dry-run")))
        self.ctl("setting", "set", "password.reject_name", "false")
        self.ctl("setting", "set", "password.reject_common", "false")
        for name in names:
            self.ctl("user", "add", name, "--password-stdin", stdin=PASSWORD.format(name))


def wait_settled(nodes):
    for node in nodes:
        node.wait_healthy()
    nodes[0].ctl("cluster", "wait", "--timeout", LIMIT_S)
    rows = nodes[0].json("node", "list")["nodes"]
    expect(len(rows) == 3, rows)
    return rows


@case
def three_containers_are_replaced_with_new_addresses():
    podman()("network", "create", "--subnet=10.89.7.0/24", "cluster")
    nodes = [Member(number) for number in (1, 2, 3)]
    for number, node in enumerate(nodes):
        node.start(11 + number)
    logs = "".join(node.wait_log("Console:") for node in nodes)
    expect(logs.count("with the password") == 1, logs)
    wait_settled(nodes)
    nodes[0].ctl("group", "add", "pair", "im1", "im2")

    def replace(chosen, first_byte, is_emptied=False):
        podman()("stop", "--time=60", *(node.name for node in chosen))
        for node in chosen:
            expect(node.inspect()["State"]["ExitCode"] == 0, node.log())
            expect(len(chosen) > 1 or "draining" in node.log(), node.log())
            podman()("rm", node.name)
            if is_emptied:
                podman()("volume", "rm", node.name)
        for node in chosen:
            node.start(first_byte + nodes.index(node))
        wait_settled(nodes)
        addresses = {node.address() for node in nodes}
        wait_for("the new addresses", lambda: addresses == {
            one for row in wait_settled(nodes) for one in row["addresses"]}, LIMIT_S)
        chatters.wait_progress()

    with Chatters(nodes, 12) as chatters:
        chatters.wait_progress()
        for node in nodes:
            replace([node], 21)
        nodes[0].ctl("node", "drain", "im2")  # im1 is then its backup, and cannot drain
        replace(nodes[:1], 26)
        # Without a quorum, a client's acknowledgement is not replicated: its message may repeat.
        before = chatters.sent()
        chatters.wait_progress()
        replace(nodes, 31)
        without_quorum = chatters.sent() - before
        replace(nodes[2:], 41, is_emptied=True)
        print("#", chatters.check_archives(without_quorum.__contains__))


class PodmanHost(DebianRoot):
    """Debian 13, whose Podman has Quadlet, with no network but its own loopback."""

    nspawn_options = ("--private-network", "--system-call-filter=@keyring bpf")

    def __init__(self) -> None:
        super().__init__("trixie", "podman", "crun", "dbus")

    def shell(self, script: str) -> str:
        """Runs it as a service, so that it is in the system's network and control groups."""
        return self.run("systemd-run --quiet --wait --pipe --working-directory=/root sh -e", script)

    def unit(self, name: str) -> str:
        return self.run(f"systemctl show --value -p {name} presenced").strip()

    def wait_user(self, name: str) -> None:
        # These commands fail until the container is up. The wait needs the word "ready".
        script = (f"podman healthcheck run presenced && podman exec presenced presencectl user show"
                  f" {name} && echo ready || true")
        wait_for(f"the user {name}", lambda: "ready" in self.shell(script).splitlines(), LIMIT_S)

    def reboot(self) -> None:
        os.kill(int(self.nspawn), signal.SIGTERM)
        self.process.wait(LIMIT_S)
        for group, _, _ in os.walk(self.group, topdown=False):
            os.rmdir(group)
        self.boot()


@case
def the_quadlet_unit_returns_after_a_crash_and_a_reboot():
    with PodmanHost() as host:
        home = host.path / "root"
        shutil.copytree(ROOT / "deploy/examples", home / "deploy/examples")
        shutil.copy(built_package.image(), home / "image.tar")
        shutil.copy(files() / "password", home / "admin-password")
        make_authority(home)
        make_certificate(home, "im1", "/CN=im1",
                         "subjectAltName=DNS:example.com,DNS:im1.dc.example.com")
        (host.path / "etc/hosts").write_text("127.0.0.1 localhost im1.dc.example.com\n")
        # The system may have no cgroup controllers, and lower limits than Podman's defaults.
        (host.path / "etc/containers/containers.conf").write_text(
            '[containers]\npids_limit = 0\n'
            'default_ulimits = ["nofile=16384:16384", "nproc=16384:16384"]\n')
        print("#", host.shell("podman load --quiet --input image.tar >/dev/null; podman --version"))
        host.shell(manual_commands("Run it under systemd").replace("sudo ", ""))
        host.wait_user("admin")
        host.shell(f"echo {BOB_PASSWORD} | podman exec -i presenced presencectl user add bob "
                   "--password-stdin; podman kill presenced")
        wait_for("a restart", lambda: host.unit("NRestarts") == "1", LIMIT_S)
        host.wait_user("bob")
        host.reboot()
        host.wait_user("bob")
        host.run("systemctl stop presenced")
        expect(host.unit("Result") == "success", host.unit("Result"))

        # The start may fail at once or later. The next lines check how the unit has failed.
        host.run("rm /etc/presenced/secrets/admin-password; systemctl start presenced || true")
        wait_for("the failure", lambda: host.unit("ActiveState") == "failed", LIMIT_S)
        expect((host.unit("ExecMainStatus"), host.unit("NRestarts")) == ("2", "0"))
        expect("admin-password: No such file" in host.run("journalctl -u presenced"))


if __name__ == "__main__":
    cases.after_each.append(remove_containers)
    sys.exit(cases.main(done))
