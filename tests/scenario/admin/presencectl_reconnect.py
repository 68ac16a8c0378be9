#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""presencectl outlasts slow users, slow files and closed connections, and repeats no request."""

import contextlib
import errno
import functools
import os
import pathlib
import shlex
import socket
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from clusterwork import OK, REFUSED, UNREACHABLE, says
from server import ADMIN_PORT, Server
from terminal import Terminal
from wire import can_sign_in, signed_in

LIMIT_S = 60
PASSPHRASE = "a long enough passphrase\n"
stack = contextlib.ExitStack()


@functools.cache
def server():
    node = stack.enter_context(contextlib.closing(Server())).start()
    node.add_users("alice", "bob", "leaver")
    return node


def socket_path(node):
    return f"{node.folder}/run/admin.sock"


def by_socket(node):
    return ("--socket", socket_path(node))


def by_tls(node, key):
    return ("--node", f"{node.address}:{ADMIN_PORT}", "--ca", node.pki / "ca.pem",
            "--cert", node.pki / "admin.pem", "--key", key)  # fmt: skip


def command(*arguments):
    return [str(server().build / "presencectl"), *map(str, arguments)]


def start(*arguments):
    process = subprocess.Popen(
        command(*arguments), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
        stderr=subprocess.PIPE, text=True,
    )  # fmt: skip
    stack.callback(process.wait)
    stack.callback(process.kill)
    return process


def result_of(process):
    output = process.communicate(timeout=LIMIT_S)
    return subprocess.CompletedProcess(process.args, process.returncode, *output)


def at_prompt(name, prompt, *arguments):
    folder = server().folder / f"terminal-{name}"
    folder.mkdir()
    terminal = Terminal(folder, shlex.join(command(*arguments)) + "; echo exit=$?; cat")
    stack.callback(terminal.close)
    terminal.wait(prompt, LIMIT_S)
    return terminal


def type_password(terminal, password):
    terminal.type(password)
    terminal.wait("Repeat the password", LIMIT_S)
    terminal.type(password)


class SlowFile:
    """A FIFO, whose reader waits until deliver(). Later readers get a regular file."""

    def __init__(self, name):
        self.path, self.writer = server().folder / name, None
        os.mkfifo(self.path)

    def wait_for_reader(self):
        def is_open():
            try:
                self.writer = os.open(self.path, os.O_WRONLY | os.O_NONBLOCK)
            except OSError as error:
                expect(error.errno == errno.ENXIO, error)
            return self.writer is not None

        wait_for(f"reader of {self.path.name}", is_open, LIMIT_S)

    def deliver(self, text):
        self.path.unlink()
        self.path.write_text(text)
        os.write(self.writer, text.encode())
        os.close(self.writer)


def wait_until_unused_connections_are_closed(*nodes):
    """Those that were opened before this call."""
    with contextlib.ExitStack() as opened:
        probes = [opened.enter_context(socket.socket(socket.AF_UNIX)) for _ in nodes]
        for probe, node in zip(probes, nodes, strict=True):
            probe.settimeout(LIMIT_S)
            probe.connect(socket_path(node))
        expect(all(probe.recv(1) == b"" for probe in probes), "a node has sent something")


