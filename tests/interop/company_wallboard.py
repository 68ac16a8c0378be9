#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The manual's wallboard, across a failover in the example company."""

import json
import pathlib
import re
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from company.company_machine import LIMIT_S
from company.deployment import Company
from tools.manual import adapted, commands, section

PAGE = "integrate/wallboard.md#"


def events_at(node, *options):
    lines = node.ctl("event", "watch", "user", "node", "--seconds", 1, "-o", "json", *options)
    return [json.loads(line) for line in lines.stdout.splitlines()]


@case
def a_wallboard_stays_right_across_a_failover():
    with Company("witness") as company:
        you, im1, im2 = company["you"], company["im1"], company["im2"]
        token = max(company.follow(commands(PAGE + "Create a token")).split(), key=len)
        program = re.search(r"(?s)```python\n(.*?)```", section(PAGE + "Write the program"))[1]
        (you.folder / "wallboard.py").write_text(program)
        [(_, command)] = adapted(commands(PAGE + "Run it"), {"SECRET": token})
        output = you.folder / "board"
        output.write_text("{}\n")
        board = company.enter_context(subprocess.Popen(
            [*you.inside, "sh", "-c", f"exec env {command} >>board"], env=you.environment))
        company.callback(board.kill)

        def wait_board(wanted):
            wait_for(f"the board {wanted}",
                     lambda: json.loads(output.read_text().split("\n")[-2]) == wanted, LIMIT_S)

        ivan, erin = (company.client("slixmpp", name) for name in ("ivan", "erin"))
        ivan.show("away")
        wait_board({ivan.address: "away", erin.address: "available"})
        last_id = events_at(im1)[-1]["eventId"]
        im1.ctl("user", "disable", "bob")
        im1.kill()
        ivan.show("dnd")
        erin.close()
        # Erin's client may have stopped while its node was down. Such a session can still be
        # resumed, so she stays online until it ends.
        wait_for("the end of erin's session", lambda: im2.ctl(
            "session", "end", erin.address, "--yes", may_fail=True).returncode == 0, LIMIT_S)
        wait_board({ivan.address: "dnd"})

        def missed():
            return [event["eventName"] for event in events_at(im2, "--after", last_id)]

        wait_for("the failover's event", lambda: "node.changed" in missed(), LIMIT_S)
        names = missed()
        expect(names.count("user.disabled") == 1 and "stream.reset" not in names, names)


if __name__ == "__main__":
    sys.exit(cases.main())
