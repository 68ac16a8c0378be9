# SPDX-License-Identifier: Apache-2.0
"""tests/areas.txt: the scripts of each area, and the areas of each folder of the product."""

import collections
import fnmatch
from collections.abc import Iterable, Iterator
from pathlib import Path, PurePath

import run_lists
from run_lists import SCRIPT_PARTS, TESTS
from run_report import ROOT

ALL = "all"
PRODUCT = ("admin", "base", "cluster", "deploy", "node", "proto", "replication")


class Areas:
    def __init__(self, text: str) -> None:
        self.by_folder: dict[str, list[str]] = collections.defaultdict(list)
        self.patterns: dict[str, list[str]] = collections.defaultdict(list)  # by area
        for line in text.splitlines():
            if line and not line.startswith("#"):
                area, *words = line.split()
                self.patterns[area] += [word for word in words if "/" not in word]
                for folder in (word for word in words if "/" in word):
                    self.by_folder[folder].append(area)
        self.every_script = run_lists.scripts(*SCRIPT_PARTS)
        self.scripts = {area: [script for script in self.every_script if self.has(area, script)]
                        for area in self.patterns}

    def has(self, area: str, script: Path) -> bool:
        return (area == ALL or script.parent == TESTS / "scenario" / area
                or any(fnmatch.fnmatchcase(script.stem, name) for name in self.patterns[area]))

    def of_file(self, file: PurePath) -> list[str]:
        folders = [f"{file.parent}/*", *(f"{folder}/" for folder in file.parents)]
        return next((self.by_folder[name] for name in folders if name in self.by_folder), [])

    def faults(self, files: Iterable[PurePath]) -> Iterator[str]:
        """Empty if each of the product's files and each script has an area."""
        for folder in sorted({file.parent for file in files if not self.of_file(file)}):
            yield f"areas.txt: no area has the folder {folder}"
        placed = {script for area in self.scripts.keys() - {ALL} for script in self.scripts[area]}
        stems = [script.stem for script in self.every_script]
        yield from (f"areas.txt: no area has the script {script.stem}"
                    for script in self.every_script if script not in placed)
        yield from (f"areas.txt: no folder {folder}" for folder in self.by_folder
                    if not (ROOT / folder.removesuffix("*")).is_dir())
        yield from (f"areas.txt: no script {name}" for names in self.patterns.values()
                    for name in names if not fnmatch.filter(stems, name))
        yield from (f"areas.txt: no folder tests/scenario/{area}" for area in self.patterns
                    if area != ALL and not (TESTS / "scenario" / area).is_dir())


def read() -> Areas:
    return Areas((TESTS / "areas.txt").read_text())


def product_files() -> list[PurePath]:
    """Without git, because the first level also runs in an unpacked release."""
    files = []
    for folder, below, names in (step for top in PRODUCT for step in (ROOT / top).walk()):
        below[:] = [name for name in below if name not in ("node_modules", "__pycache__")]
        files += [(folder / name).relative_to(ROOT) for name in names]
    return files
