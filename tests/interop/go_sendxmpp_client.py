#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""go-sendxmpp: a one-shot client that signs in with PLAIN under TLS, as scripts do."""
import json
import os
import pathlib
import ssl
import subprocess
import sys
import threading
import urllib.request
import uuid

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect
from server import DOMAIN, PASSWORD, Server

the_server = None


def server():
    global the_server
    if the_server is None:
        the_server = Server().start()
        the_server.add_users("alice", "bob", "carol")
    return the_server


def command(user, *arguments, password=None, is_direct=False, file=None):
    port = 5223 if is_direct else 5222
    return ["timeout", "30", "go-sendxmpp", "-u", f"{user}@{DOMAIN}", "-p",
            password or PASSWORD.format(user), "-j", f"{server().address}:{port}", "-n",
            *(["-t"] if is_direct else []), *(["-h", str(file)] if file else []), *arguments]


def environment():
    home = server().folder / "home"
    home.mkdir(exist_ok=True)
    return {**os.environ, "SSL_CERT_FILE": str(server().pki / "ca.pem"), "HOME": str(home), "XDG_CONFIG_HOME": str(home),
            "XDG_DATA_HOME": str(home)}


def say(user, to, text, **how):
    return subprocess.run(command(user, f"{to}@{DOMAIN}", **how), input=text, text=True,
                          capture_output=True, env=environment(), check=False)


class Listener:
    def __init__(self, user, *arguments):
        self.lines = []
        self.process = subprocess.Popen(command(user, "-l", *arguments), stdout=subprocess.PIPE,
                                        stderr=subprocess.STDOUT, text=True, env=environment())
        threading.Thread(target=self.read, daemon=True).start()

    def read(self):
        for line in self.process.stdout:
            self.lines.append(line)

    def wait(self, text, limit_s=15):
        cases.wait_for(f"{text!r} in {self.lines}",
                       lambda: any(text in line for line in self.lines), limit_s)

    def close(self):
        self.process.terminate()
        self.process.wait()


@case
def sign_in():
    for is_direct in (False, True):
        done = say("alice", "bob", f"hello {uuid.uuid4()}", is_direct=is_direct)
        expect(done.returncode == 0, done.stdout, done.stderr)


@case
def wrong_password():
    done = say("alice", "bob", "hello", password="wrong")
    expect(done.returncode == 1, done.returncode, done.stdout, done.stderr)


@case
def chat():
    listener = Listener("bob")
    online = lambda: f"bob@{DOMAIN}" in server().ctl("session", "list").stdout
    cases.wait_for("listener online", online, 15)
    text = f"live {uuid.uuid4()}"
    expect(say("alice", "bob", text).returncode == 0, "not sent")
    listener.wait(text)
    listener.close()


@case
def unarchived_messages_arrive_once():
    """The listener has no stream management, so it must answer the server's ping."""
    server().add_users("dave")
    server().ctl("archive", "keep", "off", "dave")
    listener = Listener("dave")
    text = f"only copy {uuid.uuid4()}"
    expect(say("alice", "dave", text).returncode == 0, "not sent")
    listener.wait(text)
    cases.wait_for("its end in the inbox", lambda: "waiting in the inbox" not in
                   server().ctl("trace", "dave").stdout)
    expect(say("alice", "dave", "another").returncode == 0, "not sent")
    listener.wait("another")
    listener.close()


@case
def upload():
    """The other gets the address of the file, and the file."""
    web = f"https://{server().address}:5443"
    server().ctl("setting", "set", "upload.url", web)
    path = server().folder / "notes.txt"
    path.write_text(f"notes {uuid.uuid4()}")
    listener = Listener("bob")
    done = say("alice", "bob", "", file=path)
    expect(done.returncode == 0, done.stdout, done.stderr)
    listener.wait(web)
    url = next(word for line in listener.lines for word in line.split() if word.startswith(web))
    context = ssl.create_default_context(cafile=str(server().pki / "ca.pem"))
    with urllib.request.urlopen(url, context=context) as answer:
        expect(answer.read() == path.read_bytes(), "another file")
    listener.close()


@case
def room():
    place = f"news@conference.{DOMAIN}"
    server().ctl("room", "add", place, f"bob@{DOMAIN}")
    listener = Listener("bob", "-a", "bob", "-c", place)
    cases.wait_for("bob in the room", lambda: json.loads(
        server().ctl("room", "show", place, "-o", "json").stdout).get("occupants"), 15)
    text = f"for all {uuid.uuid4()}"
    done = subprocess.run(command("alice", "-c", place), input=text, text=True,
                          capture_output=True, env=environment(), check=False)
    expect(done.returncode == 0, done.stdout, done.stderr)
    listener.wait(text)
    listener.close()


@case
def offline_delivery():
    texts = [f"kept {uuid.uuid4()}" for _ in range(3)]
    for text in texts:
        expect(say("alice", "carol", text).returncode == 0, "not sent")
    listener = Listener("carol")
    for text in texts:
        listener.wait(text)
    places = [next(i for i, line in enumerate(listener.lines) if t in line) for t in texts]
    expect(places == sorted(places), "out of order", listener.lines)
    cases.wait_for("their end in the inbox", lambda: "waiting in the inbox" not in
                   server().ctl("trace", "carol").stdout)
    listener.close()
    listener = Listener("carol")
    cases.wait_for("listener online", lambda: f"carol@{DOMAIN}" in
                   server().ctl("session", "list").stdout, 15)
    expect(not any(t in line for t in texts for line in listener.lines), "delivered again",
           listener.lines)
    listener.close()


if __name__ == "__main__":
    sys.exit(cases.main(lambda: the_server and the_server.close()))
