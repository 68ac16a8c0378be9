# SPDX-License-Identifier: Apache-2.0
"""Hangs a node's disk (failing_sync.c), and sets its data directory back."""
import shutil
import signal
import tempfile
from pathlib import Path

WAL_BLOCK, WAL_HEADER, WAL_FIRST = 32768, 7, 2  # bytes; bytes; a record type


def prepare_hang(node):
    """Call before the node starts, and after give_clock()."""
    preloaded = [node.environment.get("LD_PRELOAD", ""), str(node.build / "libfailing_sync.so")]
    node.environment.update(LD_PRELOAD=" ".join(preloaded).strip(),
                            PRESENCED_SYNCS_HANG=str(node.folder / "hang"))
    return node


def hang(node, part=""):
    """Syncs of the files whose path contains `part` wait until end_hang()."""
    (node.folder / "hang.new").write_text(part)
    (node.folder / "hang.new").rename(node.folder / "hang")


def end_hang(node):
    (node.folder / "hang").unlink(missing_ok=True)


def copy_data(node):
    """A copy of data_dir, like a snapshot of the disk. A running node pauses meanwhile."""
    copy = Path(tempfile.mkdtemp(dir=node.folder)) / "data"
    is_running = node.process.poll() is None
    if is_running:
        node.process.send_signal(signal.SIGSTOP)
    try:
        shutil.copytree(node.folder / "data", copy)
    finally:
        if is_running:
            node.process.send_signal(signal.SIGCONT)
    return copy


def set_back(node, copy):
    """Kills the node if it runs, and replaces its data by the copy. The caller starts it."""
    if node.process and node.process.poll() is None:
        node.kill()
    (node.folder / "data").mkdir(exist_ok=True)
    node.forget_all()
    shutil.copytree(copy, node.folder / "data", dirs_exist_ok=True)


def writes_in(log):
    """The offsets at which writes begin in a RocksDB write-ahead log (wal_check.h)."""
    data, at, offsets = log.read_bytes(), 0, []
    while at + WAL_HEADER <= len(data) and data[at + 6]:
        if data[at + 6] <= WAL_FIRST:
            offsets.append(at)
        at += WAL_HEADER + int.from_bytes(data[at + 4 : at + 6], "little")
        if -at % WAL_BLOCK < WAL_HEADER:
            at += -at % WAL_BLOCK
    return offsets


def flip(path, offset):
    data = bytearray(path.read_bytes())
    data[offset] ^= 0x40
    path.write_bytes(data)


def damage_write(log, place):
    """Damages the start of a write, at a place from 0 to 1 among them. It spares the last, which
    may be most of the file, because damage there counts as a torn write. After damage to a later
    fragment of a write, RocksDB sometimes refuses the whole file."""
    writes = writes_in(log)[:-1]
    flip(log, writes[int((len(writes) - 1) * place)])


def damage_log(node):
    """Flips a bit among the synced entries of a node that does not run."""
    log = max((node.folder / "data/raftdb").glob("*.log"), key=lambda path: int(path.stem))
    if len(writes_in(log)) > 3:
        damage_write(log, 0.5)
    else:  # an idle node writes its entries to a table
        table = max(log.parent.glob("*.sst"), key=lambda path: path.stat().st_size)
        flip(table, table.stat().st_size // 2)
