# SPDX-License-Identifier: Apache-2.0
"""How the runner starts builds, ctest and TAP scripts, and turns their output into results."""
import collections
import contextlib
import json
import os
import re
import signal
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from xml.etree import ElementTree

from run_report import ROOT, Result, Time

LOGS = ROOT / "build" / "tests"
CORES = os.cpu_count() or 2
CTEST_LIMIT_S = 2400
BUILD_LIMIT_S = 1800
WATCH_S = 1
OVER_LIMIT = 124  # in place of an exit code
ELSEWHERE = "runs in another job"  # a reason to omit a case without counting it again
# With autogrouping (sched(7)), a session's share follows the group's nice value.
NICE = ("sh", "-c", 'echo 19 2>/dev/null >/proc/self/autogroup; exec nice -n 19 "$@"', "sh")
PYTHON = (sys.executable, "-X", f"pycache_prefix={ROOT}/build/pycache")
HUGE_PAGES = {"GLIBC_TUNABLES": "glibc.malloc.hugetlb=1"}  # fewer page faults in compilers
cmake_options = collections.defaultdict(list)  # by preset
build_locks = collections.defaultdict(threading.Lock)  # by preset; some builds are concurrent
built = {}  # the failed Result or None, by (preset, targets)
running = set()  # process groups
is_interrupted = threading.Event()
this_thread = threading.local()
# What is submitted here uses the processor time that waiting tests leave.
background = ThreadPoolExecutor(1, initializer=lambda: setattr(this_thread, "is_nice", True))


def signal_group(group, number):
    with contextlib.suppress(ProcessLookupError):
        os.killpg(group, number)


def interrupt():
    """Ends the commands that run, and starts no further one."""
    is_interrupted.set()
    for group in list(running):
        signal_group(group, signal.SIGINT)


def run_timed(command, log, limit_s, env=None):
    """Runs a command with all output to a log. Returns its exit code or OVER_LIMIT, and the
    processor time of the command and of the processes that it has waited for."""
    if is_interrupted.is_set():
        raise KeyboardInterrupt
    if getattr(this_thread, "is_nice", False):
        command, limit_s = [*NICE, *command], 3 * limit_s
    log.parent.mkdir(parents=True, exist_ok=True)
    with open(log, "ab") as out:
        out.write(("$ " + " ".join(map(str, command)) + "\n").encode())
        out.flush()
        deadline = time.monotonic() + limit_s
        process = subprocess.Popen(command, cwd=ROOT, stdin=subprocess.DEVNULL, stdout=out,
                                   stderr=subprocess.STDOUT, start_new_session=True,
                                   env={**os.environ, **(env or {})})
        running.add(process.pid)
        timer = threading.Timer(limit_s, signal_group, (process.pid, signal.SIGKILL))
        timer.start()
        try:
            _, status, usage = os.wait4(process.pid, 0)
        finally:
            timer.cancel()
            signal_group(process.pid, signal.SIGKILL)  # it is empty if the command ended well
            running.discard(process.pid)
        process.returncode = code = os.waitstatus_to_exitcode(status)
        if code == -signal.SIGKILL and time.monotonic() >= deadline:
            out.write(f"\nno end after {limit_s} s\n".encode())
            code = OVER_LIMIT
    this_thread.cpu_s = getattr(this_thread, "cpu_s", 0) + usage.ru_utime + usage.ru_stime
    return code, usage.ru_utime + usage.ru_stime


def run(command, log, limit_s, env=None):
    return run_timed(command, log, limit_s, env)[0]


def build(preset, targets=()):
    """Configures and builds once; returns a failed Result, or None."""
    key = (preset, tuple(targets))
    with build_locks[preset]:
        if key in built:
            return built[key]
        log = LOGS / f"build.{preset}.log"
        command = ["cmake", "--build", "--preset", preset]
        if targets:
            command += ["--target", *targets]
        steps = [command]
        if not any(other == preset and not failure for (other, _), failure in list(built.items())):
            log.unlink(missing_ok=True)
            # As deploy/demo configures build/release, so that neither compiles the product again.
            configure = ["cmake", "--preset", preset, "-DBUILD_TESTING=ON"]
            steps.insert(0, configure + cmake_options[preset])
        failed = next((step for step in steps if run(step, log, BUILD_LIMIT_S, HUGE_PAGES)), None)
        built[key] = failed and Result(f"build.{preset}", "failed", log=log, again=" ".join(failed))
        return built[key]


def starts_threads(test):
    """Whether a unit test's program can start a thread: its linker took in what does. Commands and
    reads of the store are plain functions, beside threads of RocksDB's alone."""
    if test.startswith(("apply_", "read_")):
        return False
    symbols = subprocess.run(["nm", "-D", ROOT / "build/tsan" / f"test_{test}"],
                             capture_output=True, text=True, check=True).stdout
    return re.search(r" U (uv_thread_create|uv_queue_work|pthread_create)", symbols) is not None


def ctest_outcome(case, log, again):
    """A ctest entry may be a cmocka program of many tests: its own counts are taken."""
    name, text = case.get("name"), case.findtext("system-out") or ""
    is_failed = case.find("failure") is not None
    if case.find("skipped") is not None or case.get("status") == "notrun":
        why = (text.strip().splitlines() or ["not run"])[-1]
        return [Result(name, "skipped" if "SKIP" in text else "failed", why, log, again)]
    counts = {state: sum(map(int, re.findall(rf"\[  {state}\s*\] (\d+) test\(s\)", text)))
              for state in ("PASSED", "SKIPPED", "FAILED")}
    if not any(counts.values()):
        return [Result(name, "failed" if is_failed else "passed", "", log, again)]
    results = []
    why = " ".join(re.findall(r"(?m)^\[ +(?:ERROR|LINE) +\] --- (.*)", text)[:2])
    for state, count in counts.items():
        results += [Result(name, state.lower(), why if state == "FAILED" else "", log, again)
                    for _ in range(count)]
    if is_failed and not counts["FAILED"]:  # a crash, or a sanitizer's report at exit
        results.append(Result(name, "failed", "", log, again))
    return results


