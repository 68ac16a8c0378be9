# SPDX-License-Identifier: Apache-2.0
"""The process of a node under test, and the check of how it ended.

Any ending fails the running case, unless the exit status is 0, the test sent SIGKILL itself, or
the case declared the status with allow() or expect_end(). The check runs after every case, so it
does not depend on what a script does with the result of stop() or close().
"""

import signal
import subprocess

import cases

SANITIZER_CODES = (23, 66)  # the exit statuses of SANITIZER_OPTIONS
SANITIZER_OPTIONS = {
    # Some cases use LD_PRELOAD. The default quarantine would double the size of each node.
    "ASAN_OPTIONS": "detect_leaks=1:exitcode=23:verify_asan_link_order=0:quarantine_size_mb=64",
    "UBSAN_OPTIONS": "print_stacktrace=1:exitcode=23",
    "TSAN_OPTIONS": "ignore_noninstrumented_modules=1:exitcode=66:history_size=4",
}
REPORT_LINES = 60
unchecked = []  # the processes that run, or whose ending has not been checked
faults = []  # bad endings that have not failed a case yet


class NodeProcess(subprocess.Popen):
    """log_tail(lines) returns the end of the node's log."""

    def __init__(self, name, log_tail, command, **options):
        self.name, self.log_tail = name, log_tail
        self.allowed = {0}
        self.fault = None  # why the ending was bad, once it is checked
        super().__init__(command, **options)
        unchecked.append(self)

    def allow(self, *codes):
        """Declares further exit statuses; a signal is its negative number."""
        self.allowed.update(codes)

    def expect_end(self, code, limit_s=30):
        """Waits until the process ends by itself with this status."""
        self.allow(code)
        ended = self.wait(limit_s)
        cases.expect(ended == code, self.name, "ended with", ended, "not", code, self.log_tail())

    def send_signal(self, number):
        if number == signal.SIGKILL:
            self.allow(-signal.SIGKILL)
        super().send_signal(number)

    def stop(self, limit_s):
        """Waits for the end that SIGTERM has begun; a process that hangs is killed, and fails."""
        try:
            self.wait(limit_s)
        except subprocess.TimeoutExpired:
            super().send_signal(signal.SIGKILL)
            self.wait()
            self.check(f"did not end within {limit_s} s of SIGTERM")

    def check(self, what=None):
        """Records a bad ending, once. Call it while the log still exists."""
        if self.poll() is None or self not in unchecked:
            return
        unchecked.remove(self)
        if what or self.returncode not in self.allowed:
            what = what or f"ended with {self.returncode}"
            self.fault = f"node {self.name} {what}{self.log_tail(REPORT_LINES)}"
            faults.append(self.fault)


def check_endings():
    for process in list(unchecked):
        process.check()
    found = faults.copy()
    faults.clear()
    cases.expect(not found, *found)


cases.after_each.append(check_endings)
