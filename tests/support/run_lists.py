# SPDX-License-Identifier: Apache-2.0
"""Which tests exist, and the handwritten lists in tests/. Each list explains itself."""

import ast
import fnmatch
import functools
import os
from collections.abc import Iterable
from pathlib import Path

from cases import UNSUPPORTED
from run_report import LEFT_OUT, Result

TESTS = Path(__file__).resolve().parents[1]
SCRIPT_PARTS = ("scenario", "interop")
CASE_DECORATORS = ("case", "with_site")


def scripts(*parts: str) -> list[Path]:
    return [path for part in parts
            for path in sorted((TESTS / part).rglob("*.py"), key=lambda path: path.name)
            if os.access(path, os.X_OK)]


def part_of(script: Path) -> str:
    return script.relative_to(TESTS).parts[0]


def job_name(script: Path) -> str:
    """PART.SCRIPT. The folder of a script's area is not part of its name."""
    return f"{part_of(script)}.{script.stem}"


@functools.cache
def cases_of(script: Path) -> list[str]:
    """Read from the source, because an import would need the script's packages."""
    return [node.name for node in ast.parse(script.read_text()).body
            if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)
            and any(ast.unparse(d).rpartition(".")[2] in CASE_DECORATORS
                    for d in node.decorator_list)]


def units(folder: str = "") -> list[str]:
    return sorted(path.stem.removeprefix("test_")
                  for path in (TESTS / "unit" / folder).rglob("test_*.c"))


def fuzzers() -> list[str]:
    return sorted(path.stem.removeprefix("fuzz_") for path in (TESTS / "fuzz").glob("fuzz_*.c"))


def interop_programs() -> list[str]:
    """C programs that play somebody else's library against ours; ctest runs them."""
    return sorted(path.stem.removesuffix("_client") for path in (TESTS / "interop").glob("*.c"))


def rows(file: str) -> dict[str, str]:
    """{first word: the rest} of a list's lines, in their order."""
    lines = [line.strip() for line in (TESTS / file).read_text().splitlines()]
    return dict(line.partition(" ")[::2] for line in lines if line and not line.startswith("#"))


def chosen_cases(names: Iterable[str]) -> dict[str, list[str]]:
    """{script: cases} of names that are SCRIPT or SCRIPT.CASE. A whole script has no cases."""
    chosen: dict[str, list[str]] = {}
    for name in names:
        script, _, case = name.partition(".")
        chosen.setdefault(script, []).extend([case] if case else [])
    return chosen


def sanitizable() -> list[Path]:
    unfit = rows("not_sanitized.txt")
    return [script for script in scripts(*SCRIPT_PARTS) if script.stem not in unfit]


def refuse_skip(result: Result) -> Result:
    """With --ci, --all and --release, a missing tool must not leave the run green."""
    if (
        result.state != "skipped"
        or result.why.startswith((*LEFT_OUT, UNSUPPORTED))
        or any(fnmatch.fnmatchcase(result.name, name) for name in rows("expected_skips.txt"))
    ):
        return result
    why = f"skipped, and tests/expected_skips.txt does not expect that: {result.why}"
    return Result(result.name, "failed", why, result.log, result.again)
