# SPDX-License-Identifier: Apache-2.0
"""Many clients on a cluster: what they weigh, what they cost, and what becomes of them when
their node is killed.

A sixth of them signs in first, all at one node, which tells what a client takes there and what on
the others. The rest spreads over the other nodes, by several generators, for a process may hold
20,000 sockets. All have 20 contacts. While they are there a few more write and change their
status. Then one node gets SIGKILL.
"""
import time
from concurrent.futures import ThreadPoolExecutor

from flood import settled_kb
from machine import Failed, Steal, wait_quiet, wait_until
from nodes import GROUP
from xmpp import line, say

NODES = 6
PROCESS_MAX = 12000  # clients of one generator
ACTIVE = 24 * GROUP  # who write and change their status
KILL_AFTER_S, CALM_S, WRITE_S = 3, 2, 240  # before the kill; after the last is back; at most
RATE = 200  # messages a second meanwhile
BYSTANDER_RATE = 50
STAY_S = 1500
WORK = {"presence": ("presence", {"group": GROUP, "window": 1}),
        "chat_open": ("chat", {"rate": RATE}), "chat": ("chat", {"window": 1})}

# How clients reconnect: with a full handshake and SCRAM, with a TLS ticket, or also with FAST.
RECONNECTS = {"full": {}, "tickets": {"tickets": "on"}, "fast": {"tickets": "on", "fast": "on"}}


