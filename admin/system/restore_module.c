/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/restore_module.h"

#include <stdlib.h>

#include "admin/system/admin_restore.h"
#include "admin/system/restore_credentials.h"
#include "base/sys/metric.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/object/object_batch.h"
#include "cluster/services/restore/restore_report.h"
#include "cluster/services/restore/restore_watch.h"
#include "presenced/admin/v1/restore.rpc.h"
#include "proto/rpc/object/kinds_access.h"
#include "proto/rpc/rpc_message.h"
#include "replication/replica.h"

/* ---- Methods ---------------------------------------------------------------------------- */

/* Fails the call if there is none. */
static Store__RestoreRecord *restore_record_of(struct rpc_call *call)
{
    if (!services_context_has_directory(call))
        return NULL;
    Store__RestoreRecord *record =
        restore_record_read(replica_view(services_context_of(call)->replica), &call->arena);
    if (!record)
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, NULL,
                      "this cluster was not restored from a backup");
    return record;
}

static void restore_reply(struct rpc_call *call, bool with_credentials)
{
    const struct services_context *services = services_context_of(call);
    const Store__RestoreRecord *record = restore_record_of(call);

    if (!record)
        return;
    Admin__RestoreReport *report =
        restore_report_make(replica_view(services->replica), record, &call->arena);
    const int rc =
        with_credentials ? restore_credentials_list(services, &call->arena, report) : 0;
    if (rc < 0)
        rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the store cannot be read: %s",
                      err_name(rc));
    else
        rpc_call_finish(call, &report->base);
}

static void restore_handle_get(struct rpc_call *call, const Admin__GetRestoreRequest *request)
{
    restore_reply(call, request->with_credentials);
}

static void restore_takeover_stored(struct rpc_call *call, const Store__Result *result)
{
    if (result->outcome == STORE__RESULT__OUTCOME__DONE)
        restore_reply(call, false);
    else
        rpc_call_fail(call, RPC_STATUS_ABORTED, "repeat the command",
                      "the state of the restore has changed in the meantime");
}

static void restore_handle_takeover(struct rpc_call *call,
                                    const Admin__TakeOverRequest *request)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    Store__RestoreRecord *record = restore_record_of(call);

    if (!record)
        return;
    if (record->state == RESTORE_RECORD_ISOLATED) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "restore again without --isolated",
                      "an isolated copy cannot replace the original");
        return;
    }
    if (record->state == RESTORE_RECORD_FINAL) {
        restore_reply(call, false);
        return;
    }
    const bool is_final = request->is_forced || record->state == RESTORE_RECORD_PROVISIONAL;
    record->is_confirmed = true;
    restore_record_enter(record, is_final ? RESTORE_RECORD_FINAL : RESTORE_RECORD_CHECKING,
                         replica_view(services_context_of(call)->replica), &call->arena);
    (void)object_batch_put(&batch, &kinds_access_restore, record, OBJECT_BATCH_REPLACE);
    services_propose(call, object_batch_command(&batch), restore_takeover_stored);
}

/* ---- Status and checks ------------------------------------------------------------------ */

void restore_module_describe(const struct services_context *services, struct arena *arena,
                             Admin__ClusterStatus *status)
{
    const struct statedb_view *view = replica_view(services->replica);
    const Store__RestoreRecord *record =
        services->node->role == NODE_CONFIG_FULL ? restore_record_read(view, arena) : NULL;

    if (!record || record->state == RESTORE_RECORD_FINAL)
        return;
    const Admin__RestoreReport *report = restore_report_make(view, record, arena);
    Admin__ClusterNote **notes = arena_zeroed(arena, (status->n_notes + 1) * sizeof(void *));
    notes[0] = RPC_MESSAGE_NEW(arena, admin__cluster_note);
    notes[0]->text = report->text;
    notes[0]->hint = report->hint;
    for (size_t i = 0; i < status->n_notes; i++)
        notes[i + 1] = status->notes[i];
    status->notes = notes;
    status->n_notes++;
}

static void restore_check(struct check_report *check)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct statedb_view *view = replica_view(check->services->replica);
    const Store__RestoreRecord *record = restore_record_read(view, &arena);

    if (!record)
        return;
    const Admin__RestoreReport *report = restore_report_make(view, record, &arena);
    check_report_add(check, "restore.state",
                     restore_record_refusal(view, EGRESS_ACT) ? CHECK_REPORT_WARN
                                                              : CHECK_REPORT_PASS,
                     report->hint, "%s", report->text);
    for (size_t i = 0; i < record->n_groups; i++) {
        const Store__RestoreGroup *group = record->groups[i];
        check_report_add(check, "restore.groups", CHECK_REPORT_WARN,
                         "join nodes with these names, or add the group with other nodes",
                         "redundancy group %s waits for its nodes: %s %s", group->name,
                         group->nodes[0], group->n_nodes > 1 ? group->nodes[1] : "");
    }
}

/* ---- The module ------------------------------------------------------------------------- */

static const char *restore_egress_policy(enum egress_kind kind, void *replica)
{
    return restore_record_refusal(replica_view(replica), kind);
}

static double restore_is_standby(void *arg)
{
    (void)arg;
    return egress_refusal(EGRESS_ACT) && !egress_refusal(EGRESS_LOOKUP);
}

/* The threads that contact other systems start after this, and end before restore_free(). */
static void *restore_open(struct services_context *services)
{
    if (services->node->role == NODE_CONFIG_FULL) /* a witness has no objects or services */
        egress_set_policy(restore_egress_policy, services->replica);
    (void)metric_gauge_fn("restore_standby",
                          "1 while a restored cluster is on standby or checking.",
                          restore_is_standby, NULL);
    return restore_watch_open(services);
}

static void restore_free(void *state)
{
    egress_set_policy(NULL, NULL);
    free(state);
}

static const struct rpc_method restore_methods[] = {
    ADMIN_METHOD(RestoreService_BeginIsolated, ADMIN, admin_restore_begin_isolated),
    ADMIN_METHOD(RestoreService_GetReport, ADMIN, restore_handle_get),
    ADMIN_METHOD(RestoreService_TakeOver, ADMIN, restore_handle_takeover),
};

static const struct check_report_family restore_checks[] = {{"restore", restore_check, true}};

const struct services_module restore_module = {
    SERVICES_METHODS(restore_methods), SERVICES_CHECKS(restore_checks), .open = restore_open,
    .close = restore_watch_close, .free = restore_free};
