# SPDX-License-Identifier: Apache-2.0
"""The machine of a measurement: which core does what, processes of ours, what it is made of.

Servers run on the first core we may use, the load and this program on the second. Only
processes that were started here are ever stopped.
"""
import contextlib
import os
import resource
import signal
import socket
import subprocess
import time
from pathlib import Path

CORES = sorted(os.sched_getaffinity(0))
SERVER_CORE, LOAD_CORE = CORES[0], CORES[min(1, len(CORES) - 1)]
FILES_WANTED = 65536
STOP_LIMIT_S = 30
SYNC_COUNT, SYNC_BYTES = 200, 4096
PACKAGES = ("ejabberd", "erlang-base", "prosody", "lua5.4", "postgresql-15", "lua-dbi-sqlite3",
            "libsqlite3-0", "libssl3", "librocksdb-dev", "libuv1")


class Failed(Exception):
    """Something of a measurement went wrong; the message is for the report."""


def take_load_core():
    """This program and what it starts without a core of its own stay beside the load."""
    os.sched_setaffinity(0, {LOAD_CORE})
    take_files()


def take_files():
    """As many open files as the system lets us and what we start have."""
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    wanted = FILES_WANTED if hard == resource.RLIM_INFINITY else min(FILES_WANTED, hard)
    resource.setrlimit(resource.RLIMIT_NOFILE, (wanted, hard))


def come_first():
    """This program and what it starts get the cores before all others, for a machine that is not
    idle. Linux shares them by session first (sched(7), autogroup), so nice(1) would not do."""
    try:
        os.setsid()
    except PermissionError:
        pass  # it leads one already
    Path("/proc/self/autogroup").write_text("-20")


def pinned(command, cores):
    """The command line on these cores; it does not outlive this program, whatever ends that."""
    return ["setpriv", "--pdeathsig", "KILL", "taskset", "-c", ",".join(map(str, cores)),
            *map(str, command)]


class Daemon:
    """A process of ours on given cores, all output in a log. With a session of its own it may leave
    others behind; they are ended with it."""

    def __init__(self, command, log, cores=(SERVER_CORE,), env=None, user=None, folder=None,
                 has_session=True):
        self.log, self.has_session = Path(log), has_session
        who = {"user": user, "group": user, "extra_groups": []} if user else {}
        with open(self.log, "ab") as out:
            self.process = subprocess.Popen(
                pinned(command, cores), stdin=subprocess.DEVNULL, stdout=out, stderr=out,
                env={**os.environ, **(env or {})}, cwd=folder, start_new_session=has_session, **who)
        self.pid = self.process.pid

    def is_alive(self):
        return self.process.poll() is None

    def stop(self, how=signal.SIGTERM):
        """Asks, waits, insists; then what it left in its own session."""
        if self.is_alive():
            self.process.send_signal(how)
            try:
                self.process.wait(STOP_LIMIT_S)
            except subprocess.TimeoutExpired:
                pass
        try:
            if self.has_session:
                os.killpg(self.pid, signal.SIGKILL)
            else:
                self.process.kill()
        except ProcessLookupError:
            pass
        self.process.wait()

    def tail(self, lines=12):
        text = self.log.read_text(errors="replace") if self.log.exists() else ""
        return "\n".join(text.splitlines()[-lines:])


def wait_until(what, condition, daemon=None, limit_s=60):
    deadline = time.monotonic() + limit_s
    while not condition():
        if daemon and not daemon.is_alive():
            raise Failed(f"{what}: ended with {daemon.process.returncode}: {daemon.tail()}")
        if time.monotonic() > deadline:
            raise Failed(f"{what}: not within {limit_s} s: {daemon.tail() if daemon else ''}")
        time.sleep(0.05)


def answers(address, port):
    try:
        socket.create_connection((address, port), 2).close()
        return True
    except OSError:
        return False


def free_address(ports, third):
    """An address 127.x.THIRD.x on which nobody holds one of the ports."""
    for number in range(20, 250):
        address = f"127.{number}.{third}.1"
        try:
            for port in ports:
                with socket.socket() as probe:
                    probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                    probe.bind((address, port))
            return address
        except OSError:
            continue
    raise Failed("no free loopback address")


