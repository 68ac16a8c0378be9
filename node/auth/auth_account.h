/* SPDX-License-Identifier: Apache-2.0 */
/* The account data that authentication needs for an end user, an application user or an OAuth
 * client.
 *
 * The functions return 1 and an account whose strings are in the arena, 0 if there is none, or
 * a store error.
 *
 * Threads: any, with a view of that thread. */
#pragma once

#include "base/util/arena.h"
#include "cluster/services/ldap/ldap_auth.h"
#include "cluster/services/login/login_reason.h"
#include "proto/auth/scram_verifier.h"

enum auth_account_key {
    AUTH_ACCOUNT_ADDRESS,     /* an end user, by prepared bare IM address */
    AUTH_ACCOUNT_LOGIN,       /* an end user, by any name (directory_user_find()) */
    AUTH_ACCOUNT_APPLICATION, /* an application user */
    AUTH_ACCOUNT_CLIENT,      /* an OAuth client */
};

struct auth_account {
    const char *name; /* the IM address of an end user, else the object's name */
    const char *id;   /* of an end user (read_identity.h), else NULL */
    const char *directory_uri;
    struct ldap_auth_user directory; /* user_id is set for local users too */
    uint64_t credentials_index;      /* changes with the password */
    enum login_reason blocker;       /* of an end user: login_reason_of_entry() */
    bool is_disabled;
    bool is_im_enabled; /* of an application user: has the role presence-api */
    bool has_axl_role;  /* of an application user */
    bool has_device_passwords;
    bool uses_ldap;          /* the password is checked by an LDAP bind */
    unsigned verifier_kinds; /* SCRAM_VERIFIER_BIT()s; none if uses_ldap */
    struct scram_verifier verifiers[SCRAM_VERIFIER_KINDS]; /* at index kind - 1 */
};

int auth_account_find(const struct statedb_view *view, enum auth_account_key key,
                      struct span name, struct arena *arena, struct auth_account *ret_account);

/* The end user whom a telephony cluster's token names (oauth_sharing.h). */
struct oauth_sharing_user;
int auth_account_map(const struct statedb_view *view, const struct oauth_sharing_user *foreign,
                     struct arena *arena, struct auth_account *ret_account);

/* The verifier of a kind, or for kind 0 the cheapest one. NULL if there is none. */
const struct scram_verifier *auth_account_verifier(const struct auth_account *account,
                                                   enum scram_verifier_kind kind);

/* Reports a login that an application makes for a user, without the user's credentials.
 * account: NULL if the name is nobody's. */
struct login_event;
void auth_account_report_delegated(struct login_event *event,
                                   const struct auth_account *account);

/* Why a password was not accepted. account: NULL if there is none. kind: of SCRAM, else 0. */
enum login_reason auth_account_password_failure(const struct auth_account *account,
                                                enum scram_verifier_kind kind);
