#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Installs the manual, and a pointer at each address where an earlier package had a page.

usage: deploy/manual/install.py FOLDER      (such as /usr/share/doc/presenced)

Prints each file's path, relative to FOLDER.
"""
import os
import sys
from collections.abc import Iterator
from pathlib import Path

from manual_pages import ROOT, published, relinked


def contents() -> Iterator[tuple[Path, bytes]]:
    places = {path: "manual" / path.relative_to(ROOT)
              for path in (ROOT / "README.md", *published())}
    for path, place in places.items():
        is_page = path.suffix == ".md"
        yield place, relinked(path, places.get).encode() if is_page else path.read_bytes()
    for line in Path(__file__).with_name("moved.txt").read_text().splitlines():
        if not line.startswith("#"):
            former, page = line.split()
            link = os.path.relpath(places[ROOT / page], Path(former).parent)
            yield Path(former), f"This page has moved to [{link}]({link}).\n".encode()


def main() -> int:
    if len(sys.argv) != 2:
        print(__doc__, file=sys.stderr)
        return 2
    os.umask(0o022)
    for name, content in contents():
        path = sys.argv[1] / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)
        print(name)
    return 0


if __name__ == "__main__":
    sys.exit(main())
