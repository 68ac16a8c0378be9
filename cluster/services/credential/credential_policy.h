/* SPDX-License-Identifier: Apache-2.0 */
/* The one decision on which kinds of credentials an account may use, and where. Every front end
 * asks it, directly or through the authentication service. It does not check the secret.
 *
 * A guest logs in to chat with a password, also from outside and where others need single
 * sign-on.
 *
 * Threads: any, with a view of that thread. */
#pragma once

#include <sys/socket.h>

#include "base/util/span.h"
#include "cluster/services/login/login_reason.h"

struct statedb_view;

enum credential_policy_kind {
    CREDENTIAL_PASSWORD, /* a user's own or directory password, or a FAST token from it */
    CREDENTIAL_SIP_PASSWORD,
    CREDENTIAL_DEVICE_PASSWORD, /* or a FAST token from it */
    CREDENTIAL_ACCESS_TOKEN,    /* as such; CREDENTIAL_PASSWORD_TOKEN judges its origin */
    CREDENTIAL_PASSWORD_TOKEN,  /* a token or session key from a login by password */
    CREDENTIAL_APPLICATION,     /* an application user's password */
};

enum credential_policy_place {
    CREDENTIAL_AT_SERVICE, /* the web services and the console */
    CREDENTIAL_AT_OAUTH_LOGIN,
    CREDENTIAL_AT_CHAT, /* XMPP and SIP */
};

struct credential_policy_use {
    enum credential_policy_kind kind;
    enum credential_policy_place place;
    const struct sockaddr_storage *peer; /* with the flags of edge_policy.h; NULL: inside */
    /* An IM address. With NULL, only the rules for all accounts apply, so the refusal may be
     * shown to a client that has proved nothing. */
    const char *account;
};

struct credential_policy_refusal {
    enum login_reason reason; /* LOGIN_REASON_NONE: the use is allowed */
    const char *text;         /* a constant sentence, or NULL */
};

struct credential_policy_refusal credential_policy_check(const struct statedb_view *view,
                                                         struct credential_policy_use use);

/* Whether a session that the user began without single sign-on still has the user's role. */
bool credential_policy_keeps_password_login(const struct statedb_view *view, struct span user);

/* Whether XMPP or SIP may accept this kind. */
static inline bool credential_policy_allows_chat(const struct statedb_view *view,
                                                 enum credential_policy_kind kind,
                                                 const struct sockaddr_storage *peer,
                                                 const char *account)
{
    const struct credential_policy_use use = {kind, CREDENTIAL_AT_CHAT, peer, account};
    return credential_policy_check(view, use).reason == LOGIN_REASON_NONE;
}
