#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Smack, the Java library under Spark and many Android clients. Each case is a method of
smack/SmackClient.java."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case
from company.stock_client import SMACK, run, smack_program
from people import close, people, server
from server import DOMAIN, PASSWORD


def smack(method):
    logins = [word for name in people("alice", "bob") for word in (name, PASSWORD.format(name))]
    run(
        *smack_program(SMACK / "SmackClient.java"),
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
