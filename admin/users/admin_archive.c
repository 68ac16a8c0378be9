/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/users/admin_archive.h"

#include "admin/users/admin_room.h"
#include "admin/users/archive_keep.h"
#include "base/sys/monoclock.h"
#include "base/util/utc_time.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/directory/directory_account.h"
#include "cluster/services/directory/erasure_notice.h"
#include "presenced/admin/v1/admin.rpc.h"
#include "presenced/admin/v1/deletion.pb-c.h"
#include "replication/raft/command.h"
#include "replication/read/read_expiry.h"
#include "replication/step_pace.h"

/* ---- Purge ---------------------------------------------------------------------------- */

struct archive_purge {
    const char *user;
    uint64_t before_us;
    bool is_final;
    bool was_erasing; /* when it was undone */
    const ProtobufCMessage *answer;
};

static void archive_purge_next(struct rpc_call *call);

static void archive_fail_unpurged(struct rpc_call *call, const char *owner)
{
    rpc_call_fail(call, RPC_STATUS_NOT_FOUND, "presencectl deleted list",
                  "no purge of the archive of %s is in its grace period", owner);
}

static void archive_purged(struct rpc_call *call, const Store__Result *result)
{
    const struct archive_purge *purge = call->user;
    if (result->outcome == STORE__RESULT__OUTCOME__REFUSED) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "presencectl hold list",
                      "the archive of %s is on hold", purge->user);
        return;
    }
    if (result->outcome == STORE__RESULT__OUTCOME__NOT_FOUND) {
        archive_fail_unpurged(call, purge->user);
        return;
    }
    if (result->has_more) {
        archive_purge_next(call);
        return;
    }
    if (purge->was_erasing)
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      "presencectl backup restore brings back the rest",
                      "the grace period of the purge was over, so messages of %s may be "
                      "erased; the erasure has stopped, and the others are back",
                      purge->user);
    else
        rpc_call_finish(call, purge->answer);
}

/* Purges in batches, because a large command would delay all commands behind it. */
static void archive_purge_next(struct rpc_call *call)
{
    const struct archive_purge *purge = call->user;
    Store__ArchiveTrim body = STORE__ARCHIVE_TRIM__INIT;
    body.user = UNCONST(purge->user);
    body.before_us = purge->before_us;
    body.rows_max = STEP_PACE_ROWS;
    body.is_final = purge->is_final;
    services_propose(call, STORE_COMMAND(ARCHIVE_TRIM, archive_trim, &body), archive_purged);
}

/* Sets call->user. On error, fails the call and returns NULL. */
static struct archive_purge *archive_purge_new(struct rpc_call *call, const char *name,
                                               const ProtobufCMessage *answer)
{
    const char *owner = admin_room_is_address(call, name)
                            ? admin_room_existing(call, name)
                            : directory_account_existing(call, name);
    if (!owner)
        return NULL;
    struct archive_purge *purge = call->user = arena_zeroed(&call->arena, sizeof(*purge));
    *purge = (struct archive_purge){.user = owner, .answer = answer};
    return purge;
}

static char *archive_notice(struct rpc_call *call, const struct archive_purge *purge)
{
    return erasure_notice(call, admin_room_is_address(call, purge->user)
                                    ? ERASURE_NOTICE_ROOM
                                    : ERASURE_NOTICE_ARCHIVE);
}

static void archive_hide(struct rpc_call *call, const struct archive_purge *purge)
{
    Store__ArchivePurge body = STORE__ARCHIVE_PURGE__INIT;
    body.owner = UNCONST(purge->user);
    body.before_us = purge->before_us;
    services_propose(call, STORE_COMMAND(ARCHIVE_PURGE, archive_purge, &body), archive_purged);
}

static void admin_archive_purge(struct rpc_call *call,
                                const Admin__PurgeArchiveRequest *request)
{
    Admin__PurgeArchiveResponse *answer = arena_zeroed(&call->arena, sizeof(*answer));
    struct archive_purge *purge = archive_purge_new(call, request->user, &answer->base);
    if (!purge)
        return;
    const uint64_t period_us = read_grace(services_context_view(call)).period_us;
    admin__purge_archive_response__init(answer);
    answer->grace_days = request->erase ? 0 : (uint32_t)(period_us / UTC_TIME_DAY_US);
    purge->before_us = request->before_us ? request->before_us : monoclock_wall_us();
    purge->is_final = request->erase;
    if (answer->grace_days == 0)
        answer->notice = archive_notice(call, purge);
    if (answer->grace_days > 0)
        archive_hide(call, purge);
    else
        archive_purge_next(call);
}

bool admin_archive_is_erasing(const struct statedb_view *view, const char *owner)
{
    struct read_expiry_rule rule;

    return read_expiry_rule(view, span_text(owner), &rule) == 0 && rule.purged_us > 0 &&
           read_expiry_erasable_us(view, span_text(owner), rule.purged_us) == rule.purged_us;
}

void admin_archive_undo_purge(struct rpc_call *call, const char *name)
{
    Admin__RestoreDeletionResponse *answer = arena_zeroed(&call->arena, sizeof(*answer));
    struct archive_purge *purge = archive_purge_new(call, name, &answer->base);
    if (!purge)
        return;
    purge->was_erasing = admin_archive_is_erasing(services_context_view(call), purge->user);
    admin__restore_deletion_response__init(answer);
    answer->name = UNCONST(purge->user);
    archive_hide(call, purge);
}

void admin_archive_erase_purged(struct rpc_call *call, const char *name)
{
    Admin__EraseDeletionResponse *answer = arena_zeroed(&call->arena, sizeof(*answer));
    struct archive_purge *purge = archive_purge_new(call, name, &answer->base);
    struct read_expiry_rule rule;
    if (!purge)
        return;
    admin__erase_deletion_response__init(answer);
    answer->notice = archive_notice(call, purge);
    answer->name = UNCONST(purge->user);
    (void)read_expiry_rule(services_context_view(call), span_text(purge->user), &rule);
    purge->before_us = rule.purged_us;
    purge->is_final = true;
    if (rule.purged_us || rule.kind == STORE__ARCHIVE_POLICY__KIND__HOLD)
        archive_purge_next(call);
    else
        archive_fail_unpurged(call, purge->user);
}

/* ---- The module -------------------------------------------------------------------------- */

static const struct rpc_method admin_archive_methods[] = {
    ADMIN_METHOD(ArchiveService_Keep, COMPLIANCE, archive_keep_policy),
    ADMIN_METHOD(ArchiveService_Purge, ADMIN, admin_archive_purge),
};

const struct services_module admin_archive_module = {SERVICES_METHODS(admin_archive_methods)};
