#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""SIP presence beside Debian's Kamailio, driven by SIPp as a trunk. The figures go to
build/bench/sip.json.

PRESENCED_BENCH_USERS=N measures the trunk's resynchronization with another number of users.
"""

import contextlib
import functools
import json
import os
import pathlib
import statistics
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
import machine
import postgres
from cases import case, expect, wait_for
from recorded import figures, record
from server import DOMAIN, ROOT, Cluster
from sip.kamailio import Kamailio
from sip.sip_site import add_gateway
from sipp_load import SOURCE, Sipp, publisher, watcher

USERS = int(os.environ.get("PRESENCED_BENCH_USERS", "75000"))
CPU_FACTOR, RATE_FACTOR, SUBSCRIPTION_BYTES, RESYNC_S = 0.5, 3, 1200, 60  # the targets
ROUNDS, PUBLISHERS, MODIFICATIONS, CONCURRENT = 3, 500, 40, 32
WATCHERS, CHANGES, SUBSCRIPTIONS = 1000, 12, min(USERS, 20000)
SETTLE_S = 15  # for transactions to end and allocators to return memory
EACH_USER = f"u[call_number]@{DOMAIN}"
PRESENCE = """
modparam("presence", "publ_cache", {cache})
modparam("presence", "subs_db_mode", {db_mode})
modparam("presence", "max_expires", 7200)
modparam("presence", "subs_htable_size", 14)
modparam("presence", "pres_htable_size", 14)
modparam("presence", "send_fast_notify", 1)
modparam("presence_xml", "force_active", 1)
request_route {{
    if (!mf_process_maxfwd_header("10")) {{ sl_send_reply("483", "Too Many Hops"); exit; }}
    if (!sanity_check("17895", "7") || !t_newtran()) {{ exit; }}
    if (is_method("PUBLISH")) {{ handle_publish(); }} else {{ handle_subscribe(); }}
    t_release();
}}
"""
figures |= {
    "users": USERS,
    "load_before": os.getloadavg()[0],
    "machine": machine.describe(("kamailio", "postgresql-15", "sip-tester")),
}


@contextlib.contextmanager
def presenced(nodes, users):
    """Yields the first node, which admits SIPp as a trunk."""
    with contextlib.closing(Cluster(nodes)) as cluster:
        node = cluster.nodes[0]
        cluster.wait_well()
        listing = node.folder / "users.xml"
        listing.write_text(
            f"<server-data xmlns='urn:xmpp:pie:0'><host jid='{DOMAIN}'>"
            + "".join(f"<user name='u{n}'/>" for n in range(users + 1))
            + "</host></server-data>"
        )
        node.ctl("user", "import", listing, "--format", "xep0227")
        node.ctl("acl", "add", SOURCE)
        add_gateway(node, SOURCE)
        node.ctl("setting", "set", "presence.show_offline_phones", "true")
        node.ctl("setting", "set", "roster.auto_accept", "true")
        cluster.wait_well()
        machine.wait_quiet()
        yield node


class Database(contextlib.ExitStack):
    """PostgreSQL with Kamailio's schema and synchronous commits."""

    def daemon(self, command, **options):
        made = machine.Daemon(command, self.folder / "log", cores=machine.CORES, **options)
        self.callback(made.stop)
        return made

    def start(self):
        self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(dir="/var/tmp")))
        self.folder.chmod(0o755)
        server = postgres.Postgres(self)
        server.create(self.folder / "data")
        server.start(self.folder / "data", is_synchronous=True)
        for name in ("standard", "presence"):
            server.sql(pathlib.Path(f"/usr/share/kamailio/postgres/{name}-create.sql").read_text())
        return f"postgres://{postgres.USER}@{server.address}/postgres"


@contextlib.contextmanager
def kamailio(url=None):
    """In memory mode, or writing through to a database."""
    script = PRESENCE.format(cache=0 if url else 2, db_mode=1 if url else 0)
    settings = "".join(
        f'modparam("{name}", "db_url", "{url or ""}")\n' for name in ("presence", "presence_xml")
    )
    modules = ("db_postgres",) * bool(url) + ("presence", "presence_xml", "presence_dialoginfo")
    with contextlib.closing(Kamailio(settings + script, modules, memory_mb=2048)) as server:
        yield server


def cpu_us(server):
    """Of all its processes and threads, from the scheduler."""
    return (
        sum(
            int((task / "schedstat").read_text().split()[0])
            for pid in machine.descendants([server.process.pid])
            for task in pathlib.Path(f"/proc/{pid}/task").iterdir()
        )
        / 1000
    )


