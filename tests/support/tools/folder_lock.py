# SPDX-License-Identifier: Apache-2.0
"""Scripts run in parallel, and several may install the same library."""

import contextlib
import fcntl


@contextlib.contextmanager
def locked_folder(folder):
    folder.mkdir(parents=True, exist_ok=True)
    with open(folder / "lock", "wb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield
