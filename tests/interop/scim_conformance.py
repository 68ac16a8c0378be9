#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""scim2-tester checks everything that the SCIM service announces."""

import collections
import contextlib
import json
import os
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect
from company.stock_client import python_driver
from server import Server
from users.scim_client import Scim


@case
def every_check_of_scim2_tester_passes():
    driver = python_driver("scim_tester.py")
    with contextlib.closing(Server()) as node:
        node.start()
        for name, options in (("plain", ()), ("passwords", ("--accept-passwords",))):
            scim = Scim.added(node, name, "--max-disable-percent", 100, *options)
            seed = int(os.environ.get("PRESENCED_SEED", "1")) + 1000 * len(options)
            done = subprocess.run([*driver, scim.url, scim.token, node.pki / "ca.pem", str(seed)],
                                  capture_output=True, text=True, timeout=300, check=False)
            expect(done.returncode == 0, done.stderr)
            results = json.loads(done.stdout)
            print("#", name, dict(collections.Counter(result[0] for result in results)))
            others = [result for result in results if result[0] != "SUCCESS"]
            expect(len(results) > 100 and not others, *others)


sys.exit(cases.main())
