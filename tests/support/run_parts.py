# SPDX-License-Identifier: Apache-2.0
"""Runs the parts of the test suite and counts; called by tests/run, which installs first.

A part is a function below that yields Result objects. Units and style checks are ctest's;
scenarios and interop are scripts that speak TAP (`ok 1 - name`); fuzzers are libFuzzer
programs. Logs are kept in build/tests/. FIRST_LEVEL is what runs without arguments; --ci and
--all run PARTS after it (tests/README.md).
"""
import ast
import os
import re
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import run_lists
from cases import NEEDS_ALL
from run_commands import (BUILD_LIMIT_S, CORES, HUGE_PAGES, IN_FIRST_LEVEL, LOGS, ROOT, build,
                          cmake_options, ctest, run, starts_threads, tap)
from run_report import (NEEDS_CI, NOT_SANITIZED, Result, by_name, explain, needs_all, needs_ci,
                        print_slowest, read_junit, script_ended, summary, write_junit)

FUZZ_WALL_S = 180  # all fuzzers together, with --all
FUZZ_QUICK_RUNS = 3000  # of each fuzzer by default, from a fixed seed
# Scripts that run when they are asked for.
BY_NAME = ("container_trial", "desktop", "clean_install", "container", "ansible_role", "api_schema",
           "smack_client", "company_wallboard", "company_provisioning", "company_tasks",
           "company_mistakes", "company_calls", "kubernetes")
FUZZ_RUNS = 1_000_000  # of each fuzzer that is asked for, however long they take
SCRIPT_LIMIT_S = 900
SCRIPT_LONG_LIMIT_S = 3600
BENCH_LIMIT_S = SIM_LIMIT_S = NAMED_SCRIPT_LIMIT_S = 3 * 3600
SIM_WHOLE = ("lives", "mutants", "services", "crash")  # of the simulator: whole clusters
OTHERS = ("presenced_tomorrow", "presenced_later", "presenced_libc", "failing_sync", "prober",
          "passing_time", "judge")  # programs that scenarios want beside ours
TIDY_WITH_TOOLS = ("shell", "format", "spelling", "faults", "systemd", "python", "console")
TIDY_OF_OBJECTS = ("names", "cycles")  # need an object for each module, so no unity build
TIDY_IN_CI = TIDY_WITH_TOOLS + TIDY_OF_OBJECTS
PROGRESS_S = 20
SEEDS = (("seeds", ["--seeds", "tests/sim/seeds.txt"], "sim_lives"),
         ("services.seeds", ["--seeds", "tests/sim/service/seeds.txt"], "sim_services"))
FIRST_PROGRAMS = ("presenced", "presencectl", "unit_tests", "interop_gsasl", "sim_lives",
                  "sim_services")  # all that the first level builds
GENERATED = ("protos",)  # of the dev build: the headers that the lint needs
MODEL = ROOT / "tests" / "model" / "model.py"
# By default, with --all, and when asked for by name.
LIVES = (200, 2000, 50000)
MUTANT_LIVES = 2000  # at most, for each
SERVICES = (160, 1600, 10000)  # lives with clients
CRASHES = (1, 2, 100)  # lives over the real RocksDB, with 120 power cuts each
EVERY_FAULT = 65535  # the mask of tests/sim/sim_life.h
is_all = False  # --all
is_every_part = False  # --ci or --all without a part: the first level has run
background = ThreadPoolExecutor(1)
started = {}  # what runs there: futures by name