def ctest(preset, label, names, targets=(), without=()):
    """Runs the named ctest entries of one label in one build, or all but those in `without`."""
    failure = build(preset, targets)
    if failure:
        yield failure
        return
    stem = f"{label}.{preset}"
    log, junit = LOGS / f"{stem}.log", LOGS / f"{stem}.xml"
    for old in (log, junit):
        old.unlink(missing_ok=True)
    pattern = "|".join(re.escape(n) for n in names)
    select = ["-R", rf"^{label}\.({pattern})$"] if names else []
    if without:
        select += ["-E", rf"^{label}\.({'|'.join(without)})$"]
    jobs = CORES * (2 if label == "unit" else 1)  # units wait for the disk half of their time
    run(["ctest", "--preset", preset, "-L", f"^{label}$", "-j", str(jobs), *select,
         "--output-junit", str(junit), "--test-output-size-passed", "1000000",
         "--test-output-size-failed", "1000000"], log, CTEST_LIMIT_S,
        {"TSAN_OPTIONS": "ignore_noninstrumented_modules=1 halt_on_error=1",
         # Saves a quarter of the time. The command that repeats a failure shows whole stacks.
         "ASAN_OPTIONS": "malloc_context_size=4:quarantine_size_mb=32"})
    if not junit.exists():
        yield Result(f"{label}.{preset}", "failed", "ctest gave no report", log,
                     f"ctest --preset {preset} -L {label}")
        return
    ran = list(ElementTree.parse(junit).getroot().iter("testcase"))
    for name in {f"{label}.{n}" for n in names} - {case.get("name") for case in ran}:
        yield Result(name, "failed", "ctest has no such test", log)
    if not ran and not names:
        yield Result(stem, "failed", "ctest has no tests of this label", log)
    for case in ran:
        one = LOGS / f"{case.get('name')}.{preset}.log"
        one.write_text(case.findtext("system-out") or "")
        results = ctest_outcome(case, one, f"ctest --preset {preset} "
                                f"--output-on-failure -R '^{case.get('name')}$'")
        for result in results:
            result.time = Time(float(case.get("time", 0)) / len(results), 0)
        yield from results


def last_error(text):
    """The last exception in a script's output, with all lines of its message, as one line."""
    starts = list(re.finditer(r"(?m)^# [\w.]*(?:Error|Exception|Expired|Ended|TimedOut)\b", text))
    return re.sub(r"(?:\A|\n)# ", " ", text[starts[-1].start():]).strip()[:800] if starts else ""


@contextlib.contextmanager
def announcing_failures(name, log):
    """Prints each failed case of a script that is still running."""
    is_over = threading.Event()

    def watch():
        count = 0
        while not is_over.wait(WATCH_S):
            text = log.read_text(errors="replace") if log.exists() else ""
            failed = re.findall(r"(?m)^not ok \d+ - (.+)\n", text)
            for case in failed[count:]:
                print(f"  failing: {name}.{case}; log: {log.relative_to(ROOT)}\n", end="",
                      flush=True)
            count = len(failed)

    threading.Thread(target=watch, daemon=True).start()
    try:
        yield
    finally:
        is_over.set()


def tap(part, script, cases, limit_s, arguments, again, omitted=None, env=None):
    """Runs one script that speaks TAP; yields one Result a line. omitted: {case: reason}."""
    log = LOGS / ".".join([part, script.stem, *cases[:1], "log"])
    log.unlink(missing_ok=True)
    with announcing_failures(f"{part}.{script.stem}", log):
        code, cpu_s = run_timed([*PYTHON, str(script), *arguments, *cases], log, limit_s,
                                {"PRESENCED_OMIT": json.dumps(omitted or {}), **(env or {})})
    text = log.read_text(errors="replace")
    took = {case: float(s) for case, s in re.findall(r"(?m)^# (\S+) took ([\d.]+) s$", text)}
    load = cpu_s / max(sum(took.values()), 1)  # the cases share it, by their durations
    seen, failed, count = set(), 0, 0
    for found in re.finditer(r"(?m)^(not )?ok \d+ - (\S+)(?: # SKIP ?(.*))?( # TIMEOUT)?", text):
        count += 1
        seen.add(found.group(2))
        name = f"{script.stem}.{found.group(2)}"
        state = "failed" if found.group(1) else "passed" if found.group(3) is None else "skipped"
        failed += state == "failed"
        before = text[:found.start()]
        why = last_error(before) if state == "failed" else found.group(3) or ""
        seconds = took.get(found.group(2), 0)
        if found.group(3) != ELSEWHERE:
            yield Result(f"{part}.{name}", state, why, log, f"{again} {name}",
                         Time(seconds, seconds * load), is_timeout=bool(found.group(4)))
    plan = re.search(r"(?m)^1\.\.(\d+)$", text)
    if not seen or code not in (0, min(failed, 1)) or (plan and int(plan[1]) != count):
        yield Result(f"{part}.{script.stem}", "failed", f"ended with {code} after {count} cases",
                     log, f"{again} {script.stem}", is_timeout=code == OVER_LIMIT)
    else:
        missing = [c for c in cases if not any(s == c or s.startswith(f"{c}_") for s in seen)]
        for case in missing + [c for c in omitted or () if c not in seen and not cases]:
            yield Result(f"{part}.{script.stem}.{case}", "failed",
                         "no such case; if you did not name it, a list in tests/ does")
