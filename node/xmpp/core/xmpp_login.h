/* SPDX-License-Identifier: Apache-2.0 */
/* How a client stream has authenticated. Password changes (iq_account.h), device passwords
 * (iq_device_password.h) and administrative commands depend on it. */
#pragma once

#include <stdint.h>

#include "cluster/services/grant/grant.h"
#include "proto/auth/user_agent.h"

enum xmpp_login_kind {
    XMPP_LOGIN_OTHER,    /* an OAuth token, a one-time or device password, or a certificate */
    XMPP_LOGIN_PASSWORD, /* SCRAM or PLAIN with the user's own or directory password */
    XMPP_LOGIN_FAST,     /* XEP-0484 */
};

struct xmpp_login {
    enum xmpp_login_kind kind;
    uint8_t agent[USER_AGENT_KEY_SIZE]; /* the client that holds the FAST token */
    struct grant_login token;           /* of an OAuth token or a one-time password */
    bool is_limited;                    /* that token is limited to scopes */
    uint64_t device_password; /* the ID of the one used, also through a FAST token; or 0 */
    uint64_t web_login_s;     /* when the user logged in to the web client; 0: another login */
};
