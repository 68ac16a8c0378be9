/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/backup/backup_runner.h"

#include "base/net/egress.h"
#include "base/sys/faults.h"
#include "base/sys/log.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "base/util/utf8.h"
#include "cluster/services/backup/backup_attempt.h"
#include "cluster/services/backup/backup_plan.h"
#include "cluster/services/backup/backup_state.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/core/services_task.h"
#include "replication/config_watch.h"
#include "replication/read/read_node.h"
#include "replication/replica.h"
#include "replication/state/statedb_damage.h"

enum { RUNNER_RENEW_MS = 1000 /* at most */, RUNNER_STALL_MS = 300000 };

/* This node's part in one schedule. */
struct runner_slot {
    struct runner_slot *next;
    struct backup_runner *runner;
    char *name;
    struct services_task task;
    struct backup_work *work;
    uint64_t seen_version, seen_ms; /* the state has been waiting unchanged since then */
    bool is_proposing, is_claiming;
    uint64_t proposed_ms, lease_ms; /* of the last proposal: its time, and what it grants */
};

enum { RUNNER_BUSY_MS = 200, RUNNER_REST_MS = 1000 /* the metrics show ages */ };

struct backup_runner {
    struct services_context *services;
    struct runner_slot *slots;
    bool is_closed;
};

/* A schedule as the local replica has it now. */
struct runner_view {
    struct arena *arena;
    Admin__BackupSchedule *schedule;
    Admin__BackupState *state; /* NULL: the schedule is gone */
    bool is_stored, is_ready;
    uint64_t self;
};

static struct runner_view runner_look(const struct runner_slot *slot, struct arena *arena)
{
    struct replica *replica = slot->runner->services->replica;
    const struct statedb_view *view = replica_view(replica);
    struct replica_status status;
    replica_status(replica, &status);
    struct runner_view v = {
        .arena = arena, .is_ready = status.is_ready, .self = status.node_id};
    if (OBJECT_READ(view, kinds_backup_schedule, span_text(slot->name), arena, &v.schedule) ==
        1)
        v.state = backup_state_read(view, v.schedule, arena, &v.is_stored);
    return v;
}

static bool runner_is_claimed_here(const struct runner_view *v)
{
    return v->state && v->state->run && v->state->run->node_id == v->self;
}

/* ---- Attempts ---------------------------------------------------------------------------- */

static void runner_free_work(struct backup_work *w)
{
    if (!w)
        return;
    repository_catalog_done(&w->catalog);
    strbuf_done(&w->warning);
    strbuf_done(&w->gap);
    arena_wipe(&w->arena);
    explicit_bzero(w->repository.key, sizeof(w->repository.key));
    free(w);
}

static void runner_attempt(struct services_task *task)
{
    backup_attempt_run(CONTAINER_OF(task, struct runner_slot, task)->work);
}

static void runner_work_returned(struct services_task *task)
{
    CONTAINER_OF(task, struct runner_slot, task)->work->has_returned = true;
}

static void runner_start(struct runner_slot *slot)
{
    struct services_context *services = slot->runner->services;
    struct backup_work *w = mem_zeroed(1, sizeof(*w));
    const struct runner_view v = runner_look(slot, &w->arena);
    if (!runner_is_claimed_here(&v)) {
        runner_free_work(w);
        return;
    }
    w->services = services;
    w->schedule = v.schedule;
    w->state = v.state;
    w->target.config =
        backup_state_target(replica_view(services->replica), v.schedule, &w->arena);
    admin__backup_summary__init(&w->summary);
    w->summary.name = v.state->run->backup;
    atomic_cell_set(&w->lease_ms, slot->lease_ms);
    atomic_cell_set(&w->active_ms, monoclock_ms());
    log_info("backup: run started", LOG_STR("schedule", slot->name),
             LOG_STR("backup", w->summary.name),
             LOG_BOOL("verification", v.state->run->is_verification));
    slot->work = w;
    if (services_task_start(&slot->task, services, runner_attempt, runner_work_returned) < 0)
        runner_free_work(STEAL(slot->work));
}

