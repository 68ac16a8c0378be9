# SPDX-License-Identifier: Apache-2.0
"""The console's development tools from npm, and a headless Chromium that Python drives through
browser.mjs. PRESENCED_BROWSER=firefox-esr takes Firefox instead."""

import json
import os
import shutil
import subprocess
import sys

from cases import expect
from server import ADMIN_PORT, ROOT

sys.path.insert(0, str(ROOT / "deploy/cmake"))
from web_bundle import install


def tools():
    """node_modules with everything in the console's lock file."""
    return install(ROOT / "build/tests/console")


class Browser:
    def __init__(self, place=(), options=(), program=None):
        """place: begins the command line, as Network.inside() does.
        options: Chromium's, which begin with "--", and Firefox's preferences as NAME=JSON.
        program: "chromium" or "firefox-esr", whatever PRESENCED_BROWSER says."""
        program = program or os.environ.get("PRESENCED_BROWSER") or "chromium"
        path = shutil.which("chromium-headless-shell") if program == "chromium" else None
        path = path or shutil.which(program)
        packages = "test" if program == "chromium" else "desktop"
        expect(path, f"no {program}: run ./deploy/packages {packages}")
        self.process = subprocess.Popen(
            [*place, "node", ROOT / "tests/support/web/browser.mjs", tools(), path, *options],
            text=True,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
        )

    def ask(self, *words):
        print(json.dumps(words), file=self.process.stdin, flush=True)
        answer = json.loads(self.process.stdout.readline())
        expect("error" not in answer, *words[:3], answer.get("error"))
        return answer.get("value")

    def open(self, node, certificate="admin"):
        """The node's console in a new profile; certificate: a name in node.pki, or None."""
        url = f"https://{node.address}:{ADMIN_PORT}"
        return self.open_url(url, certificate and str(node.pki / certificate))

    def open_url(self, url, certificate_path=None):
        return Page(self, self.ask("open", None, url, certificate_path))

    def close(self):
        self.process.stdin.close()
        self.process.wait(60)


class Page:
    """Its methods are the commands of browser.mjs."""

    def __init__(self, browser, number):
        self.browser, self.number = browser, number

    def new_tab(self, url):
        """It closes with this page."""
        return Page(self.browser, self.tab(url))

    def __getattr__(self, command):
        return lambda *arguments: self.browser.ask(command, self.number, *arguments)

    def __enter__(self):
        return self

    def __exit__(self, failure, *_):
        errors = self.close()
        expect(failure or not errors, "the page logged", errors)
