/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/schedule/output_batch.h"

#include "base/event/loop.h"
#include "base/util/container_of.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/stream/session_output.h"

/* As in scheduler.h. A stanza adds 1. */
enum { BATCH_COST_WRITE = 15, BATCH_COST_STEP = 300 };

uint64_t output_batch_status_wait_ms(uint64_t session_count, uint64_t busy_ms)
{
    const uint64_t wait_ms = MIN(session_count * 1000 / OUTPUT_BATCH_WRITE_RATE, busy_ms);
    return wait_ms < OUTPUT_BATCH_WAIT_MS ? OUTPUT_BATCH_WAIT_MS
                                          : MIN(wait_ms, OUTPUT_BATCH_WAIT_MAX_MS);
}

static uint64_t batch_status_wait_ms(const struct im_worker *w)
{
    return output_batch_status_wait_ms(hashmap_count(&w->sessions),
                                       im_worker_now_ms(w) - w->probe.busy_since_ms);
}

/* How long such output may wait now. */
static uint64_t batch_wait_ms(const struct im_worker *w, enum output_batch_urgency urgency)
{
    const uint64_t now_ms = im_worker_now_ms(w);
    if (urgency == OUTPUT_BATCH_DUE || w->is_closing)
        return 0;
    if (urgency == OUTPUT_BATCH_MESSAGE)
        return now_ms < w->probe.rooms_busy_until_ms ? OUTPUT_BATCH_MESSAGE_WAIT_MS : 0;
    return now_ms < w->probe.busy_until_ms ? batch_status_wait_ms(w) : 0;
}

/* The next session to write to, or NULL. */
static struct session *batch_next(const struct im_worker *w)
{
    struct session *oldest = TAILQ_FIRST(&w->output.lists[OUTPUT_BATCH_STATUS]);
    const uint64_t now_ms = im_worker_now_ms(w);
    if (oldest &&
        now_ms - oldest->batch.since_ms >= batch_status_wait_ms(w) + OUTPUT_BATCH_WAIT_MS)
        return oldest; /* the more urgent lists do not starve it */
    for (enum output_batch_urgency urgency = 0; urgency < OUTPUT_BATCH_URGENCIES; urgency++) {
        struct session *s = TAILQ_FIRST(&w->output.lists[urgency]);
        if (s && now_ms - s->batch.since_ms >= batch_wait_ms(w, urgency))
            return s;
    }
    return NULL;
}

static void batch_schedule(struct wheel_timer *timer, void *arg)
{
    struct im_worker *w = arg;
    struct output_batch *b = &w->output;
    if (b->task.is_waiting)
        return;
    if (batch_next(w))
        scheduler_queue(w, &b->task, SCHEDULER_OUTPUT);
    else if (!(TAILQ_EMPTY(&b->lists[OUTPUT_BATCH_MESSAGE]) &&
               TAILQ_EMPTY(&b->lists[OUTPUT_BATCH_STATUS])) &&
             !wheel_is_set(timer))
        loop_timer_after(w->loop, timer, WHEEL_GRAIN_MS);
}

static void batch_step(struct scheduler_task *task)
{
    struct im_worker *w = CONTAINER_OF(task, struct im_worker, output.task);
    struct session *s = NULL;
    uint64_t cost = 0;
    while (cost < BATCH_COST_STEP && (s = batch_next(w))) {
        cost += BATCH_COST_WRITE + MIN(s->outbound.backlog.count, OUTPUT_BATCH_STANZAS);
        session_output_pump(s);
    }
    scheduler_charge(w, cost);
    batch_schedule(&w->output.timer, w);
}

void output_batch_open(struct im_worker *w)
{
    w->output.task.run = batch_step;
    w->output.timer = (struct wheel_timer){.expired = batch_schedule, .arg = w};
}

void output_batch_close(struct im_worker *w)
{
    for (struct session *s = NULL; (s = batch_next(w));)
        session_output_pump(s);
    wheel_cancel(loop_wheel(w->loop), &w->output.timer);
}

bool output_batch_defers(struct session *s, enum output_batch_urgency urgency)
{
    struct im_worker *w = s->worker;
    struct output_batch *b = &w->output;
    const uint64_t now_ms = im_worker_now_ms(w);
    const bool is_held =
        batch_wait_ms(w, urgency) > 0 && s->outbound.backlog.count < OUTPUT_BATCH_STANZAS;
    const bool has_room = !s->batch.list && TAILQ_EMPTY(&b->lists[OUTPUT_BATCH_DUE]) &&
                          (b->counted_ms != now_ms || b->written_count < OUTPUT_BATCH_SESSIONS);
    struct output_batch_list *list = &b->lists[is_held ? urgency : OUTPUT_BATCH_DUE];

    if (s->batch.written_ms == now_ms || w->is_closing || s->outbound.is_frozen ||
        (!is_held && has_room))
        return false;
    if (s->batch.list && s->batch.list <= list)
        return true;
    output_batch_forget(s);
    s->batch.list = list;
    s->batch.since_ms = now_ms;
    TAILQ_APPEND(list, s, batch.entry);
    batch_schedule(&b->timer, w);
    return true;
}

void output_batch_forget(struct session *s)
{
    if (s->batch.list)
        TAILQ_REMOVE(s->batch.list, s, batch.entry);
    s->batch.list = NULL;
}

void output_batch_wrote(struct session *s)
{
    struct output_batch *b = &s->worker->output;
    const uint64_t now_ms = im_worker_now_ms(s->worker);
    if (b->counted_ms != now_ms)
        b->written_count = 0;
    b->written_count += s->batch.written_ms != now_ms;
    b->counted_ms = s->batch.written_ms = now_ms;
}
