/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/pgfeed/pgfeed_runner.h"

#include "base/event/loop.h"
#include "base/net/egress.h"
#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/backoff.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/core/services_task.h"
#include "cluster/services/object/object_batch.h"
#include "cluster/services/pgfeed/pgfeed_send.h"
#include "cluster/services/pgfeed/pgfeed_state.h"
#include "replication/replica.h"

enum { RUNNER_PAUSE_MS = 500, RUNNER_PAUSE_MAX_MS = 15000 };

/* One version of a feed. While a round runs, the pool's thread has `send`. */
struct runner_slot {
    struct runner_slot *next;
    struct pgfeed_runner *runner;
    struct services_task task;
    struct arena arena; /* holds send.feed */
    struct pgfeed_send send;
    struct atomic_cell cancel;
    uint64_t due_ms, pause_ms;
    bool is_busy; /* with a round, or with storing its outcome */
};

struct pgfeed_runner {
    struct services_context *services;
    struct runner_slot *slots;
    struct metric *sent;
};

struct pgfeed_runner *pgfeed_runner_new(struct services_context *services)
{
    struct pgfeed_runner *runner = mem_zeroed(1, sizeof(*runner));
    runner->services = services;
    runner->sent = metric_counter("feed_sent_total",
                                  "Recorded messages and file transfers sent to PostgreSQL.");
    return runner;
}

static bool runner_is_current(const struct runner_slot *slot)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    const Admin__Feed *feed = NULL;

    return !atomic_cell_get(&slot->cancel) &&
           OBJECT_READ(slot->send.view, kinds_feed, span_text(slot->send.feed->name), &arena,
                       &feed) == 1 &&
           feed->version == slot->send.feed->version;
}

/* ---- A round ---------------------------------------------------------------------------- */

static void runner_work(struct services_task *task)
{
    pgfeed_send_round(&CONTAINER_OF(task, struct runner_slot, task)->send);
}

static void runner_worked(struct services_task *task);

static void runner_begin_round(struct runner_slot *slot)
{
    struct services_context *services = slot->runner->services;

    if (services_task_start(&slot->task, services, runner_work, runner_worked) < 0) {
        log_warn("feed: no thread is available", LOG_STR("feed", slot->send.feed->name));
        slot->due_ms = loop_now_ms(services->loop) + RUNNER_PAUSE_MAX_MS;
        return;
    }
    slot->is_busy = true;
}

/* If the state was not stored, the next round finds that it differs. */
static void runner_stored(int rc, const Store__Result *result, void *arg)
{
    struct runner_slot *slot = arg;

    (void)result;
    slot->is_busy = false;
    if (rc == 0 && slot->send.has_more && !atomic_cell_get(&slot->cancel))
        runner_begin_round(slot);
}

/* Returns whether the state has changed. */
static bool runner_update(const struct pgfeed_send *send, Admin__FeedState *state,
                          struct arena *arena)
{
    const char *error = send->is_failed ? strbuf_span(&send->conn.error).ptr : "";
    const bool is_new_error = strcmp(error, state->error) != 0;
    const bool is_moved =
        send->has_position && (send->position != state->position || !state->is_started);

    if (is_new_error && error[0])
        log_warn("feed: stopped", LOG_STR("feed", state->name), LOG_STR("why", error));
    else if (is_new_error)
        log_info("feed: running again", LOG_STR("feed", state->name));
    if (send->is_rewound) {
        log_warn("feed: the database has lost rows; sending those that the record still has",
                 LOG_STR("feed", state->name));
        state->rewound_us = wallclock_us();
    }
    state->error = arena_text(arena, span_text(error));
    if (is_moved) {
        state->position = send->position;
        state->is_started = true;
    }
    return is_new_error || is_moved || send->is_rewound;
}

/* The state is read before the feed, so its version fences a change of the feed. */
static void runner_worked(struct services_task *task)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    struct runner_slot *slot = CONTAINER_OF(task, struct runner_slot, task);
    struct services_context *services = slot->runner->services;
    const struct pgfeed_send *send = &slot->send;
    Admin__FeedState *state = pgfeed_state_read(send->view, send->feed, &arena);

    metric_add(slot->runner->sent, (int64_t)send->sent_count);
    slot->pause_ms = backoff_next(send->is_failed ? slot->pause_ms : 0, RUNNER_PAUSE_MS,
                                  RUNNER_PAUSE_MAX_MS);
    slot->due_ms = send->has_more ? 0 : loop_now_ms(services->loop) + slot->pause_ms;
    if (state && runner_is_current(slot) && runner_update(send, state, &arena)) {
        (void)object_batch_put(&batch, &kinds_feed_state, state, OBJECT_BATCH_REPLACE);
        services_propose_for(services, object_batch_command(&batch), runner_stored, slot);
    } else {
        slot->is_busy = false;
    }
}

/* ---- The slots -------------------------------------------------------------------------- */

static void runner_slot_free(struct runner_slot *slot)
{
    services_task_done(&slot->task);
    pgfeed_conn_done(&slot->send.conn);
    arena_wipe(&slot->arena);
    free(slot);
}

static void runner_add(struct pgfeed_runner *runner, const Admin__Feed *feed)
{
    struct runner_slot *slot = runner->slots;

    while (slot && strcmp(slot->send.feed->name, feed->name) != 0)
        slot = slot->next;
    if (slot || !feed->enabled)
        return;
    slot = mem_zeroed(1, sizeof(*slot));
    slot->runner = runner;
    slot->send.replica = runner->services->replica;
    slot->send.view = replica_view(runner->services->replica);
    slot->send.conn.cancel = &slot->cancel;
    if (OBJECT_READ(slot->send.view, kinds_feed, span_text(feed->name), &slot->arena,
                    &slot->send.feed) != 1 ||
        !slot->send.feed->enabled) {
        runner_slot_free(slot); /* it has just changed */
        return;
    }
    slot->next = runner->slots;
    runner->slots = slot;
}

bool pgfeed_runner_poll(struct pgfeed_runner *runner)
{
    const struct services_context *services = runner->services;
    const struct statedb_view *view = replica_view(services->replica);
    struct replica_status status;

    replica_status(services->replica, &status);
    const bool may_run = status.is_leader && !egress_refusal(EGRESS_ACT);
    for (struct runner_slot **link = &runner->slots, *slot = NULL; (slot = *link) != NULL;) {
        if (!may_run || !runner_is_current(slot))
            atomic_cell_set(&slot->cancel, 1);
        if (slot->is_busy || !atomic_cell_get(&slot->cancel)) {
            link = &slot->next;
            continue;
        }
        *link = slot->next;
        runner_slot_free(slot);
    }
    if (may_run)
        OBJECT_EACH (kinds_feed, feed, view, NULL)
            runner_add(runner, feed);
    for (struct runner_slot *slot = runner->slots; slot; slot = slot->next)
        if (!slot->is_busy && slot->due_ms <= loop_now_ms(services->loop))
            runner_begin_round(slot);
    return runner->slots != NULL;
}

void pgfeed_runner_close(struct pgfeed_runner *runner)
{
    for (struct runner_slot *slot = runner->slots; slot; slot = slot->next)
        atomic_cell_set(&slot->cancel, 1);
}

void pgfeed_runner_free(struct pgfeed_runner *runner)
{
    while (runner->slots) {
        struct runner_slot *slot = runner->slots;
        runner->slots = slot->next;
        runner_slot_free(slot);
    }
    free(runner);
}
