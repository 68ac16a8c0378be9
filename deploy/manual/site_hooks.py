# SPDX-License-Identifier: Apache-2.0
"""MkDocs hooks that build the site from pages that are written for the repository."""
import os
import re
import subprocess
import sys
from pathlib import Path
from typing import Any

from mkdocs.exceptions import PluginError
from mkdocs.structure.files import File, Files

sys.path.insert(0, str(Path(__file__).resolve().parent))
from manual_pages import DOCS, ROOT, TOP_PAGES, generated, published, relinked

# The pages at the top of the repository join those of docs/.
PLACES = {path: path.relative_to(ROOT if path in TOP_PAGES else DOCS) for path in published()}
PATHS = {place.as_posix(): path for path, place in PLACES.items()}
LIST_ITEM = re.compile(r"(?:[-*]|\d+\.) ")


def openapi() -> str:
    """The file that PRESENCED_OPENAPI names, or else what the built program prints."""
    if name := os.environ.get("PRESENCED_OPENAPI"):
        return Path(name).read_text(encoding="utf-8")
    program = Path(os.environ.get("PRESENCED_BUILD", ROOT / "build/release"), "presenced")
    if not program.exists():
        raise PluginError(f"the pages of the admin API need {program}: build it, or set "
                          "PRESENCED_OPENAPI to a copy of a node's /openapi.json")
    return subprocess.check_output([program, "--print-openapi"], encoding="utf-8")


def github_anchor(title: str, separator: str) -> str:
    return re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", separator)


def navigation() -> list[dict[str, Any]]:
    """A section for each heading of the index page, with the links that begin its list items."""
    sections: list[dict[str, Any]] = [{"Contents": "README.md"}]
    index = DOCS / "README.md"
    text = relinked(index, index.read_text(encoding="utf-8"), PLACES.get)
    for section in re.split(r"(?m)^##+ ", text)[1:]:
        if links := re.findall(r"(?m)^- \[(.*?)\]\((.*?)\)", section):
            sections.append({section.splitlines()[0]: [{title: path} for title, path in links]})
    return sections


def python_markdown(text: str) -> str:
    """Rewrites GitHub's Markdown. Python-Markdown needs a blank line before a list or table and
    after an item of several blocks, and four spaces for each level of a list. Code in a list must
    be indented, not fenced."""
    text = re.sub(r"(?ms)^ +```\w*\n(.*?)^ +```\n",
                  lambda code: re.sub(r"(?m)^(?=.)", "    ", code[1]), text)
    lines: list[str] = []
    columns: list[int] = []  # where the text of each open list item begins
    is_fenced = False
    for line in text.splitlines():
        is_fenced ^= line.startswith("```")
        content = line.lstrip(" ")
        if is_fenced or not content:
            lines.append(line)
            continue
        indent, was_in_list = len(line) - len(content), bool(columns)
        columns = [column for column in columns if column <= indent]
        extra = indent - (columns[-1] if columns else 0)
        item = LIST_ITEM.match(content) if extra < 4 else None
        previous = lines[-1] if lines else ""
        starts_table = line.startswith("|") and not previous.startswith("|")
        if starts_table or (item and (not was_in_list or has_blocks(lines))):
            lines.append("")
        if extra < 4:
            content = content.replace("\\<", "&lt;")
        lines.append(" " * (4 * len(columns) + extra) + content)
        if item:
            columns.append(indent + item.end())
    return "\n".join(lines) + "\n"


def has_blocks(lines: list[str]) -> bool:
    """Whether the last list item has a blank line in it."""
    for line in reversed(lines):
        if not line or LIST_ITEM.match(line.lstrip(" ")):
            return not line
    return False


def on_config(config: Any) -> None:
    config["nav"] = navigation()
    config["mdx_configs"]["toc"]["slugify"] = github_anchor


def on_files(files: Files, config: Any) -> Files:
    kept = [file for file in files
            if (path := Path(file.abs_src_path or "")) in PLACES or DOCS not in path.parents]
    top = [File(page.name, str(ROOT), config["site_dir"], False) for page in TOP_PAGES]
    return Files(kept + top + [File.generated(config, PLACES[path].as_posix(), content=text)
                               for path, text in generated(openapi()).items()])


def on_page_markdown(markdown: str, page: Any, **_others: Any) -> str:
    return python_markdown(relinked(PATHS[page.file.src_uri], markdown, PLACES.get))


def on_page_content(html: str, **_others: Any) -> str:
    """GitHub also takes an escaped bar in a table's code as a bar."""
    return re.sub(r"<td>.*</td>", lambda cell: cell[0].replace("\\|", "|"), html)