/* ---- Writing the state ------------------------------------------------------------------- */

static void runner_proposed(int rc, const Store__Result *result, void *arg)
{
    struct runner_slot *slot = arg;
    slot->is_proposing = false;
    if (rc < 0 || !backup_state_was_put(result) || slot->runner->is_closed)
        return;
    if (slot->work)
        atomic_cell_set(&slot->work->lease_ms, slot->lease_ms);
    else if (slot->is_claiming)
        runner_start(slot);
}

/* catalog: NULL, or the list of backups to store too. */
static void runner_propose(struct runner_slot *slot, const struct runner_view *v,
                           const struct repository_catalog *catalog)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    backup_state_put(&batch, v->state);
    if (catalog)
        backup_state_put_backups(&batch, v->state, catalog->backups, catalog->count);
    slot->is_proposing = true;
    slot->is_claiming = runner_is_claimed_here(v);
    slot->proposed_ms = monoclock_ms();
    if (slot->is_claiming)
        slot->lease_ms = slot->proposed_ms + v->state->run->takeover_seconds * UINT64_C(500);
    services_propose_for(slot->runner->services, object_batch_command(&batch), runner_proposed,
                         slot);
}

static char *runner_text(const struct runner_view *v, const char *text)
{
    char *copy = arena_text(v->arena, span_text(text));
    utf8_repair(copy);
    return copy;
}

static void runner_copy_progress(struct backup_work *w, const struct runner_view *v)
{
    static const char *const phases[] = {[BACKUP_WORK_STARTING] = "starting",
                                         [BACKUP_WORK_DATABASE] = "database",
                                         [BACKUP_WORK_UPLOADS] = "uploads",
                                         [BACKUP_WORK_RETENTION] = "retention",
                                         [BACKUP_WORK_VERIFYING] = "verifying"};
    v->state->run->phase = runner_text(v, phases[atomic_cell_get(&w->phase)]);
    v->state->run->percent = (uint32_t)atomic_cell_get(&w->percent);
    v->state->run->sent_size = atomic_cell_get(&w->sent_size);
}

static void runner_end(struct runner_slot *slot, const struct runner_view *v)
{
    struct backup_work *w = slot->work;
    Admin__BackupRun *run = v->state->run;
    runner_copy_progress(w, v);
    run->backup = w->summary.name;
    run->warning = runner_text(v, strbuf_span(&w->warning).ptr);
    run->is_cancelled = run->is_cancelled && w->rc < 0;
    if (w->rc < 0) {
        run->error = runner_text(v, run->is_cancelled ? "it was cancelled" : w->target.error);
        run->hint = runner_text(v, run->is_cancelled ? "" : w->target.hint);
    } else if (w->gap.size > 0) {
        CLEANUP(strbuf_done) struct strbuf error = {0};
        strbuf_printf(&error, "it is stored, but may lack uploaded files: %s", w->gap.data);
        run->is_incomplete = true;
        run->error = runner_text(v, error.data);
        run->hint = runner_text(
            v, "presencectl backup run, once all nodes run and `check disk` passes");
    }
    if (run->error[0]) {
        log_warn("backup: run failed", LOG_STR("schedule", slot->name),
                 LOG_STR("backup", run->backup), LOG_STR("reason", run->error));
    } else {
        log_info("backup: run succeeded", LOG_STR("schedule", slot->name),
                 LOG_STR("backup", run->backup), LOG_U64("sent_bytes", run->sent_size),
                 LOG_STR("warning", run->warning));
    }
    if (!run->error[0] && !run->is_verification)
        v->state->success_us = w->summary.taken_us;
    if (w->has_key)
        v->state->key = (ProtobufCBinaryData){sizeof(w->repository.key), w->repository.key};
    backup_state_end(v->schedule, v->state);
    runner_propose(slot, v, w->has_catalog ? &w->catalog : NULL);
}

