/* SPDX-License-Identifier: Apache-2.0 */
/* Checks a code of a user's second factor (totp.h), and uses it up.
 *
 * The use is committed, so that no node accepts the code again. Without a quorum, an
 * administrator must still be able to log in: the node then accepts a code of the app, and only
 * its own memory prevents a second use. Recovery codes need a quorum.
 *
 * Each node delays a user's attempts after FACTOR_CHECK_FREE wrong codes, whatever their
 * source. Only somebody who has the password gets this far.
 *
 * Threads: the admin loop. */
#pragma once

#include "cluster/services/core/services_module.h"
#include "cluster/services/login/login_reason.h"
#include "proto/rpc/rpc_call.h"

enum { FACTOR_CHECK_FREE = 5 };

/* The caller's memory, which lives as long as the call. */
struct factor_check {
    struct rpc_call *call;
    const char *user;
    /* Called once, possibly before factor_check_begin() returns. Unless the reason is
     * LOGIN_REASON_NONE, the caller ends the call with factor_check_fail(). */
    void (*done)(struct factor_check *check, enum login_reason reason);
    uint64_t factor_index; /* set for done(): of the factor that was checked; 0: none */
    uint64_t wait_ms;      /* of LOGIN_REASON_THROTTLED */
    bool is_recovery;
};

/* A user without a second factor passes, unless the cluster requires one. */
void factor_check_begin(struct factor_check *check, const char *code);

void factor_check_fail(const struct factor_check *check, enum login_reason reason);

extern const struct services_module factor_check_module;
