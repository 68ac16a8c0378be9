#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Real senders post to a webhook: Alertmanager, GitLab's library, Slack's SDK, Apprise."""

import contextlib
import functools
import json
import os
import pathlib
import re
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
import requests
from cases import case, expect, wait_ready
from company.stock_client import python_driver
from occupant import entered
from server import DOMAIN, Server
from telephony.provisioning import ctl_json, web_session
from wire import CLIENT, Wire, signed_in

ROOM = f"ops@conference.{DOMAIN}"
LIMIT_S = 90
stack = contextlib.ExitStack()


@functools.cache
def node() -> Server:
    made = stack.enter_context(contextlib.closing(Server()))
    made.start().add_users("alice")
    made.ctl("room", "add", "ops", "alice")
    return made


@functools.cache
def alice() -> Wire:
    wire = signed_in(node(), "alice")
    entered(wire, ROOM, "alice")
    return wire


def add(name: str) -> str:
    alice()
    return str(ctl_json(node(), "webhook", "add", name, "--room", "ops")["url"])


def shown(name: str) -> str:
    message = alice().until(lambda e: e.get("from") == f"{ROOM}/{name} (webhook)", LIMIT_S)
    return str(message.findtext(CLIENT + "body"))


def run(*command: object) -> None:
    """The sender trusts only the node's CA, and has no proxy."""
    ca = str(node().pki / "ca.pem")
    environment = {"PATH": os.environ["PATH"], "HOME": str(node().folder), "LANG": "C.UTF-8",
                   "SSL_CERT_FILE": ca, "REQUESTS_CA_BUNDLE": ca}
    done = subprocess.run(list(map(str, command)), env=environment, capture_output=True, text=True,
                          timeout=LIMIT_S, check=False)
    expect(done.returncode == 0, done.stdout, done.stderr)


def alerts_shown(name: str, count: int, max_alerts: int = 0) -> str:
    """Alertmanager's first notification that has the whole group."""
    folder, address = node().folder / name, f"{node().address}:9093"
    folder.mkdir()
    receiver = {"url": add(name), "max_alerts": max_alerts,
                "http_config": {"tls_config": {"ca_file": str(node().pki / "ca.pem")}}}
    (folder / "alertmanager.yml").write_text(json.dumps({
        "route": {"receiver": "chat", "group_wait": "2s", "group_interval": "2s"},
        "receivers": [{"name": "chat", "webhook_configs": [receiver]}]}))
    alerts = [{
        "labels": {"alertname": "DiskFull" if n % 100 == 99 else "InstanceDown", "job": "node",
                   "instance": f"host{n}:9100", "severity": "critical"},
        "annotations": {"summary": f"host{n} is down",
                        "description": f"host{n}:9100 has been down for more than 5 minutes."},
        "generatorURL": "http://prometheus.example:9090/graph?g0.expr=up+%3D%3D+0&g0.tab=1",
    } for n in range(count)]

    def is_ready() -> bool:
        with contextlib.suppress(requests.ConnectionError):
            return bool(session.get(f"http://{address}/-/ready").ok)
        return False

    with web_session(node()) as session, (folder / "log").open("w") as log, subprocess.Popen(
            ["prometheus-alertmanager", "--config.file=alertmanager.yml", "--storage.path=data",
             f"--web.listen-address={address}", "--cluster.listen-address="],
            cwd=folder, stdout=log, stderr=log) as process:
        try:
            wait_ready("Alertmanager", is_ready, LIMIT_S)
            session.post(f"http://{address}/api/v2/alerts", json=alerts).raise_for_status()
            text = shown(name)
            while count > 1 and not text.startswith(f"{count} alerts\n"):
                text = shown(name)
            return text
        finally:
            process.kill()


@case
def alertmanager_posts_one_alert() -> None:
    text = alerts_shown("One", 1)
    expect(text.splitlines() == [
        "[FIRING] InstanceDown instance=host0:9100 job=node severity=critical", "host0 is down",
        "host0:9100 has been down for more than 5 minutes.",
        "Source: http://prometheus.example:9090/graph?g0.expr=up+%3D%3D+0&g0.tab=1"], text)


@case
def alertmanager_posts_100_alerts() -> None:
    text = alerts_shown("Hundred", 100)
    expect(text.startswith("100 alerts\nInstanceDown: 99 firing\nDiskFull: 1 firing\n"
                           "Common labels: job=node severity=critical\n"), text)
    expect(all(f"instance=host{n}:9100: host{n} is down\n" in text for n in range(100)), text)


@case
def alertmanager_posts_2000_alerts() -> None:
    for name, max_alerts, part in (
            ("Storm", 0, "\nInstanceDown: 1980 firing\nDiskFull: 20 firing\n"),
            ("Truncated", 500, "\nLeft out by the sender: 1500\n")):
        text = alerts_shown(name, 2000, max_alerts)
        missing = re.search(r"\n\[(\d+) of 2000 alerts are not shown\]$", text)
        listed = text.count("[FIRING]")
        expect(part in text and listed > 100 and missing and int(missing[1]) + listed == 2000, text)


@case
def gitlabs_library_posts_a_form() -> None:
    run("ruby", "-rslack-messenger", "-e", """Slack::Messenger.new(ARGV[0]).ping(
        "Jürgen pushed C++ & more to [main](https://git.example/main?a=1)",
        attachments: [{fallback: "failed", title: "Pipeline", title_link: "https://git.example/7",
                       fields: [{title: "Failed jobs", value: 3, short: true}]}])""", add("GitLab"))
    text = shown("GitLab")
    expect(text == "Jürgen pushed C++ & more to main (https://git.example/main?a=1)\n"
                   "Pipeline (https://git.example/7)\nFailed jobs: 3", text)


@case
def slacks_sdk_posts_blocks() -> None:
    run(*python_driver("slack_webhook.py"), add("Deploy"))
    text = shown("Deploy")
    expect(text.splitlines() == [
        "Deployed", "@here see the log (https://ci.example/1)", "Roll back (https://ci.example/back)",
        "- api 1.2", "Latency (https://ci.example/a.png)", "Version 1.2 is deployed",
        "[1 part of this post cannot be shown]"], text)


@case
def apprise_posts_in_two_formats() -> None:
    for name, scheme, path in (("Mattermost", "mmosts", "/"), ("JSON", "jsons", "/hooks/")):
        url = add(name).replace("https", scheme, 1).replace("/hooks/", path)
        run("apprise", "--title", "Backup", "--body", "3 < 4 & ä\nsecond line", url)
        text = shown(name)
        expect(text.splitlines() == ["Backup", "3 < 4 & ä", "second line"], name, text)


if __name__ == "__main__":
    sys.exit(cases.main(stack.close))
