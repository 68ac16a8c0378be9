# SPDX-License-Identifier: Apache-2.0
"""Test scripts that speak TAP: decorate functions with @case, end with main().

    script.py [--long] [--list] [CASE...]     CASE: name, its first word(s), or SCRIPT.name

A case is a function or a coroutine function; it fails by raising, skips by Skip(why).
"""
import asyncio
import contextlib
import functools
import inspect
import json
import os
import signal
import subprocess
import sys
import time
import traceback

# How the reason of a skipped case begins.
NEEDS_ALL, NEEDS_LONG = "only with --all", "only in the long form"
UNSUPPORTED = "this machine cannot run it"
cases = []
left_out = {}  # reasons by name: cases that are skipped unless they are named or --long is given
after_each = []  # checks that run after every case; what they raise fails it
at_end = []  # what fixtures do after the script's own done()
is_long = False


class Skip(Exception):
    """Only for what this machine cannot give; says the line that would enable it."""


class Unsupported(Skip):
    """No package would help, so CI accepts this skip."""

    def __init__(self, why):
        super().__init__(f"{UNSUPPORTED}: {why}")


class TimedOut(AssertionError):
    """A server did not become ready in time. The runner repeats the script once."""


def case(function, left_out_reason=None):
    cases.append(function)
    if left_out_reason:
        left_out[function.__name__] = left_out_reason
    return function


def expect(is_true, *what):
    """An assert that survives -O and says what was seen."""
    if not is_true:
        raise AssertionError(" ".join(map(str, what)))


def wait_for(what, condition, limit_s=10, failure=AssertionError):
    """Waits for an event, with a deadline; returns the condition's first true value."""
    deadline = time.monotonic() + limit_s
    while True:
        begun = time.monotonic()
        seen = condition()
        if seen:
            return seen
        if time.monotonic() >= deadline:
            raise failure(f"no {what} within {limit_s} s")
        # A condition that starts a program must leave processor time to the nodes.
        time.sleep(min(max(0.02, 4 * (time.monotonic() - begun)), 0.1))


def wait_ready(what, condition, limit_s=10):
    """wait_for() a start, an election or a healthy cluster, which a busy machine delays.
    Never wait for data with it: a lost message would then count as a time-out."""
    return wait_for(what, condition, limit_s, TimedOut)


def is_timeout(error):
    """Whether nothing else has gone wrong, before the error or after it."""
    return (isinstance(error, (TimedOut, subprocess.TimeoutExpired))
            and (error.__context__ is None or is_timeout(error.__context__)))


def choose(names):
    """The cases of these names; where there is none, those whose names begin so."""
    known = {c.__name__ for c in cases}
    return [c for c in cases if not names or any(
        c.__name__ == n or (n not in known and c.__name__.startswith(n + "_")) for n in names)]


@functools.cache
def event_loop():
    """One for all cases, because a client may outlive its case."""
    return asyncio.new_event_loop()


def run_case(one):
    with contextlib.ExitStack() as stack:
        for check in after_each:
            stack.callback(check)
        result = one()
        if inspect.iscoroutine(result):
            event_loop().run_until_complete(result)
        expect(not inspect.isgenerator(result) and not inspect.isasyncgen(result),
               "a case must not be a generator")


def main(done=None):
    """Runs the chosen cases; done() is called at the end, also after a failure, and is a case
    itself: what it raises (a sanitizer's report as a server ends) is a failure."""
    global is_long
    # A shell's background jobs ignore SIGINT, and the programs under test would inherit that.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    arguments = sys.argv[1:]
    is_long = "--long" in arguments
    names = [a.rpartition(".")[2] for a in arguments if not a.startswith("--")]
    if "--list" in arguments:
        print("\n".join(c.__name__ for c in cases))
        return 0
    left_out.update(json.loads(os.environ.pop("PRESENCED_OMIT", "{}")))  # by the runner
    skipped = {} if names or is_long else left_out
    chosen = choose(names)
    if (done or at_end) and any(c.__name__ not in skipped for c in chosen):
        def clean_end():
            with contextlib.ExitStack() as stack:
                for step in filter(None, [*at_end, done]):
                    stack.callback(step)
        chosen.append(clean_end)
    failed = 0
    print(f"1..{len(chosen)}", flush=True)
    for number, one in enumerate(chosen, 1):
        if one.__name__ in skipped:
            print(f"ok {number} - {one.__name__} # SKIP {skipped[one.__name__]}", flush=True)
            continue
        begun = time.monotonic()
        try:
            run_case(one)
            print(f"ok {number} - {one.__name__}", flush=True)
        except Skip as why:
            print(f"ok {number} - {one.__name__} # SKIP {why}", flush=True)
        except Exception as error:  # every failure is one `not ok`, whatever was raised
            failed += 1
            print("# " + traceback.format_exc().replace("\n", "\n# "))
            print(f"not ok {number} - {one.__name__}{' # TIMEOUT' * is_timeout(error)}", flush=True)
        print(f"# {one.__name__} took {time.monotonic() - begun:.1f} s", flush=True)
    return 1 if failed or not choose(names) else 0
