#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Planted faults that the test suite itself must report: crashes, undefined behaviour and skips."""

import json
import os
import subprocess
import sys
import tempfile
import textwrap
from pathlib import Path
from xml.etree import ElementTree

SUPPORT = Path(__file__).resolve().parents[1] / "support"
sys.path.insert(0, str(SUPPORT))
import cases
import run_commands
import run_lists
from cases import case, expect
from run_report import Result, by_name, needs_all
from server import ROOT

SCRIPT = f"""
import signal, sys
sys.path.insert(0, {str(SUPPORT)!r})
import cases, javascript, server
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


def run_script(bodies, environment=None):
    """{case: Result}, as the runner reads a script with these cases."""
    text = SCRIPT + "".join(
        f"@cases.case\ndef {name}():\n{textwrap.indent(body, '    ')}\n"
        for name, body in bodies.items()
    )
    with tempfile.TemporaryDirectory() as folder:
        script = Path(folder, f"planted_{os.getpid()}.py")
        script.write_text(text + "sys.exit(cases.main())\n")
        results = list(run_commands.tap("planted", script, [], 300, [], "", env=environment))
    results[0].log.unlink()
    return {result.name.rpartition(".")[2]: result for result in results}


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
    for result in (listed, needs_all("a.b", "slow"), by_name("a.b", "a b")):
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


if __name__ == "__main__":
    sys.exit(cases.main())
