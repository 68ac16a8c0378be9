/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/schedule/scheduler.h"

#include "base/event/loop.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/container_of.h"
#include "node/im/core/im_worker.h"
#include "replication/replica_time.h"

enum {
    SCHEDULER_SLICE_US = 1000,    /* between two polls of the connections */
    SCHEDULER_TIME_MAX_US = 5000, /* charged for one step; the rest was probably a preemption */
    SCHEDULER_BUSY_MS = 16,    /* a backlog of this age makes all workers batch their output */
    SCHEDULER_BUSY_CHATS = 32, /* with so many waiting senders, also their room messages */
    SCHEDULER_CHECK_MS = 100,  /* for a probe or a commit that does not return */
    SCHEDULER_FEW_CHATS = 8,
    SCHEDULER_WEIGHT_MAX = 64,
};

/* A login has the least weight, so that logins begin no faster than their rosters, presence and
 * joins are served. */
static const struct {
    const char *name;
    unsigned weight;
} scheduler_classes[SCHEDULER_CLASSES] = {
    [SCHEDULER_CHAT] = {"chat", 64},       [SCHEDULER_ROOM] = {"room", 64},
    [SCHEDULER_OUTPUT] = {"output", 64},   [SCHEDULER_SESSION] = {"session", 32},
    [SCHEDULER_REQUEST] = {"request", 32}, [SCHEDULER_PRESENCE] = {"presence", 16},
    [SCHEDULER_SERVER] = {"server", 16},   [SCHEDULER_FLOOD] = {"flood", 4},
    [SCHEDULER_LOGIN] = {"login", 2},      [SCHEDULER_BACKGROUND] = {"background", 4},
};

static struct work_window *scheduler_window(struct im_worker *w)
{
    work_window_advance(&w->scheduler.window, im_worker_now_ms(w),
                        replica_time_round_trip_ms(im_replica(w->im)));
    return &w->scheduler.window;
}

static bool scheduler_has_room(struct im_worker *w, enum scheduler_class class)
{
    const struct work_window *window = scheduler_window(w);
    if (!w->scheduler.is_open)
        return true;
    /* Output and a few people's chat do not wait for other clients' commits. */
    if (class == SCHEDULER_OUTPUT ||
        (class <= SCHEDULER_ROOM && w->scheduler.queues[class].count < SCHEDULER_FEW_CHATS))
        return window->begun < window->size;
    return work_window_is_open(window, class == SCHEDULER_FLOOD && !w->degraded.is_on);
}

/* The first task of the class that has had the smallest part of its share, or NULL. */
static struct scheduler_task *scheduler_next(struct im_worker *w)
{
    const struct scheduler_queue *best = NULL;
    for (enum scheduler_class class = 0; class < SCHEDULER_CLASSES; class++) {
        const struct scheduler_queue *q = &w->scheduler.queues[class];
        if (!TAILQ_EMPTY(&q->tasks) && (!best || q->served < best->served) &&
            scheduler_has_room(w, class))
            best = q;
    }
    return best ? TAILQ_FIRST(&best->tasks) : NULL;
}

/* Whether work waits that will cause more presence. */
static bool scheduler_has_backlog(const struct scheduler *s)
{
    return s->waiting_count >
           s->queues[SCHEDULER_OUTPUT].count + s->queues[SCHEDULER_FLOOD].count;
}

static void scheduler_ask_turn(struct im_worker *w)
{
    struct scheduler *s = &w->scheduler;
    if (s->is_turn_asked || s->waiting_count == 0)
        return;
    s->is_turn_asked = true;
    loop_next_turn(w->loop, &s->turn);
}

