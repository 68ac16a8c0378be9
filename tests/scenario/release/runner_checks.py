#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Planted faults that the test suite itself must report: crashes, undefined behaviour and skips.

Also the runner's slices and areas, its choice for a change, its repeats after a time-out, and the
progress of --release."""

import contextlib
import dataclasses
import io
import json
import os
import re
import subprocess
import sys
import tempfile
import textwrap
import threading
from pathlib import Path, PurePath
from xml.etree import ElementTree

SUPPORT = Path(__file__).resolve().parents[2] / "support"
sys.path.insert(0, str(SUPPORT))
import cases
import run_areas
import run_changed
import run_ci
import run_commands
import run_lists
import run_plan
import run_schedule
import run_slices
import run_times
from cases import case, expect, wait_for
from run_report import Result, Time, benchmark, needs_all, read_junit, write_junit
from run_slices import FIXED, Entry, Job
from server import ROOT

SCRIPT = f"""
import pathlib, signal, sys
sys.path.insert(0, {str(SUPPORT)!r})
import cases, javascript, server
runs = pathlib.Path(__file__).with_name("runs")
with runs.open("a") as file:
    file.write("x")
is_first = runs.read_text() == "x"
"""
# name: (a case's body, which never looks at an exit status; the state that it must get)
ENDINGS = {
    "stopped": ("node.stop()", "passed"),
    "killed": ("node.kill()", "passed"),
    "declared": ("node.process.send_signal(signal.SIGABRT); node.process.expect_end(-6)", "passed"),
    "aborted": ("node.process.send_signal(signal.SIGABRT); node.process.wait()", "failed"),
    "restarted": (
        "node.process.send_signal(signal.SIGABRT); node.process.wait(); node.start_blank()",
        "failed",
    ),
    "hung": (
        "node.process.send_signal(signal.SIGSTOP); node.begin_stop(); node.process.stop(0.1)",
        "failed",
    ),
    "error_ignored": (
        "node.process.send_signal(signal.SIGABRT)\n"
        "try:\n    node.close()\nexcept AssertionError:\n    pass",
        "failed",
    ),
}
TIME_OUT = "cases.wait_ready('leader', lambda: not is_first, 0)"
# name: (the bodies of the cases a and b; their states; how often the script runs)
REPEATS = {
    "one time-out": (TIME_OUT, "pass", ("flaky", "passed"), 2),
    "two time-outs": ("cases.wait_ready('leader', bool, 0)", "pass", ("failed", "passed"), 2),
    "a failure in the second run": (TIME_OUT, "cases.expect(is_first)", ("failed", "failed"), 2),
    "a skip in the second run": (
        f"{TIME_OUT}; raise cases.Skip('no server')", "pass", ("failed", "passed"), 2),
    "a crash after the last case": (
        TIME_OUT, "import atexit, os; atexit.register(os.kill, os.getpid(), signal.SIGKILL)",
        ("failed", "passed"), 1),
    "a lost message": ("cases.wait_for('message', bool, 0)", "pass", ("failed", "passed"), 1),
    "a silent socket": ("raise TimeoutError", "pass", ("failed", "passed"), 1),
    "a wrong answer too": (TIME_OUT, "cases.expect(not is_first)", ("failed", "failed"), 1),
    "a time-out while cleaning up": (
        f"try:\n    cases.expect(not is_first)\nfinally:\n    {TIME_OUT}",
        "pass", ("failed", "passed"), 1),
    "a time-out after a crash": (
        "node = server.Server().start_blank(); node.process.send_signal(signal.SIGABRT)\n"
        f"node.process.wait(); {TIME_OUT}", "pass", ("failed", "passed"), 1),
}
OVERFLOW = """
#include <limits.h>
#include <stddef.h>
int LLVMFuzzerTestOneInput(const unsigned char *data, size_t size)
{
    volatile int sum = INT_MAX;
    sum += (int)size;
    return 0;
}
"""


@contextlib.contextmanager
def planted(bodies):
    """A job of a script with these cases."""
    text = SCRIPT + "".join(
        f"@cases.case\ndef {name}():\n{textwrap.indent(body, '    ')}\n"
        for name, body in bodies.items()
    )
    with tempfile.TemporaryDirectory() as folder:
        script = Path(folder, f"planted_{os.getpid()}.py")
        script.write_text(text + "sys.exit(cases.main())\n")
        yield Job(f"planted.{script.stem}", 1, [], set(), script)
    for log in run_commands.LOGS.glob(f"planted.{script.stem}.*"):
        log.unlink()


def by_case(results):
    return {result.name.rpartition(".")[2]: result for result in results}


def run_script(bodies, environment=None):
    """{case: Result}, as the runner reads a script with these cases."""
    with planted(bodies) as job:
        return by_case(run_commands.tap("planted", job.script, [], 300, [], "", env=environment))


@case
def a_bad_ending_fails_its_case():
    start = "node = server.Server().start_blank()\n"
    results = run_script({name: start + body for name, (body, _) in ENDINGS.items()})
    states = {name: result.state for name, result in results.items()}
    expect(all(states[name] == state for name, (_, state) in ENDINGS.items()), states)


@case
def a_node_that_is_left_running_is_stopped_and_checked():
    body = """node = server.Server().start_blank()