static bool runner_is_stalled(const struct backup_work *w)
{
    const uint64_t limit_ms =
        FAULT("backup.stall_early") ? 3 * RUNNER_RENEW_MS : RUNNER_STALL_MS;
    return atomic_cell_get(&w->active_ms) + limit_ms < monoclock_ms();
}

/* A call on a hard NFS mount may never return. The slot stays busy until it does, so the next
 * run goes to another node. */
static void runner_abandon(struct runner_slot *slot, const struct runner_view *v)
{
    Admin__BackupRun *run = v->state->run;
    atomic_cell_set(&slot->work->is_cancelled, true);
    run->error = runner_text(v, "the target does not respond");
    run->hint = runner_text(v, "check the mount or the server");
    log_warn("backup: run failed", LOG_STR("schedule", slot->name),
             LOG_STR("backup", run->backup), LOG_STR("reason", run->error));
    backup_state_end(v->schedule, v->state);
    runner_propose(slot, v, NULL);
}

/* ---- Polling ----------------------------------------------------------------------------- */

static bool runner_can_be_replaced(const struct runner_slot *slot)
{
    return statedb_damage_is_replaceable(replica_view(slot->runner->services->replica));
}

static void runner_supervise(struct runner_slot *slot, const struct runner_view *v)
{
    struct backup_work *w = slot->work;
    const bool is_ours = runner_is_claimed_here(v) &&
                         v->state->run->number == w->state->run->number &&
                         v->state->created_us == w->state->created_us;
    /* After a change of the schedule, the run continues with a new attempt. */
    if (!is_ours || v->state->run->is_cancelled || egress_refusal(EGRESS_ACT) ||
        v->schedule->version != w->schedule->version)
        atomic_cell_set(&w->is_cancelled, true);
    if (slot->is_proposing)
        return;
    if (w->has_returned &&
        (!is_ours || (w->is_state_damaged && runner_can_be_replaced(slot)) ||
         (w->rc < 0 && atomic_cell_get(&w->is_cancelled) && !v->state->run->is_cancelled))) {
        runner_free_work(STEAL(slot->work));
    } else if (is_ours && v->is_ready && w->has_returned) {
        runner_end(slot, v);
    } else if (is_ours && v->is_ready && runner_is_stalled(w)) {
        runner_abandon(slot, v);
    } else if (is_ours && v->is_ready) {
        const uint64_t pause_ms = v->state->run->takeover_seconds * UINT64_C(125);
        if (monoclock_ms() - slot->proposed_ms < MIN(pause_ms, RUNNER_RENEW_MS))
            return;
        runner_copy_progress(w, v);
        runner_propose(slot, v, NULL);
    }
}

static uint64_t runner_preferred(const struct runner_slot *slot, const char *name)
{
    READ_OWNED Store__NodeRow *row = NULL;
    if (!name[0] ||
        read_node_named(replica_view(slot->runner->services->replica), name, &row) != 1)
        return 0;
    return row->role == STORE__NODE_ROLE__NODE_WITNESS ? 0 : row->node_id;
}

/* Without a run, queues a backup if one is due, or else a verification. */
static void runner_claim(struct runner_slot *slot, const struct runner_view *v, bool is_due)
{
    if (!v->state->run)
        backup_state_queue(v->state, is_due ? NULL : "", v->arena);
    Admin__BackupRun *run = v->state->run;
    if (run->is_cancelled) {
        run->error = runner_text(v, "it was cancelled");
        backup_state_end(v->schedule, v->state);
    } else {
        run->node_id = v->self;
        run->takeover_seconds = v->schedule->takeover_seconds;
        run->node = runner_text(v, slot->runner->services->node->name);
        run->phase = runner_text(v, "starting");
        run->percent = 0;
        if (!run->is_verification)
            v->state->node_id = v->self;
    }
    runner_propose(slot, v, NULL);
}

