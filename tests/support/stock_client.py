# SPDX-License-Identifier: Apache-2.0
"""One interface to unmodified XMPP libraries, which run on a machine of the example company.

A driver in stock/ gets an IM address and a password, and finds the server by itself. It reads
commands and writes events, one on each line, with tabs between the fields:

    message TO TYPE BODY          online JID                  a new session has sent its presence
    presence TO TYPE SHOW         resumed, offline
    join ROOM NICKNAME            message FROM TYPE BODY
                                  presence FROM TYPE SHOW STATUS

It logs out at the end of its input. Its log is in the machine's folder.
"""

import contextlib
import functools
import subprocess
import sys
import threading

from cases import expect
from javascript import library
from server import ROOT

LIMIT_S = 90
DRIVERS = ROOT / "tests/support/stock"
SMACK = ROOT / "tests/interop/smack"
SLIXMPP, NBXMPP, XMPPJS = "slixmpp==1.17.0", "nbxmpp==7.4.0", "@xmpp/client@0.14.0"
STROPHE = ("strophe.js@5.0.0", "xhr2@0.2.1", "@xmldom/xmldom@0.9.12", "ws@8", "saxes@6")


def run(*command):
    done = subprocess.run(command, capture_output=True, text=True, timeout=600, check=False)
    expect(done.returncode == 0, *command, done.stdout[-4000:], done.stderr[-4000:])


def python_driver(file, package, *pip_options):
    folder = ROOT / "build/tests" / package.replace("==", "-")
    if not (folder / "installed").exists():
        run(sys.executable, "-m", "venv", "--system-site-packages", folder)
        run(folder / "bin/python", "-m", "pip", "install", *pip_options, package)
        (folder / "installed").touch()
    return [folder / "bin/python", "-B", DRIVERS / file]


def node_driver(file, name, *packages):
    return ["node", "--experimental-websocket", DRIVERS / file, library(name, *packages)]


@functools.cache
def smack_program(source):
    """Fetches Smack with Maven and compiles the source. Returns the command that runs it."""
    folder = ROOT / "build/tests" / source.stem
    run("mvn", "-q", "-B", "-f", SMACK / "pom.xml", f"-Dmdep.outputFile={folder}/libraries",
        "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:build-classpath")
    libraries = (folder / "libraries").read_text()
    run("javac", "-cp", libraries, "-d", folder, source)
    return ["java", "-cp", f"{libraries}:{folder}", source.stem]


COMMANDS = {
    "slixmpp": lambda: python_driver("slixmpp_driver.py", SLIXMPP),
    # Debian's python3-nbxmpp brings the dependencies, which pip would have to compile.
    "nbxmpp": lambda: python_driver("nbxmpp_driver.py", NBXMPP, "--no-deps"),
    "xmpp.js": lambda: node_driver("xmppjs_driver.mjs", "stock-xmppjs", XMPPJS),
    "strophe": lambda: [*node_driver("strophe_driver.mjs", "strophe", *STROPHE), "websocket"],
    "strophe-bosh": lambda: [*node_driver("strophe_driver.mjs", "strophe", *STROPHE), "xbosh"],
    "smack": lambda: smack_program(DRIVERS / "SmackDriver.java"),
}


class StockClient:
    def __init__(self, library_name, machine, person):
        self.library, self.person, self.address = library_name, person, person.address
        self.events, self.rooms = [], []
        self.is_online = self.has_ended = False
        self.changed = threading.Condition()
        self.log = machine.folder / f"{person.name}-{library_name}.log"
        with open(self.log, "a") as log:
            self.process = subprocess.Popen(
                [*machine.inside, *COMMANDS[library_name](), person.address, person.password],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True,
                env={**machine.environment, "NODE_EXTRA_CA_CERTS": "ca.pem"})
        threading.Thread(target=self.read, daemon=True).start()

    def read(self):
        for line in self.process.stdout:
            event = tuple(line.rstrip("\n").split("\t"))
            with self.changed:
                if event[0] == "online":  # an application joins its rooms in each new session
                    for room in self.rooms:
                        self.command("join", room, self.person.user_id or self.person.name)
                if event[0] in ("online", "resumed", "offline"):
                    self.is_online = event[0] != "offline"
                self.events.append(event)
                self.changed.notify_all()
        with self.changed:
            self.has_ended = True
            self.changed.notify_all()

    def command(self, *fields):
        expect(not set("".join(fields)) & set("\t\n"), "a tab or a newline in", fields)
        with self.changed:
            print(*fields, sep="\t", file=self.process.stdin, flush=True)

    def wait_until(self, what, condition):
        with self.changed:
            self.changed.wait_for(lambda: self.has_ended or condition(), LIMIT_S)
            expect(condition(), f"{self.library} of {self.address}: no", what, "in",
                   self.events[-20:], self.log.read_text()[-1500:])

    def found(self, kind, sender=None, *fields, since=0):
        """The events that begin so. A bare address stands for all its resources."""
        return [event for event in self.events[since:] if event[0] == kind
                and (not sender or sender in (event[1], event[1].partition("/")[0]))
                and event[2:2 + len(fields)] == fields]

    def wait(self, *beginning, since=0):
        """since: an earlier len(self.events)."""
        self.wait_until(beginning, lambda: self.found(*beginning, since=since))

    def send(self, to, body):
        self.command("message", to, "groupchat" if to in self.rooms else "chat", body)

    def wait_message(self, sender, body):
        self.wait("message", sender, "groupchat" if sender in self.rooms else "chat", body)

    def subscribe(self, to):
        self.command("presence", to, "subscribe", "")

    def show(self, state):
        self.command("presence", "", "", state)

    def join(self, room):
        nickname = self.person.user_id or self.person.name
        self.rooms.append(room)
        self.command("join", room, nickname)
        self.wait("presence", f"{room}/{nickname}", "")

    def close(self):
        with contextlib.suppress(BrokenPipeError, subprocess.TimeoutExpired):
            self.process.stdin.close()
            self.process.wait(5)
        self.process.kill()
        self.process.wait()
