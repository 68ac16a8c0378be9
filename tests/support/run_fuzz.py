# SPDX-License-Identifier: Apache-2.0
"""Builds and runs the libFuzzer programs of tests/fuzz."""

import re
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from run_commands import CORES, LOGS, build, run
from run_lists import fuzzers
from run_report import ROOT, Result

SHORT_WALL_S = 180  # of all fuzzers together
LONG_RUNS, LONG_LIMIT_S = 1_000_000, 3600  # of each fuzzer


def fuzz_one(name: str, limit: str, limit_s: int) -> Result:
    """limit is libFuzzer's option. What a fuzzer finds goes into the corpus, with the fix."""
    program = f"build/fuzz/fuzz_{name}"
    work, crashes = ROOT / "build/fuzz/corpus" / name, LOGS / "fuzz"
    for folder in (work, crashes):
        folder.mkdir(parents=True, exist_ok=True)
    log = LOGS / f"fuzz.{name}.log"
    log.unlink(missing_ok=True)
    code = run([program, limit, "-timeout=10", "-rss_limit_mb=2048",
                f"-artifact_prefix={crashes}/{name}-", work, ROOT / "tests/fuzz/corpus" / name],
               log, limit_s)
    found = re.search(r"Test unit written to (\S+)", log.read_text(errors="replace"))
    again = f"{program} {found[1]}" if found else f"./tests/run fuzz {name}"
    return Result(f"fuzz.{name}", "failed" if code else "passed", "", log, again)


def fuzz(names: list[str], limit: str, limit_s: int) -> Iterator[Result]:
    if failure := build("fuzz", [f"fuzz_{name}" for name in names]):
        yield failure
        return
    with ThreadPoolExecutor(CORES) as pool:
        yield from pool.map(lambda name: fuzz_one(name, limit, limit_s), names)


def short_runs() -> Iterator[Result]:
    seconds = max(5, SHORT_WALL_S * CORES // len(fuzzers()))
    return fuzz(fuzzers(), f"-max_total_time={seconds}", seconds + 120)


def long_runs(names: list[str]) -> Iterator[Result]:
    return fuzz(names or fuzzers(), f"-runs={LONG_RUNS}", LONG_LIMIT_S)
