/* SPDX-License-Identifier: Apache-2.0 */
/* A grant is access that outlasts the login that obtained it: a token, a session key, a console
 * session, a SIP binding, dialog or publication, or a push registration.
 *
 * It belongs to an account and its credentials, not to their name. It records the account's
 * credentials index, which is the log index of the account's creation or of its last change of
 * password, address or disabled state. No later account of that name can have the same index.
 * It also records the time of the login, which revocations compare (grant_revocation.h).
 *
 * A grant that is made from a token inherits that token's origin (auth_token.h). FAST tokens
 * are stored, and the store deletes them with the credentials (apply_token.h).
 *
 * No quorum is needed. Threads: any, with a view of that thread. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

struct statedb_view;
struct Store__UserRow;

/* The resource of a SIP binding's session is this and the binding's ID. */
#define GRANT_SIP_RESOURCE_PREFIX "sip-"

enum grant_kind { /* decides which revocations apply */
                  GRANT_TOKEN,
                  GRANT_CONSOLE,
                  GRANT_SIP,
                  GRANT_PUSH,
};

struct grant_stamp {
    uint64_t credentials_index; /* 0: not recorded, or another cluster checked them */
    uint64_t login_ms;          /* wall clock */
    uint64_t device_password;   /* of the login (read_device_password.h); 0: none */
    uint64_t device_index;      /* an applied index at which that existed */
};

/* The login behind a token, kept by the sessions and registrations that were made with it. */
enum { GRANT_LOGIN_ID_SIZE = 33 };
struct grant_login {
    char session[GRANT_LOGIN_ID_SIZE], subject[GRANT_LOGIN_ID_SIZE]; /* of struct jwt_login */
    uint64_t login_ms;                                               /* 0: there was no token */
};

/* Texts may be NULL or empty. */
struct grant {
    enum grant_kind kind;
    struct span user; /* bare IM address; empty for an application user's own session */
    struct grant_stamp stamp;
    /* Without a credentials index: when it was last confirmed. The account must be older. 0:
     * unknown. */
    uint64_t issued_ms;
    const char *ids[3]; /* of a token: its own ID, and those of the tokens it was made from */
    const char *logins[2]; /* of a token: session and subject, as in struct grant_login */
    const char *client;    /* a token's OAuth client, or a SIP binding's resource */
    const char *issuer;    /* the uuid of the telephony cluster that the token comes from */
    bool is_local_client;  /* the OAuth client is registered in this cluster */
};

enum grant_state {
    GRANT_VALID,
    GRANT_NO_ACCOUNT,
    GRANT_DISABLED,
    GRANT_OUTDATED, /* made for earlier credentials, or for an earlier account of that name */
    GRANT_REVOKED,
};

/* The stamp for a user who has just authenticated. The index is 0 without a local account. */
struct grant_stamp grant_stamp_now(const struct statedb_view *view, struct span user);

/* The texts may be NULL. */
struct grant_login grant_login_of(const char *session, const char *subject, uint64_t login_ms);

/* Whether the account is disabled: here or, for an account without IM, at the peer that is the
 * user's home. */
bool grant_is_disabled(const struct statedb_view *view, struct span user,
                       const struct Store__UserRow *account);

/* Returns an enum grant_state or a store error. */
int grant_check(const struct statedb_view *view, const struct grant *grant);

/* For callers that delete a grant: false after a store error, and while this node has applied
 * less of the log than the node that made the grant. */
bool grant_has_ended(const struct statedb_view *view, uint64_t applied_index,
                     const struct grant *grant);