def publish_round(server, event="presence"):
    """Returns CPU per PUBLISH and the rate."""
    count, begun = PUBLISHERS * (MODIFICATIONS + 2), cpu_us(server)
    steps = publisher(EACH_USER, MODIFICATIONS, True, event=event)
    seconds = Sipp(server.address, steps, PUBLISHERS, CONCURRENT).wait()
    return (cpu_us(server) - begun) / count, count / seconds


def alternate(measure, **servers):
    """The median of each server's rounds."""
    rounds = [{name: measure(server) for name, server in servers.items()} for _ in range(ROUNDS)]
    return {name: round(statistics.median(r[name] for r in rounds), 1) for name in servers}


@case
def cpu_per_publish():
    with presenced(1, PUBLISHERS) as node, kamailio() as peer:
        cost = alternate(lambda server: publish_round(server)[0], presenced=node, kamailio=peer)
    record(publish_cpu_us=cost)
    expect(cost["presenced"] <= CPU_FACTOR * cost["kamailio"], "CPU per PUBLISH:", cost)


@case
def cpu_per_dialog_publish():
    with presenced(1, PUBLISHERS) as node, kamailio() as peer:
        cost = alternate(
            lambda server: publish_round(server, "dialog")[0], presenced=node, kamailio=peer
        )
    record(dialog_publish_cpu_us=cost)
    expect(cost["presenced"] <= CPU_FACTOR * cost["kamailio"], "CPU per dialog PUBLISH:", cost)


def notify_round(server, users):
    user = f"u{next(users)}@{DOMAIN}"
    with contextlib.closing(
        Sipp(server.address, watcher(user, EACH_USER, CHANGES), WATCHERS, WATCHERS, port=5071)
    ) as watchers:
        wait_for("subscriptions", lambda: watchers.received("NOTIFY") >= WATCHERS, 60)
        begun = cpu_us(server)
        Sipp(server.address, publisher(user, CHANGES - 1, False, pause_ms=500), 1, 1).wait()
        watchers.wait()
    return (cpu_us(server) - begun) / (WATCHERS * CHANGES)


@case
def cpu_per_notify():
    with presenced(1, WATCHERS + 2 * ROUNDS) as node, kamailio() as peer:
        users = iter(range(WATCHERS + 1, WATCHERS + 1 + 2 * ROUNDS))
        cost = alternate(
            functools.partial(notify_round, users=users), presenced=node, kamailio=peer
        )
    record(notify_cpu_us=cost)
    expect(cost["presenced"] <= CPU_FACTOR * cost["kamailio"], "CPU per NOTIFY:", cost)


@case
def replicated_publish_rate():
    with (
        presenced(3, PUBLISHERS) as node,
        Database() as database,
        kamailio(database.start()) as peer,
    ):
        rate = alternate(lambda server: publish_round(server)[1], presenced=node, kamailio=peer)
        record(publishes_per_s=rate, fdatasync_ms=round(machine.sync_ms(database.folder), 2))
    expect(rate["presenced"] >= RATE_FACTOR * rate["kamailio"], "PUBLISH per second:", rate)


def subscription_bytes(server):
    """Over TCP, where no completed transaction is kept. Fetches first fill the caches."""
    sizes = []
    for expires in (0, 3600):
        steps = watcher(EACH_USER, EACH_USER, 0, expires)
        Sipp(server.address, steps, SUBSCRIPTIONS, CONCURRENT, transport="t1").wait()
        time.sleep(SETTLE_S)
        sizes.append(machine.pss_kb([server.process.pid]) * 1024)
    return round((sizes[1] - sizes[0]) / SUBSCRIPTIONS)


@case
def memory_per_subscription():
    with presenced(1, SUBSCRIPTIONS) as node:
        size = subscription_bytes(node)
    record(subscription_bytes=size)
    expect(size <= SUBSCRIPTION_BYTES, "bytes per subscription:", size)


@case
def trunk_republishes_all_users():
    with presenced(3, USERS) as node:
        seconds = Sipp(node.address, publisher(EACH_USER, 0, False), USERS, CONCURRENT).wait()
    record(resync_s=round(seconds, 1))
    expect(seconds <= RESYNC_S, "the trunk needed", seconds, "s")


def finish():
    (ROOT / "build/bench").mkdir(parents=True, exist_ok=True)
    (ROOT / "build/bench/sip.json").write_text(json.dumps(figures, indent=2) + "\n")


if __name__ == "__main__":
    sys.exit(cases.main(finish))
