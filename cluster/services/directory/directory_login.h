/* SPDX-License-Identifier: Apache-2.0 */
/* Whether a user can log in, as far as the directory decides it. Threads: any. */
#pragma once

#include "cluster/services/login/login_reason.h"
#include "presenced/store/v1/store.pb-c.h"
#include "proto/rpc/rpc_table.h"

struct statedb_view;

/* What the user's own rows say. */
struct directory_login_facts {
    uint8_t blocker; /* login_reason_of_entry() */
    enum rpc_role role;
    uint8_t verifier_kinds; /* SCRAM_VERIFIER_BIT()s; 0: no local password */
    bool is_synced;
};

/* How the cluster lets users in who have no local password. */
struct directory_login_policy {
    bool has_ldap_bind;
    bool has_tokens; /* from single sign-on or from a telephony cluster */
};

struct directory_login_facts directory_login_facts(const Admin__EndUser *entry,
                                                   const Store__UserRow *account);
struct directory_login_policy directory_login_policy(const struct statedb_view *view);

/* LOGIN_REASON_NONE, the blocker, or LOGIN_REASON_NO_PASSWORD. */
enum login_reason directory_login_state(struct directory_login_facts facts,
                                        struct directory_login_policy policy);

/* User.state: "active", or the reason's code. */
const char *directory_login_state_name(enum login_reason state);
