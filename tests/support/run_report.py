# SPDX-License-Identifier: Apache-2.0
"""The results of tests/run, and how they are shown: failures, a line for each part, junit.xml."""
import sys
import time
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple
from xml.etree import ElementTree

from cases import NEEDS_ALL, NEEDS_LONG

ROOT = Path(__file__).resolve().parents[2]
TAIL_LINES = 40
SLOWEST = 10
# How the reason of a test begins that the run leaves out on purpose.
NEEDS_CI, NOT_SANITIZED = "only with --ci", "not under a sanitizer"
OTHER_SLICE, BENCHMARK = "in another slice", "a benchmark"
LEFT_OUT = (NEEDS_CI, NEEDS_ALL, NEEDS_LONG, NOT_SANITIZED, OTHER_SLICE, BENCHMARK)
JUNIT_TAGS = {"failed": "failure", "skipped": "skipped", "flaky": "flakyFailure"}
durations: dict[str, float] = {}  # seconds by script


class Time(NamedTuple):
    seconds: float
    cpu_s: float


@dataclass
class Result:
    """One test, and what a reader of a failure needs."""

    name: str
    state: str  # passed, failed, skipped, or flaky: it timed out, and passed when it was repeated
    why: str = ""
    log: Path | None = None
    again: str = ""  # the command that repeats it
    time: Time = Time(0, 0)
    is_timeout: bool = False  # see cases.TimedOut
    entry: str = ""  # the line of tests/times.txt that its time counts for


def needs_ci(name: str, arguments: str) -> Result:
    return Result(name, "skipped", f"{NEEDS_CI}: ./tests/run {arguments}")


def needs_all(name: str, why: str) -> Result:
    return Result(name, "skipped", f"{NEEDS_ALL}: {why}")


def benchmark(name: str) -> Result:
    return Result(f"bench.{name}", "skipped", f"{BENCHMARK}: ./tests/run bench {name}")


def has_failed(results: Iterable[Result]) -> bool:
    return any(result.state == "failed" for result in results)


def explain(result: Result) -> None:
    print(f"\n{result.state.upper()} {result.name}" + (f": {result.why}" if result.why else ""))
    if result.log and result.log.exists():
        lines = result.log.read_text(errors="replace").splitlines()
        first = next((i for i, line in enumerate(lines) if line.startswith("FAILED: ")), None)
        shown = lines[first:first + TAIL_LINES] if first is not None else lines[-TAIL_LINES:]
        shown = [line for line in lines if "-warnings-as-errors]" in line
                 or "[clang-diagnostic-" in line][:TAIL_LINES] or shown
        print("\n".join("    " + line[:200] for line in shown))
        print(f"    log:   {result.log.relative_to(ROOT)}")
    if result.again:
        print(f"    again: {result.again}")
    sys.stdout.flush()


def counts(results: list[Result]) -> str:
    count = {s: sum(r.state == s for r in results) for s in ("passed", *JUNIT_TAGS)}
    return ", ".join(f"{count[s]} {s}" for s in count if count[s] or s == "passed")


def summary(results: list[Result]) -> str:
    """The counts of one part, with the reasons for skipping. junit.xml has each full reason."""
    reasons = [next((kind for kind in LEFT_OUT if r.why.startswith(kind)), r.why)
               for r in results if r.state == "skipped" and r.why]
    listed = "; ".join(f"{reasons.count(why)} {why}" if why in LEFT_OUT else why
                       for why in sorted(set(reasons)))
    return counts(results) + (f" ({listed})" if listed else "")


def report_part(part: str, outcomes: Iterable[Result]) -> list[Result]:
    """Runs one part, and prints its failures and its line."""
    begun, results, explained = time.monotonic(), [], set()
    for result in outcomes:
        results.append(result)
        if result.state in ("failed", "flaky") and result.name not in explained:
            explained.add(result.name)
            explain(result)
    print(f"{part:10} {summary(results):62} {time.monotonic() - begun:5.0f} s", flush=True)
    return results


def job_ended(name: str, results: list[Result], seconds: float) -> None:
    durations[name] = seconds
    print(f"  {name:34} {counts(results):36} {seconds:5.0f} s\n", end="", flush=True)


def report_end(results: list[Result]) -> None:
    if len(durations) > 1:
        names = sorted(durations, key=durations.__getitem__, reverse=True)[:SLOWEST]
        print("slowest: " + ", ".join(f"{name} {durations[name]:.0f} s" for name in names))
    found = {s: [r for r in results if r.state == s] for s in ("passed", *JUNIT_TAGS)}
    for result in found["flaky"] + found["failed"][:10]:
        print(f"{result.state}: {result.name}" + (f": {result.why}" if result.why else ""))
    print("report: build/tests/junit.xml")
    print(f"{len(found['passed']) + len(found['flaky'])} passed, {len(found['failed'])} failed, "
          f"{len(found['skipped'])} skipped")


def read_junit(path: Path) -> list[Result]:
    states = {tag: state for state, tag in JUNIT_TAGS.items()}
    results = []
    for case in ElementTree.parse(path).getroot():
        result = Result(case.attrib["name"], "passed", entry=case.get("classname", ""),
                        time=Time(float(case.get("time", 0)), float(case.get("cpu", 0))))
        for note in case:
            result.state, result.why = states[note.tag], note.get("message", "")
        results.append(result)
    return results


def write_junit(results: list[Result], path: Path) -> None:
    """An interruption leaves the former file, or the whole new one."""
    suite = ElementTree.Element("testsuite", name="presenced", tests=str(len(results)))
    for r in results:
        case = ElementTree.SubElement(suite, "testcase", name=r.name, classname=r.entry,
                                      time=f"{r.time.seconds:.3f}", cpu=f"{r.time.cpu_s:.3f}")
        if r.state != "passed":
            ElementTree.SubElement(case, JUNIT_TAGS[r.state], message=r.why)
    new = path.with_suffix(".new")
    ElementTree.ElementTree(suite).write(new, encoding="utf-8", xml_declaration=True)
    new.replace(path)
