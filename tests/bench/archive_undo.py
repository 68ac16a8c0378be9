# SPDX-License-Identifier: Apache-2.0
"""What the grace period and a partial restore cost, for archive.py."""
import contextlib
import random
import statistics
import time

from archive_site import LIMIT_S, cache_files
from cases import expect, wait_for
from faults.node_time import pass_time
from messages.archive_query import query
from server import Server

DAY_S, HIDDEN_SHARE = 86400, 0.8
FEW_USERS = 22  # the generator needs them for its contact lists


def seconds(node, *arguments):
    begun = time.monotonic()
    node.ctl(*arguments)
    return time.monotonic() - begun


def page_us(site, paging):
    """The mean CPU time and the median latency of a page of 50."""
    wires = [site.log_in(n) for n in random.Random(1).sample(range(site.sizes.users), 100)]
    cache_files(site.nodes[0])
    cpu, times = site.cpu_us(), []
    for wire in wires * 10:
        begun = time.monotonic()
        expect(len(query(wire, paging=f"<max>50</max>{paging}").messages) == 50, "a short page")
        times.append(time.monotonic() - begun)
    cpu = site.cpu_us() - cpu
    for wire in wires:
        wire.leave()
    return cpu / len(times), 1e6 * statistics.median(times)


def archive_size(site, number=0):
    wire = site.log_in(number)
    size = len(wire.archive())
    wire.leave()
    return size


def hide_most(site):
    """Lets time pass until that share of the store is a whole number of days old."""
    node, (first, last), size = site.nodes[0], site.periods[0], archive_size(site)
    days, age_s = divmod(int(time.time() - first - HIDDEN_SHARE * (last - first)), DAY_S)
    pass_time([node], DAY_S - age_s)
    node.insist("setting", "set", "archive.days", days + 1, "--yes")
    expect(0 < archive_size(site) < size / 2, "most messages are still shown")


def costs(site, has_grace):
    """Without a grace period nothing is hidden, but the same is measured."""
    node, figures = site.nodes[0], {}
    (node.folder / "passed").write_bytes(bytes(8))
    node.environment.update(LD_PRELOAD=f"{site.sizes.build}/libpassing_time.so",
                            PASSING_TIME_FILE=f"{node.folder}/passed")
    site.restart_s()
    node.insist("cluster", "confirm-time", "--yes")
    node.ctl("setting", "set", "archive.days", 365, "--yes")
    if not has_grace:
        node.ctl("setting", "set", "deletion.grace_days", 0, "--yes")
        node.ctl("deleted", "erase", "--all", "--yes")  # ends the default period
    site.settle()
    for state in ("", " with most hidden"):
        if state and has_grace:
            hide_most(site)
        for name, paging in (("first", ""), ("last", "<before/>")):
            cpu, latency = page_us(site, paging)
            figures[f"CPU for the {name} page{state}"] = cpu
            figures[f"latency of the {name} page{state}"] = latency
        cpu, count = site.cpu_us(), site.sizes.messages // 40
        site.write(count, users=site.sizes.users // 5)
        figures[f"CPU for a message{state}"] = (site.cpu_us() - cpu) / count
    return figures


def restore_s(site):
    """Of one user who is gone, and of the whole backup."""
    node, folder, size = site.nodes[0], site.sizes.folder, archive_size(site, 9)
    (folder / "passphrase").write_text("correct horse battery staple\n")
    backup = [folder / "undo.backup", "--passphrase-file", folder / "passphrase"]
    seconds(node, "cluster", "backup", *backup)
    node.ctl("user", "remove", "u9", "--yes")
    node.ctl("deleted", "erase", "--all", "--yes")
    site.settle()
    one = seconds(node, "backup", "restore", *backup, "--user", "u9")
    node.ctl("user", "enable", "u9")
    expect(archive_size(site, 9) == size, "the restored archive differs")
    with contextlib.closing(Server(name="spare")) as spare:
        spare.start_blank()
        begun = time.monotonic()
        seconds(spare, "cluster", "restore", *backup, "--isolated")
        wait_for("the restored users",
                 lambda: spare.ctl("user", "show", "u9", may_fail=True).returncode == 0, LIMIT_S)
        return one, time.monotonic() - begun


def undo_ms(site):
    """With ten times the user's messages, and as they are."""
    node, medians = site.nodes[0], []
    node.ctl("setting", "set", "deletion.grace_days", 7)
    for count in (1, 9 * archive_size(site) * FEW_USERS // 2):
        site.write(count, users=FEW_USERS)
        print(f"# the user has {archive_size(site)} messages", flush=True)
        site.settle()
        times = []
        for _ in range(15):
            node.ctl("user", "remove", "u0", "--yes")
            times.append(1000 * seconds(node, "deleted", "restore", "user", "u0"))
        medians.insert(0, statistics.median(times))
    return medians
