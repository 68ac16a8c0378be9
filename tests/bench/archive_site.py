# SPDX-License-Identifier: Apache-2.0
"""A cluster with a large archive, for archive.py."""
import contextlib
import json
import os
import random
import shutil
import statistics
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime
from types import SimpleNamespace

import bystanders
import machine
from accounts import PASSWORD
from cases import expect, wait_for
from load_run import Load
from nodes import Nodes
from wire import CLIENT, MAM, Wire

LIMIT_S = 7200
IDLE_SHARE = 0.05  # of a core
RSM = "http://jabber.org/protocol/rsm"


class Site(Nodes):
    """Begins with one node. options: those of archive.py. saved: a folder of save()."""

    def __init__(self, options, build, saved=None, limits=""):
        self.sizes = options
        self.messages, self.periods, self.costs = (
            json.loads((saved / "figures.json").read_text()) if saved else (0, [], None))

        def make_load(nodes):
            place = SimpleNamespace(folder=options.folder, build=options.build, users=0,
                                    ca=nodes.nodes[0].pki / "ca.pem")
            return Load(place, machine.CORES)
        super().__init__(1, make_load, options.users, kept=saved and saved / "data",
                         limits=limits, build=build)
        if not saved:
            self.nodes[0].add_users(*bystanders.USERS)
            self.write(1)
            self.restart_s()

    def save(self, folder):
        expect(self.nodes[0].stop() == 0, self.nodes[0].tail())
        shutil.copytree(self.nodes[0].folder / "data", folder / "data", dirs_exist_ok=True)
        (folder / "figures.json").write_text(json.dumps([self.messages, self.periods, self.costs]))

    def write(self, count, nodes=None, **options):
        """Returns the generator's figures once the messages have arrived."""
        nodes = nodes or self.living()
        figures = self.load.run(self, "office", {
            "users": self.sizes.users, "messages": count, "window": 500, "sm": "on",
            "text": self.sizes.folder / "text", "address": ",".join(n.address for n in nodes),
            **options}, LIMIT_S)
        expect(figures["code"] == 0, "clients failed:", figures)
        self.messages += int(figures["messages"])
        return figures

    def fill(self, count, **options):
        """Returns what a message cost, with its compactions."""
        node = self.nodes[0]
        size, cpu = store_size(node), self.cpu_us()
        figures = self.write(count, **options)
        ended = time.time()
        self.periods.append((ended - figures["elapsed_s"], ended))
        self.settle()
        cpu = self.cpu_us() - cpu
        self.restart_s()
        self.settle()
        print(f"# {count} messages at {figures['rate']:.0f} a second; {self.messages} in "
              f"{len(table_files(node))} files, {store_size(node) / 1e6:.0f} MB", flush=True)
        self.costs = {"bytes": (store_size(node) - size) / count, "cpu_us": cpu / count,
                      "rate": figures["rate"]}
        return self.costs

    @contextlib.contextmanager
    def writing(self, rate, nodes):
        """Users write at this rate during the block. None of their messages may be lost."""
        go, phase = (self.sizes.folder / name for name in ("go", "phase"))
        go.touch()
        phase.unlink(missing_ok=True)
        with ThreadPoolExecutor(1) as pool:
            run = pool.submit(self.write, 10**8, nodes, rate=rate, window=0, go_file=go,
                              phase_file=phase)
            try:
                wait_for("logins", lambda: run.done() or (phase.exists() and phase.read_text()),
                         LIMIT_S)
                yield
            finally:
                go.unlink()
        run.result()

    def settle(self):
        """Waits for flushes and compactions. The store looks for work every 5 s."""
        def is_idle():
            before = self.cpu_us()
            time.sleep(6)
            return self.cpu_us() - before < 6e6 * IDLE_SHARE * len(self.living())
        wait_for("idle nodes", is_idle, LIMIT_S)

    def restart_s(self):
        node = self.nodes[0]
        expect(node.stop() == 0, node.tail())
        begun = time.monotonic()
        node.start()
        return time.monotonic() - begun

    def log_in(self, number, node=None):
        wire = Wire(node or self.nodes[0], is_direct=True, limit_s=60)
        wire.login(f"u{number}", PASSWORD)
        wire.bind()
        return wire

    def sample(self, node):
        """The archives of some users."""
        archives = []
        for number in range(0, self.sizes.users, self.sizes.users // 10):
            wire = self.log_in(number, node)
            archives.append([(key, m.findtext(CLIENT + "body")) for key, m in wire.archive()])
            wire.leave()
        return archives

    def pages(self, is_cached=True):
        """The median time and the mean CPU time, in ms, of a page of 50 from a random time on.
        The store's files are either all in the page cache, or leave it before each page."""
        chance, times = random.Random(1), []
        wires = [self.log_in(number) for number in chance.sample(range(self.sizes.users), 100)]
        if is_cached:
            cache_files(self.nodes[0])
        cpu = self.cpu_us()
        for wire in wires * 10:
            if not is_cached:
                evict_files(self.nodes[0])
            first, last = chance.choice(self.periods)
            start = datetime.fromtimestamp(chance.uniform(first, first + 0.8 * (last - first)), UTC)
            begun = time.monotonic()
            expect(page_size(wire, start) > 0, "an empty page")
            times.append(time.monotonic() - begun)
        cpu = self.cpu_us() - cpu
        for wire in wires:
            wire.leave()
        return 1000 * statistics.median(times), cpu / 1000 / len(times)


def page_size(wire, start):
    wire.send("<iq type='set' id='page'><query xmlns='urn:xmpp:mam:2'><x xmlns='jabber:x:data' "
              "type='submit'><field var='FORM_TYPE'><value>urn:xmpp:mam:2</value></field>"
              f"<field var='start'><value>{start:%Y-%m-%dT%H:%M:%S.%fZ}</value></field></x>"
              f"<set xmlns='{RSM}'><max>50</max></set></query></iq>")
    count = 0
    while (element := wire.next()).get("id") != "page":
        count += element.find(MAM + "result") is not None
    expect(element.get("type") == "result", "the archive query was refused")
    return count


def table_files(node):
    return list((node.folder / "data").glob("statedb*/*.sst"))


def cache_files(node):
    for path in table_files(node):
        with path.open("rb") as file:
            while file.read(1 << 20):
                pass


def evict_files(node):
    for path in table_files(node):
        with path.open("rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def store_size(node):
    """Bytes of the state's table files. A restart first moves its write-ahead log into them."""
    return machine.table_bytes(node)
