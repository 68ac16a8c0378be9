# SPDX-License-Identifier: Apache-2.0
"""One interface to unmodified XMPP libraries, which run on a machine of the example company.

A driver in stock/ gets an IM address and a password, and finds the server by itself. It reads
commands and writes events, one on each line, with tabs between the fields:

    message TO TYPE BODY          connecting, resumed, offline
    presence TO TYPE SHOW         bound                       a new session begins
    join ROOM NICKNAME            online JID                  it has sent its presence
    ping (only xmpp.js)           pong
                                  message FROM TYPE BODY
                                  presence FROM TYPE SHOW STATUS
                                  acked ID, returned ID       by XEP-0198; with an error

A message's ID is its body. PUBLIC_HOST in the environment names the load balancer, if it uses one.
WITHOUT_WORKAROUNDS leaves a library's known faults uncorrected.
It logs out at the end of its input. Its log is in the machine's folder.
"""

import contextlib
import functools
import subprocess
import sys
import threading
import time

from cases import expect
from javascript import library
from server import ROOT
from tools.folder_lock import locked_folder

LIMIT_S = 90
SYSTEM_CAS = "/etc/ssl/certs/ca-certificates.crt"  # a Python with its own OpenSSL looks elsewhere
DRIVERS = ROOT / "tests/support/company/stock"
SMACK = ROOT / "tests/interop/smack"
XMPPJS = "@xmpp/client@0.14.0"
STANZA = "stanza@12.22.1"
STROPHE = ("strophe.js@5.0.0", "xhr2@0.2.1", "@xmldom/xmldom@0.9.12", "ws@8.23.4", "saxes@6.0.0")


def run(*command):
    done = subprocess.run(command, capture_output=True, text=True, timeout=600, check=False)
    expect(done.returncode == 0, *command, done.stdout[-4000:], done.stderr[-4000:])


def python_driver(file):
    return [sys.executable, "-B", DRIVERS / file]


def node_driver(file, name, *packages):
    return ["node", DRIVERS / file, library(name, *packages)]


@functools.cache
def smack_program(source):
    """Fetches Smack with Maven and compiles the source. Returns the command that runs it."""
    folder = ROOT / "build/tests" / source.stem
    with locked_folder(folder):
        run("mvn", "-q", "-B", "-f", SMACK / "pom.xml", f"-Dmdep.outputFile={folder}/libraries",
            "validate", "dependency:build-classpath")
        libraries = (folder / "libraries").read_text()
        run("javac", "-cp", libraries, "-d", folder, source)
    return ["java", "-cp", f"{libraries}:{folder}", source.stem]


COMMANDS = {
    "slixmpp": lambda: python_driver("slixmpp_driver.py"),
    "slixmpp-debian": lambda: ["/usr/bin/python3", "-B", DRIVERS / "slixmpp_driver.py"],
    "nbxmpp": lambda: python_driver("nbxmpp_driver.py"),
    "xmpp.js": lambda: node_driver("xmppjs_driver.mjs", "stock-xmppjs", XMPPJS),
    "strophe": lambda: [*node_driver("strophe_driver.mjs", "strophe", *STROPHE), "websocket"],
    "strophe-bosh": lambda: [*node_driver("strophe_driver.mjs", "strophe", *STROPHE), "xbosh"],
    "stanza": lambda: node_driver("stanza_driver.mjs", "stanza", STANZA),
    "smack": lambda: smack_program(DRIVERS / "SmackDriver.java"),
}


class StockClient:
    def __init__(self, library_name, machine, person, public_host=None):
        self.library, self.person, self.address = library_name, person, person.address
        self.nickname = person.user_id or person.name
        self.events, self.times, self.rooms = [], [], []  # times: of the events, monotonic
        self.jid = self.state = None
        self.available = {}  # the `show` of each full JID that this session sees
        self.is_online = self.has_ended = False
        self.changed = threading.Condition()
        self.log = machine.folder / f"{person.name}-{library_name}.log"
        with open(self.log, "a") as log:
            self.process = subprocess.Popen(
                [*machine.inside, *COMMANDS[library_name](), person.address, person.password],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True,
                env={"SSL_CERT_FILE": SYSTEM_CAS, **machine.environment,
                     "NODE_EXTRA_CA_CERTS": "ca.pem",
                     **({"PUBLIC_HOST": public_host} if public_host else {})})
        threading.Thread(target=self.read, daemon=True).start()

    def read(self):
        for line in self.process.stdout:
            event = tuple(line.rstrip("\n").split("\t"))
            with self.changed, open(self.log, "a") as log:
                log.write(f"{time.strftime('%X')} event: {line}")
                self.follow(*event)
                self.times.append(time.monotonic())
                self.events.append(event)
                self.changed.notify_all()
        with self.changed:
            self.has_ended = True
            self.changed.notify_all()

    def follow(self, kind, *fields):
        """What an application does: it restores its status and its rooms in each new session."""
        if kind == "bound":
            self.available = {}
        elif kind == "online":
            self.jid = fields[0]
            if self.state:
                self.show(self.state)
            for room in self.rooms:
                self.command("join", room, self.nickname)
        elif kind == "presence" and fields[1] == "":
            self.available[fields[0]] = fields[2]
        elif kind == "presence" and fields[1] == "unavailable":
            self.available.pop(fields[0], None)
        if kind in ("online", "resumed", "offline"):
            self.is_online = kind != "offline"

    def resources(self, address):
        """The available resources of a contact, or the occupants of a room, with their `show`."""
        with self.changed:
            return {jid: show for jid, show in self.available.items()
                    if jid.partition("/")[0] == address}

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
        self.state = state
        self.command("presence", "", "", state)

    def join(self, room):
        self.rooms.append(room)
        self.command("join", room, self.nickname)
        self.wait("presence", f"{room}/{self.nickname}", "")

    def close(self):
        with contextlib.suppress(BrokenPipeError, subprocess.TimeoutExpired):
            self.process.stdin.close()
            self.process.wait(5)
        self.process.kill()
        self.process.wait()