/* Returns whether something is to be done soon, by this node or another. */
static bool runner_consider(struct runner_slot *slot, const struct runner_view *v)
{
    const uint64_t now_ms = monoclock_ms(), now_us = wallclock_us();
    const uint64_t next_us = backup_plan_next_us(v->schedule, v->state, now_us);
    /* Another node takes over the run, unless the repair of this one ends first. */
    const bool is_damaged =
        runner_can_be_replaced(slot) &&
        statedb_damage_is_found(replica_view(slot->runner->services->replica), NULL);
    const bool may_act = v->is_ready && !is_damaged && !egress_refusal(EGRESS_ACT);
    const bool is_due = next_us > 0 && next_us <= now_us;
    const bool is_waiting =
        may_act &&
        (v->state->run || is_due || backup_plan_is_unverified(v->schedule, v->state, now_us));
    if (!is_waiting || v->state->version != slot->seen_version) {
        slot->seen_version = v->state->version;
        slot->seen_ms = now_ms;
    }
    if (v->is_ready && !v->is_stored && !egress_refusal(EGRESS_LOOKUP))
        runner_propose(slot, v, NULL);
    else if (is_waiting &&
             now_ms - slot->seen_ms >=
                 backup_plan_wait_ms(v->schedule, v->state,
                                     runner_preferred(slot, v->schedule->preferred_node),
                                     v->self))
        runner_claim(slot, v, is_due);
    return is_waiting || slot->is_proposing;
}

static void runner_free_slot(struct runner_slot *slot)
{
    services_task_done(&slot->task);
    runner_free_work(slot->work);
    free(slot->name);
    free(slot);
}

static void runner_add_slot(struct backup_runner *runner, const Admin__BackupSchedule *schedule)
{
    struct runner_slot **at = &runner->slots;
    while (*at && strcmp((*at)->name, schedule->name) != 0)
        at = &(*at)->next;
    if (!*at) {
        *at = mem_zeroed(1, sizeof(**at));
        (*at)->runner = runner;
        (*at)->name = mem_text(schedule->name, strlen(schedule->name));
    }
}

uint64_t backup_runner_poll(struct backup_runner *runner)
{
    bool is_busy = false;
    const struct statedb_view *view = replica_view(runner->services->replica);
    if (object_store_version(view, &kinds_backup_schedule) > 0)
        OBJECT_EACH (kinds_backup_schedule, schedule, view, NULL)
            runner_add_slot(runner, schedule);
    for (struct runner_slot **at = &runner->slots; *at;) {
        CLEANUP(arena_wipe) struct arena arena = {0};
        struct runner_slot *slot = *at;
        const struct runner_view v = runner_look(slot, &arena);
        if (slot->work) {
            runner_supervise(slot, &v);
            is_busy = true;
        } else if (slot->is_proposing) {
            is_busy = true;
        } else if (v.state) {
            is_busy |= runner_consider(slot, &v);
        } else {
            *at = slot->next;
            runner_free_slot(slot);
            continue;
        }
        at = &slot->next;
    }
    if (!runner->slots)
        return CONFIG_WATCH_FOREVER;
    return is_busy ? RUNNER_BUSY_MS : RUNNER_REST_MS;
}

/* ---- Lifecycle --------------------------------------------------------------------------- */

struct backup_runner *backup_runner_new(struct services_context *services)
{
    struct backup_runner *runner = mem_zeroed(1, sizeof(*runner));
    runner->services = services;
    return runner;
}

void backup_runner_close(struct backup_runner *runner)
{
    runner->is_closed = true;
    for (const struct runner_slot *slot = runner->slots; slot; slot = slot->next)
        if (slot->work)
            atomic_cell_set(&slot->work->is_cancelled, true);
}

void backup_runner_free(struct backup_runner *runner)
{
    while (runner->slots) {
        struct runner_slot *slot = runner->slots;
        runner->slots = slot->next;
        runner_free_slot(slot);
    }
    free(runner);
}
