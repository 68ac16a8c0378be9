# SPDX-License-Identifier: Apache-2.0
"""Markdown for the generated pages."""
import re
from collections.abc import Sequence


def code(text: str) -> str:
    return f"`{text}`" if text else ""


def prose(text: str) -> str:
    return re.sub(r"([<*])", r"\\\1", text)


def table(header: Sequence[str], rows: Sequence[Sequence[str]]) -> str:
    lines = [header, ["---"] * len(header), *rows]
    return "\n".join("| " + " | ".join(c.replace("|", r"\|") for c in r) + " |" for r in lines)


def page(title: str, *parts: str) -> str:
    return "\n\n".join([f"# {title}", *parts]) + "\n"