def whole(count):
    """Whole groups, at least that many."""
    return -(-count // GROUP) * GROUP


def parts(clients):
    """How many sign in first, at one node, and how many then at the others."""
    home = whole(clients // NODES)
    return home, whole(clients - home)


class Crowd:
    """One run; figures is what came of it. Memory takes time to settle, so it is optional."""

    def __init__(self, nodes, clients, seconds, has_memory=True, options=None):
        self.options = options or {}  # of the generators that hold the clients
        self.nodes, self.seconds, self.has_memory = nodes, seconds, has_memory
        victims = nodes.followers()
        self.victim, self.home = victims[-1], victims[0]
        self.home_count, self.rest_count = parts(clients)
        self.figures = {"clients": self.home_count + self.rest_count,
                        "nodes": NODES, "victim": self.victim.name}
        self.folder = nodes.load.place.folder
        self.go = self.folder / "go"
        self.pool = ThreadPoolExecutor(16)
        self.holders = []

    def hold(self, first, count, addresses, rate):
        """A generator that keeps so many there; returns the file that tells how far it is."""
        phase = self.folder / f"phase-{first}"
        options = {"first": first, "users": count, "address": ",".join(addresses),
                   "rate": rate, "seconds": WRITE_S, "inflight": 64, "phase-file": phase,
                   "go-file": self.go, "then": "drop", **self.options}
        phase.unlink(missing_ok=True)
        self.holders.append(self.pool.submit(self.nodes.load.run, self.nodes, "refuge", options,
                                             STAY_S))
        return phase

    def wait_phase(self, word, phases, limit_s=STAY_S):
        def is_there():
            for holder in self.holders:
                if holder.done():
                    raise Failed(f"a generator ended too early: {holder.result()}")
            return all(p.exists() and word in p.read_text() for p in phases)
        wait_until(f"{word} of {len(phases)} generators", is_there, limit_s=limit_s)

    def settle(self):
        wait_quiet(2 * self.seconds, 0.15)
        if self.has_memory:
            settled_kb(self.nodes)
        return self.nodes.pss_each()

    def sign_in(self):
        """Both parts, and what each left behind in memory."""
        figures, home = self.figures, self.home
        before = self.settle()
        phases = [self.hold(0, self.home_count, [home.address] * 2, 1)]
        self.wait_phase("ready", phases)
        say(f"{self.home_count} clients at {home.name}")
        between = self.settle()
        others = [n for n in between if n != home.name]
        figures["home_kb"] = (between[home.name] - before[home.name]) / self.home_count
        figures["elsewhere_kb"] = sum(between[n] - before[n] for n in others) / len(
            others) / self.home_count
        addresses = [n.address for n in self.nodes.living() if n not in (home, self.victim)]
        addresses.append(self.victim.address)
        cpu, begun = self.nodes.cpu_us(), time.monotonic()
        processes = -(-self.rest_count // PROCESS_MAX)
        share, first = whole(self.rest_count // processes), self.home_count
        last = self.home_count + self.rest_count
        while first < last:
            count = min(share, last - first)
            phases.append(self.hold(first, count, addresses, RATE // processes))
            first += count
        self.wait_phase("ready", phases)
        took = time.monotonic() - begun
        say(f"{self.rest_count} more clients within {took:.0f} s")
        figures.update(signin_rate=self.rest_count / took,
                       signin_cpu_us=(self.nodes.cpu_us() - cpu) / self.rest_count)
        after = self.settle()
        figures.update(total_kb=sum(after.values()), fresh_kb=sum(before.values()),
                       each_kb=after)
        if self.has_memory:
            cpu = self.nodes.cpu_us()
            time.sleep(self.seconds)
            figures["idle_cpu_share"] = (self.nodes.cpu_us() - cpu) / self.seconds / 1e6
        return phases

    def work(self, paths=tuple(WORK)):
        """What the few who are active cost, with all others there."""
        first = self.figures["clients"]
        common = {"first": first, "users": ACTIVE, "sm": "on", "seconds": self.seconds}
        results = {}
        for path in paths:
            scenario, options = WORK[path]
            wait_quiet(3, 0.15)
            results[path] = self.nodes.load.run(self.nodes, scenario, {**common, **options})
            say(f"{path}: {line(results[path])}")
        return results

    def start_bystanders(self):
        """Users on the surviving nodes, in a generator that has no clients to reconnect, whose
        TLS handshakes would delay their messages. Returns the future of its result."""
        survivors = [n.address for n in self.nodes.living() if n is not self.victim]
        phase = self.hold(self.figures["clients"], ACTIVE, survivors, BYSTANDER_RATE)
        self.wait_phase("ready", [phase])
        wait_quiet(3, 0.15)
        return self.holders.pop()

    def kill(self, phases):
        """SIGKILL to one node while people write; returns what each generator saw."""
        say(f"{self.victim.name} is to be killed")
        self.go.touch()
        self.wait_phase("begin", phases, 60)
        time.sleep(KILL_AFTER_S)
        self.figures["has_led"] = self.nodes.leader() is self.victim
        self.victim.kill()
        cpu = self.nodes.cpu_us()
        wait_until("the clients are back", lambda: all(
            holder.done() or "back" in phase.read_text()
            for holder, phase in zip(self.holders[1:], phases[1:])), limit_s=STAY_S)
        self.figures["storm_cpu_s"] = (self.nodes.cpu_us() - cpu) / 1e6
        time.sleep(CALM_S)
        self.go.unlink()
        return [holder.result() for holder in self.holders]

    def run(self, is_presence_only=False):
        """Returns (figures, {what: result of those who worked}); the nodes are dead afterwards."""
        try:
            phases = self.sign_in()
            if is_presence_only:
                return self.figures, self.work(["presence"])
            worked = self.work()
            bystanders = self.start_bystanders()
            steal = Steal()
            self.figures.update(summary(self.kill(phases)[1:]), steal_percent=steal.percent())
            seen = bystanders.result()
            self.figures.update(bystander_p50_ms=seen["calm_p50_ms"],
                                bystander_p99_ms=seen["calm_p99_ms"])
            self.figures["faults"] += seen["lost"] + seen["doubled"]
            return self.figures, worked
        finally:
            self.close()

    def close(self):
        self.nodes.load.stop()
        self.nodes.kill()
        self.pool.shutdown()


def summary(seen):
    """One result of those of all generators: sums of counts, the worst of times."""
    total = {key: sum(one.get(key, 0) for one in seen)
             for key in ("resumed", "anew", "away", "tries", "failed", "lost", "doubled",
                         "reordered", "messages", "storm_messages", "tls_resumed", "fast_logins")}
    for key in ("p50_ms", "p99_ms", "max_ms", "storm_p50_ms", "storm_p99_ms", "storm_max_ms",
                "calm_p50_ms", "calm_p99_ms"):
        total[key] = max(one.get(key, 0) for one in seen)
    total["killed_clients"] = total["resumed"] + total["anew"] + total["away"]
    total["faults"] = total["lost"] + total["doubled"]
    return total
