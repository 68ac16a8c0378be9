#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The manual's provisioning with a generated client, in the example company."""

import pathlib
import re
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect
from company.deployment import Company
from telephony.provisioning import ctl_json
from tools.manual import adapted, commands, section

PAGE = "integrate/provisioning.md#"


@case
def a_generated_client_provisions_a_user():
    with Company() as company:
        you, im1 = company["you"], company["im1"]
        token = max(company.follow(commands(PAGE + "Create a token")).split(), key=len)
        company.follow(commands(PAGE + "Generate the client"), "you")
        program = re.search(r"(?s)```python\n(.*?)```", section(PAGE + "Write the program"))[1]
        (you.folder / "provision.py").write_text(program)
        output = company.follow(adapted(commands(PAGE + "Run it"), {"TOKEN": token}), "you")
        expect(f"prints `{output.strip()}`" in section(PAGE + "Run it"), output)
        im1.ctl("user", "enable", "zoe")
        zoe = next(user for user in ctl_json(im1, "user", "list")["users"]
                   if user["mail"] == "zoe@example.com")
        expect(zoe["state"] == "active", zoe)


if __name__ == "__main__":
    sys.exit(cases.main())
