# SPDX-License-Identifier: Apache-2.0
"""A machine of the example company: network, mount and UTS namespaces, with its own /etc.

NodeMachine replaces the package and systemd. It has the programs under test and the package's
user and directories, and it starts or stops a node when a command calls systemctl.
"""

import contextlib
import copy
import json
import os
import pty
import re
import select
import shlex
import shutil
import socket
import subprocess
import termios
import time
from pathlib import Path

from cases import expect, wait_for
from network import libc
from node_process import SANITIZER_OPTIONS, NodeProcess
from server import FAKETIME, ROOT, Server

LIMIT_S = 120
CLONE_FS = 0x200
BUILD = Path(os.environ.get("PRESENCED_BUILD", ROOT / "build/release")).resolve()
START_REQUEST, STOP_REQUEST = "systemctl: starting", "systemctl: stopping"
PROGRAMS = {
    "sudo": """[ "$1" = -u ] || exec "$@"
user=$2
shift 2
exec setpriv --reuid="$user" --regid="$user" --init-groups "$@" """,
    "systemctl": f"""for unit; do :; done
case "$*" in
"--quiet enable --now $unit" | "start $unit")
    echo {START_REQUEST} "$unit"
    until [ -e "/run/$unit.ready" ]; do sleep 0.02; done ;;
"stop $unit")
    echo {STOP_REQUEST} "$unit"
    while [ -e "/run/$unit.ready" ]; do sleep 0.02; done ;;
*) exit 1 ;;
esac""",
}


def has_echo(terminal):
    return termios.tcgetattr(terminal)[3] & termios.ECHO


