# SPDX-License-Identifier: Apache-2.0
"""Runs the model of message delivery, the simulated clusters, and the simulator's own tests."""

import re
import subprocess
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor

from run_commands import CORES, LOGS, build, ctest, run_timed, tap
from run_report import ROOT, Result, Time, needs_all

Run = tuple[str, str, list[str | int]]  # its name, its program, and the arguments
MODEL = ROOT / "tests/model/model.py"
MODEL_LIMIT_S, LIMIT_S = 3600, 3 * 3600
CLUSTERS = ("lives", "mutants", "services", "crash")
USUAL, ALL, NAMED = range(3)
# The number of seeds, for each of those three. A run of `crash` has 120 power cuts.
SEED_COUNTS = {"lives": (200, 2000, 50000), "services": (160, 1600, 10000), "crash": (1, 2, 100)}
MUTANT_SEEDS = {"lives": 2000, "services": 6000, "crash": 20}  # at most, for each mutant
EVERY_FAULT = 65535  # the mask of tests/sim/sim_life.h
FIXED_SEEDS: dict[str, Run] = {
    "lives": ("seeds", "sim_lives", ["--seeds", "tests/sim/seeds.txt"]),
    "services": ("services.seeds", "sim_services", ["--seeds", "tests/sim/service/seeds.txt"]),
}


def own_tests() -> list[str]:
    return sorted(path.stem.removeprefix("test_sim_")
                  for path in (ROOT / "tests/sim").glob("test_*.c"))


def names() -> list[str]:
    return [MODEL.stem, *CLUSTERS, *own_tests()]


def seed_runs(kind: str, size: int) -> list[Run]:
    """Splits the seeds over the cores. Every second run of `lives` compacts its logs often, so
    that nodes fetch snapshots."""
    jobs = min(SEED_COUNTS[kind][size], CORES)
    count = SEED_COUNTS[kind][size] // jobs
    return [(f"{kind}{i + 1}", f"sim_{kind}",
             ["--from", 1 + i * count, "--count", count,
              *(["--faults", EVERY_FAULT] if kind == "lives" and i % 2 else [])])
            for i in range(jobs)]


def mutant_run(kind: str) -> Run:
    name = "mutants" if kind == "lives" else f"{kind}.mutants"
    return name, f"sim_{kind}", ["--mutants", "--count", MUTANT_SEEDS[kind]]


def simulate_one(one: Run) -> Result:
    name, program, arguments = one
    log, begun = LOGS / f"sim.{name}.log", time.monotonic()
    log.unlink(missing_ok=True)
    command = [f"build/release/{program}", *map(str, arguments)]
    code, cpu_s = run_timed(command, log, LIMIT_S)
    return Result(f"sim.{name}", "failed" if code else "passed", "", log, " ".join(command),
                  Time(time.monotonic() - begun, cpu_s))


def simulate(runs: Sequence[Run]) -> Iterator[Result]:
    if failure := runs and build("release", sorted({program for _, program, _ in runs})):
        yield failure
        return
    with ThreadPoolExecutor(CORES) as pool:
        yield from pool.map(simulate_one, runs)


def model(cases: Sequence[str] = (), *arguments: str) -> Iterator[Result]:
    return tap("sim", MODEL, cases, MODEL_LIMIT_S, arguments, "./tests/run sim")


def every_ctest(preset: str) -> Iterator[Result]:
    """With PRESENCED_SIM_STORE_TESTS, that includes the store's unit tests over the simulated
    RocksDB. Only the simulator's programs are built."""
    if failure := build(preset, ["protos"]):
        yield failure
        return
    listed = subprocess.check_output(["ninja", "-C", ROOT / "build" / preset, "-t", "targets",
                                      "all"], text=True)
    programs = set(re.findall(r"(?m)^(sim_\w+): \w+_EXECUTABLE_LINKER", listed)) - {"sim_crash"}
    yield from ctest(preset, "sim", [], sorted(programs))


def chosen(named: list[str], is_all: bool) -> Iterator[Result]:
    """What `tests/run sim [NAME...]` runs."""
    of_model = [name for name in named if name.partition(".")[0] == MODEL.stem]
    if of_model or not named:
        cases = [name.partition(".")[2] for name in of_model if "." in name]
        yield from model(cases, *([] if cases else ["--long" if named or is_all else "--quick"]))
    own = [name for name in named or own_tests() if name in own_tests()]
    for preset in ("dev", "asan") if named or is_all else ("asan",):
        if is_all and not named:
            yield from every_ctest(preset)
        elif own:
            yield from ctest(preset, "sim", own, [f"sim_{name}" for name in own])
    if not named and not is_all:
        yield needs_all("sim.mutants", "the mutants")
        yield needs_all("sim.asan", "whole clusters and the store's unit tests, under a sanitizer")
    runs: list[Run] = []
    for kind in SEED_COUNTS:
        if kind in named or not named:
            runs += seed_runs(kind, NAMED if named else ALL if is_all else USUAL)
            runs += [FIXED_SEEDS[kind]] if kind in FIXED_SEEDS else []
        if ("mutants" if kind == "lives" else kind) in named or (is_all and not named):
            runs.append(mutant_run(kind))
    for result in simulate(runs):
        if named and result.name.startswith("sim.") and result.log:
            print(result.log.read_text().split("\n", 1)[1].rstrip())  # it ends with the counts
        yield result
