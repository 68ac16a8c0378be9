# SPDX-License-Identifier: Apache-2.0
"""The results of tests/run, and how they are shown: failures, a line for each part, junit.xml."""
from pathlib import Path
from xml.etree import ElementTree

from cases import BY_NAME, NEEDS_ALL

ROOT = Path(__file__).resolve().parents[2]
TAIL_LINES = 40
SLOWEST = 10
NEEDS_CI, NOT_SANITIZED = "only with --ci", "not under a sanitizer"  # like those of cases.py
durations = {}  # seconds by script


class Result:
    """One test: its name, passed|failed|skipped, and what a reader of a failure needs."""

    def __init__(self, name, state, why="", log=None, again=""):
        self.name, self.state, self.why, self.log, self.again = name, state, why, log, again


def needs_ci(name, arguments):
    return Result(name, "skipped", f"{NEEDS_CI}: ./tests/run {arguments}")


def needs_all(name, why):
    return Result(name, "skipped", f"{NEEDS_ALL}: {why}")


def by_name(name, arguments):
    return Result(name, "skipped", f"{BY_NAME}: ./tests/run {arguments}")


def explain(result):
    print(f"\nFAILED {result.name}" + (f": {result.why}" if result.why else ""))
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


def summary(results):
    """The counts of one part, with the reasons for skipping."""
    count = {s: sum(r.state == s for r in results) for s in ("passed", "failed", "skipped")}
    text = ", ".join(f"{count[s]} {s}" for s in count if count[s] or s == "passed")
    kinds = (NEEDS_CI, NEEDS_ALL, BY_NAME, NOT_SANITIZED)  # junit.xml has each one's full reason
    reasons = [next((kind for kind in kinds if r.why.startswith(kind)), r.why)
               for r in results if r.state == "skipped" and r.why]
    if reasons:
        text += " (" + "; ".join(f"{reasons.count(why)} {why}" if why in kinds else why
                                 for why in sorted(set(reasons))) + ")"
    return text


def script_ended(name, results, seconds):
    durations[name] = seconds
    counts = [(sum(r.state == s for r in results), s) for s in ("passed", "failed", "skipped")]
    text = ", ".join(f"{count} {state}" for count, state in counts if count)
    print(f"  {name:34} {text:36} {seconds:5.0f} s\n", end="", flush=True)


def print_slowest():
    if len(durations) > 1:
        names = sorted(durations, key=durations.get, reverse=True)[:SLOWEST]
        print("slowest: " + ", ".join(f"{name} {durations[name]:.0f} s" for name in names))


def read_junit(path):
    results = []
    for case in ElementTree.parse(path).getroot():
        note = next(iter(case), None)
        state = "passed" if note is None else "failed" if note.tag == "failure" else "skipped"
        results.append(Result(case.get("name"), state, "" if note is None else note.get("message")))
    return results


def write_junit(results, path):
    suite = ElementTree.Element("testsuite", name="presenced", tests=str(len(results)))
    for r in results:
        case = ElementTree.SubElement(suite, "testcase", name=r.name)
        if r.state != "passed":
            ElementTree.SubElement(case, "failure" if r.state == "failed" else "skipped",
                                   message=r.why)
    ElementTree.ElementTree(suite).write(path, encoding="utf-8", xml_declaration=True)