class Machine:
    def __init__(self, network, parent_folder, name, address, dns_server):
        self.name, self.address = name, network.join(name, address)
        self.folder = parent_folder / name  # the working directory of its commands
        for part in ("etc", "etc-work", "bin"):
            (self.folder / part).mkdir(parents=True)
        for file, text in (("hosts", "127.0.0.1 localhost"),
                           ("resolv.conf", f"nameserver {dns_server}"),
                           ("nsswitch.conf", "passwd: files\ngroup: files\nhosts: files dns")):
            (self.folder / "etc" / file).write_text(text + "\n")
        self.environment = {"PATH": f"{self.folder}/bin:{os.environ['PATH']}:/usr/sbin",
                            "HOME": str(self.folder), "LANG": "C.UTF-8", **SANITIZER_OPTIONS}
        # This process keeps the namespaces. The user presenced may be unable to enter BUILD.
        self.holder = subprocess.Popen(
            [*network.inside(address), "unshare", "--mount", "--uts", "--propagation", "slave",
             "sh", "-ec", f"""hostname {name}
             mount -t overlay overlay -o lowerdir=/etc,upperdir=etc,workdir=etc-work /etc
             for program in presenced presencectl presenced-saml; do
                 touch bin/$program
                 mount --bind -o ro "$0/$program" bin/$program
             done
             echo ready
             exec cat""", BUILD], cwd=self.folder, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        expect(self.holder.stdout.readline(), "cannot create the namespaces of", name)
        self.inside = ["nsenter", f"--target={self.holder.pid}", "--net", "--mount", "--uts",
                       "--wd"]  # begins a command line

    def path(self, absolute):
        """One of the machine's files, as the test can open it."""
        return Path(f"/proc/{self.holder.pid}/root{absolute}")

    def trust(self, ca_file):
        shutil.copy(ca_file, self.path("/etc/ssl/certs/ca-certificates.crt"))

    @contextlib.contextmanager
    def entered(self):
        """Meanwhile this thread's sockets, name lookups and new processes are the machine's."""
        def enter(namespaces):
            expect(libc.unshare(CLONE_FS) == 0, "unshare")  # a new thread shares it again
            expect(all(libc.setns(file.fileno(), 0) == 0 for file in namespaces), "setns")
            os.chdir(directory)

        directory = os.getcwd()
        with contextlib.ExitStack() as stack:
            own, other = ([stack.enter_context(open(f"/proc/{process}/ns/{kind}"))
                           for kind in ("net", "mnt")]
                          for process in ("thread-self", self.holder.pid))
            stack.callback(enter, own)
            enter(other)
            yield

    def run(self, command, secret=None, statuses=(0,), answer="y"):
        """Runs a shell command on a terminal, and returns its output. Types the secret at each
        prompt for a password or a token, and the answer at each question."""
        terminal, device = pty.openpty()
        process = subprocess.Popen([*self.inside, "setsid", "--ctty", "sh", "-ec", command],
                                   stdin=device, stdout=device, stderr=device, env=self.environment)
        os.close(device)
        output, deadline = "", time.monotonic() + LIMIT_S
        try:
            while select.select([terminal], [], [], max(0, deadline - time.monotonic()))[0]:
                try:
                    output += os.read(terminal, 65536).decode(errors="replace").replace("\r", "")
                except OSError:  # the command has closed the terminal
                    process.wait(LIMIT_S)
                    break
                self.on_output(output)
                if output.endswith(("[y/N] ", "to confirm: ")):
                    os.write(terminal, f"{answer}\n".encode())
                if secret and re.search(r"([Pp]assword|Secret|Token).*: \Z", output):
                    wait_for("hidden input", lambda: not has_echo(terminal), LIMIT_S)
                    os.write(terminal, f"{secret}\n".encode())
        finally:
            process.kill()
            process.wait()
            os.close(terminal)
        record = f"{self.name}$ {command}\n{output}"
        with open(self.folder.parent / "transcript", "a") as transcript:
            transcript.write(record)
        expect(process.returncode in statuses, record, "exit status", process.returncode)
        return output

    def on_output(self, output):
        """Gets all that the running command has printed so far."""

    def close(self):
        self.holder.communicate()


class NodeMachine(Machine):
    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.process, self.log = None, self.folder / "log"
        self.nodes, self.ctl_options = {self.name: self}, []
        self.program = ["presenced"]
        for name, script in PROGRAMS.items():
            (self.folder / "bin" / name).write_text(f"#!/bin/sh\n{script}\n")
            (self.folder / "bin" / name).chmod(0o755)
        units = shlex.quote(str(ROOT / "deploy/systemd"))
        self.run(f"""cp {units}/presenced.sysusers {units}/presenced.tmpfiles .
            mkdir -p /etc/presenced
            for place in /run /var/lib /var/backups /etc/presenced; do
                mkdir -p root$place
                mount -n --bind root$place $place
            done
            mkdir -p /run/systemd/system
            systemd-sysusers - <presenced.sysusers
            systemd-tmpfiles --create - <presenced.tmpfiles""")

    def witness(self, name):
        """The node that `setup --beside` will start here. It has the methods of a machine."""
        node = self.nodes[name] = copy.copy(self)
        node.name, node.process, node.log = name, None, self.folder / f"log.{name}"
        node.ctl_options = ["--socket", f"/run/presenced/{name}/witness/admin.sock"]
        return node

    def give_clock(self):
        """From its next start on, the functions of node_time.py accept this node."""
        program = "presenced_libc" if BUILD.name == "release" else "presenced"
        self.passed_s = 0
        (self.folder / "passed").write_bytes(bytes(8))
        self.turn_clock(0)
        for name in (program, "libpassing_time.so"):
            shutil.copy(BUILD / name, self.folder)
        self.program = ["env", f"LD_PRELOAD={self.folder}/libpassing_time.so {FAKETIME}",
                        f"PASSING_TIME_FILE={self.folder}/passed", "DONT_FAKE_MONOTONIC=1",
                        f"FAKETIME_TIMESTAMP_FILE={self.folder}/clock",
                        "FAKETIME_CACHE_DURATION=1", str(self.folder / program)]

    turn_clock = Server.turn_clock

    def on_output(self, output):
        for name in re.findall(rf"{START_REQUEST} presenced@(\S+)\n", output):
            if not self.nodes[name].process:
                self.nodes[name].start()
        for name in re.findall(rf"{STOP_REQUEST} presenced@(\S+)\n", output):
            self.nodes[name].stop()

    def start(self):
        """As the unit does: with its user, directories and capability, and until the node
        reports that it is ready (sd_notify(3))."""
        ready, notify = self.path(f"/run/presenced@{self.name}.ready"), f"/run/{self.name}.notify"
        self.run(f"""rm -f {notify}
            install -d -m 750 -o presenced -g presenced /run/presenced/{self.name} \\
                /var/lib/presenced/{self.name}""")
        with open(self.log, "ab") as log, socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as news:
            news.bind(str(self.path(notify)))
            self.path(notify).chmod(0o666)
            self.process = NodeProcess(
                self.name, self.log_tail,
                [*self.inside, "setpriv", "--reuid=presenced", "--regid=presenced", "--init-groups",
                 "--inh-caps=+net_bind_service", "--ambient-caps=+net_bind_service",
                 *self.program, "--config", f"/etc/presenced/{self.name}.yaml"],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, umask=0o077,
                env={**self.environment, "NOTIFY_SOCKET": notify})
            wait_for(f"READY=1 from {self.name}", lambda: self.process.poll() or (
                select.select([news], [], [], 0)[0] and b"READY=1" in news.recv(4096)), LIMIT_S)
        expect(self.process.poll() is None, self.name, "did not start", self.log_tail())
        ready.touch()

    def stop(self):
        if self.process:
            self.process.terminate()
            self.process.stop(LIMIT_S)
            self.path(f"/run/presenced@{self.name}.ready").unlink(missing_ok=True)
            self.process.check()
            self.process = None

    def kill(self):
        self.process.kill()
        self.stop()

    def log_tail(self, lines=20):
        return "\n" + "\n".join(self.log.read_text(errors="replace").splitlines()[-lines:])

    def ctl(self, *arguments, stdin="", may_fail=False):
        """Like Server.ctl(), so that the functions of provisioning.py accept this node."""
        done = subprocess.run([*self.inside, "presencectl", *self.ctl_options,
                               *map(str, arguments)],
                              input=stdin, env=self.environment, capture_output=True, text=True,
                              timeout=LIMIT_S, check=False)
        expect(may_fail or done.returncode == 0, self.name, *arguments, done.stdout, done.stderr)
        return done

    def problems(self, *families):
        """The warnings and failures of `check`, by ID."""
        report = json.loads(self.ctl("check", *families, "-o", "json", may_fail=True).stdout)
        return {f["id"]: f["seen"] for f in report["findings"] if f["state"] != "PASS"}

    def close(self):
        for node in self.nodes.values():
            node.stop()
        super().close()
