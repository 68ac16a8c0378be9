/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/users/admin_archive.h"

#include <stdio.h>
#include <stdlib.h>

#include "admin/core/admin_api.h"
#include "admin/core/admin_propose.h"
#include "base/sys/monoclock.h"
#include "presenced/admin/v1/admin.pb-c.h"
#include "replication/read/read_account.h"
#include "replication/replica.h"

enum { ARCHIVE_USERS_MAX = 1000, ARCHIVE_DAYS_MAX = 36500, ARCHIVE_STEP_ROWS = 1000 };

static const char *const policies[] = {
    [STORE__ARCHIVE_POLICY__KIND__STANDARD] = "standard",
    [STORE__ARCHIVE_POLICY__KIND__OFF] = "off",
    [STORE__ARCHIVE_POLICY__KIND__FOREVER] = "forever",
    [STORE__ARCHIVE_POLICY__KIND__HOLD] = "hold",
};

char *admin_archive_policy(struct arena *arena, const Store__ArchivePolicy *policy)
{
    char days[16];
    if (policy->kind != STORE__ARCHIVE_POLICY__KIND__DAYS)
        return arena_text(arena, span_text(policies[policy->kind]));
    (void)snprintf(days, sizeof(days), "%u", policy->days);
    return arena_text(arena, span_text(days));
}

/* ---- Keep ----------------------------------------------------------------------------- */

static bool archive_policy_parse(const char *text, Store__ArchivePolicy *ret_policy)
{
    char *end = NULL;
    for (size_t i = 0; i < sizeof(policies) / sizeof(policies[0]); i++)
        if (policies[i] && strcmp(text, policies[i]) == 0) {
            ret_policy->kind = (Store__ArchivePolicy__Kind)i;
            return true;
        }
    const unsigned long days = text[0] >= '1' && text[0] <= '9' ? strtoul(text, &end, 10) : 0;
    ret_policy->kind = STORE__ARCHIVE_POLICY__KIND__DAYS;
    ret_policy->days = (uint32_t)days;
    return days > 0 && days <= ARCHIVE_DAYS_MAX && *end == '\0';
}

static void archive_policy_set(struct rpc_call *call, const Store__Result *result)
{
    if (result->outcome != STORE__RESULT__OUTCOME__DONE) {
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, "presencectl user list, team list",
                      "there is no %s; nothing was changed", result->reason);
        return;
    }
    Presenced__Admin__V1__KeepArchiveResponse answer =
        PRESENCED__ADMIN__V1__KEEP_ARCHIVE_RESPONSE__INIT;
    rpc_call_finish(call, &answer.base);
}

void admin_archive_keep(struct rpc_call *call, const ProtobufCMessage *request)
{
    const Presenced__Admin__V1__KeepArchiveRequest *ask = (const void *)request;
    Store__ArchivePolicy policy = STORE__ARCHIVE_POLICY__INIT;
    Store__ArchivePolicySet body = STORE__ARCHIVE_POLICY_SET__INIT;
    Store__Command command = STORE__COMMAND__INIT;
    if (!archive_policy_parse(ask->policy, &policy) || ask->n_users + ask->n_teams == 0 ||
        ask->n_users > ARCHIVE_USERS_MAX || ask->n_teams > ARCHIVE_USERS_MAX) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT,
                      "use standard, off, forever, hold or a number of days",
                      "a policy and 1 to %d users or teams are needed", (int)ARCHIVE_USERS_MAX);
        return;
    }
    body.users = admin_api_users(call, ask->users, ask->n_users);
    if (!body.users)
        return;
    body.n_users = ask->n_users;
    body.teams = ask->teams;
    body.n_teams = ask->n_teams;
    body.policy = &policy;
    command.body_case = STORE__COMMAND__BODY_ARCHIVE_POLICY_SET;
    command.archive_policy_set = &body;
    admin_propose(call, &command, archive_policy_set);
}

/* ---- Purge ---------------------------------------------------------------------------- */

struct archive_purge {
    const char *user;
    uint64_t before_us;
};

static void archive_purge_next(struct rpc_call *call);

static void archive_purged(struct rpc_call *call, const Store__Result *result)
{
    const struct archive_purge *purge = call->user;
    if (result->outcome == STORE__RESULT__OUTCOME__REFUSED) {
        rpc_call_fail(
            call, RPC_STATUS_FAILED_PRECONDITION,
            "presencectl archive keep standard USER, or the user's @TEAM, ends the hold",
            "the archive of %s is on hold", purge->user);
        return;
    }
    if (result->has_more) {
        archive_purge_next(call);
        return;
    }
    Presenced__Admin__V1__PurgeArchiveResponse answer =
        PRESENCED__ADMIN__V1__PURGE_ARCHIVE_RESPONSE__INIT;
    rpc_call_finish(call, &answer.base);
}

/* Step by step: one command holds up everything behind it. */
static void archive_purge_next(struct rpc_call *call)
{
    const struct archive_purge *purge = call->user;
    Store__ArchiveTrim body = STORE__ARCHIVE_TRIM__INIT;
    Store__Command command = STORE__COMMAND__INIT;
    body.user = (char *)(uintptr_t)purge->user;
    body.before_us = purge->before_us;
    body.rows_max = ARCHIVE_STEP_ROWS;
    command.body_case = STORE__COMMAND__BODY_ARCHIVE_TRIM;
    command.archive_trim = &body;
    admin_propose(call, &command, archive_purged);
}

void admin_archive_purge(struct rpc_call *call, const ProtobufCMessage *request)
{
    const Presenced__Admin__V1__PurgeArchiveRequest *ask = (const void *)request;
    const char *user = admin_api_account(call, ask->user);
    if (!user)
        return;
    struct archive_purge *purge = arena_zeroed(&call->arena, sizeof(*purge));
    purge->user = user;
    purge->before_us = ask->before_us ? ask->before_us : monoclock_wall_us();
    call->user = purge;
    archive_purge_next(call);
}
