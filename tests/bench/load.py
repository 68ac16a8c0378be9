#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Each scenario of the load generator, small, as shipped and under the sanitizers: it runs to
its end, nothing fails, is lost, doubled or reordered; and a server that dies shows."""
import json
import os
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from server import DOMAIN, Cluster, Server

USERS, GROUP, LIMIT_S = 42, 21, 60
PRESETS = ("release", "asan")
NO_LIMITS = "limits:\n  connections_per_address_max: 0\n"
servers = {}


def server_of(preset):
    if preset not in servers:
        server = servers[preset] = Server(preset)
        server.write_config(NO_LIMITS)
        server.start()
        add_users(server)
    return servers[preset]


def add_users(server):
    (server.folder / "load.csv").write_text("".join(f"u{i},load-owl-7\n" for i in range(USERS)))
    server.ctl("user", "import", server.folder / "load.csv")


def started(preset, scenario, *options):
    return started_at(server_of(preset), scenario, *options)


def started_at(server, scenario, *options):
    command = [server.build / "xmpp_load", scenario, "--address", server.address, "--domain",
               DOMAIN, "--ca", server.pki / "ca.pem", "--keys", server.folder / "keys",
               "--watch", server.process.pid, "--limit", LIMIT_S, "--warmup", 0.1,
               "--seconds", 0.3, *options]
    return subprocess.Popen([str(word) for word in command], text=True,
                            stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                            env={**os.environ, **server.environment})


def ended(process):
    out, trouble = process.communicate(timeout=LIMIT_S + 10)
    expect(out, process.returncode, "no report:", trouble)
    return process.returncode, json.loads(out), trouble


def load(preset, scenario, *options):
    """The report of a run in which all went well."""
    for longer in ((), ("--seconds", 5)):  # on a busy machine, nothing may end in the short time
        code, report, trouble = ended(started(preset, scenario, *options, *longer))
        expect(code == 0, scenario, *options, "ended with", code, report, trouble)
        for fault in ("failed", "lost", "doubled", "reordered"):
            expect(report[fault] == 0, report)
        if report["operations"] > 0:
            break
    expect(report["operations"] > 0 and report["pss_after_kb"] > 0, report)
    return report


def in_each_build(*arguments):
    return [load(preset, *arguments) for preset in PRESETS]


@case
def reconnect_with_ticket_and_token():
    how = ("--tickets", "on", "--fast", "on", "--sm", "on", "--carbons", "on")
    for report in in_each_build("signin", "--users", 4, "--count", 12, *how):
        expect(report["tls_resumed"] == report["fast_logins"] == 8, report)
    for report in in_each_build("churn", "--users", 10, "--rate", 20, *how):
        expect(report["tls_resumed"] == report["fast_logins"] > 0, report)


@case
def sign_in_by_scram_and_plain():
    for report in in_each_build("signin", "--users", USERS, "--inflight", 16, "--sm", "on"):
        expect(report["operations"] == report["sessions"] == USERS, report)
    for report in in_each_build("signin", "--users", 4, "--count", 12, "--mechanism", "PLAIN",
                                "--tls", "direct", "--port", 5223):
        expect(report["operations"] == 12, report)
    in_each_build("signin", "--users", 4, "--count", 8, "--then", "drop")


@case
def idle():
    for report in in_each_build("idle", "--users", USERS, "--hold", 0.5, "--sm", "on",
                                "--csi", "on", "--carbons", "on"):
        expect(report["sessions"] == USERS, report)


@case
def chat():
    in_each_build("chat", "--users", 10, "--window", 4, "--sm", "on")
    in_each_build("chat", "--users", 10, "--total", 3)
    in_each_build("chat", "--users", 10, "--rate", 300, "--to", "full", "--hint", "no-store")
    in_each_build("chat", "--users", 2, "--bytes", 60000)


@case
def fan_out():
    for report in in_each_build("fanout", "--resources", 5, "--senders", 2):
        expect(report["deliveries"] == report["deliveries_expected"], report)


@case
def a_working_day_and_a_large_room():
    def report_of(scenario, *options):
        code, report, trouble = ended(started("release", scenario, "--users", USERS, *options))
        expect(code == 0 and not report.get("missing"), scenario, code, report, trouble)
        return report
    report_of("befriend", "--group", GROUP)
    day = report_of("workday", "--group", GROUP, "--count", 4, "--sm", "on")
    expect(day["chat_stanzas"] == 4 and day["room_stanzas"] == USERS, day)
    expect(day["status_stanzas"] == GROUP + 8 * USERS, day)
    room = report_of("room", "--count", 2, "--rate", 100, "--sm", "on")
    expect(room["message_stanzas"] == USERS and room["fill_stanzas"] >= USERS * USERS, room)


@case
def only_the_given_tls_group_is_negotiated():
    for options, wanted in (((), "x25519"), (("--tls-group", "P-256"), "secp256r1")):
        for report in in_each_build("signin", *options):
            expect(report["tls_group"].lower() == wanted, report)


@case
def presence_among_contacts():
    for _ in range(2):  # the second finds them friends already
        for report in in_each_build("befriend", "--users", USERS, "--group", GROUP):
            expect(report["operations"] == USERS * (GROUP - 1), report)
    in_each_build("presence", "--users", USERS, "--group", GROUP)
    in_each_build("presence", "--users", USERS, "--group", GROUP, "--rate", 50)


@case
def queue():
    for report in in_each_build("queue", "--users", 10, "--messages", 10):
        expect(report["operations"] == 100, report)


@case
def churn():
    for report in in_each_build("churn", "--users", 10, "--rate", 20, "--seconds", 0.5):
        expect(report["resumed"] > 0, report)


@case
def refuge():
    """Who is at the node that dies comes back at another one with his stream."""
    cluster = Cluster(3, extra=NO_LIMITS)
    try:
        add_users(cluster.nodes[0])
        cluster.wait_well()
        victim, phase = cluster.followers()[-1], cluster.nodes[0].folder / "phase"
        go = phase.with_name("go")
        addresses = [n.address for n in cluster.nodes if n is not victim] + [victim.address]
        run = started_at(cluster.nodes[0], "refuge", "--address", ",".join(addresses), "--users",
                         9, "--seconds", 2, "--phase-file", phase, "--go-file", go)
        wait_for("clients", lambda: phase.exists() and "ready" in phase.read_text(), LIMIT_S)
        go.touch()
        wait_for("messages", lambda: "begin" in phase.read_text())
        victim.kill()
        code, report, trouble = ended(run)
        expect(code == 0 and report["resumed"] == report["operations"] == 3, report, trouble)
        expect(report["away"] == report["lost"] == report["doubled"] == 0, report)
    finally:
        cluster.close()


@case
def archive():
    for report in in_each_build("archive", "--messages", 200, "--pages", 20):
        expect(report["archived"] >= 200 and report["pages"] == 20, report)


@case
def usage():
    program = server_of("release").build / "xmpp_load"
    for arguments in ([], ["nothing"], ["chat", "--users", "0"], ["chat", "--nonsense", "1"]):
        done = subprocess.run([program, *arguments], capture_output=True, check=False)
        expect(done.returncode == 2 and not done.stdout, arguments, done)
    code, report, _ = ended(started("release", "chat", "--port", 1))
    expect(code == 3 and report["error"], code, report)


@case
def wrong_authority():
    """A certificate that the authority did not sign is not talked to."""
    other = Server("release")
    try:
        code, report, _ = ended(started("release", "signin", "--ca", other.pki / "ca.pem"))
        expect(code == 1 and report["failed"] == 2, code, report)
    finally:
        other.close()


@case
def dead_server_shows():
    """Killed in the middle: not a run in which all went well."""
    server = server_of("release")
    phase = server.folder / "phase"
    run = started("release", "chat", "--users", 10, "--seconds", 4, "--rate", 500,
                  "--phase-file", phase)
    wait_for("messages", lambda: phase.exists() and "begin" in phase.read_text(), LIMIT_S)
    server.kill()
    code, report, _ = ended(run)
    expect(code in (1, 3) and report["failed"] > 0, code, report)
    expect(code == 3 or report["lost"] > 0, code, report)
    server.start()


if __name__ == "__main__":
    sys.exit(cases.main(lambda: [s.close() for s in servers.values()]))
