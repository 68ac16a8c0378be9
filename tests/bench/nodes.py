# SPDX-License-Identifier: Apache-2.0
"""A cluster under test, for the generator what under_test.py's servers are.

Accounts and rosters are made while the first node is alone: the others get them with the state
when they join, which is a file copied and not a million commands. With a folder for it the state
is kept there, and the next run begins with it.
"""
import shutil
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from accounts import keys_file, names, portable
from machine import pss_kb
from release.released import PREVIOUS
from server import Cluster
from xmpp import say

GROUP = 21  # everyone has 20 contacts
CHUNK, IMPORTS = 25 * GROUP, 16  # accounts of one import; imports at once
SETTINGS = {"xmpp.rate": "1GiB", "xmpp.burst": "1GiB", "auth.iterations": "4096",
            "auth.trusted_networks": "127.0.0.0/8"}  # all clients come from one address
EXTRA = "log:\n  level: warn\nlimits:\n  connections_per_address_max: 0\n"


def kept_folder(home, users, has_baseline=False):
    """Where the data with so many accounts is kept. This tree can start from the last release's
    data, but that release cannot read this tree's."""
    released = Path(home) / f"{users}-{PREVIOUS}"
    return released if has_baseline or released.exists() else Path(home) / str(users)


def import_with_rosters(node, count, group):
    """Several imports run at once, so that they share the node's syncs."""
    def part(begin):
        file = node.folder / f"users-{begin}.xml"
        file.write_text(portable(range(begin, min(begin + CHUNK, count)), group))
        node.ctl("user", "import", file, "--format", "xep0227")
        file.unlink()
    say(f"importing {count} accounts with rosters")
    with ThreadPoolExecutor(IMPORTS) as pool:
        list(pool.map(part, range(0, count, CHUNK)))


class Nodes(Cluster):
    """COUNT nodes on loopback, and so many accounts, with rosters or without. limits: more lines
    of that section of the node file. build: the folder of the programs. kept: the folder of the
    first node's data, which is made if it is missing."""

    kind = "presenced"

    def __init__(self, count, make_load, users, has_rosters=False, kept=None, limits="",
                 build=None, group=GROUP, prepare=None):
        self.build, self.group, self.prepare = build, group, prepare
        super().__init__(0, extra=EXTRA + limits)
        try:
            self.begin(make_load, users, has_rosters, kept)
            while len(self.nodes) < count:
                self.add()
            self.wait_well()
        except BaseException:
            self.close()
            raise

    def fresh(self, name=None, **options):
        node = super().fresh(name, **options)
        node.build = self.build or node.build
        return node

    def begin(self, make_load, users, has_rosters, kept):
        """The first node, with all that there is to know."""
        first = self.fresh()
        self.load = make_load(self)
        if has_rosters:
            (self.load.place.folder / "presenced.keys").write_text(keys_file(users))
        if kept and kept.exists():
            shutil.copytree(kept, first.folder / "data")
            first.is_formed = True
            first.start()
            return
        first.start()
        for name, value in SETTINGS.items():
            first.ctl("setting", "set", name, value)
        if has_rosters:
            import_with_rosters(first, users, self.group)
        else:
            self.import_users(first, users)
        if self.prepare:
            self.prepare(self)
        if kept:
            first.stop()
            shutil.copytree(first.folder / "data", f"{kept}.new", dirs_exist_ok=True)
            Path(f"{kept}.new").rename(kept)
            first.start()

    def kill(self):
        """Ends all nodes at once, which saves draining their clients."""
        for node in self.living():
            node.kill()

    def import_users(self, node, count, step=5000):
        """In pieces, each within presencectl's patience."""
        rows = [f"{name},load-owl-7\n" for name in names(count)]
        for begin in range(0, count, step):
            (node.folder / "users.csv").write_text("".join(rows[begin:begin + step]))
            node.ctl("user", "import", node.folder / "users.csv")

    @property
    def address(self):
        return ",".join(node.address for node in self.living())

    def pids(self):
        return [node.process.pid for node in self.living()]

    def pss_kb(self):
        return sum(self.pss_each().values())

    def pss_each(self):
        return {node.name: pss_kb([node.process.pid]) for node in self.living()}

    def cpu_us(self):
        return sum(node.cpu_seconds() for node in self.living()) * 1e6
