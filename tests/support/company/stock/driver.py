# SPDX-License-Identifier: Apache-2.0
"""The Python drivers' side of the protocol in stock_client.py."""

import os
import sys
import threading

ADDRESS, PASSWORD = sys.argv[-2:]
PUBLIC_HOST = os.environ.get("PUBLIC_HOST")


def report(*fields):
    print(*(field or "" for field in fields), sep="\t", flush=True)


def serve(driver, call_in_loop):
    """Calls the driver's method for each command, and stop() after the last."""
    def read():
        for line in sys.stdin:
            name, *fields = line.rstrip("\n").split("\t")
            call_in_loop(getattr(driver, name), *(field or None for field in fields))
        call_in_loop(driver.stop)

    threading.Thread(target=read, daemon=True).start()
