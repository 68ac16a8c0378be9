/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/access/factor_check.h"

#include <inttypes.h>

#include "base/sys/monoclock.h"
#include "base/util/backoff.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "cluster/cluster.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/directory/directory_factor.h"
#include "proto/auth/totp.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"

enum { FACTOR_DELAY_FIRST_MS = 30000, FACTOR_DELAY_MAX_MS = 3600000 };

/* What this node remembers of a user who has a second factor. */
struct factor_memory {
    uint64_t factor_index; /* a new factor starts afresh */
    uint64_t last_step;
    uint64_t next_ms; /* of the next attempt */
    unsigned failures;
};

static void *factor_open(struct services_context *services)
{
    (void)services;
    return mem_zeroed(1, sizeof(struct hashmap));
}

static void factor_free(void *state)
{
    void *memory = NULL;

    for (size_t at = 0; hashmap_next(state, &at, NULL, &memory);)
        free(memory);
    hashmap_done(state);
    free(state);
}

const struct services_module factor_check_module = {.open = factor_open, .free = factor_free};

static struct factor_memory *factor_memory_of(const struct factor_check *check)
{
    struct hashmap *all =
        services_module_state(services_context_of(check->call), &factor_check_module);
    struct factor_memory *memory = hashmap_find(all, span_text(check->user));

    if (!memory) {
        memory = mem_zeroed(1, sizeof(*memory));
        (void)hashmap_set(all, span_text(check->user), memory);
    }
    if (memory->factor_index != check->factor_index)
        *memory = (struct factor_memory){.factor_index = check->factor_index};
    return memory;
}

static void factor_committed(int rc, const Store__Result *result, void *arg)
{
    struct factor_check *check = arg;

    if (rc < 0)
        check->done(check, check->is_recovery ? LOGIN_REASON_UNAVAILABLE : LOGIN_REASON_NONE);
    else
        check->done(check, result->outcome == STORE__RESULT__OUTCOME__DONE
                               ? LOGIN_REASON_NONE
                               : LOGIN_REASON_CODE_USED);
}

static void factor_commit(struct factor_check *check, struct totp_match match)
{
    struct services_context *services = services_context_of(check->call);
    CLEANUP(cluster_nodes_release)
    struct cluster_nodes *nodes = cluster_nodes(services->cluster);
    Store__SecondFactorChange use = STORE__SECOND_FACTOR_CHANGE__INIT;
    Store__UserUpdate body = STORE__USER_UPDATE__INIT;

    use.kind = check->is_recovery ? STORE__SECOND_FACTOR_CHANGE__KIND__USE_RECOVERY_CODE
                                  : STORE__SECOND_FACTOR_CHANGE__KIND__USE_CODE;
    use.number = match.number;
    use.factor_index = check->factor_index;
    body.user = UNCONST(check->user);
    body.second_factor = &use;
    if (nodes && nodes->has_no_quorum)
        factor_committed(ERR_UNKNOWN, NULL, check);
    else
        services_propose_silent(services, STORE_COMMAND(USER_UPDATE, user_update, &body),
                                factor_committed, check);
}

/* Judges the code by what this node knows. */
static enum login_reason factor_judge(struct factor_check *check,
                                      const Store__SecondFactor *factor, const char *code,
                                      struct totp_match *ret_match)
{
    struct factor_memory *memory = factor_memory_of(check);
    const uint64_t now_ms = monoclock_us() / 1000;

    if (!code[0])
        return LOGIN_REASON_CODE_MISSING;
    if (now_ms < memory->next_ms) {
        check->wait_ms = memory->next_ms - now_ms;
        return LOGIN_REASON_THROTTLED;
    }
    *ret_match = totp_check(span_of(factor->secret.data, factor->secret.len), span_text(code),
                            wallclock_us() / 1000000);
    if (ret_match->kind == TOTP_WRONG) {
        if (++memory->failures >= FACTOR_CHECK_FREE)
            memory->next_ms =
                now_ms + backoff_delay(memory->failures - FACTOR_CHECK_FREE,
                                       FACTOR_DELAY_FIRST_MS, FACTOR_DELAY_MAX_MS);
        return LOGIN_REASON_CODE_WRONG;
    }
    check->is_recovery = ret_match->kind == TOTP_RECOVERY;
    if (check->is_recovery ? factor->used_recovery_codes >> ret_match->number & 1U
                           : ret_match->number <= MAX(factor->last_step, memory->last_step))
        return LOGIN_REASON_CODE_USED;
    if (!check->is_recovery)
        memory->last_step = ret_match->number;
    memory->failures = 0;
    return LOGIN_REASON_NONE;
}

void factor_check_begin(struct factor_check *check, const char *code)
{
    const struct statedb_view *view = services_context_view(check->call);
    READ_OWNED Store__UserRow *row = NULL;
    struct totp_match match = {0};

    if (read_user(view, span_text(check->user), &row) != 1) {
        check->done(check, LOGIN_REASON_UNAVAILABLE);
        return;
    }
    check->factor_index = row->second_factor ? row->second_factor->index : 0;
    if (!directory_factor_of(row)) {
        check->done(check, directory_factor_is_required(view) ? LOGIN_REASON_NO_SECOND_FACTOR
                                                              : LOGIN_REASON_NONE);
        return;
    }
    const enum login_reason reason = factor_judge(check, row->second_factor, code, &match);
    if (reason)
        check->done(check, reason);
    else
        factor_commit(check, match);
}

void factor_check_fail(const struct factor_check *check, enum login_reason reason)
{
    struct rpc_call *call = check->call;

    if (reason == LOGIN_REASON_THROTTLED)
        rpc_call_fail(call, RPC_STATUS_RESOURCE_EXHAUSTED, NULL,
                      "too many wrong codes: try again in %" PRIu64 " s",
                      (check->wait_ms + 999) / 1000);
    else if (reason == LOGIN_REASON_UNAVAILABLE)
        rpc_call_fail(call, RPC_STATUS_UNAVAILABLE, "use a code of the app, or try again later",
                      "the code cannot be checked; a recovery code needs a quorum");
    else
        rpc_call_fail(call,
                      reason == LOGIN_REASON_CODE_MISSING ? RPC_STATUS_FAILED_PRECONDITION
                                                          : RPC_STATUS_PERMISSION_DENIED,
                      login_reason_row(reason)->advice, "%s", login_reason_row(reason)->text);
}