def seed_ranges(name, counts, is_named):
    """Splits the seeds of a simulation over the cores."""
    count = counts[2 if is_named else is_all]
    jobs = min(count, CORES)
    return [(f"{name}{i + 1}", ["--from", 1 + i * (count // jobs), "--count", count // jobs])
            for i in range(jobs)]


def unit_programs(names):
    return [f"test_{name}" for name in names] or ["unit_tests"]


def part_unit(names, is_fast):
    """Unit tests under the sanitizers: for memory and undefined behaviour, with --all those
    with threads for races. In a hurry, or by name, also as built for development."""
    if is_fast or names:
        yield from ctest("dev", "unit", names, unit_programs(names))
    if is_fast:
        return
    chosen = run_lists.sanitized_units() if is_every_part and not is_all else names
    yield from ctest("asan", "unit", chosen, unit_programs(chosen))
    if chosen != names:
        yield from (needs_all(f"unit.{name}.asan", "slow, or unchanged since the last release")
                    for name in names_of("unit") if name not in chosen)
    if not names and not is_all:
        yield needs_all("unit.tsan", "the unit tests with threads, under ThreadSanitizer")
        return
    failure = build("tsan", unit_programs(names))
    if failure:
        yield failure
        return
    threaded = [n for n in names or names_of("unit") if starts_threads(n)]
    if threaded:
        yield from ctest("tsan", "unit", threaded, unit_programs(names))


def sim_lives(name, arguments, program="sim_lives"):
    """One run of simulated clusters; it ends with a line that counts, which is kept."""
    log = LOGS / f"sim.{name}.log"
    log.unlink(missing_ok=True)
    command = [f"build/release/{program}", *map(str, arguments)]
    code = run(command, log, SIM_LIMIT_S)
    return Result(f"sim.{name}", "failed" if code else "passed", "", log, " ".join(command))


def life_jobs(is_named):
    """Store simulations. Every second job compacts its logs often, so nodes fetch snapshots."""
    runs = seed_ranges("lives", LIVES, is_named)
    for _, arguments in runs[1::2]:
        arguments += ["--faults", EVERY_FAULT]
    return runs if is_every_part else [*runs, SEEDS[0]]


def service_jobs(is_named):
    """Lives of the whole service (tests/sim/service), and its mutants when it is asked for."""
    runs = seed_ranges("services", SERVICES, is_named)
    if not is_every_part:
        runs.append(SEEDS[1][:2])
    if is_named:
        runs.append(("services.mutants", ["--mutants", "--count", MUTANT_LIVES]))
    return [(*job, "sim_services") for job in runs]


def crash_jobs(is_named):
    """Power cuts over the real RocksDB (tests/sim/crash), and its mutants when it is asked for."""
    runs = seed_ranges("crash", CRASHES, is_named)
    if is_named:
        runs.append(("crash.mutants", ["--mutants", "--count", 20]))
    return [(*job, "sim_crash") for job in runs]


def part_sim(names, is_fast):
    """The model of the protocol, then whole clusters in a simulated world."""
    of_model = [n for n in names if n.partition(".")[0] == MODEL.stem]
    if of_model or not names:
        cases = [n.partition(".")[2] for n in of_model if "." in n]
        yield from tap("sim", MODEL, cases, SCRIPT_LONG_LIMIT_S,
                       ["--long"] if of_model and not cases else [] if names or is_all else ["--quick"],
                       "./tests/run sim")
    others = [n for n in names if n not in of_model]
    if others or not names:
        yield from simulated(others)


def simulated(names):
    """Clusters in a simulated world, that world's own tests, and the storage in it."""
    whole = [n for n in SIM_WHOLE if n in names or (not names and (is_all or n != "mutants"))]
    if len(whole) < len(names) or not names:
        own = [n for n in names or names_of("sim") if n not in (*SIM_WHOLE, MODEL.stem)]
        for preset in ("dev", "asan") if names or is_all else ("asan",):
            # Only --all repeats the store's unit tests over the simulated RocksDB.
            if is_all and not names:
                yield from ctest(preset, "sim", [])
            else:
                yield from ctest(preset, "sim", own, [f"sim_{name}" for name in own])
    if not names:
        yield from (by_name(f"sim.{n}.mutants", f"sim {n}") for n in ("services", "crash"))
    if not names and not is_all:
        yield needs_all("sim.mutants", f"up to {MUTANT_LIVES} lives for each mutant")
        yield needs_all("sim.asan", "whole clusters and the store's unit tests, under a sanitizer")
    failure = build("release", ("sim_lives", "sim_services", "sim_crash")) if whole else None
    if failure:
        yield failure
        return
    jobs = []
    if "lives" in whole:
        jobs += life_jobs(bool(names))
    if "mutants" in whole:
        jobs.append(("mutants", ["--mutants", "--count", MUTANT_LIVES]))
    if "services" in whole:
        jobs += service_jobs(bool(names))
    if "crash" in whole:
        jobs += crash_jobs(bool(names))
    with ThreadPoolExecutor(CORES) as pool:
        for result in pool.map(lambda job: sim_lives(*job), jobs):
            if names and result.log.exists():
                print(result.log.read_text().split("\n", 1)[1].rstrip())
            yield result


def lint(is_whole, prefix=()):
    """clang-tidy on the C files that differ from the last release, or with its analyzer on all."""
    log = LOGS / "lint.log"
    log.unlink(missing_ok=True)
    whole = ["run-clang-tidy", "-quiet", "-p", "build/dev", "-j", str(CORES),
             re.escape(str(ROOT)) + "/(base|proto|replication|cluster|admin|node|tests)/"]
    quick = [sys.executable, "-B", "tests/support/lint_units.py", "build/dev"]
    code = run([*prefix, *(whole if is_whole else quick)], log,
               SCRIPT_LONG_LIMIT_S * (3 if prefix else 1), HUGE_PAGES)
    return Result("tidy.lint", "failed" if code else "passed", "", log, "./tests/run tidy lint")


def start_background():
    """Lint and the later builds use the processor time that waiting tests leave."""
    # With autogrouping (sched(7)), a session's share follows the group's nice value.
    prefix = ("sh", "-c", 'echo 19 2>/dev/null >/proc/self/autogroup; exec nice -n 19 "$@"', "sh")
    # If this build fails, the scenario upgrade repeats it and reports why.
    (LOGS / "build.released.log").unlink(missing_ok=True)
    background.submit(run, [*prefix, sys.executable, "-B", "tests/support/released.py"],
                      LOGS / "build.released.log", 2 * BUILD_LIMIT_S)
    units = [] if is_all else run_lists.sanitized_units()
    background.submit(build, "asan", unit_programs(units), prefix)
    if not build("dev", GENERATED):
        started["lint"] = background.submit(lint, is_all, prefix)
    started["fuzz"] = background.submit(build, "fuzz", [f"fuzz_{n}" for n in fuzzers()], prefix)


def part_tidy(names, is_fast):
    """Style as tests; clang-tidy (lint) is the slow one."""
    if names != ["lint"]:
        preset = "asan" if is_every_part else "dev"  # whichever is built anyway
        chosen = TIDY_IN_CI if is_every_part else [n for n in names if n != "lint"]
        yield from ctest(preset, "tidy", chosen, ["presenced"])
    if "lint" in started:
        yield started["lint"].result()
    elif not is_fast and (not names or "lint" in names):
        yield build("dev", GENERATED) or lint(is_all or bool(names))
    if not (is_fast or names or is_all):
        yield needs_all("tidy.analyzer", "clang-tidy's path analyzer")


def scripts(part):
    return sorted(p for p in (ROOT / "tests" / part).glob("*.py") if os.access(p, os.X_OK))


def left_out_scripts(part):
    """Skips each case of the scripts that run only by name."""
    for script in (s for s in scripts(part) if s.stem in BY_NAME):
        listed = subprocess.run([sys.executable, "-B", script, "--list"], capture_output=True,
                                text=True, check=False)
        if listed.returncode:
            yield Result(f"{part}.{script.stem}", "failed", listed.stderr[-500:],
                         again=f"{script.relative_to(ROOT)} --list")
        for case in listed.stdout.split():
            yield by_name(f"{part}.{script.stem}.{case}", f"{part} {script.stem}")


def script_programs(preset):
    return ("presenced", "presencectl", "xmpp_load", *(OTHERS if preset != "tsan" else ()))


def node_scripts():
    return [s for part in ("scenario", "interop") for s in scripts(part) if s.stem not in BY_NAME]


def run_scripts(chosen, results_of):
    """Runs results_of(script) for each. Each has addresses of its own, and mostly waits."""
    def timed(script):
        begun, results = time.monotonic(), list(results_of(script))
        part = results[0].name.partition(".")[0] if results else script.parent.name
        script_ended(f"{part}.{script.stem}", results, time.monotonic() - begun)
        return results

    with ThreadPoolExecutor(CORES + 1) as pool:
        for results in pool.map(timed, run_lists.longest_first(chosen)):
            yield from results


def long_only(script):
    return {} if is_all else run_lists.omitted("long_only.txt", script.stem, NEEDS_ALL)


def part_scripts(part, names, presets):
    """Scripts of tests/PART against a running server. NAME is SCRIPT or SCRIPT.CASE."""
    for preset in presets:
        failure = build(preset, script_programs(preset))
        if failure:
            yield failure
            return
    if not names:
        yield from left_out_scripts(part)
    chosen = run_lists.chosen_cases(
        names or [s.stem for s in scripts(part) if s.stem not in BY_NAME])
    done = run_lists.cases_by_script("quick.txt") if is_every_part else {}
    if is_every_part and not is_all:  # their run under the sanitizers is enough
        done |= {name: {} for name in run_lists.rows("sanitized.txt") if "." not in name}
    chosen = {stem: cases for stem, cases in chosen.items() if done.get(stem, True)}

    def results_of(script):
        is_long = names and not chosen[script.stem]
        omitted = {**long_only(script), **dict.fromkeys(done.get(script.stem, ()), IN_FIRST_LEVEL)}
        limit_s = SCRIPT_LONG_LIMIT_S if is_all else SCRIPT_LIMIT_S
        return tap(part, script, chosen[script.stem], NAMED_SCRIPT_LIMIT_S if names else limit_s,
                   ["--long"] if is_long else [], f"./tests/run {part}", None if names else omitted)

    yield from run_scripts([s for s in scripts(part) if s.stem in chosen], results_of)


def part_scenario(names, is_fast):
    """Real processes on loopback: crashes, hostile clients, leaks, races."""
    has_races = is_all or any(name.startswith("leak") for name in names)
    yield from part_scripts("scenario", names, ("release", "asan", *["tsan"] * has_races))


def part_interop(names, is_fast):
    """Clients nobody here wrote."""
    programs = [n for n in names if n in interop_programs()]
    if programs or not (names or is_every_part):
        yield from ctest("release", "interop", programs, [f"interop_{p}" for p in interop_programs()])
    if len(programs) < len(names) or not names:
        yield from part_scripts("interop", [n for n in names if n not in programs], ("release",))


def sanitizable():
    unfit = run_lists.cases_by_script("not_sanitized.txt")
    return [s for s in node_scripts() if unfit.get(s.stem, True)]


def part_sanitized(names, is_fast):
    """The same scripts with nodes under AddressSanitizer and UBSan: with --ci those of
    tests/sanitized.txt, otherwise all. The cases of tests/long_only.txt run only by name."""
    failure = build("asan", script_programs("asan"))
    if failure:
        yield failure
        return
    if is_every_part and not is_all:
        names = run_lists.rows("sanitized.txt")
        yield needs_all("sanitized.others", "every other script")
    chosen = run_lists.chosen_cases(names or names_of("sanitized"))

    def results_of(script):
        omitted = {**run_lists.omitted("long_only.txt", script.stem, NOT_SANITIZED),
                   **run_lists.omitted("not_sanitized.txt", script.stem, NOT_SANITIZED)}
        return tap("sanitized", script, chosen[script.stem], 2 * SCRIPT_LIMIT_S, [],
                   "./tests/run sanitized", omitted, {"PRESENCED_BUILD": str(ROOT / "build/asan")})

    yield from run_scripts([s for s in node_scripts() if s.stem in chosen], results_of)


def interop_programs():
    """C programs that play somebody else's library against ours; ctest runs them."""
    return sorted(p.stem.removesuffix("_client") for p in (ROOT / "tests/interop").glob("*.c"))


def fuzz_one(program, limit, patience_s):
    """limit: libFuzzer's. What it finds goes into the corpus, with the fix."""
    name = program.name[len("fuzz_"):]
    work, crashes = ROOT / "build/fuzz/corpus" / name, LOGS / "fuzz"
    seeds = ROOT / "tests/fuzz/corpus" / name
    for folder in (work, crashes):
        folder.mkdir(parents=True, exist_ok=True)
    log = LOGS / f"fuzz.{name}.log"
    log.unlink(missing_ok=True)
    command = [str(program), *limit.split(), "-timeout=10", "-rss_limit_mb=2048",
               f"-artifact_prefix={crashes}/{name}-", str(work)]
    code = run([*command, str(seeds)], log, patience_s)
    found = re.search(r"Test unit written to (\S+)", log.read_text(errors="replace"))
    again = f"{program.relative_to(ROOT)} {found.group(1)}" if found else f"./tests/run fuzz {name}"
    return Result(f"fuzz.{name}", "passed" if code == 0 else "failed", "", log, again)


def fuzzers():
    return sorted(p.stem[len("fuzz_"):] for p in (ROOT / "tests/fuzz").glob("fuzz_*.c"))


def part_fuzz(names, is_fast):
    """Every parser: a short seeded run, with --all a share of three minutes, or a million runs
    where it is asked for."""
    limit, patience_s = f"-runs={FUZZ_RUNS}", SCRIPT_LONG_LIMIT_S
    if not names:
        names = fuzzers()
        seconds = max(5, FUZZ_WALL_S * CORES // len(names))
        limit, patience_s = f"-max_total_time={seconds}", seconds + 120
        if not is_all:
            limit, patience_s = f"-seed=1 -runs={FUZZ_QUICK_RUNS}", SCRIPT_LIMIT_S
    if "fuzz" in started:
        started["fuzz"].result()
    failure = build("fuzz", [f"fuzz_{n}" for n in names])
    if failure:
        yield failure
        return
    with ThreadPoolExecutor(CORES) as pool:
        yield from pool.map(lambda n: fuzz_one(ROOT / "build/fuzz" / f"fuzz_{n}", limit, patience_s),
                            names)


def part_bench(names):
    """What the release build can do, beside its peers; its report is in build/bench."""
    if is_every_part:
        yield from (by_name(f"bench.{n}", f"bench {n}") for n in names_of("bench"))
        return
    failure = build("release", ("presenced", "presencectl", "xmpp_load", "sync_bench",
                                "presenced_libc"))
    if failure:
        yield failure
        return
    for script in scripts("bench"):
        if not names or script.stem in names:
            yield from tap("bench", script, [], BENCH_LIMIT_S, [], "./tests/run bench")


def names_of(part):
    if part == "unit":
        return sorted(p.stem[len("test_"):] for p in (ROOT / "tests/unit").rglob("test_*.c"))
    if part == "sim":
        return [MODEL.stem, *SIM_WHOLE, *sorted(p.stem[len("test_sim_"):]
                                    for p in (ROOT / "tests/sim").glob("test_*.c"))]
    if part == "tidy":
        listed = subprocess.run([sys.executable, "-B", ROOT / "tests/tidy/check_source.py",
                                 "--list"], capture_output=True, text=True, check=True)
        return ["layers", "names", "cycles", "cycles_faults", "faults", "systemd", "python", "console",
                *listed.stdout.split(), "lint"]
    if part == "fuzz":
        return fuzzers()
    if part == "sanitized":
        return [s.stem for s in sanitizable()]
    if part == "interop":
        return interop_programs() + [s.stem for s in scripts(part)]
    return [s.stem for s in scripts(part)]


# The scripts come first, so that the builds in the background can use the time that they wait.
PARTS = {"scenario": part_scenario, "interop": part_interop, "sanitized": part_sanitized,
         "unit": part_unit, "sim": part_sim, "tidy": part_tidy, "fuzz": part_fuzz,
         "bench": lambda names, is_fast: part_bench(names)}


def first_build():
    print("building build/release and the tests; the log is build/tests/build.release.log",
          flush=True)
    is_over = threading.Event()

    def show_progress():
        while not is_over.wait(PROGRESS_S):
            log = (LOGS / "build.release.log").read_text(errors="replace")
            for done, total in re.findall(r"(?m)^\[(\d+)/(\d+)\]", log)[-1:]:
                print(f"  {done} of {total}", flush=True)

    threading.Thread(target=show_progress, daemon=True).start()
    failure = build("release", FIRST_PROGRAMS)
    is_over.set()
    yield failure or Result("build.release", "passed")


def first_unit():
    yield from ctest("release", "unit", [], FIRST_PROGRAMS)
    yield needs_ci("unit.asan", "unit")


def first_tidy():
    yield from ctest("release", "tidy", [], FIRST_PROGRAMS, without=TIDY_IN_CI)
    yield from (needs_ci(f"tidy.{name}", f"tidy {name}") for name in (*TIDY_IN_CI, "lint"))


def first_sim():
    with ThreadPoolExecutor(CORES) as pool:
        yield from pool.map(lambda job: sim_lives(*job), SEEDS)
    yield from (needs_ci(f"sim.{name}", f"sim {name}") for name in names_of("sim"))


def first_scripts():
    """What tests/quick.txt names. Every other script, or its rest, counts as one skipped test."""
    yield from run_lists.unknown_scripts({s.stem for s in node_scripts()})
    yield from ctest("release", "interop", [], FIRST_PROGRAMS)
    chosen = run_lists.chosen_cases(run_lists.rows("quick.txt"))
    yield from run_scripts([s for s in node_scripts() if s.stem in chosen], lambda script: tap(
        script.parent.name, script, chosen[script.stem], SCRIPT_LIMIT_S, [],
        f"./tests/run {script.parent.name}", long_only(script)))
    for part in ("scenario", "interop"):
        for script in (s for s in scripts(part) if chosen.get(s.stem, True)):
            skip = by_name if script.stem in BY_NAME else needs_ci
            yield skip(f"{part}.{script.stem}", f"{part} {script.stem}")


def first_others():
    yield needs_ci("sanitized", "sanitized")
    yield from (needs_ci(f"fuzz.{name}", f"fuzz {name}") for name in fuzzers())
    yield from (by_name(f"bench.{name}", f"bench {name}") for name in names_of("bench"))


FIRST_LEVEL = {"unit": first_unit, "tidy": first_tidy, "sim": first_sim, "scripts": first_scripts,
               "others": first_others}


def run_part(part, outcomes):
    """Runs one part and prints its line; returns its results."""
    begun, results, told = time.monotonic(), [], set()
    for result in outcomes:
        results.append(result)
        if result.state == "failed" and result.name not in told:
            told.add(result.name)
            explain(result)
    print(f"{part:10} {summary(results):62} {time.monotonic() - begun:5.0f} s", flush=True)
    return results


def first_level():
    results = run_part("build", first_build())
    if results[0].state == "passed":
        for part, outcomes in FIRST_LEVEL.items():
            results += run_part(part, outcomes())
    return results


def whole_by_name():
    return {f"{part}.{s.stem}" for part in ("scenario", "interop", "bench") for s in scripts(part)
            if part == "bench" or s.stem in BY_NAME}


def higher_level(first):
    """All parts, after the first level's results. They count again what that level left out."""
    ran = [r for r in first if not r.why.startswith(NEEDS_CI) and r.name not in whole_by_name()]
    results = run_part("first", map(run_lists.refuse_skip, ran))
    # In the foreground, because the scripts wait for these programs.
    failures = [build(preset, script_programs(preset)) for preset in ("release", "asan")]
    if any(failures):
        return results + run_part("build", filter(None, failures))
    start_background()
    for part, outcomes in PARTS.items():
        results += run_part(part, map(run_lists.refuse_skip, outcomes([], False)))
    return results


def print_list():
    """The names in each part; for a script also the first sentence of its description."""
    for part in PARTS:
        if part not in ("scenario", "interop", "bench"):
            names = "the scripts of scenario and interop" if part == "sanitized" else ""
            print(f"{part}\n  {names or ' '.join(names_of(part))}")
            continue
        print(part + "".join(f"\n  {n}" for n in interop_programs() if part == "interop"))
        for script in scripts(part):
            text = " ".join(ast.get_docstring(ast.parse(script.read_text())).split("\n\n")[0].split())
            print(f"  {script.stem:24} " + re.split(r"(?<=\.) ", text)[0])


def parse(arguments):
    """Returns [(part, names)], or prints what was wrong and exits with 2."""
    there = [p for p in PARTS if names_of(p)]
    chosen = []
    for word in arguments:
        if word in PARTS and (not chosen or word not in names_of(chosen[-1][0])):
            if word not in there:
                print(f"tests/run: there are no {word} tests yet", file=sys.stderr)
                sys.exit(2)
            chosen.append((word, []))
        elif chosen and word.partition(".")[0] in names_of(chosen[-1][0]):
            chosen[-1][1].append(word)
        else:
            print(f"tests/run: no part or test {word!r}; ./tests/run --list names them",
                  file=sys.stderr)
            sys.exit(2)
    if ("fuzz", []) in chosen:  # by itself it is asked for in its long form
        chosen[chosen.index(("fuzz", []))] = ("fuzz", fuzzers())
    return chosen


def main():
    global is_all, is_every_part
    arguments = sys.argv[1:]
    if {"-h", "--help"} & set(arguments):
        text = (ROOT / "tests/run").read_text().split("set -euo")[0].split("Apache-2.0\n")[1]
        print(re.sub(r"(?m)^# ?", "", text), end="")
        return 0
    if "--list" in arguments:
        print_list()
        return 0
    is_fast = "--fast" in arguments
    is_all = "--all" in arguments
    is_strict = is_all or "--ci" in arguments  # warnings and unexpected skips fail
    if is_strict or os.environ.get("PRESENCED_WERROR"):
        cmake_options["release"].append("-DCMAKE_COMPILE_WARNING_AS_ERROR=ON")
    for preset in ("dev", "asan"):
        cmake_options[preset].append(f"-DPRESENCED_SIM_STORE_TESTS={'ON' if is_all else 'OFF'}")
    chosen = parse([a for a in arguments if a not in ("--fast", "--ci", "--all", "--continue")])
    if is_fast:
        chosen = [c for c in chosen or [(p, []) for p in PARTS] if c[0] in ("unit", "tidy")]
    LOGS.mkdir(parents=True, exist_ok=True)
    first_report = LOGS / "first_level.xml"
    is_every_part = is_strict and not chosen and not is_fast
    if "--continue" in arguments and (is_all or not is_every_part or not first_report.exists()):
        print("tests/run: --continue goes with --ci, right after ./tests/run", file=sys.stderr)
        return 2
    if is_every_part and not is_all:  # the short runs do not repay optimizing
        cmake_options["fuzz"].append("-DCMAKE_C_FLAGS_DEBUG=-g1 -O0")
    results = []
    if chosen or is_fast:
        for part, names in chosen:
            outcomes = PARTS[part](names, is_fast)
            results += run_part(part, map(run_lists.refuse_skip, outcomes) if is_strict else outcomes)
    elif "--continue" in arguments:
        results = read_junit(first_report)
    else:
        first_report.unlink(missing_ok=True)
        results = first_level()
        write_junit(results, first_report)
    if is_every_part:
        first_report.unlink()
        results = higher_level(results)
    write_junit(results, LOGS / "junit.xml")
    print_slowest()
    count = {s: sum(r.state == s for r in results) for s in ("passed", "failed", "skipped")}
    for result in [r for r in results if r.state == "failed"][:10]:
        print(f"failed: {result.name}" + (f": {result.why}" if result.why else ""))
    print("report: build/tests/junit.xml")
    print(f"{count['passed']} passed, {count['failed']} failed, {count['skipped']} skipped")
    return 1 if count["failed"] or not results else 0


if __name__ == "__main__":
    sys.exit(main())
