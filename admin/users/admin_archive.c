/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/users/admin_archive.h"

#include "base/sys/monoclock.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/directory/archive_policy.h"
#include "cluster/services/directory/directory_account.h"
#include "presenced/admin/v1/admin.pb-c.h"
#include "replication/read/read_account.h"
#include "replication/replica.h"

enum { ARCHIVE_USERS_MAX = 1000, ARCHIVE_STEP_ROWS = 32 };

/* ---- Keep ----------------------------------------------------------------------------- */

static void archive_keep_applied(struct rpc_call *call, const Store__Result *result)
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
    body.users = directory_account_jids(call, ask->users, ask->n_users);
    if (!body.users)
        return;
    body.n_users = ask->n_users;
    body.teams = ask->teams;
    body.n_teams = ask->n_teams;
    body.policy = &policy;
    command.body_case = STORE__COMMAND__BODY_ARCHIVE_POLICY_SET;
    command.archive_policy_set = &body;
    services_propose(call, &command, archive_keep_applied);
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

/* Purges in batches, because a large command would delay all commands behind it. */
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
    services_propose(call, &command, archive_purged);
}

void admin_archive_purge(struct rpc_call *call, const ProtobufCMessage *request)
{
    const Presenced__Admin__V1__PurgeArchiveRequest *ask = (const void *)request;
    const char *user = directory_account_existing(call, ask->user);
    if (!user)
        return;
    struct archive_purge *purge = arena_zeroed(&call->arena, sizeof(*purge));
    purge->user = user;
    purge->before_us = ask->before_us ? ask->before_us : monoclock_wall_us();
    call->user = purge;
    archive_purge_next(call);
}