def descendants(pids):
    """These processes and all that stem from them."""
    parents = {}
    for entry in os.listdir("/proc"):
        if entry.isdigit():
            try:
                fields = Path(f"/proc/{entry}/stat").read_text().rpartition(")")[2].split()
            except OSError:
                continue
            parents.setdefault(int(fields[1]), []).append(int(entry))
    found, queue = [], list(pids)
    while queue:
        pid = queue.pop()
        found.append(pid)
        queue += parents.get(pid, [])
    return found


def table_bytes(node):
    """The size of the state's table files. A compaction can delete one while they are counted."""
    total = 0
    for path in (node.folder / "data/statedb").glob("*.sst"):
        with contextlib.suppress(FileNotFoundError):
            total += path.stat().st_size
    return total


def pss_kb(pids):
    total = 0
    for pid in descendants(pids):
        try:
            for line in Path(f"/proc/{pid}/smaps_rollup").read_text().splitlines():
                if line.startswith("Pss:"):
                    total += int(line.split()[1])
        except OSError:
            continue
    return total


def busy_share(seconds):
    """What share of the two cores was busy, 0 to 1."""
    def ticks():
        busy = total = 0
        for line in Path("/proc/stat").read_text().splitlines():
            name, *fields = line.split()
            if name in (f"cpu{SERVER_CORE}", f"cpu{LOAD_CORE}"):
                numbers = list(map(int, fields[:8]))
                total += sum(numbers)
                busy += sum(numbers) - numbers[3] - numbers[4]
        return busy, total
    one = ticks()
    time.sleep(seconds)
    two = ticks()
    return (two[0] - one[0]) / max(1, two[1] - one[1])


class Steal:
    """The share of the cores' time that a virtual machine's host has taken since this was made."""

    def __init__(self):
        self.begun = self.ticks()

    @staticmethod
    def ticks():
        with open("/proc/stat") as file:
            return list(map(int, file.readline().split()[1:9]))

    def percent(self):
        passed = [now - then for now, then in zip(self.ticks(), self.begun)]
        return 100 * passed[7] / max(1, sum(passed))


def wait_quiet(limit_s=10, share=0.05):
    """A pause until both cores have nearly nothing to do; returns whether they had."""
    deadline = time.monotonic() + limit_s
    while time.monotonic() < deadline:
        if busy_share(0.5) < share:
            return True
    return False


def sync_ms(folder):
    """The median of 200 times 4 KB written and brought to the disk."""
    path, times = Path(folder) / "sync-probe", []
    fd = os.open(path, os.O_RDWR | os.O_CREAT, 0o600)
    try:
        os.posix_fallocate(fd, 0, SYNC_COUNT * SYNC_BYTES)
        os.fsync(fd)
        for number in range(SYNC_COUNT):
            begun = time.perf_counter()
            os.pwrite(fd, b"x" * SYNC_BYTES, number * SYNC_BYTES)
            os.fdatasync(fd)
            times.append(time.perf_counter() - begun)
    finally:
        os.close(fd)
        path.unlink()
    return sorted(times)[SYNC_COUNT // 2] * 1000


def describe(packages=PACKAGES):
    """What a reader needs to compare: processor, kernel, versions."""
    names = [line.partition(":")[2].strip() for line in open("/proc/cpuinfo")
             if line.startswith("model name")]
    memory = next(int(line.split()[1]) for line in open("/proc/meminfo")
                  if line.startswith("MemTotal"))
    versions = {}
    for package in packages:
        done = subprocess.run(["dpkg-query", "-W", "-f", "${Version}", package],
                              capture_output=True, text=True, check=False)
        if done.returncode == 0 and done.stdout:
            versions[package] = done.stdout
    return {"cpu": names[0] if names else "unknown", "cores": len(CORES),
            "kernel": os.uname().release, "memory_mib": memory // 1024,
            "date": time.strftime("%Y-%m-%d %H:%M UTC", time.gmtime()),
            "server_core": SERVER_CORE, "load_core": LOAD_CORE, "versions": versions}
