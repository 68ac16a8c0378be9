/* SPDX-License-Identifier: Apache-2.0 */
/* Lets interactive work go first (docs/internals/scheduling.md). Mailboxes, links and the log
 * keep their order of arrival. They stay short, because bulk work waits here, at its source,
 * before any stanza or proposal is numbered. work_window.h decides how much of it may begin.
 *
 * The classes share the window by weight, so none starves. Tasks of one class take turns.
 * While nothing waits, a task runs at once, without a timer or a probe.
 *
 * Threads: the owning worker. */
#pragma once

#include <stdint.h>

#include "base/event/mailbox.h"
#include "base/event/wheel.h"
#include "base/event/work_window.h"
#include "base/util/list.h"

struct im_worker;
struct metric;

/* By falling priority. */
enum scheduler_class {
    SCHEDULER_CHAT,       /* whatever interactive work waits for */
    SCHEDULER_ROOM,       /* room messages */
    SCHEDULER_OUTPUT,     /* the writes of a fan-out (output_batch.h) */
    SCHEDULER_SESSION,    /* resumptions and binds */
    SCHEDULER_REQUEST,    /* requests to the server */
    SCHEDULER_PRESENCE,   /* statuses, joins and logouts */
    SCHEDULER_SERVER,     /* presence from peers, federated servers, phones and programs */
    SCHEDULER_FLOOD,      /* stanzas of a client that has many unfinished ones */
    SCHEDULER_BACKGROUND, /* what no client has asked for */
    SCHEDULER_LOGIN,      /* TLS handshakes and password checks */
    SCHEDULER_CLASSES,
};

/* Estimates of what a task causes after it has returned, in microseconds. */
enum {
    SCHEDULER_COST_RECIPIENT = 5,
    SCHEDULER_COST_PROPOSAL = 100,
    SCHEDULER_COST_LEAVE = 200, /* of one room */
};

/* Embed it, zeroed, and set run(). */
struct scheduler_task {
    TAILQ_ENTRY(scheduler_task) entry;
    void (*run)(
        struct scheduler_task *task); /* one short step; it may free or submit the task */
    uint64_t since_ms;
    enum scheduler_class class;
    bool is_waiting;
};

struct scheduler {
    struct work_window window;
    struct scheduler_queue {
        TAILQ_HEAD(, scheduler_task) tasks;
        size_t count;
        uint64_t served; /* cost divided by weight */
        struct metric *waited, *waiting;
    } queues[SCHEDULER_CLASSES];
    uint64_t served; /* that of the class which ran last */
    size_t waiting_count;
    uint64_t backlog_ms;  /* since when tasks have been waiting */
    uint64_t probed_cost; /* what the probe will release */
    uint64_t cost;        /* of the running task so far */
    uint64_t began_us;
    const struct scheduler_task *running; /* only for comparison; it may have been freed */
    enum scheduler_class running_class;
    uint64_t fanout_cost; /* of its current stanza */
    struct metric *delay;
    struct message turn;
    struct wheel_timer timer;
    bool is_open, is_running, is_turn_asked;
};

void scheduler_open(struct im_worker *w);

/* Runs all waiting tasks. Later ones do not wait for the window. */
void scheduler_close(struct im_worker *w);

/* Whether a task of this class need not wait. */
bool scheduler_is_free(struct im_worker *w, enum scheduler_class class);

/* Runs a task that is not waiting, and charges its cost to the window. */
void scheduler_run(struct im_worker *w, struct scheduler_task *task,
                   enum scheduler_class class);

/* Lets the task run later. One that is waiting keeps its place, or moves to a higher class. */
void scheduler_queue(struct im_worker *w, struct scheduler_task *task,
                     enum scheduler_class class);

/* Runs the task now if it need not wait, and queues it otherwise. */
void scheduler_submit(struct im_worker *w, struct scheduler_task *task,
                      enum scheduler_class class);

/* For a source that works through a queue of its own, in order: whether its next item may
 * begin. If so, the cost is charged. Otherwise the task runs later, and should then ask again.
 */
bool scheduler_admits(struct im_worker *w, struct scheduler_task *task,
                      enum scheduler_class class, uint64_t cost);

/* Does nothing if the task is not waiting. */
void scheduler_cancel(struct im_worker *w, struct scheduler_task *task);

/* Whether the running task should queue itself for the rest of its work. */
bool scheduler_should_yield(const struct im_worker *w);

/* Adds to the running task's cost, beyond its own time. Does nothing outside a task. */
void scheduler_charge(struct im_worker *w, uint64_t cost);

/* The cost of a proposal with the last charge, which is its fan-out; 0 outside a task. */
uint32_t scheduler_proposal_cost(struct im_worker *w);

/* A cost that arises when a proposal is answered. Call both with the same one; 0 is fine. */
void scheduler_hold(struct im_worker *w, uint64_t cost);
void scheduler_committed(struct im_worker *w, uint64_t cost);

/* For load_probe.h. The first reports the answer of a node that was not awaited. */
void scheduler_probe_late(struct im_worker *w, uint64_t took_us);
void scheduler_probed(struct im_worker *w, uint64_t took_us);
