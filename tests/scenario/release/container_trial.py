#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The README's container command in a fresh clone of HEAD, under Docker and under Podman.

Each case compiles the programs.
"""

import contextlib
import io
import os
import pathlib
import re
import socket
import subprocess
import sys
import tarfile
import time
from collections.abc import Iterator

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from login import jabber
from release import built_package
from release.debian_root import CA_VARIABLES, COMMAND_LIMIT_S, MIRRORS, host
from release.podman import LIMIT_S, Container, Docker, Engine, Podman
from server import ROOT
from tools.manual import commands
from web import web_client as chat
from web.browser import Browser
from wire import Wire

CAS = "/etc/ssl/certs/ca-certificates.crt"


def import_base(engine: Engine, name: str, files: dict[str, bytes]) -> None:
    """Debian 13 with some other files, and with this machine's package registries."""
    path = engine.folder / "base.tar"
    with tarfile.open(built_package.base("trixie")) as base, tarfile.open(path, "w") as archive:
        for member in base:
            if member.name.removeprefix("./") not in files:
                archive.addfile(member, base.extractfile(member) if member.isfile() else None)
        for file, content in files.items():
            member = tarfile.TarInfo(file)
            member.size = len(content)
            archive.addfile(member, io.BytesIO(content))
    registry = host("npm", "config", "get", "registry").strip()
    variables = [f"npm_config_registry={registry}"]
    variables += [f"{name}=/host.crt" for name in CA_VARIABLES]
    variables += [f"{name}={os.environ[name]}" for name in MIRRORS if name in os.environ]
    engine("import", *(f"--change=ENV {one}" for one in variables), path, name)


class Trial:
    def __init__(self, engine: Engine) -> None:
        self.engine, self.clone, self.log = engine, engine.folder / "clone", engine.folder / "up"
        host("git", "clone", ROOT, self.clone)
        import_base(engine, "localhost/debian", {"host.crt": pathlib.Path(CAS).read_bytes()})
        engine.environment["PRESENCED_BASE"] = "localhost/debian"

    def shell(self, command: str, **options: object) -> subprocess.CompletedProcess[str]:
        return self.engine.run("sh", "-c", f"exec 2>&1; {command}", folder=self.clone, **options)

    def printed(self, label: str) -> str:
        return re.search(rf"{label}  +(.*?)(  |\n)", self.log.read_text())[1]

    def password(self) -> str:
        return re.search(r"have the password (\w+)", self.log.read_text())[1]

    @contextlib.contextmanager
    def up(self, file: str = "compose.yaml", **variables: str) -> Iterator[None]:
        engine, begun = self.engine, time.monotonic()
        name, last = ("presenced-balancer", "Delete all")
        if file != "compose.yaml":
            name, last = ("presenced-host", "come next")

        def has_printed(text: str) -> bool:
            expect(process.poll() is None, "it ended")
            return text in self.log.read_text()

        try:
            with engine.online(), self.log.open("w") as log:
                command = [*engine.place, *engine.compose.split(), "-f", file, "up"]
                process = subprocess.Popen(
                    command,
                    cwd=self.clone,
                    env=engine.environment | variables,
                    stdin=subprocess.DEVNULL,
                    stdout=log,
                    stderr=log,
                )
                wait_for("the image", lambda: has_printed(name), COMMAND_LIMIT_S)
            wait_for("the instructions", lambda: has_printed(last), LIMIT_S)
            print(f"# {engine.compose} up: ready after {time.monotonic() - begun:.0f} s")
            yield
        except BaseException:
            print("#", self.log.read_text()[-5000:].replace("\n", "\n# "))
            raise
        finally:
            self.shell(f"{engine.compose} -f {file} down")
        process.wait(LIMIT_S)


def check_first_run(trial: Trial, browser: Browser) -> None:
    engine = trial.engine
    alice, bob = (browser.open_url(trial.printed("Web chat")) for _ in range(2))
    chat.log_in(alice, "alice", trial.password())
    chat.log_in(bob, "bob", trial.password())
    chat.open_chat(alice, "bob@localhost")
    chat.send_file(alice, ROOT / "LICENSE")
    chat.open_listed(bob, "alice@localhost")
    expect("Apache License" in chat.download(bob, "LICENSE"))
    console = browser.open_url(trial.printed("Console"))
    console.fill("main", {"User": "alice", "Password": trial.password()})
    console.press("main", "Log in")
    console.see("main", "im3")

    node = Container(engine, "presenced-im2", engine.folder)
    certificate = engine("exec", node.name, "openssl", "x509", "-in", "/shared/secrets/tls.pem")
    (engine.folder / "ca.pem").write_text(certificate.stdout)
    carol = Wire(node, domain="localhost")
    carol.login("carol", trial.password())
    carol.bind()
    carol.leave()
    url = node.json("webhook", "add", "CI", "--user", "bob")["url"]
    post = ("curl", "-fsS", "--cacert", "/var/lib/presenced/secrets/tls.pem", "--noproxy", "*")
    expect(engine("exec", "presenced-balancer", *post, "-d", '{"text": "hi"}', url).stdout == "ok")
    # A finding about a slow disk ends when the build's writes have been flushed.
    wait_for("a clean check", lambda: node.ctl("check", may_fail=True).returncode == 0, LIMIT_S)
    for name in ("presenced-balancer", node.name):
        expect(engine("exec", name, "id", "-u").stdout == "5222\n", name)
    ports = engine("port", "presenced-balancer").stdout.splitlines()
    expect(len(ports) == 2 and all("-> 127.0.0.1:" in line for line in ports), ports)

    sessions = node.json("session", "list", "alice")["sessions"]
    expect([one["node"] for one in sessions] == ["im1"], sessions)
    trial.shell(trial.printed("Kill a node"))
    chat.say(alice, "after the kill")
    bob.see(chat.MESSAGE, "after the kill")
    status = trial.printed("See the nodes")
    wait_for("DOWN", lambda: "DOWN" in trial.shell(status, may_fail=True).stdout, LIMIT_S)
    trial.shell(trial.printed("Start it again"))
    node.ctl("cluster", "wait", "--timeout", LIMIT_S)


