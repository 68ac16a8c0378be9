#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The generated reference matches the programs, and links between pages resolve."""
import os
import pathlib
import re
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "docs"))
import cases
import generate_reference
from cases import case, expect
from server import ROOT


def without_code_blocks(page):
    return re.sub(r"(?ms)^```.*?^```", "", page.read_text())


def anchors(page):
    """The anchors of a page's headings, as GitHub forms them."""
    return {re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", "-")
            for title in re.findall(r"(?m)^#+ (.*)", without_code_blocks(page))}


def broken_links(page):
    text = re.sub(r"`[^`\n]*`", "", without_code_blocks(page))
    for link in re.findall(r"\]\((?![a-z]+:)([^)\s]+)\)", text):
        path, _, anchor = link.partition("#")
        target = page.parent / path if path else page
        if not target.exists() or (anchor and anchor not in anchors(target)):
            yield link


@case
def reference_is_current():
    build = pathlib.Path(os.environ.get("PRESENCED_BUILD", ROOT / "build/release"))
    stale = [path.name for path, text in generate_reference.generate(build).items()
             if not path.exists() or path.read_text() != text]
    expect(not stale, "run docs/generate_reference.py; stale:", *stale)


@case
def links_resolve():
    pages = [*ROOT.glob("*.md"), *ROOT.glob("docs/**/*.md"), *ROOT.glob("tests/*/*.md")]
    broken = [f"\n{page.relative_to(ROOT)}: {link}" for page in pages
              for link in broken_links(page)]
    expect(pages and not broken, "broken links:", *broken)


@case
def broken_links_are_found():
    with tempfile.TemporaryDirectory() as folder:
        page = pathlib.Path(folder, "a.md")
        page.write_text("# 1. One, `two`\n[a](a.md#1-one-two) [b](b.md) [c](#three) "
                        "[d](https://example.com/) `[e](e.md)`\n")
        found = list(broken_links(page))
        expect(found == ["b.md", "#three"], found)


if __name__ == "__main__":
    sys.exit(cases.main())
