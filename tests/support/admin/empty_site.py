# SPDX-License-Identifier: Apache-2.0
"""What an administrator starts a centralized deployment with: an LDAP server with the user erin,
and a central and a telephony node that run but have no cluster."""

import contextlib

from cases import expect, wait_for
from login import tokens
from server import Server
from telephony.provisioning import Telephony, im_servers
from users.slapd import Slapd, person

CORP = "corp.test"


class EmptySite(contextlib.ExitStack):
    def __init__(self):
        super().__init__()
        with contextlib.ExitStack() as started:
            self.central = started.enter_context(contextlib.closing(Server()))
            pki = self.central.pki
            self.telephony = started.enter_context(contextlib.closing(Telephony(pki=pki)))
            self.slapd = started.enter_context(
                contextlib.closing(Slapd([person("erin", f"erin@{CORP}")], pki=pki))
            )
            self.slapd.start()
            self.central.start_blank()
            self.telephony.start_blank()
            self.push(started.pop_all())
        self.ca = pki / "ca.pem"

    def expect_working(self):
        """erin finds the central node in her profile, and logs in there as erin@CORP with a token
        of the telephony cluster, for the OAuth client tokens.CLIENT_ID."""
        tokens.wait_for_keys(self.telephony)
        servers = im_servers(self.telephony, "erin")
        expect(self.central.address in str(servers), "the profile names", servers)
        token = tokens.get_tokens(self.telephony, "erin")["access_token"]
        wait_for(
            "login by token",
            lambda: tokens.attempt(self.central, tokens.oauthbearer(token), CORP) == "success",
            90,
        )
        wire = tokens.token_login(self.central, token, CORP)
        expect(wire.jid.startswith(f"erin@{CORP}/"), wire.jid)
