#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Smack, the Java library under Spark and many Android clients. Each case is a method of
smack/SmackClient.java."""

import functools
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect
from people import close, people, server
from server import DOMAIN, PASSWORD

SOURCE = pathlib.Path(__file__).resolve().parent / "smack"


def run(*command):
    done = subprocess.run(command, capture_output=True, text=True, timeout=600, check=False)
    expect(done.returncode == 0, done.stdout[-4000:], done.stderr[-4000:])


@functools.cache
def class_path():
    """Fetches the libraries with Maven and compiles the client."""
    folder = server().folder
    run(
        "mvn",
        "-q",
        "-B",
        "-f",
        SOURCE / "pom.xml",
        f"-Dmdep.outputFile={folder}/libraries",
        "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:build-classpath",
    )
    libraries = (folder / "libraries").read_text()
    run("javac", "-cp", libraries, "-d", folder / "classes", SOURCE / "SmackClient.java")
    return f"{libraries}:{folder}/classes"


def smack(method):
    logins = [word for name in people("alice", "bob") for word in (name, PASSWORD.format(name))]
    run(
        "java",
        "-cp",
        class_path(),
        "SmackClient",
        method,
        server().address,
        DOMAIN,
        server().pki / "ca.pem",
        *logins,
    )


@case
def roster_and_chat():
    smack("rosterAndChat")


@case
def blocking():
    smack("blocking")


@case
def room():
    smack("room")


@case
def pubsub():
    smack("pubsub")


@case
def personal_eventing():
    smack("personalEventing")


if __name__ == "__main__":
    sys.exit(cases.main(close))