node.begin_stop = lambda: node.process.send_signal(signal.SIGABRT)"""
    results = run_script({"leaves_a_node": body})
    states = {name: result.state for name, result in results.items()}
    expect(states == {"leaves_a_node": "passed", "clean_end": "failed"}, states)


@case
def a_script_that_ends_early_fails():
    results = run_script({"first": "pass", "leaves": "sys.exit(0)", "last": "pass"})
    expect([result.state for result in results.values()] == ["passed", "failed"], results)


@case
def a_case_whose_body_does_not_run_fails():
    """A decorator can hide that a case is a coroutine function."""
    results = run_script({"wrapped": "async def body(): cases.expect(False)\nreturn body()",
                          "generator": "yield"})
    expect(results["wrapped"].state == results["generator"].state == "failed", results)


@case
def undefined_behaviour_fails_a_fuzzer():
    presets = json.loads((ROOT / "CMakePresets.json").read_text())["configurePresets"]
    options = next(p for p in presets if p["name"] == "fuzz")["cacheVariables"]
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "fuzzer.c").write_text(OVERFLOW)
        compiler = [options["CMAKE_C_COMPILER"], *options["CMAKE_C_FLAGS"].split()]
        subprocess.run([*compiler, "-fsanitize=fuzzer", "fuzzer.c"], cwd=folder, check=True)
        done = subprocess.run(
            ["./a.out", "-seed=1", "-runs=100"], cwd=folder, capture_output=True, text=True
        )
    expect(done.returncode != 0 and "signed integer overflow" in done.stderr, done)


@case
def a_failed_npm_install_fails_ci():
    with tempfile.TemporaryDirectory() as folder:
        body = f"javascript.library({folder + '/client'!r}, 'strophe.js@3')"
        offline = {"npm_config_offline": "true", "npm_config_cache": f"{folder}/cache"}
        result = run_script({"client": body}, offline)["client"]
    expect(result.state == "skipped", result.state, result.why)
    expect(run_lists.refuse_skip(result).state == "failed", result.why)


@case
def expected_skips_pass_ci():
    listed = Result(next(iter(run_lists.rows("expected_skips.txt"))), "skipped", "a reason")
    unsupported = run_script({"ipv6": "raise cases.Unsupported('it needs IPv6')"})["ipv6"]
    expect(unsupported.why.endswith("it needs IPv6"), unsupported)
    for result in (listed, needs_all("a.b", "slow"), benchmark("b"), unsupported):
        expect(run_lists.refuse_skip(result).state == "skipped", result.name, result.why)


@case
def every_group_of_a_unit_test_counts():
    report = ElementTree.fromstring(
        """<testcase name="unit.x"><failure/><system-out>
