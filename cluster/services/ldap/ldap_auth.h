/* SPDX-License-Identifier: Apache-2.0 */
/* LDAP authentication: checks the password of a synchronized user by a simple bind (RFC 4513).
 *
 * A check searches for the user ID as the manager, with an escaped filter, and binds as the DN
 * it finds, over pooled connections (ldap_pool.h). If the user's directory has no such entry,
 * the other directories are searched for its LDAP ID, because it may have moved since the last
 * sync. A directory that finds nobody at all counts as unavailable. A password is sent at most
 * once, because directories count wrong ones and lock the account. Checks run on threads of
 * their own, so a hung server delays only other checks. The configuration is read from the
 * replicated LdapAuthentication objects for each check.
 *
 * Threads: one instance per process, shared by all loops. A request belongs to the loop that
 * started it. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

struct ldap_auth;         /* opaque */
struct ldap_auth_request; /* opaque */
struct loop;
struct statedb_view;

enum { LDAP_AUTH_DEADLINE_MS = 10000 }; /* maximum from ldap_auth_check() to its callback */

enum { LDAP_AUTH_LOOKUP_MS = 3000 }; /* the same for the checks without a password */

enum ldap_auth_result {
    LDAP_AUTH_ACCEPTED,
    LDAP_AUTH_REJECTED, /* wrong or empty password, or no single entry for the user */
    LDAP_AUTH_EXPIRED,  /* the account has expired; the password was not sent */
    LDAP_AUTH_OUTDATED, /* of ldap_auth_lookup(): the password has changed since the login */
    LDAP_AUTH_UNSURE,   /* without a password: gone, unless it is in a directory that is down */
    LDAP_AUTH_UNAVAILABLE,    /* no server answered in time, manager bind failed, queue full */
    LDAP_AUTH_NOT_CONFIGURED, /* LDAP authentication is not enabled for the user's directory */
};

/* Fields of the user's directory entry. They are copied. */
struct ldap_auth_user {
    const char *user_id;
    const char *ldap_directory;
    const char *ldap_id;
};

typedef void (*ldap_auth_done_fn)(enum ldap_auth_result result, void *arg);

/* Starts the threads. Returns 0 or a negative error. */
int ldap_auth_new(struct ldap_auth **ret_auth);

/* Interrupts the checks in progress and ends the threads. The loops of the requests must still
 * exist, but may be stopped. Accepts NULL. */
void ldap_auth_free(struct ldap_auth *auth);

/* Whether users of this LDAP directory authenticate by bind. NULL: whether any users do. */
bool ldap_auth_is_enabled(const struct statedb_view *view, const char *ldap_directory);

/* Starts a check; call it on `loop`. The view must outlive it. The password is copied, and
 * wiped after use. `done` is called once on `loop`, never from inside this call; the request is
 * invalid from then on. */
struct ldap_auth_request *ldap_auth_check(struct ldap_auth *auth, struct loop *loop,
                                          const struct statedb_view *view,
                                          const struct ldap_auth_user *user,
                                          struct span password, ldap_auth_done_fn done,
                                          void *arg);

/* The same up to the bind: ACCEPTED means that the right password would be sent. */
struct ldap_auth_request *ldap_auth_probe(struct ldap_auth *auth, struct loop *loop,
                                          const struct statedb_view *view,
                                          const struct ldap_auth_user *user,
                                          ldap_auth_done_fn done, void *arg);

/* Likewise checks that a sync would keep the user enabled: it asks the sync's servers for the
 * LDAP ID, also without LDAP authentication. login_ms: a wall clock time after which the
 * password must not have changed; 0: any. NOT_CONFIGURED: neither syncs nor binds use the
 * directory. */
struct ldap_auth_request *ldap_auth_lookup(struct ldap_auth *auth, struct loop *loop,
                                           const struct statedb_view *view,
                                           const struct ldap_auth_user *user, uint64_t login_ms,
                                           ldap_auth_done_fn done, void *arg);

/* `done` will not be called. Cancel every open request before its loop ends. */
void ldap_auth_cancel(struct ldap_auth_request *request);
