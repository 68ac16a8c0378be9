/* SPDX-License-Identifier: Apache-2.0 */
/* The XMPP part of `login test`: STARTTLS, SASL, binding and the roster (RFC 6120, RFC 6121).
 * It sends no presence, so contacts notice nothing and no offline message is delivered. */
#pragma once

#include "admin/cli/diagnosis/client_conn.h"

struct client_xmpp {
    const char *domain, *mechanism;
    const char *response; /* the SASL initial response, in Base64 */
    /* Results, in the arena. */
    const char *jid;
    const char *contacts; /* the first ten, as text */
    bool is_refused;      /* the failure is one of SASL, so another server would refuse too */
};

/* On an open connection. false: see its error. */
bool client_xmpp_login(struct client_conn *c, struct client_xmpp *login, struct arena *arena);