static void scheduler_step(struct im_worker *w, struct scheduler_task *task, uint64_t waited_ms)
{
    struct scheduler *s = &w->scheduler;
    const enum scheduler_class class = task->class;
    struct scheduler_queue *q = &s->queues[class];
    s->began_us = monoclock_us();
    const uint64_t held = s->window.held;

    metric_observe(q->waited, (double)waited_ms / 1e3);
    s->served = q->served = MAX(q->served, s->served);
    s->is_running = true;
    s->running = task;
    s->running_class = class;
    s->cost = s->fanout_cost = 0;
    task->run(task);
    s->is_running = false;
    const uint64_t took_us = monoclock_us() - s->began_us;
    s->cost += MIN(took_us + 1, SCHEDULER_TIME_MAX_US);
    s->window.begun += s->cost;
    q->served += (s->cost + MAX(s->window.held, held) - held) * SCHEDULER_WEIGHT_MAX /
                 scheduler_classes[class].weight;
}

static void scheduler_take(struct im_worker *w, struct scheduler_task *task)
{
    const uint64_t backlog_ms = w->scheduler.backlog_ms;
    scheduler_cancel(w, task);
    scheduler_step(w, task, im_worker_now_ms(w) - task->since_ms);
    w->scheduler.backlog_ms = backlog_ms; /* the only task may have queued itself again */
}

static void scheduler_turn(struct message *m, void *owner)
{
    struct im_worker *w = CONTAINER_OF(m, struct im_worker, scheduler.turn);
    struct scheduler *s = &w->scheduler;
    const uint64_t until_us = monoclock_us() + SCHEDULER_SLICE_US;
    struct scheduler_task *task = NULL;
    (void)owner;

    while ((task = scheduler_next(w)) && monoclock_us() < until_us)
        scheduler_take(w, task);
    s->is_turn_asked = false;
    if (task)
        scheduler_ask_turn(w);
    if (task || s->waiting_count == 0)
        return;
    if (w->probe.ticket == 0 && s->window.begun > 0) {
        s->probed_cost = s->window.begun;
        load_probe_send(w,
                        scheduler_has_backlog(s) &&
                            im_worker_now_ms(w) - s->backlog_ms >= SCHEDULER_BUSY_MS,
                        s->queues[SCHEDULER_ROOM].count >= SCHEDULER_BUSY_CHATS);
    }
    if (!wheel_is_set(&s->timer))
        loop_timer_after(w->loop, &s->timer, SCHEDULER_CHECK_MS);
}

static void scheduler_turn_discard(struct message *m)
{
    (void)m; /* embedded in the worker */
}

static void scheduler_timer_due(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    load_probe_check(arg);
    scheduler_ask_turn(arg);
}

void scheduler_open(struct im_worker *w)
{
    struct scheduler *s = &w->scheduler;
    s->is_open = true;
    s->turn = (struct message){.deliver = scheduler_turn, .discard = scheduler_turn_discard};
    s->timer = (struct wheel_timer){.expired = scheduler_timer_due, .arg = w};
    s->delay = metric_histogram("work_probe_seconds",
                                "Round trip through the queues of all nodes while bulk work "
                                "waits. Messages pass the same queues.");
    for (size_t i = 0; i < SCHEDULER_CLASSES; i++) {
        const char *name = scheduler_classes[i].name;
        s->queues[i].waited = metric_histogram(
            "work_wait_seconds", "How long bulk work waited before it began.", "class", name);
        s->queues[i].waiting = metric_gauge(
            "work_waiting", "Clients and jobs whose bulk work waits.", "class", name);
    }
}

void scheduler_close(struct im_worker *w)
{
    w->scheduler.is_open = false;
    wheel_cancel(loop_wheel(w->loop), &w->scheduler.timer);
    for (struct scheduler_task *task = NULL; (task = scheduler_next(w));)
        scheduler_take(w, task);
}

bool scheduler_is_free(struct im_worker *w, enum scheduler_class class)
{
    return !w->scheduler.is_running && w->scheduler.waiting_count == 0 &&
           scheduler_has_room(w, class);
}

