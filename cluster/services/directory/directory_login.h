/* SPDX-License-Identifier: Apache-2.0 */
/* Whether a user can log in, as far as the directory decides it. Threads: any. */
#pragma once

#include "cluster/services/login/login_reason.h"
#include "presenced/store/v1/store.pb-c.h"
#include "proto/rpc/rpc_table.h"

struct services_context;

/* What the user's own rows say. */
struct directory_login_facts {
    uint8_t blocker; /* login_reason_of_entry() */
    enum rpc_role role;
    uint8_t verifier_kinds; /* SCRAM_VERIFIER_BIT()s; 0: no local password */
    bool is_synced;
    uint8_t sso_fields; /* a bit for each field that it has, by which a provider can name it */
};

enum { DIRECTORY_LOGIN_RECOVERY_MAX = 16 };

/* What the cluster's configuration says. */
struct directory_login_policy {
    bool has_ldap_bind;
    bool has_telephony; /* whose tokens are accepted */
    bool is_telephony;  /* this cluster is one, so its users log in without IM */
    bool is_sso_only;
    uint8_t sso_field; /* the bit of the provider's user_field; 0: clients have no provider */
    uint64_t recovery_users[DIRECTORY_LOGIN_RECOVERY_MAX]; /* hashes of their addresses */
};

/* A state is an enum login_reason, or this one: only a telephony cluster can let the user in,
 * and only it knows whether it does. */
enum { DIRECTORY_LOGIN_TELEPHONY_ONLY = LOGIN_REASON_COUNT };

struct directory_login {
    unsigned state;                   /* LOGIN_REASON_NONE: the user can log in */
    enum login_reason without_tokens; /* why no password works; or NONE */
    bool by_password, by_ldap, by_sso;
};

struct directory_login_facts directory_login_facts(const Admin__EndUser *entry,
                                                   const Store__UserRow *account);
/* The bit in sso_fields for a provider's user_field. */
uint8_t directory_login_field_bit(const char *user_field);
struct directory_login_policy directory_login_policy(const struct services_context *services);

/* The one decision behind the user list, its filters and a user's page. */
struct directory_login directory_login_decide(struct directory_login_facts facts,
                                              const char *address,
                                              const struct directory_login_policy *policy);

/* User.state: "active", "telephony-only", or the reason's code. */
const char *directory_login_state_name(unsigned state);
