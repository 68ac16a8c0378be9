# SPDX-License-Identifier: Apache-2.0
"""The working day's clients all at once (`xmpp_load bursts`), while bystanders chat."""

import contextlib
import json
import os
import re
import signal
import subprocess
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import machine
from matrix import DAILY
from server import ADMIN_PORT
from telephony.provisioning import web_session

Figures = dict[str, Any]
BYSTANDERS, BYSTANDER_RATE = 8, 50  # messages a second over all pairs
PROCESS_CLIENTS = 15000  # at most, because each needs a descriptor
LIMIT_S = 7200
BURSTS = {"login": 0, "status": 4, "resume": 0, "relogin": 0, "room": 1, "logout": 2}
FAILOVERS = ("resume", "relogin")
FAULTS = ("wrong", "without_items", "failed", "bystander_faults")

COUNTERS = ("allocations", "xmpp_writes", "xmpp_ack_requests")


def counters(nodes: list[Any]) -> dict[str, float]:
    """The sums of those metrics that the nodes have."""
    sums: dict[str, float] = {}
    for node in nodes:
        with web_session(node) as session:
            text = session.get(f"https://{node.address}:{ADMIN_PORT}/metrics", timeout=120).text
        for name, value in re.findall(r"(?m)^presenced_(\w+)_total (\S+)", text):
            if name in COUNTERS:
                sums[name] = sums.get(name, 0) + float(value)
    return sums


def cpu_seconds(pids: list[int]) -> float:
    fields = (Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split() for pid in pids)
    return sum(int(f[11]) + int(f[12]) for f in fields) / os.sysconf("SC_CLK_TCK")


def largest_mb(pids: list[int]) -> float:
    pages = max(int(Path(f"/proc/{pid}/statm").read_text().split()[1]) for pid in pids)
    return pages * os.sysconf("SC_PAGE_SIZE") / 1e6


@contextlib.contextmanager
def watched(
    cluster: Any, first: int, figures: Figures, victim: Any = None, rate: int = BYSTANDER_RATE
) -> Iterator[None]:
    """Adds the bystanders' latency, and the CPU and memory of all nodes but the victim."""
    ended = threading.Event()
    pids = [pid for pid in cluster.pids() if not victim or pid != victim.process.pid]
    addresses = [a for a in cluster.address.split(",") if not victim or a != victim.address]
    go, phases = (cluster.load.place.folder / name for name in ("go", "bystanders"))
    go.touch()
    phases.unlink(missing_ok=True)
    load: Figures = {"first": first, "users": BYSTANDERS, "rate": rate, "watch": ""}
    load |= {"address": ",".join(addresses), "go_file": go, "phase_file": phases}
    load |= {"seconds": LIMIT_S, "warmup": 0.2}

    def peak_mb() -> float:
        peak = largest_mb(pids)
        while not ended.wait(0.1):
            peak = max(peak, largest_mb(pids))
        return peak

    with ThreadPoolExecutor(2) as pool:
        chat = pool.submit(cluster.load.run, cluster, "chat", DAILY | load, LIMIT_S)
        memory = pool.submit(peak_mb)
        try:
            machine.wait_until("bystanders", lambda: phases.exists() or chat.done(), None, 120)
            before = cpu_seconds(pids)
            yield
            figures["cpu_s"] = cpu_seconds(pids) - before
        finally:
            go.unlink()
            ended.set()
    figures |= {key: chat.result()[key] for key in ("p50_ms", "p99_ms", "max_ms")}
    figures |= {"bystander_faults": chat.result()["code"], "peak_mb": memory.result()}


class Crowd:
    """The accounts from u0 on. The bystanders' accounts follow them."""

    def __init__(self, cluster: Any, users: int, group: int, **options: object) -> None:
        self.cluster, self.users = cluster, users
        parts, groups = -(-users // PROCESS_CLIENTS), users // group
        firsts = [groups * part // parts * group for part in range(parts + 1)]
        self.processes: list[Any] = []
        self.last_victim: Any = None
        for first, end in zip(firsts, firsts[1:], strict=False):
            load = {"first": first, "users": end - first, "group": group, "inflight": 64 // parts}
            command = cluster.load.command(cluster, "bursts", DAILY | load | options, LIMIT_S)
            self.processes.append(
                subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
            )

    def close(self) -> None:
        for process in self.processes:
            process.kill()
            process.wait()

    def ask(self, line: str) -> Figures:
        for process in self.processes:
            process.stdin.write(f"{line}\n".encode())
        answers = [json.loads(process.stdout.readline()) for process in self.processes]
        return {
            key: (max if key.endswith(("seconds", "_ms")) else sum)(a[key] for a in answers)
            for key in answers[0]
        }

    def next_victim(self) -> Any:
        """A follower that still has clients. The leader can change between two failovers."""
        victim = next(node for node in self.cluster.followers() if node is not self.last_victim)
        self.last_victim = victim
        return victim

    def burst(self, name: str, number: int, restarts: bool = True) -> Figures:
        """A failover kills a follower, so that it includes no election. The counters are those of
        one operation, and include the bystanders' share."""
        figures: Figures = {}
        victim = self.next_victim() if name in FAILOVERS else None
        self.ask("settle")
        is_ours = self.cluster.kind == "presenced"
        counted = [node for node in self.cluster.living() if node != victim] if is_ours else []
        before = counters(counted)
        with watched(self.cluster, self.users, figures, victim):
            if victim:
                victim.process.send_signal(signal.SIGSTOP)  # it must not see its clients leave
                self.ask(f"{name} {self.cluster.nodes.index(victim)}")
                victim.kill()
            figures |= self.ask("" if victim else f"{name} {number}")
        count = max(figures["operations"], 1)
        figures |= {key: (now - before[key]) / count for key, now in counters(counted).items()}
        if victim and restarts:
            victim.start()
            self.cluster.wait_well(300)
        figures["failed"] += count - figures["resumed"] if name == "resume" else 0
        figures["faults"] = sum(figures[key] for key in FAULTS)
        figures |= {"cpu_ms": 1000 * figures["cpu_s"] / count, "each": figures["stanzas"] / count}
        print(f"# {name}:", *(f"{k}={v:.4g}" for k, v in figures.items() if v), flush=True)
        return figures


def prepare(cluster: Any, users: int, group: int) -> None:
    """Gives the accounts their PEP items and rooms, one generator after the other."""
    count = int(cluster.kind == "ejabberd")  # it needs its PEP nodes one at a time
    with contextlib.closing(Crowd(cluster, users, group, count=count)) as crowd:
        for process in crowd.processes:
            process.stdin.write(b"prepare\n")
            if json.loads(process.stdout.readline())["failed"]:
                raise machine.Failed("the PEP items or rooms were refused")
