#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The time and memory for a webhook's post of 500 and of 5,000 alerts, and other users' latency
during such posts. The figures go to build/bench/webhooks.json."""

import argparse
import contextlib
import json
import re
import statistics
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import bystanders
import regression
import requests
from server import ROOT, Server
from telephony.provisioning import ctl_json, web_session

SMALL, LARGE, LATENCY_FACTOR = 500, 5000, 2


def body_of(count: int) -> bytes:
    return json.dumps({"alerts": [{
        "status": "firing",
        "labels": {"alertname": f"Alert{n % 20}", "instance": f"host{n:04}:9100", "job": "node",
                   "severity": "critical"},
        "annotations": {"summary": f"host{n:04} is down",
                        "description": f"host{n:04}:9100 has been down for more than 5 minutes."},
        "startsAt": f"2027-01-31T14:{n % 60:02}:09Z",
        "endsAt": "0001-01-01T00:00:00Z",
        "generatorURL": "http://prometheus.example:9090/graph?g0.expr=up+%3D%3D+0&g0.tab=1",
        "fingerprint": f"{n:016x}",
    } for n in range(count)]}).encode()


def memory_kib(node: Server, field: str) -> int:
    status = Path(f"/proc/{node.process.pid}/status").read_text()
    return int(re.findall(rf"{field}:\s*(\d+)", status)[0])


def post_ms(session: requests.Session, url: str, body: bytes) -> float:
    began = time.perf_counter()
    session.post(url, data=body).raise_for_status()
    return (time.perf_counter() - began) * 1000


def measure(count: int, seconds: float) -> dict[str, float]:
    """On a new node, so that no earlier post has left free memory. It posts once a second."""
    body = body_of(count)
    with contextlib.closing(Server()) as node, web_session(node) as session:
        node.start().add_users(*bystanders.USERS)
        node.ctl("room", "add", "ops", bystanders.USERS[0])
        url = ctl_json(node, "webhook", "add", "Bench", "--room", "ops")["url"]
        post_ms(session, url, body_of(1))
        Path(f"/proc/{node.process.pid}/clear_refs").write_text("5")  # resets the peak
        before_kib = memory_kib(node, "VmRSS")
        post_ms(session, url, body)
        peak_kib = memory_kib(node, "VmHWM") - before_kib
        with bystanders.watching([node]) as quiet:
            time.sleep(seconds)
        times = []
        with bystanders.watching([node]) as busy:
            end = time.monotonic() + seconds
            while time.monotonic() < end:
                times.append(post_ms(session, url, body))
                time.sleep(max(0, 1 - times[-1] / 1000))
    return {"bytes": len(body), "post_ms": statistics.median(times), "peak_kib": peak_kib,
            "quiet_p99_ms": quiet["p99_ms"], "p99_ms": busy["p99_ms"], "lost": busy["lost"]}


def summary(runs: tuple[dict[str, float], ...]) -> dict[str, float]:
    """The medians of the rounds, and the sum of their losses."""
    medians = {name: statistics.median(run[name] for run in runs) for name in runs[0]}
    return medians | {"lost": sum(run["lost"] for run in runs)}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=float, default=10, help="of each phase")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--list", action="store_true")
    options = parser.parse_args()
    if options.list:
        print("webhooks")
        return 0
    rounds = [[measure(count, options.seconds) for count in (SMALL, LARGE)]
              for _ in range(options.rounds)]
    small, large = (summary(runs) for runs in zip(*rounds, strict=True))
    figures = json.dumps({SMALL: small, LARGE: large})
    print("#", figures)
    (ROOT / "build/bench").mkdir(parents=True, exist_ok=True)
    (ROOT / "build/bench/webhooks.json").write_text(figures + "\n")
    growth = regression.TOLERANCE * large["bytes"] / small["bytes"]
    checks = [
        ("growth of the time", large["post_ms"] / small["post_ms"], growth),
        ("growth of the memory", large["peak_kib"] / max(small["peak_kib"], 1), growth),
        *((f"others' p99 against the quiet one, with {count} alerts",
           run["p99_ms"] / run["quiet_p99_ms"], LATENCY_FACTOR)
          for count, run in ((SMALL, small), (LARGE, large))),
        ("others' lost messages", small["lost"] + large["lost"], 0),
    ]
    print(f"1..{len(checks)}")
    for number, (what, value, limit) in enumerate(checks, 1):
        verdict = "ok" if value <= limit else "not ok"
        print(f"{verdict} {number} - {what}: {value:.3g} <= {limit:.3g}")
    return 1 if any(value > limit for _, value, limit in checks) else 0


if __name__ == "__main__":
    sys.exit(main())
