/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/user_purge.h"

#include <jansson.h>

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/mem.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/core/services_watch.h"
#include "cluster/services/jobs/job_module.h"
#include "cluster/services/object/audit_row.h"
#include "replication/apply/refusal.h"
#include "replication/raft/command.h"
#include "replication/read/read_compliance.h"
#include "replication/read/read_grace.h"
#include "replication/read/read_purge.h"
#include "replication/read/read_removal.h"
#include "replication/replica.h"
#include "replication/step_pace.h"

enum {
    PURGER_POLL_MS = 1000,
    PURGER_ROWS = 200,             /* removals that one poll looks at */
    PURGER_RETRY_MS = 3600 * 1000, /* for removals on hold, unless a hold ends before */
};
/* For the rows of an abandoned restore. */
static constexpr uint64_t PURGER_BACKUP_US = UINT64_C(3600) * 1000000;

struct purger {
    struct services_context *services;
    struct wheel_timer timer;
    struct metric *pending;
    struct strbuf user;
    const char *erased_kind; /* of the removal that is being erased, whose name is in `user` */
    uint64_t after;          /* the ID of the last removal that this pass has looked at */
    uint64_t retry_ms, audited_us;
    uint32_t hold_count; /* at the last retry */
    bool is_retry;       /* this pass also tries those that a colleague's hold has kept */
    uint64_t proposed_ms;
    bool is_closed;
};

static void purger_wait(struct purger *p, uint64_t ms)
{
    if (!p->is_closed)
        loop_timer_after(p->services->loop, &p->timer, ms);
}

static void purger_poll(struct wheel_timer *timer, void *arg);

static void purger_answered(int rc, const Store__Result *result, void *arg)
{
    struct purger *p = arg;
    const uint64_t took_ms = loop_now_ms(p->services->loop) - p->proposed_ms;
    const bool is_done = rc == 0 && result->outcome == STORE__RESULT__OUTCOME__DONE;

    if (is_done && p->erased_kind)
        log_info("admin: grace period of a removal is over, erasing",
                 LOG_STR("kind", p->erased_kind), LOG_STR("name", p->user.data));
    else if (is_done && !result->has_more && p->user.size > 0)
        log_info("admin: messages of a removed user erased", LOG_STR("user", p->user.data));
    const bool goes_on = is_done || (rc == 0 && refusal_of(result) == REFUSAL_RETAINED);
    const uint64_t pause_ms = goes_on ? step_pace_pause_ms(took_ms) : PURGER_POLL_MS;
    if (is_done && result->has_more && pause_ms == 0 && !p->is_closed)
        purger_poll(&p->timer, p);
    else
        purger_wait(p, MIN(pause_ms, PURGER_POLL_MS));
}

/* ---- Removals whose grace period is over ------------------------------------------------ */

static void purger_stage_audit(struct purger *p, const Store__RemovalRow *row,
                               struct object_batch *batch)
{
    Admin__AuditRecord record = ADMIN__AUDIT_RECORD__INIT;
    json_t *request = json_pack("{ssss}", "kind", p->erased_kind, "name", row->subject->name);
    char *text = json_dumps(request, JSON_COMPACT);
    const uint64_t now_us = monoclock_wall_us();

    record.time_us = p->audited_us = MAX(now_us, p->audited_us + 1);
    record.name = audit_row_name(record.time_us, "removal", &batch->arena);
    record.caller = UNCONST("system");
    record.node = UNCONST(p->services->node->name);
    record.method = UNCONST("Deletion/expired");
    record.request = text ? text : record.request;
    record.code = UNCONST(rpc_status_name(RPC_STATUS_OK));
    record.users = row->user ? row->subject->name : record.users;
    audit_row_stage(batch, &record, audit_row_options(replica_view(p->services->replica)));
    free(text);
    json_decref(request);
}

static void purger_propose(struct purger *p, const Store__RemovalRow *row)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    Store__RemovalChange change = STORE__REMOVAL_CHANGE__INIT;

    change.id = row->id;
    if (row->restored_as[0]) {
        change.action = STORE__REMOVAL_CHANGE__ACTION__RESTORE;
    } else if (row->is_from_backup) {
        change.action = STORE__REMOVAL_CHANGE__ACTION__ERASE;
    } else if (row->peer) {
        change.action = STORE__REMOVAL_CHANGE__ACTION__EXPIRE;
    } else {
        change.action = STORE__REMOVAL_CHANGE__ACTION__EXPIRE;
        p->erased_kind = read_removal_kind_name(row->subject->kind);
        strbuf_add_text(&p->user, row->subject->name);
        purger_stage_audit(p, row, &batch);
        change.objects = object_batch_command(&batch)->object_change;
    }
    services_propose_for(p->services, STORE_COMMAND(REMOVAL_CHANGE, removal_change, &change),
                         purger_answered, p);
}