def check_second_run(trial: Trial, browser: Browser) -> None:
    expect(trial.printed("Web chat") == "https://localhost:6443/chat/")
    bob = browser.open_url(trial.printed("Web chat"))
    chat.log_in(bob, "bob", trial.password())
    chat.open_listed(bob, "alice@localhost")
    bob.see(chat.MESSAGE, "after the kill")
    expect("Apache License" in chat.download(bob, "LICENSE"))


def check_taken_port(trial: Trial) -> None:
    with trial.engine.network.among_clients():
        listener = socket.create_server(("127.0.0.1", 5443))
    with listener:
        done = trial.shell(f"timeout {LIMIT_S} {trial.engine.compose} up", may_fail=True)
    expect(done.returncode != 124 and "5443: bind: address already in use" in done.stdout, done)
    trial.shell(trial.printed("Delete all"))
    expect(not trial.engine("volume", "ls", "--quiet").stdout, "a volume stayed")


def check_other_base(trial: Trial) -> None:
    system = b'ID=ubuntu\nVERSION_ID=24.04\nPRETTY_NAME="Ubuntu 24.04"\n'
    import_base(trial.engine, "localhost/other", {"etc/os-release": system})
    command = f"{trial.engine.compose} build"
    output = trial.shell(command, may_fail=True, PRESENCED_BASE="localhost/other").stdout
    expect("not Ubuntu 24.04" in output and "to install" not in output, output)


def check_reachable(trial: Trial) -> None:
    engine, name = trial.engine, "trial.example.com"
    command = commands("start/jabber.md#Start the trial")[1][1]
    file = "deploy/container/compose-host.yaml"
    expect(command == f"PRESENCED_HOST={name} docker compose -f {file} up", command)
    with trial.up(file, PRESENCED_HOST=name):
        trial.shell(trial.printed("trusted root:"))
        (trial.clone / "ca.crt").rename(engine.folder / "ca.pem")
        trial.shell(trial.printed("Before"))
        node = Container(engine, "presenced-host", engine.folder)
        jabber.log_in(node, name, "bob", trial.printed(f"bob@{name}")).leave()
        expect(jabber.problems(node.json("capture", "stop")) == jabber.UNKNOWN)
        ports = engine("port", node.name).stdout
        expect("8443/tcp -> 0.0.0.0:8443" in ports, ports)
    trial.shell(f"{engine.compose} -f {file} down --volumes")


def check_trial(trial: Trial) -> None:
    expect(f"{trial.engine.compose} up" in (ROOT / "README.md").read_text())
    with trial.up(), contextlib.closing(Browser(trial.engine.place)) as browser:
        check_first_run(trial, browser)
    with trial.up(PRESENCED_WEB_PORT="6443"):
        expect("Building C object" not in trial.log.read_text(), "it compiled again")
        with contextlib.closing(Browser(trial.engine.place)) as browser:
            check_second_run(trial, browser)
    check_taken_port(trial)
    check_reachable(trial)
    check_other_base(trial)


@case
def docker_compose_up() -> None:
    with contextlib.closing(Docker()) as engine:
        check_trial(Trial(engine))


@case
def podman_compose_up() -> None:
    with contextlib.closing(Podman()) as engine:
        check_trial(Trial(engine))


@case
def the_first_test_level_runs_in_a_container() -> None:
    [(_, command)] = commands("start/platforms.md#The demo and the tests")
    expect(command in (ROOT / "deploy/packages").read_text(), "./tests/run names another command")
    with contextlib.closing(Docker()) as engine, engine.online():
        command = command.replace(" -f ", " --build-arg BASE=localhost/debian -f ")
        output = Trial(engine).shell(command).stdout
        expect(" passed, 0 failed, " in output.splitlines()[-1], output[-2000:])


if __name__ == "__main__":
    sys.exit(cases.main())
