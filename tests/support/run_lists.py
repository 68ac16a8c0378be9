# SPDX-License-Identifier: Apache-2.0
"""The committed lists in tests/ that tell the runner what to run; each file explains itself."""

import fnmatch
from pathlib import Path

from cases import BY_NAME, NEEDS_ALL
from run_report import NOT_SANITIZED, Result

TESTS = Path(__file__).resolve().parents[1]
# These fill large stores. --ci runs them only in the release build.
SLOW_UNITS = ("apply_move", "conversation_list", "group_push", "apply_compare", "statedb_compact",
              "consensus_backlog", "apply_room_row")


def rows(file):
    """{first word: the rest} of a list's lines, in their order."""
    lines = [line.strip() for line in (TESTS / file).read_text().splitlines()]
    return dict(line.partition(" ")[::2] for line in lines if line and not line.startswith("#"))


def cases_by_script(file):
    """{script: {case: the rest of the line}} of SCRIPT.CASE lines; a lone SCRIPT has no cases."""
    found = {}
    for name, rest in rows(file).items():
        script, _, case = name.partition(".")
        found.setdefault(script, {}).update({case: rest} if case else {})
    return found


def omitted(file, script, kind):
    """{case: the reason that it reports as it is skipped}"""
    return {case: f"{kind}: {why}" for case, why in cases_by_script(file).get(script, {}).items()}


def chosen_cases(names):
    """{script: cases} of names that are SCRIPT or SCRIPT.CASE."""
    chosen = {}
    for name in names:
        script, _, case = name.partition(".")
        chosen.setdefault(script, []).extend([case] if case else [])
    return chosen


def unknown_scripts(known):
    """A failure for each name that is no script. A wrong case fails when its script runs."""
    for name in ("quick", "long_only", "sanitized", "not_sanitized", "longest"):
        for script in cases_by_script(f"{name}.txt").keys() - known:
            yield Result(f"{name}.{script}", "failed", f"tests/{name}.txt names no such script")


def longest_first(scripts):
    """A long script that starts last would leave the other processors idle."""
    order = list(rows("longest.txt"))
    return sorted(scripts, key=lambda s: order.index(s.stem) if s.stem in order else len(order))


def sanitized_units():
    """For --ci: the unit tests of the files that differ from the last release. A module without
    a test of its name gets the tests of its folder whose names have the same first word."""
    from lint_units import changed_since_release  # needs packages that --list does not install

    units = {path.stem.removeprefix("test_"): path.parent.relative_to(TESTS / "unit")
             for path in (TESTS / "unit").rglob("test_*.c")}
    chosen = {"replica"}  # an empty list would mean all of them
    for path in map(Path, changed_since_release()):
        name = path.stem.removeprefix("test_")
        if name in units and path.suffix in (".c", ".h"):
            chosen.add(name)
        elif path.suffix == ".c":
            chosen |= {unit for unit, folder in units.items()
                       if folder == path.parent and unit.split("_")[0] == name.split("_")[0]}
    return sorted(chosen - set(SLOW_UNITS))


def refuse_skip(result):
    """With --ci and --all, a missing tool must not leave the run green."""
    if (
        result.state != "skipped"
        or result.why.startswith((NEEDS_ALL, BY_NAME, NOT_SANITIZED))
        or any(fnmatch.fnmatchcase(result.name, name) for name in rows("expected_skips.txt"))
    ):
        return result
    why = f"skipped, and tests/expected_skips.txt does not expect that: {result.why}"
    return Result(result.name, "failed", why, result.log, result.again)