static bool purger_is_due(const struct purger *p, const Store__RemovalRow *row,
                          struct read_grace grace)
{
    if (row->is_from_backup)
        return grace.now_us > row->since_us + PURGER_BACKUP_US;
    return row->restored_as[0] ||
           (read_grace_is_over(grace, row->since_us) && row->due_us <= monoclock_wall_us() &&
            (p->is_retry || !row->is_held_by_others) && !row->is_held);
}

static void purger_begin_pass(struct purger *p)
{
    Store__ComplianceState state;

    (void)read_compliance_state(replica_view(p->services->replica), &state);
    p->is_retry = p->proposed_ms >= p->retry_ms || state.hold_count != p->hold_count;
    p->hold_count = state.hold_count;
    if (p->is_retry)
        p->retry_ms = p->proposed_ms + PURGER_RETRY_MS;
}

/* Looks at the next removals. Returns whether it has proposed a command. Otherwise it lowers
 * within_ms to the next look. The grace clock needs none, because it is a stored row. */
static bool purger_visit_removals(struct purger *p, uint64_t *within_ms)
{
    const struct statedb_view *view = replica_view(p->services->replica);
    const struct read_grace grace = read_grace(view);
    const uint64_t now_us = monoclock_wall_us();
    size_t count = 0;

    if (p->after == 0)
        purger_begin_pass(p);
    else /* the pass may have missed a change */
        *within_ms = PURGER_POLL_MS;
    READ_EACH (read_removal_list, it, view, p->after, false, NULL) {
        p->after = it.row->id;
        if (purger_is_due(p, it.row, grace)) {
            purger_propose(p, it.row);
            return true;
        }
        if (it.row->is_held_by_others)
            *within_ms = MIN(*within_ms, p->retry_ms - MIN(p->retry_ms, p->proposed_ms));
        if (it.row->due_us > now_us)
            *within_ms = MIN(*within_ms, config_watch_until_ms(it.row->due_us));
        if (++count == PURGER_ROWS) {
            *within_ms = PURGER_POLL_MS;
            return false;
        }
    }
    p->after = 0;
    return false;
}

/* ---- The module -------------------------------------------------------------------------- */

static void purger_poll(struct wheel_timer *timer, void *arg)
{
    struct purger *p = arg;
    Store__UserRemove step = STORE__USER_REMOVE__INIT;
    uint64_t within_ms = CONFIG_WATCH_FOREVER;

    strbuf_clear(&p->user);
    p->erased_kind = NULL;
    p->proposed_ms = loop_now_ms(p->services->loop);
    const int count = read_purge_pending(replica_view(p->services->replica), &p->user);
    if (count >= 0)
        metric_set(p->pending, count);
    if (count == 0 && job_module_is_runner(p->services) && purger_visit_removals(p, &within_ms))
        return;
    if (count <= 0 || !job_module_is_runner(p->services)) {
        services_watch_await(p->services, timer, within_ms);
        return;
    }
    step.user = p->user.data;
    step.rows_max = STEP_PACE_ROWS;
    step.is_purge_step = true;
    services_propose_for(p->services, STORE_COMMAND(USER_REMOVE, user_remove, &step),
                         purger_answered, p);
}

static void *purger_open(struct services_context *services)
{
    struct purger *p = mem_zeroed(1, sizeof(*p));

    p->services = services;
    p->timer = (struct wheel_timer){.expired = purger_poll, .arg = p};
    p->pending = metric_gauge("user_purges_pending",
                              "Removed users whose messages are still being erased.");
    purger_wait(p, PURGER_POLL_MS);
    return p;
}

static void purger_close(void *state)
{
    struct purger *p = state;

    p->is_closed = true;
    wheel_cancel(loop_wheel(p->services->loop), &p->timer);
}

static void purger_free(void *state)
{
    struct purger *p = state;

    strbuf_done(&p->user);
    free(p);
}

const struct services_module user_purge_module = {
    .open = purger_open, .close = purger_close, .free = purger_free};