[  PASSED  ] 3 test(s).
[  ERROR   ] --- 0 != 1
[   LINE   ] --- test_x.c:9
[  PASSED  ] 4 test(s).
[  SKIPPED ] 1 test(s), listed below:
[  FAILED  ] 2 test(s), listed below:
</system-out></testcase>"""
    )
    results = run_commands.ctest_outcome(report, None, "")
    expect([result.why for result in results] == [""] * 8 + ["0 != 1 test_x.c:9"] * 2)
    states = [result.state for result in results]
    expect([states.count(s) for s in ("passed", "skipped", "failed")] == [7, 1, 2], states)


@case
def only_a_timeout_is_repeated():
    for name, (first, second, states, count) in REPEATS.items():
        with planted({"a": first, "b": second}) as job:
            [(_, results)] = run_schedule.run_scripts([job])
            a, b = by_case(results)["a"], by_case(results)["b"]
            runs = len(job.script.with_name("runs").read_text())
            expect(((a.state, b.state), runs) == (states, count), name, results, runs)
            expect("not ok 1 - a" in a.log.read_text(), name, "has lost the log of its failure")


@case
def a_script_that_does_not_end_has_timed_out():
    with planted({"hangs": "signal.pause()"}) as job:
        results = run_schedule.run_script(job, limit_s=1)
    expect(run_schedule.has_only_timed_out(results), results)


@case
def scripts_that_wait_run_more_at_a_time():
    capacity = run_commands.CORES + 1
    for time, at_once in ((Time(100, 5), capacity * 8 // 3), (Time(100, 30), capacity),
                          (Time(100, 150), 1)):
        together, running, peak = threading.Barrier(at_once, timeout=60), [], []

        def run(job, together=together, running=running, peak=peak):
            running.append(job)
            peak.append(len(running))
            together.wait()
            running.remove(job)
            return []

        jobs = [Job(str(n), 1, [Entry(str(n), 1, time)], set()) for n in range(2 * at_once)]
        expect(len(list(run_schedule.side_by_side(jobs, run))) == len(jobs))
        expect(max(peak) == at_once, time, peak)


@case
def every_case_is_fixed_or_in_one_slice():
    faults = run_times.faults(run_slices.read())
    expect(not faults, *faults)


@case
def the_runner_knows_the_cases_of_every_script():
    """It finds them by their decorators, so a script must not register one in another way."""
    for script in run_lists.scripts(*run_lists.SCRIPT_PARTS):
        calls = re.findall(r"(?m)^(?:cases\.)?case\(|^ +@(?:cases\.)?case$", script.read_text())
        expect(run_lists.cases_of(script) and not calls, script, calls)


@case
def wrong_lines_of_times_are_named():
    entries = run_slices.read()
    line, last = entries[-1], run_slices.count(entries)
    for wrong, words in (
        ([*entries, dataclasses.replace(line, slice=1)], "has 2 lines"),
        ([*entries, Entry("scenario.rooms.absent", 1, Time(1, 1))], "no test scenario.rooms"),
        ([*entries, Entry("scenario.rooms.options", 1, Time(1, 1), ("x",))], "unknown need x"),
        ([*entries, Entry("scenario.rooms.options", last + 2, Time(1, 1))], "is empty"),
        ([*entries, Entry("scenario.availability.one_service", 1, Time(1, 1))], "runs 2 times"),
        ([entry for entry in entries if entry.name != "fuzz.all"], "no line for fuzz.all"),
    ):
        faults = run_times.faults(wrong)
        expect(len(faults) == 1 and words in faults[0], words, faults)


@case
def a_script_without_a_line_is_in_a_slice():
    entries = [entry for entry in run_slices.read() if entry.name != "scenario.accounts"]
    jobs = [job for job in run_slices.jobs(entries) if job.name == "scenario.accounts"]
    expect(len(jobs) == 1 and 1 <= jobs[0].slice <= run_slices.count(entries), jobs)


@case
def a_refresh_moves_only_what_does_not_fit():
    def places(*results):
        with tempfile.TemporaryDirectory() as folder:
            report, times = Path(folder, "junit.xml"), Path(folder, "times.txt")
            write_junit(list(results), report)
            times.touch()
            balanced = run_times.refreshed(run_slices.read(), [])
            run_slices.write(run_times.refreshed(balanced, read_junit(report)), times)
            return {entry.name: entry for entry in run_slices.read(times)}

    def measured(state, seconds):
        return Result("a", state, time=Time(seconds, 1), entry="scenario.accounts")

    before = places()
    expect(places(measured("failed", 1)) == before, "the time of a failure counts")
    after = places(measured("passed", 1))
    expect([name for name in before if before[name] != after[name]] == ["scenario.accounts"])
    after = places(measured("passed", run_times.SLICE_LIMIT_S + 1))
    moved = [name for name in before if before[name].slice != after[name].slice]
    expect(moved == ["scenario.accounts"], moved)


@case
def a_release_continues_with_what_has_not_passed():
    good, bad = (Job(name, 1, [], set()) for name in ("good", "bad"))
    passed = [Result("good", "passed", time=Time(2, 1), entry="good"), Result("slow", "flaky", "x")]
    with tempfile.TemporaryDirectory() as folder:
        def progress(tree, keeps_other_trees=False):
            return run_ci.Progress(Path(folder, "release"), tree, keeps_other_trees)

        progress("one").add(good, passed)
        progress("one").add(bad, [*passed, Result("bad", "failed")])
        expect(progress("one").results(good) == passed and not progress("one").has(bad))
        expect(progress("two", keeps_other_trees=True).has(good))
        expect(not progress("two").has(good), "another commit's result counts for a release")


def commit(root):
    for words in (["init", "-q"], ["add", "-A"], ["commit", "-q", "--allow-empty", "-m", "a"]):
        run_changed.git(root, "-c", "user.name=a", "-c", "user.email=a@example.org", *words)


@case
def a_new_file_makes_another_tree():
    with tempfile.TemporaryDirectory() as folder:
        commit(folder)
        names = {run_ci.tree_name(Path(folder))}
        for text in ("one", "two"):
            Path(folder, "new.c").write_text(text)
            names.add(run_ci.tree_name(Path(folder)))
    expect(len(names) == 3, names)


@case
def every_folder_and_script_has_an_area():
    faults = list(run_areas.read().faults(run_areas.product_files()))
    expect(not faults, *faults)


@case
def wrong_lines_of_areas_are_named():
    text = (run_lists.TESTS / "areas.txt").read_text()
    for wrong, files, words in (
        (text, [PurePath("node/new/a.c")], "no area has the folder node/new"),
        (text.replace(" tsung", ""), [], "no area has the script tsung"),
        (text + "rooms node/absent/", [], "no folder node/absent/"),
        (text + "rooms absent*", [], "no script absent*"),
        (text + "romos node/im/", [], "no folder tests/scenario/romos"),
    ):
        faults = list(run_areas.Areas(wrong).faults(files))
        expect(len(faults) == 1 and words in faults[0], words, faults)


@case
def a_change_has_edited_renamed_removed_and_new_files():
    with tempfile.TemporaryDirectory() as folder:
        root = Path(folder)
        for name in ("edited", "renamed", "removed", "same"):
            (root / name).write_text(f"{name}\n" * 20)
        commit(root)
        (root / "renamed").rename(root / "new name")
        (root / "removed").unlink()
        (root / "binary").write_bytes(bytes(9))
        commit(root)
        expect(not run_changed.since("HEAD", root))
        (root / "edited").write_text("other\n" * 50)
        (root / "untracked").write_text("one\n")
        change = {str(file): weight for file, weight in run_changed.since("HEAD~", root).items()}
        expect(sorted(change, key=lambda name: (change[name], name))
               == ["binary", "new name", "untracked", "removed", "edited"], change)
        for name in ("older", "newer"):
            commit(root)
            (root / name).write_text("one\n")
        commit(root)
        recent = run_changed.recent(root)
        expect(recent[PurePath("newer")] > recent[PurePath("older")] > 0, recent)


def scripts_for(weights):
    rounds = run_plan.rounds(run_slices.read(), {PurePath(f): w for f, w in weights.items()})
    jobs = [job for jobs in rounds for job in jobs]
    expect([job.turn for job in jobs] == list(range(1, len(jobs) + 1)), "not in their turns")
    for first, *others in rounds[:1]:
        expect(all(job.needs <= first.needs | {"test"} for job in others), "it waits for a need")
    return list(dict.fromkeys(job.script.stem for job in jobs))


@case
def a_change_selects_its_areas_and_the_likeliest_first():
    found = scripts_for({"node/sip/registrar/a.c": 1})
    expect(set(found) == {script.stem for script in run_areas.read().scripts["sip"]}, found)
    found = scripts_for({"node/sip/core/calendar.c": 1})
    expect(found[0] == "calendar_presence", found)
    for sip, console in ((100, 1), (1, 100)):
        found = scripts_for({"node/sip/a.c": sip, "admin/console/a.c": console})
        expect(found[0].startswith("console") == (console > sip), found)
    expect(not scripts_for({"tests/unit/base/test_a.c": 1, "tests/support/unit.h": 1}))


@case
def a_changed_script_or_fixture_selects_its_users():
    for file, scripts in (("scenario/rooms/rooms_large.py", {"rooms_large"}),
                          ("support/peering/mesh_client.py", {"peering_walk"}),  # indirectly
                          ("support/failover/pairs.py", {"old_copies", "pair_votes"}),
                          ("scenario/sip/sipp/new.xml", {"sip_failover", "runner_checks"}),
                          ("scenario/rooms/removed.py", set())):
        found = scripts_for({f"tests/{file}": 1})
        expect(set(found) == scripts, file, found)


@case
def ci_adds_what_fits_and_repeats_nothing():
    def keys(jobs):
        return [(job.name, job.slice) for job in jobs]

    jobs = run_slices.jobs(run_slices.read())
    scripts = [job for job in jobs if job.script and job.part != "sanitized"]
    change = {PurePath("base/util/a.c"): 1}
    for number in (1, run_slices.count(run_slices.read()), FIXED):
        plan = run_plan.for_ci(jobs, number, change)
        expect(plan.changed and plan.left_out and plan.seconds <= run_plan.CI_LIMIT_S, number)
        planned = keys(plan.jobs + plan.left_out)
        expect(len(planned) == len(set(planned)) and set(planned) >= set(keys(scripts)), number)
        turns = [job.turn for job in plan.jobs]
        expect(turns == sorted(turns), turns)
    expect(plan == run_plan.for_ci(jobs, number, change), "another plan for the same change")
    needy = dataclasses.replace(plan.changed[0], needs={"kubernetes"})
    expect(plan._replace(changed=[needy]).seconds > plan._replace(changed=plan.changed[:1]).seconds)


@case
def no_slice_makes_ci_too_long():
    fixed = [job for job in run_slices.jobs(run_slices.read()) if job.slice == FIXED]
    for number, jobs in run_times.by_slice(run_slices.read()).items():
        seconds = run_plan.Plan(fixed, [], jobs, []).seconds
        expect(seconds <= 45 * 60, number, seconds)


@case
def a_lower_turn_starts_before_a_longer_job():
    jobs = [Job(str(turn), 1, [Entry("a", 1, Time(turn, 2 * turn))], set(), turn=turn)
            for turn in (2, 3, 1)]  # they compile, so each runs alone
    ended = [job.turn for job, _ in run_schedule.side_by_side(jobs, lambda job: [])]
    expect(ended == [1, 2, 3], ended)


@case
def a_failure_is_printed_while_its_script_runs():
    bodies = {"a": "cases.expect(False)",
              "b": "cases.wait_for('end', lambda: not runs.exists(), 60)"}
    with planted(bodies) as job, contextlib.redirect_stdout(io.StringIO()) as output:
        thread = threading.Thread(target=run_schedule.run_script, args=(job,))
        thread.start()
        wait_for("the failure", lambda: f"failing: {job.name}.a;" in output.getvalue(), 30)
        expect(thread.is_alive())
        job.script.with_name("runs").unlink()
        thread.join()


if __name__ == "__main__":
    sys.exit(cases.main())
