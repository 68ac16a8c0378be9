# SPDX-License-Identifier: Apache-2.0
"""The files that the site and the package publish, and the links between them."""
import os
import re
from collections.abc import Callable
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
TOP_PAGES = [ROOT / f"{name}.md"
             for name in ("ARCHITECTURE", "CHANGELOG", "CONTRIBUTING", "SECURITY")]
# Code comes first, so that a link inside it is left alone.
CODE_OR_LINK = re.compile(
    r"(?ms)^```.*?^```|`[^`\n]*`|\[([^][]*)\]\((?![a-z]+:)([^)#\s]+)(#[^)\s]*)?\)")


def published() -> list[Path]:
    return [*TOP_PAGES, *sorted(DOCS.rglob("*.md")), *sorted(DOCS.glob("images/*"))]


def relinked(page: Path, place: Callable[[Path], Path | None]) -> str:
    """The page's text, for a copy in which each file is at place(file).

    A link to a file of the repository that has no place becomes text that names the file. A
    broken link stays, so that the checks report it.
    """
    def replace(link: re.Match[str]) -> str:
        if link[2] is None:
            return link[0]
        target = Path(os.path.normpath(page.parent / link[2]))
        source, destination = place(page), place(target)
        if source and destination:
            return f"[{link[1]}]({os.path.relpath(destination, source.parent)}{link[3] or ''})"
        if not target.exists():
            return link[0]
        path = target.relative_to(ROOT).as_posix()
        return f"`{path}`" if path.endswith(link[1].strip("`")) else f"{link[1]} (`{path}`)"

    return CODE_OR_LINK.sub(replace, page.read_text(encoding="utf-8"))
