# SPDX-License-Identifier: Apache-2.0
"""Converts a manual page of docs/man to Markdown."""
import re
from pathlib import Path

from page_markup import code, page


def scdoc_text(text: str) -> str:
    """Converts scdoc's *bold* and _underlined_ words."""
    def bold(words: re.Match[str]) -> str:  # commands and options are in lower case
        return f"**{words[1]}**" if words[1][0].isupper() else code(words[1].replace("\\", ""))

    text = re.sub(r"(?<!\\)\*(.+?)(?<!\\)\*", bold, text)
    text = re.sub(r"(?<![\\\w])_((?:\\_|[^_])+)_(?!\w)", r"*\1*", text)
    return text.replace("*|*", "* | *").removesuffix("++")


def converted_man_page(source: Path) -> str:
    """A manual page as Markdown. A term and its indented description become a list item."""
    title, text = source.read_text().split("\n", 1)
    parts = []
    for block in text.strip().split("\n\n"):
        if block.startswith("# "):
            parts.append("## " + block[2:].capitalize())
        elif "\n\t" in block:
            for term, body in re.findall(r"(?m)^([^\t].*)\n((?:\t.*\n?)+)", block):
                lines = (scdoc_text(line.strip()) for line in body.splitlines())
                parts.append(f"- {scdoc_text(term)}\n\n  " + "\n  ".join(lines))
        else:
            separator = "\n\n" if "++\n" in block else "\n"
            parts.append(separator.join(map(scdoc_text, block.splitlines())))
    return page(title, *parts)
