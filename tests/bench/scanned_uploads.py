#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A node's peak memory while c-icap and ClamAV scan a small upload, and one that is far larger."""

import argparse
import contextlib
import os
import re
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from messages.icap_server import IcapServer
from messages.uploads import upload
from server import ROOT, Server
from wire import signed_in

SIZES_MIB = (2, 24)  # ClamAV reads at most 25 MiB
GROWTH_MAX = 0.1  # of the difference between the sizes


def peak_mib(node, wire, size_mib):
    """Returns the peak of the resident memory during one upload, and its seconds."""
    process = Path(f"/proc/{node.process.pid}")
    data = os.urandom(size_mib << 20)
    (process / "clear_refs").write_text("5")  # resets the peak
    began = time.monotonic()
    upload(node, wire, data)
    peak_kib = re.search(r"VmHWM:\s*(\d+)", (process / "status").read_text())[1]
    return int(peak_kib) / 1024, time.monotonic() - began


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=Path, default=ROOT / "build/release")
    parser.add_argument("--list", action="store_true")
    arguments = parser.parse_args()
    if arguments.list:
        print("scanned_uploads")
        return 0
    os.environ["PRESENCED_BUILD"] = str(arguments.build)
    with IcapServer() as scanner, contextlib.closing(Server()) as node:
        node.start().add_users("alice")
        node.ctl("setting", "set", "upload.scanner", scanner.start().url())
        wire = signed_in(node, "alice")
        peak_mib(node, wire, SIZES_MIB[0])  # the first upload starts threads
        peaks = [peak_mib(node, wire, size) for size in SIZES_MIB]
    for size, (peak, seconds) in zip(SIZES_MIB, peaks, strict=True):
        print(f"# {size} MiB: a peak of {peak:.1f} MiB, in {seconds:.2f} s")
    growth, most = peaks[1][0] - peaks[0][0], GROWTH_MAX * (SIZES_MIB[1] - SIZES_MIB[0])
    verdict = "ok" if growth <= most else "not ok"
    print(f"{verdict} 1 - the peak grows by {growth:.1f} MiB, at most {most:.1f}\n1..1")
    return int(growth > most)


if __name__ == "__main__":
    sys.exit(main())