@case
def slow_prompts_and_files():
    """All commands wait at the same time."""
    node = server()
    blank = stack.enter_context(contextlib.closing(Server(name="blank"))).start_blank()
    (node.folder / "passphrase").write_text(PASSPHRASE)
    backup, later = node.folder / "first.backup", node.folder / "later.backup"
    node.ctl("cluster", "backup", backup, "--passphrase-file", node.folder / "passphrase")

    tls = by_tls(node, node.pki / "admin.key")
    passwords = {
        user: at_prompt(user, "Password for", *route, "user", "passwd", user)
        for user, route in (("alice", by_socket(node)), ("bob", tls))
    }
    removal = at_prompt("leaver", "type the name", *by_socket(node), "user", "remove", "leaver")
    files, processes = [], []
    for text, arguments in (
        (PASSPHRASE, (*by_socket(node), "cluster", "backup", later, "--passphrase-file")),
        (PASSPHRASE, (*by_socket(blank), "cluster", "restore", backup, "--isolated",
                      "--passphrase-file")),
        ((node.pki / "admin.key").read_text(), ("user", "list", *tls[:-1])),
    ):  # fmt: skip
        slow = SlowFile(f"slow-{len(files)}")
        processes.append(start(*arguments, slow.path))
        slow.wait_for_reader()
        files.append((slow, text))

    wait_until_unused_connections_are_closed(node, blank)

    for slow, text in files:
        slow.deliver(text)
    for process in processes:
        says(result_of(process), OK)
    node.ctl("cluster", "verify", later, "--passphrase-file", node.folder / "passphrase")
    signed_in(blank.wait_clients(), "leaver").leave()
    for user, terminal in passwords.items():
        type_password(terminal, "typed late")
        terminal.wait("exit=0", LIMIT_S)
        expect(can_sign_in(node, user, "typed late"), user)
    removal.type("leaver")
    removal.wait("exit=0", LIMIT_S)
    says(node.ctl("user", "show", "leaver", may_fail=True), REFUSED)


def apply_until_it_reads_a_secret(name, route):
    """By then, `config apply` has asked for the first user, and will ask for the second."""
    secret, file = SlowFile(f"{name}.secret"), server().folder / f"{name}.yaml"
    users = (f"{{name: {name}{n}, password: {{file: {secret.path}}}}}" for n in (1, 2))
    file.write_text(f"appuser: [{', '.join(users)}]\n")
    process = start(*route, "config", "apply", "--file", file)
    secret.wait_for_reader()
    return process, secret


@case
def the_node_restarts_between_two_requests():
    node = server()
    routes = {"local": by_socket(node), "remote": by_tls(node, node.pki / "admin.key")}
    waiting = {name: apply_until_it_reads_a_secret(name, route) for name, route in routes.items()}
    expect(node.stop() == 0, node.tail())
    node.start()
    for name, (process, secret) in waiting.items():
        secret.deliver("a rather long one\n")
        says(result_of(process), OK, f"+ appuser {name}1", f"+ appuser {name}2")


@case
def a_stopped_node_is_reported_as_unreachable():
    node = server()
    late = at_prompt("stopped", "Password for", *by_socket(node), "user", "passwd", "alice")
    expect(node.stop() == 0, node.tail())
    try:
        type_password(late, "never sent")
        screen = late.wait(f"exit={UNREACHABLE}", LIMIT_S)
        expect("cannot reach the node" in screen and "was applied" not in screen, screen)
        early = at_prompt("down", "exit=3", *by_socket(node), "user", "passwd", "alice")
        expect("Password" not in early.screen(), early.screen())
    finally:
        node.start()


@case
def a_request_without_an_answer_is_not_repeated():
    """A relay passes the request on, and closes the connection instead of answering."""
    node, path = server(), str(server().folder / "relay.sock")
    with socket.socket(socket.AF_UNIX) as relay, socket.socket(socket.AF_UNIX) as upstream:
        relay.bind(path)
        relay.listen()
        relay.settimeout(LIMIT_S)
        upstream.connect(socket_path(node))
        process = start("--socket", path, "domain", "add", "once.test")
        with relay.accept()[0] as client:
            client.setblocking(False)

            def is_applied():
                with contextlib.suppress(BlockingIOError):
                    upstream.sendall(client.recv(65536))
                return "once.test" in node.ctl("domain", "list").stdout

            wait_for("the new domain", is_applied, LIMIT_S)
        says(result_of(process), UNREACHABLE, "was lost", "check whether the change was applied")
        relay.setblocking(False)
        with contextlib.suppress(BlockingIOError), relay.accept()[0]:
            expect(False, "presencectl has connected again")


if __name__ == "__main__":
    sys.exit(cases.main(stack.close))
