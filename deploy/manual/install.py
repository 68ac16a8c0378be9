#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Installs the manual, and a pointer at each address where an earlier package had a page.

usage: deploy/manual/install.py FOLDER OPENAPI

FOLDER is one such as /usr/share/doc/presenced. OPENAPI is a file with the output of
`presenced --print-openapi`. Prints each file's path, relative to FOLDER.
"""
import os
import sys
from collections.abc import Iterator
from pathlib import Path

from manual_pages import ROOT, generated, published, relinked


def contents(openapi: str) -> Iterator[tuple[Path, bytes]]:
    places = {path: "manual" / path.relative_to(ROOT)
              for path in (ROOT / "README.md", *published())}
    texts = generated(openapi)
    for path, place in places.items():
        if path.suffix == ".md":
            text = texts.get(path) or path.read_text(encoding="utf-8")
            yield place, relinked(path, text, places.get).encode()
        else:
            yield place, path.read_bytes()
    for line in Path(__file__).with_name("moved.txt").read_text().splitlines():
        if not line.startswith("#"):
            former, page = line.split()
            link = os.path.relpath(places[ROOT / page], Path(former).parent)
            yield Path(former), f"This page has moved to [{link}]({link}).\n".encode()


def main() -> int:
    if len(sys.argv) != 3:
        print(__doc__, file=sys.stderr)
        return 2
    os.umask(0o022)
    for name, content in contents(Path(sys.argv[2]).read_text(encoding="utf-8")):
        path = sys.argv[1] / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)
        print(name)
    return 0


if __name__ == "__main__":
    sys.exit(main())
