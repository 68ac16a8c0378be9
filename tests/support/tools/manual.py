# SPDX-License-Identifier: Apache-2.0
"""Reads the commands that the manual prints, so that a test can run them."""

import re
import subprocess
import textwrap

from cases import expect
from server import ROOT


def section(place, step=None):
    """The text from "PAGE#HEADING" to the next heading, or one numbered step of it."""
    page, _, heading = place.partition("#")
    found = re.search(rf"(?ms)^#+ {re.escape(heading)}[^\n]*\n(.*?)(?=^#+ |\Z)",
                      (ROOT / "docs" / page).read_text())
    if found and step:
        found = re.search(rf"(?ms)^{step}\. (.*?)(?=^\S|\Z)", found[1])
    expect(found, "the manual has no", place, f"with a step {step}" if step else "")
    return found[1]


def blocks(place, step=None):
    """The indented code blocks, each a list of (the prompt's machine or "", command)."""
    found = re.findall(r"(?m)(?:\A|^)\n((?: {4,}\S.*\n)+)",
                       re.sub(r"(?s)```.*?```", "", section(place, step)))
    expect(found, "no commands in", place, step or "")
    return [re.findall(r"(?m)^ +(?:(\w+)\$ )?((?:.*\\\n)*.*)", block) for block in found]


def commands(place, step=None):
    return [command for block in blocks(place, step) for command in block]


def yaml_block(place, step=None):
    return textwrap.dedent(re.search(r"(?s)```yaml\n(.*?) *```", section(place, step))[1])


def haproxy_blocks(place):
    return re.findall(r"(?s)```haproxy\n(.*?)```", section(place))


def adapted(lines, values):
    """Replaces example values in machines and commands, as a reader would. Each must occur."""
    pattern = "|".join(rf"(?<!\w){re.escape(value)}(?!\w)" for value in values)
    unused = set(values)

    def replacement(match):
        unused.discard(match[0])
        return values[match[0]]

    result = [tuple(re.sub(pattern, replacement, text) for text in line) for line in lines]
    expect(not unused, unused, "is not in", lines)
    return result


def run(node, lines, stdin="", prelude=""):
    """Runs the commands in one shell, in the node's folder. Returns their output."""
    program = f'"{node.build}/presencectl" --socket "{node.folder}/run/admin.sock"'
    script = "\n".join([f'presencectl() {{ {program} "$@"; }}', prelude, *(c for _, c in lines)])
    done = subprocess.run(["bash", "-ec", script], cwd=node.folder, input=stdin, text=True,
                          capture_output=True, timeout=300, check=False)
    expect(done.returncode == 0, script, done.returncode, done.stdout, done.stderr)
    return done.stdout
