#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A damaged upload is never served and is replaced from another node. Every upload gets a
checksum and a second copy."""
import contextlib
import functools
import json
import os
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from clusterwork import REFUSED, says
from faults.damage import flip_bit
from messages.uploads import expect_downloads, slot, stored, transfer, upload
from server import Cluster, Server
from wire import signed_in

LIMIT_S = 90
LABEL_SIZE = 256
ROOMY_MIB, FULL_MIB = 8192, 1800  # uploads leave twice the reserve of 1 GiB
shared = []


def cluster():
    if not shared:
        shared.append(Cluster(3))
        shared[0].nodes[0].add_users("alice")
    shared[0].wait_well(LIMIT_S)
    return shared[0]


def put(node, size):
    data = os.urandom(size)
    wire = signed_in(node, "alice")
    url = upload(node, wire, data)
    wire.leave()
    return url, data


def holders(nodes, url):
    return [node for node in nodes if stored(node, url).exists()]


def is_intact(node, url, data):
    """With a checksum, and with no damaged copy left."""
    with contextlib.suppress(FileNotFoundError):
        content = stored(node, url).read_bytes()
        return (content[LABEL_SIZE:] == data and content[244:248] == b"CRC1"
                and not stored(node, url, "damaged").exists())
    return False


def resize_disk(node, mib):
    subprocess.run(["mount", "-o", f"remount,size={mib}m", node.folder / "data"], check=True)


def check(node):
    return node.ctl("check", "disk", may_fail=True)


@case
def downloads_succeed_from_the_other_copy():
    node = cluster().nodes[0]
    rows = {"label": (1000, 0.016, 0), "small file": (1000, 0.9, 0),
            "middle of a response": (2_000_000, 0.7, 0), "range": (2_000_000, 0.7, 1_399_000)}
    for name, (size, place, start) in rows.items():
        url, data = put(node, size)
        flip_bit(stored(node, url), place)
        fields = {"range": f"bytes={start}-{start + 1999}"} if start else {}
        wanted = (206, data[start:start + 2000]) if start else (200, data)
        expect(transfer(node, "GET", url, **fields) == wanted, name)
        expect(is_intact(node, url, data), name, "is not repaired")
        expect(f"{stored(node, url).name[:12]}*" in node.log.read_text(), name, "is not logged")


@case
def damage_is_not_copied():
    nodes = cluster().nodes
    url, data = put(nodes[0], 1_000_000)
    (other,) = holders(nodes[1:], url)
    (third,) = set(nodes[1:]) - {other}
    for damaged in (nodes[0], other):  # one of them is asked first
        flip_bit(stored(damaged, url), 0.9)
        stored(third, url).unlink(missing_ok=True)
        expect_downloads(third, {url: data})
        expect_downloads(damaged, {url: data})


@case
def the_scrub_finds_damage():
    node = cluster().nodes[0]
    url, data = put(node, 3_000_000)
    flip_bit(stored(node, url), 0.9)
    node.ctl("diag", "scrub", node.name)
    wait_for("the repair", lambda: is_intact(node, url, data), LIMIT_S)


@case
def a_backup_takes_the_intact_copy():
    nodes = cluster().nodes
    url, data = put(nodes[0], 1_000_000)
    flip_bit(stored(nodes[0], url), 0.9)
    target, secret = nodes[0].folder / "backups", nodes[0].folder / "passphrase"
    target.mkdir()
    secret.write_text("correct horse\n")
    nodes[0].ctl("backupschedule", "add", "nightly", "--target", target, "--passphrase-file",
                 secret, "--enabled", "false")
    expect(json.loads(nodes[0].ctl("backup", "run", "-o", "json").stdout)["backup"])
    nodes[0].insist("backupschedule", "remove", "nightly", "--yes")
    with contextlib.closing(Server(name="fresh")) as fresh:
        fresh.start_blank()
        fresh.ctl("cluster", "restore", target, "--passphrase-file", secret)
        expect(is_intact(fresh, url, data), "the backup has the damage, or no checksum")


@case
def a_file_without_an_intact_copy_fails_the_check():
    nodes = cluster().nodes
    url, data = put(nodes[0], 1000)
    both = holders(nodes, url)
    original = stored(nodes[0], url).read_bytes()
    for node in both:
        flip_bit(stored(node, url), 0.9)
    for node in nodes:
        expect(transfer(node, "GET", url)[0] in (500, 503), node.name)
    expect(all(stored(node, url, "damaged").exists() for node in both), "a copy was deleted")
    done = check(nodes[0])
    expect(done.returncode != 0 and stored(nodes[0], url).name[:12] in done.stdout, done.stdout)
    stored(nodes[0], url, "damaged").write_bytes(original)
    wait_for("the repair", lambda: all(is_intact(n, url, data) for n in both), LIMIT_S)
    expect("damaged uploads" not in check(nodes[0]).stdout, "the check still fails")


@case
def the_second_copy_follows_a_restart_while_a_third_node_is_down():
    first, second, third = cluster().nodes
    wire = signed_in(first, "alice")
    data = os.urandom(600_000)
    put_url, url = slot(wire, data)
    wire.leave()
    second.kill()
    third.kill()
    expect(transfer(first, "PUT", put_url, data)[0] == 201)
    expect("without a second copy: 1" in check(first).stdout, "no warning")
    first.kill()
    first.spawn()
    second.start()
    wait_for("the second copy", lambda: is_intact(second, url, data), LIMIT_S)
    wait_for("the end of the warning", lambda: not stored(first, url, "single").exists(), LIMIT_S)
    third.start()


@case
def full_nodes_delay_the_second_copy():
    with contextlib.closing(Cluster(3, disk_mib=ROOMY_MIB)) as made:
        first, second, third = made.nodes
        first.add_users("alice")
        made.wait_well(LIMIT_S)
        resize_disk(second, FULL_MIB)
        resize_disk(third, FULL_MIB)
        url, data = put(first, 600_000)
        expect(holders(made.nodes, url) == [first], "a full node took the file")
        resize_disk(second, ROOMY_MIB)
        wait_for("the second copy", lambda: is_intact(second, url, data), LIMIT_S)

        resize_disk(second, FULL_MIB)
        resize_disk(third, ROOMY_MIB)
        flip_bit(stored(second, url))
        second.ctl("diag", "scrub", second.name)
        wait_for("a copy for the damaged one", lambda: is_intact(third, url, data), LIMIT_S)
        expect(stored(second, url, "damaged").exists(), "the damaged copy was deleted")


@case
def a_file_whose_holders_are_down_is_unavailable():
    with contextlib.closing(Cluster(3)) as made:
        made.nodes[0].add_users("alice")
        made.wait_well(LIMIT_S)
        url, data = put(made.nodes[0], 1000)
        stopped = holders(made.nodes, url)
        (third,) = set(made.nodes) - set(stopped)
        unknown = url.replace(stored(third, url).name, "0" * 32)
        expect(transfer(third, "GET", unknown)[0] == 404)
        for node in stopped:
            node.kill()
        wait_for("the lost links", lambda: all(
            one["health"] == "DOWN" for one in made.status()["nodes"] if one["name"] != third.name))
        expect(transfer(third, "GET", url)[0] == 503, transfer(third, "GET", url))
        stopped[0].start()
        wait_for("the file", lambda: transfer(third, "GET", url) == (200, data), LIMIT_S)


@case
def a_node_is_removed_only_after_its_files_are_copied():
    with contextlib.closing(Cluster(4, disk_mib=ROOMY_MIB)) as made:
        first, second, third, fourth = made.nodes
        first.add_users("alice")
        made.wait_well(LIMIT_S)
        url, data = put(fourth, 600_000)
        for node in (first, second, third):
            resize_disk(node, FULL_MIB)
            stored(node, url).unlink(missing_ok=True)
        for asked in (first, fourth):
            refused = asked.ctl("node", "remove", fourth.name, "--yes", may_fail=True)
            says(refused, REFUSED, "the only copy of 1 uploaded files", "--force")
        resize_disk(second, ROOMY_MIB)
        first.ctl("node", "remove", fourth.name, "--yes")
        expect(is_intact(second, url, data), "the file was not copied")

        says(first.ctl("node", "remove", second.name, "--yes", may_fail=True), REFUSED, "only copy")
        first.insist("node", "remove", second.name, "--yes", "--force")
        for node in (fourth, second):
            node.process.expect_end(3, LIMIT_S)


@case
def a_damaged_copy_lets_no_node_go():
    with contextlib.closing(Cluster(3, disk_mib=ROOMY_MIB)) as made:
        first, second, third = made.nodes
        first.add_users("alice")
        made.wait_well(LIMIT_S)
        resize_disk(first, FULL_MIB)
        url, data = put(third, 600_000)
        wait_for("the second copy", lambda: is_intact(second, url, data), LIMIT_S)
        resize_disk(second, FULL_MIB)
        flip_bit(stored(second, url))
        second.ctl("diag", "scrub", second.name)
        wait_for("the scrub", stored(second, url, "damaged").exists, LIMIT_S)
        for asked in (first, second):
            refused = asked.ctl("node", "remove", third.name, "--yes", may_fail=True)
            says(refused, REFUSED, "the only copy of 1 uploaded files")
        resize_disk(second, ROOMY_MIB)
        first.ctl("node", "remove", third.name, "--yes")
        expect(is_intact(second, url, data), "the file was not copied")
        third.process.expect_end(3, LIMIT_S)


def drop_checksum(node, url):
    """Release 0.3.0 left the end of the label zero, and had no checksums of blocks."""
    path = stored(node, url)
    with path.open("r+b") as file:
        file.seek(244)
        file.write(bytes(LABEL_SIZE - 244))
    path.with_suffix(".sums").unlink(missing_ok=True)


@case
def files_without_a_checksum_get_one():
    with contextlib.closing(Cluster(2)) as made:
        n1, n2 = made.nodes
        n1.add_users("alice")
        made.wait_well(LIMIT_S)
        (url, data), (disputed, right) = put(n1, 600_000), put(n1, 1000)
        for node in made.nodes:
            node.stop()
            drop_checksum(node, url)
            drop_checksum(node, disputed)
        flip_bit(stored(n2, disputed), 0.9)
        for node in made.nodes:
            node.spawn()
        for node in made.nodes:
            wait_for("a checksum", functools.partial(is_intact, node, url, data), LIMIT_S)
            wait_for("the dispute", stored(node, disputed, "disputed").exists, LIMIT_S)
        made.wait_well(LIMIT_S)
        done = check(n1)
        expect(done.returncode != 0 and "copies differ" in done.stdout, done.stdout)
        expect(not is_intact(n1, disputed, right), "one of two different copies got a checksum")
        stored(n2, disputed, "damaged").parent.mkdir(exist_ok=True)
        stored(n2, disputed).rename(stored(n2, disputed, "damaged"))
        wait_for("the decision", lambda: all(is_intact(n, disputed, right) for n in made.nodes),
                 LIMIT_S)


if __name__ == "__main__":
    sys.exit(cases.main())
