/* SPDX-License-Identifier: Apache-2.0 */
/* How a client stream has authenticated. A password change depends on it (iq_account.h). */
#pragma once

#include <stdint.h>

#include "cluster/services/grant/grant.h"
#include "proto/auth/user_agent.h"

enum xmpp_login_kind {
    XMPP_LOGIN_OTHER,    /* an OAuth token, a one-time password or a client certificate */
    XMPP_LOGIN_PASSWORD, /* SCRAM or PLAIN */
    XMPP_LOGIN_FAST,     /* XEP-0484 */
};

struct xmpp_login {
    enum xmpp_login_kind kind;
    uint8_t agent[USER_AGENT_KEY_SIZE]; /* the client that holds the FAST token */
    struct grant_login token;           /* of an OAuth token or a one-time password */
    bool is_limited;                    /* that token is limited to scopes */
};
