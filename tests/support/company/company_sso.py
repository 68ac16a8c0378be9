# SPDX-License-Identifier: Apache-2.0
"""Single sign-on at Keycloak as the only login of the example company."""

from company.deployment import STAFF_DOMAIN, Company
from login import keycloak
from tools.manual import adapted, blocks

PAGE = "deploy/device-passwords.md#"


def turn_passwords_off(company: Company) -> None:
    """Keycloak knows ivan. The telephony cluster issues the tokens. The administrator is the
    recovery account."""
    machine, t1 = company["keycloak"], company["t1"]
    keycloak.install()
    with machine.entered():
        server = company.enter_context(keycloak.Keycloak(company.site.pki, machine.address))
        realm = server.add_realm("corp")
        realm.add_user("ivan", f"ivan@{STAFF_DOMAIN}")
        realm.connect(t1, "corp")
    t1.ctl("sso", "update", "--provider", "corp")
    company.follow(blocks(PAGE + "Allow device passwords")[0], "im1")
    prepare, turn_off = blocks(PAGE + "Turn passwords off")
    company.follow(adapted(prepare, {"rescue": "alice"}), "im1")
    for name in ("im1", "t1"):
        company.follow(turn_off, name)
