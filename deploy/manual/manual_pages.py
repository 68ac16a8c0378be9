# SPDX-License-Identifier: Apache-2.0
"""The files that the site and the package publish, and the links between them."""
import os
import re
from collections.abc import Callable
from pathlib import Path

from api_pages import api_messages_page, api_page, documented_api
from man_page import converted_man_page

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
TOP_PAGES = [ROOT / f"{name}.md"
             for name in ("ARCHITECTURE", "CHANGELOG", "CONTRIBUTING", "SECURITY")]
# These pages are not in the repository. A link to a page's source leads to the page instead.
API_PAGE, API_MESSAGES_PAGE = DOCS / "reference/api.md", DOCS / "reference/api-messages.md"
MAN_PAGES = {DOCS / f"man/{name}.scd": DOCS / f"reference/{name}.md"
             for name in ("presencectl.1", "presenced.8")}
PAGE_OF_SOURCE = {ROOT / "proto/rpc/presenced/admin/v1": API_PAGE, **MAN_PAGES}
# Code comes first, so that a link inside it is left alone.
CODE_OR_LINK = re.compile(
    r"(?ms)^```.*?^```|`[^`\n]*`|\[([^][]*)\]\((?![a-z]+:)([^)#\s]+)(#[^)\s]*)?\)")


def published() -> list[Path]:
    return [*TOP_PAGES, *sorted(DOCS.rglob("*.md")), *sorted(DOCS.glob("images/*")),
            *PAGE_OF_SOURCE.values(), API_MESSAGES_PAGE]


def generated(openapi: str) -> dict[Path, str]:
    """The text of each published page that the repository lacks."""
    api = documented_api(openapi)
    return {API_PAGE: api_page(api), API_MESSAGES_PAGE: api_messages_page(api),
            **{page: converted_man_page(source) for source, page in MAN_PAGES.items()}}


def relinked(page: Path, text: str, place: Callable[[Path], Path | None]) -> str:
    """The page's text, for a copy in which each file is at place(file).

    A link to a file of the repository that has no place becomes text that names the file. A
    broken link stays, so that the checks report it.
    """
    def replace(link: re.Match[str]) -> str:
        if link[2] is None:
            return link[0]
        target = Path(os.path.normpath(page.parent / link[2]))
        source, destination = place(page), place(PAGE_OF_SOURCE.get(target, target))
        if source and destination:
            return f"[{link[1]}]({os.path.relpath(destination, source.parent)}{link[3] or ''})"
        if not target.exists():
            return link[0]
        path = target.relative_to(ROOT).as_posix()
        return f"`{path}`" if path.endswith(link[1].strip("`")) else f"{link[1]} (`{path}`)"

    return CODE_OR_LINK.sub(replace, text)
