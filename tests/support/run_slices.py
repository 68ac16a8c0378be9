# SPDX-License-Identifier: Apache-2.0
"""tests/times.txt: the fixed part of CI, the slices, and the jobs that they consist of."""

import subprocess
import zlib
from collections.abc import Iterable
from dataclasses import dataclass, field
from pathlib import Path

import run_lists
from run_commands import ELSEWHERE
from run_lists import SCRIPT_PARTS, TESTS, job_name, part_of
from run_report import NOT_SANITIZED, Time

TIMES = TESTS / "times.txt"
FIXED = 0  # the fixed part, in place of a slice's number
COMMITS_PER_SLICE = 25
UNLISTED = Time(60, 15)  # of a script without a line
# What a part needs without saying so. The set `interop` contains `test`.
PART_NEEDS = {"interop": ("interop",), "sanitized": ("asan",), "bench": ("bench",)}


@dataclass
class Entry:
    """One line: a task, a case, or those cases of a script that have no line of their own."""

    name: str
    slice: int
    time: Time
    needs: tuple[str, ...] = ()


@dataclass
class Job:
    """A task, or one run of a script with those of its cases that are in one slice."""

    name: str  # PART.SCRIPT, or the task's
    slice: int
    entries: list[Entry]
    needs: set[str]
    script: Path | None = None
    cases: list[str] = field(default_factory=list)  # empty: all that are not omitted
    omitted: dict[str, str] = field(default_factory=dict)  # reasons by case
    turn: int = 0  # a job with a lower one starts earlier

    @property
    def part(self) -> str:
        return self.name.partition(".")[0]

    @property
    def time(self) -> Time:
        return Time(sum(entry.time.seconds for entry in self.entries),
                    sum(entry.time.cpu_s for entry in self.entries))


def read(path: Path = TIMES) -> list[Entry]:
    entries, number = [], FIXED
    for line in path.read_text().splitlines():
        if line.startswith("["):
            number = FIXED if line == "[fixed]" else int(line.strip("[]").removeprefix("slice "))
        elif line and not line.startswith("#"):
            name, seconds, cpu_s, *needs = line.split()
            entries.append(Entry(name, number, Time(int(seconds), int(cpu_s)), tuple(needs)))
    return entries


def write(entries: list[Entry], path: Path = TIMES) -> None:
    """Keeps the comment at the top of the file."""
    lines = [line for line in path.read_text().splitlines() if line.startswith("#")]
    for number in sorted({entry.slice for entry in entries}):
        lines += ["", "[fixed]" if number == FIXED else f"[slice {number}]"]
        lines += sorted(" ".join([e.name, *(str(round(s)) for s in e.time), *e.needs])
                        for e in entries if e.slice == number)
    path.write_text("\n".join(lines) + "\n")


def count(entries: list[Entry]) -> int:
    return max(entry.slice for entry in entries)


def slice_of(commits: int, slices: int) -> int:
    return commits // COMMITS_PER_SLICE % slices + 1


def slice_of_head(slices: int) -> int:
    commits = subprocess.check_output(["git", "rev-list", "--count", "HEAD"], cwd=TESTS)
    return slice_of(int(commits), slices)


def script_paths() -> dict[str, Path]:
    """By PART.SCRIPT."""
    return ({job_name(path): path for path in run_lists.scripts(*SCRIPT_PARTS)}
            | {f"sanitized.{path.stem}": path for path in run_lists.sanitizable()})


def with_unlisted(entries: list[Entry]) -> list[Entry]:
    """Adds the scripts that have no line. Each gets its slice from its name."""
    listed, first_level = {entry.name for entry in entries}, run_lists.rows("quick.txt")
    return entries + [
        Entry(name, zlib.crc32(name.encode()) % count(entries) + 1, UNLISTED)
        for name, path in script_paths().items()
        if name not in listed and (name.startswith("sanitized.") or path.stem not in first_level)]


def case_entries(entries: Iterable[Entry], script: Path) -> dict[str, Entry]:
    """The script's cases that have a line of their own."""
    prefix = f"{job_name(script)}."
    return {e.name.removeprefix(prefix): e for e in entries if e.name.startswith(prefix)}


def needs_of(entries: list[Entry], part: str, script: Path, cases: Iterable[str]) -> set[str]:
    own, whole = case_entries(entries, script), job_name(script)
    lines = [e for e in entries if e.name == whole] + [own[case] for case in cases if case in own]
    return {"test", *PART_NEEDS.get(part, ()), *PART_NEEDS.get(part_of(script), ()),
            *(need for line in lines for need in line.needs)}


def not_sanitized(entries: list[Entry], script: Path) -> dict[str, str]:
    """Reasons by case."""
    reasons = {case: "it has a line of its own in tests/times.txt"
               for case, entry in case_entries(entries, script).items() if entry.slice != FIXED}
    for name, why in run_lists.rows("not_sanitized.txt").items():
        if name.startswith(f"{script.stem}."):
            reasons[name.partition(".")[2]] = why
    return {case: f"{NOT_SANITIZED}: {why}" for case, why in reasons.items()}


def script_job(entries: list[Entry], name: str, script: Path, lines: list[Entry]) -> Job:
    part, own = name.partition(".")[0], case_entries(entries, script)
    here = [case for case, entry in own.items() if entry in lines]
    job = Job(name, lines[0].slice, lines, needs_of(entries, part, script, here), script)
    if part == "sanitized":
        job.omitted = not_sanitized(entries, script)
    elif any(line.name == name for line in lines):
        first_level = run_lists.chosen_cases(run_lists.rows("quick.txt")).get(script.stem, [])
        job.omitted = {case: ELSEWHERE for case in [*own, *first_level] if case not in here}
    else:
        job.cases = here
    return job


def jobs(listed: list[Entry]) -> list[Job]:
    """Everything that runs after the first level."""
    entries, paths = with_unlisted(listed), script_paths()
    groups: dict[tuple[str, int], list[Entry]] = {}
    for entry in entries:
        groups.setdefault((".".join(entry.name.split(".")[:2]), entry.slice), []).append(entry)
    return [script_job(entries, name, paths[name], lines) if name in paths
            else Job(name, number, lines, {"test", *lines[0].needs})
            for (name, number), lines in groups.items()]


def first_level_jobs(entries: list[Entry]) -> list[Job]:
    """What tests/quick.txt names, in its order."""
    paths = {path.stem: path for path in run_lists.scripts(*SCRIPT_PARTS)}
    return [Job(job_name(paths[stem]), FIXED, [], set(), paths[stem], cases,
                {} if cases else dict.fromkeys(case_entries(entries, paths[stem]), ELSEWHERE))
            for stem, cases in run_lists.chosen_cases(run_lists.rows("quick.txt")).items()]
