# SPDX-License-Identifier: Apache-2.0
"""Finds the jobs that a change can break, and orders them by their chance for each second.

A changed file has clues, such as its areas and the words of its name. Each clue points to some
jobs, which share its weight. So a clue counts for more, the fewer jobs it points to.
"""

import collections
import dataclasses
import functools
import math
import re
import subprocess
from collections.abc import Iterator, Mapping
from pathlib import Path, PurePath

import run_areas
import run_lists
from run_lists import TESTS
from run_report import ROOT
from run_slices import COMMITS_PER_SLICE, UNLISTED, Job

RECENT_COMMITS = 100
HALF_LIFE = COMMITS_PER_SLICE  # an older commit has probably had its turn
START_S = 10  # what a job costs besides its cases
SUPPORT = TESTS / "support"
Change = Mapping[PurePath, float]  # a weight for each file


def git(root: Path, *arguments: str) -> str:
    return subprocess.check_output(["git", *arguments], cwd=root, text=True)


def weighed(lines: Mapping[PurePath, int]) -> Change:
    """A change of many lines or files is mostly mechanical, so each of them counts for less."""
    return {file: math.log2(2 + count) / math.sqrt(len(lines)) for file, count in lines.items()}


def changed_lines(numstat: str) -> dict[PurePath, int]:
    """Reads --numstat -z. A renamed file has its new name, and a binary one has no lines."""
    rows = re.findall(r"(\d+|-)\t(\d+|-)\t(?:\0[^\0]+\0)?([^\0]+)\0", numstat)
    return {PurePath(name): 0 if added == "-" else int(added) + int(removed)
            for added, removed, name in rows}


def since(revision: str, root: Path = ROOT) -> Change:
    """The files of the work tree that differ from the revision, and the new ones."""
    lines = changed_lines(git(root, "diff", "--numstat", "-z", "-M", revision, "--"))
    for name in git(root, "ls-files", "-z", "--others", "--exclude-standard").split("\0"):
        if (root / name).is_file():
            lines[PurePath(name)] = (root / name).read_bytes().count(b"\n")
    return weighed(lines)


def recent(root: Path = ROOT) -> Change:
    """The last commits, and what is not committed."""
    log = git(root, "log", f"-{RECENT_COMMITS}", "--no-merges", "--numstat", "-z", "-M",
              "--format=%x01")
    change = collections.defaultdict(float, since("HEAD", root))
    for age, commit in enumerate(log.split("\x01")[1:]):
        for file, weight in weighed(changed_lines(commit)).items():
            change[file] += weight * 0.5 ** (age / HALF_LIFE)
    return change


def words(*names: str) -> set[str]:
    return {word.removesuffix("s") for name in names for word in re.findall(r"[a-z0-9]{3,}", name)}


@functools.cache
def imported_fixtures(file: Path) -> set[Path]:
    found = set()
    for module, names in re.findall(r"(?m)^ *(?:from|import) ([\w.]+)(?: import (\([^)]*|.*))?",
                                    file.read_text()):
        path = SUPPORT / module.replace(".", "/")
        found |= ({path / f"{name}.py" for name in re.findall(r"\w+", names)} if path.is_dir()
                  else {path.with_suffix(".py")})
    return {path for path in found if path.exists()}


class Clues:
    """A set of jobs is a list of indexes into `jobs`."""

    def __init__(self, jobs: list[Job]) -> None:
        self.jobs, self.areas = jobs, run_areas.read()
        cases = {script: run_lists.cases_of(script) for script in self.areas.every_script}
        self.cases = [job.cases or [case for case in cases[job.script] if case not in job.omitted]
                      for job in jobs if job.script]
        self.case_words = [words(*names) for names in self.cases]
        self.name_words = [words(job.name.partition(".")[2]) for job in jobs]
        self.imports = {file: imported_fixtures(file)
                        for file in [*self.areas.every_script, *SUPPORT.rglob("*.py")]}

    def jobs_of(self, scripts: set[Path]) -> list[int]:
        return [index for index, job in enumerate(self.jobs) if job.script in scripts]

    def of_test_file(self, file: Path) -> Iterator[list[int]]:
        """A script's own jobs; for a fixture, those that import it, directly and indirectly."""
        users = {file}
        is_in_data_folder = file.parents[1] not in (TESTS, TESTS / "scenario", SUPPORT)
        if is_in_data_folder or file.suffix != ".py":  # the files that name it, or that folder
            names = [file.name, *([file.parent.name] if is_in_data_folder else [])]
            named = re.compile(rf'["/](?:{"|".join(map(re.escape, names))})["/]')
            users = {user for user in self.imports
                     if user.with_suffix(file.suffix) == file or named.search(user.read_text())}
        yield self.jobs_of(users)
        while more := {user for user, used in self.imports.items() if used & users} - users:
            users |= more
            yield self.jobs_of(users)

    def of_product_file(self, file: PurePath) -> Iterator[list[int]]:
        """Each area; the scripts with a word of the file's name; its areas' cases with one."""
        areas = [self.jobs_of(set(self.areas.scripts[area])) for area in self.areas.of_file(file)]
        yield from areas
        in_areas = sorted({index for area in areas for index in area})
        for word in sorted(words(file.stem, file.parent.name)) if areas else ():
            yield [index for index, known in enumerate(self.name_words) if word in known]
            yield [index for index in in_areas if word in self.case_words[index]]

    def of_file(self, file: PurePath) -> list[list[int]]:
        is_test = any(file.is_relative_to(f"tests/{folder}")
                      for folder in (*run_lists.SCRIPT_PARTS, "support"))
        if is_test and file.suffix == ".h":  # of the unit tests
            return []
        clues = self.of_test_file(ROOT / file) if is_test else self.of_product_file(file)
        return [clue for clue in clues if clue]

    def chances(self, change: Change) -> dict[int, float]:
        """Within a clue, a job with more cases gets more, but its cases overlap."""
        chances: dict[int, float] = collections.defaultdict(float)
        sizes = [math.sqrt(len(names) or 1) for names in self.cases]
        for file, weight in sorted(change.items()):
            clues = self.of_file(file)
            for clue in clues:
                total = sum(sizes[index] for index in clue)
                for index in clue:
                    chances[index] += weight / len(clues) * sizes[index] / total
        return chances


def ranked(change: Change, jobs: list[Job], setup_s: Mapping[str, int]) -> list[Job]:
    """The scripts' jobs that the change can break, each with its turn. setup_s: by need."""
    scripts = [job for job in jobs if job.script and job.part != "sanitized"]
    chances = Clues(scripts).chances(change)

    def order(index: int) -> tuple[float, int]:
        job = scripts[index]
        cost_s = (START_S + (job.time.seconds or UNLISTED.seconds)
                  + sum(setup_s[need] for need in job.needs))
        return -round(chances[index] / cost_s, 12), index

    return [dataclasses.replace(scripts[index], turn=turn)
            for turn, index in enumerate(sorted(chances, key=order), 1)]