void scheduler_run(struct im_worker *w, struct scheduler_task *task, enum scheduler_class class)
{
    task->class = class;
    if (w->scheduler.is_running)
        task->run(task);
    else
        scheduler_step(w, task, 0);
}

void scheduler_queue(struct im_worker *w, struct scheduler_task *task,
                     enum scheduler_class class)
{
    struct scheduler *s = &w->scheduler;
    struct scheduler_queue *q = &s->queues[class];
    if (task->is_waiting && task->class <= class)
        return;
    if (!scheduler_has_backlog(s))
        s->backlog_ms = im_worker_now_ms(w);
    scheduler_cancel(w, task);
    task->class = class;
    task->since_ms = im_worker_now_ms(w);
    task->is_waiting = true;
    q->served = MAX(q->served, s->served); /* an idle class saves up nothing */
    TAILQ_APPEND(&q->tasks, task, entry);
    metric_add(q->waiting, 1);
    q->count++;
    s->waiting_count++;
    if (!wheel_is_set(&s->timer) || w->probe.ticket == 0)
        scheduler_ask_turn(w);
}

void scheduler_submit(struct im_worker *w, struct scheduler_task *task,
                      enum scheduler_class class)
{
    if (scheduler_is_free(w, class))
        scheduler_run(w, task, class);
    else
        scheduler_queue(w, task, class);
}

bool scheduler_admits(struct im_worker *w, struct scheduler_task *task,
                      enum scheduler_class class, uint64_t cost)
{
    struct scheduler *s = &w->scheduler;
    if (!s->is_open)
        return true;
    if (s->is_running && s->running == task && s->cost < SCHEDULER_SLICE_US) {
        s->cost += cost;
        return true;
    }
    if (scheduler_is_free(w, class)) {
        s->window.begun += cost;
        return true;
    }
    scheduler_queue(w, task, class);
    return false;
}

void scheduler_cancel(struct im_worker *w, struct scheduler_task *task)
{
    if (!task->is_waiting)
        return;
    struct scheduler_queue *q = &w->scheduler.queues[task->class];
    TAILQ_REMOVE(&q->tasks, task, entry);
    metric_add(q->waiting, -1);
    q->count--;
    task->is_waiting = false;
    w->scheduler.waiting_count--;
}

bool scheduler_should_yield(const struct im_worker *w)
{
    const struct scheduler *s = &w->scheduler;
    if (s->running_class == SCHEDULER_FLOOD)
        return s->window.held >= s->window.size;
    return s->waiting_count > 0 && s->cost + monoclock_us() - s->began_us > s->window.size;
}

void scheduler_charge(struct im_worker *w, uint64_t cost)
{
    w->scheduler.cost += cost;
    w->scheduler.fanout_cost = cost;
}

uint32_t scheduler_proposal_cost(struct im_worker *w)
{
    struct scheduler *s = &w->scheduler;
    const uint64_t fanout_cost = s->fanout_cost;
    s->fanout_cost = 0;
    return s->is_running ? (uint32_t)MIN(SCHEDULER_COST_PROPOSAL + fanout_cost, WORK_WINDOW_MAX)
                         : 0;
}

void scheduler_hold(struct im_worker *w, uint64_t cost)
{
    if (cost)
        work_window_hold(scheduler_window(w), cost);
}

void scheduler_committed(struct im_worker *w, uint64_t cost)
{
    if (cost == 0)
        return;
    work_window_committed(scheduler_window(w), cost);
    if (w->probe.ticket == 0)
        scheduler_ask_turn(w);
}

void scheduler_probe_late(struct im_worker *w, uint64_t took_us)
{
    work_window_probed(scheduler_window(w), 0, took_us);
}

void scheduler_probed(struct im_worker *w, uint64_t took_us)
{
    metric_observe(w->scheduler.delay, (double)took_us / 1e6);
    work_window_probed(scheduler_window(w), w->scheduler.probed_cost, took_us);
    scheduler_ask_turn(w);
}
