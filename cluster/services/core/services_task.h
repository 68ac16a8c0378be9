/* SPDX-License-Identifier: Apache-2.0 */
/* Runs a module's blocking steps, one at a time, on a thread of their own. A hung disk or
 * server therefore delays no other module. The admin loop stays open while a step runs.
 *
 * Threads: the admin loop, except work(). */
#pragma once

#include "base/event/pool.h"

struct rpc_call;
struct services_context;
struct services_task;

typedef void (*services_task_fn)(struct services_task *task);

/* Embed it, zeroed. Only is_running is public. */
struct services_task {
    bool is_running; /* from a successful start until just before done() */
    struct services_context *services;
    services_task_fn work, done;
    struct pool *pool; /* from the first step on */
    struct pool_job job;
};

/* Calls work() on the task's thread, and then done() on the admin loop. done() may start the
 * next step. The task must not be running. Returns 0, or a negative error if there is no
 * thread. */
int services_task_start(struct services_task *task, struct services_context *services,
                        services_task_fn work, services_task_fn done);

/* Runs one blocking step of a call on a thread of its own, and then done() on the admin loop.
 * work() may use the call's request, user and arena. Fails the call if there is no thread. */
void services_task_run_for(struct rpc_call *call, void (*work)(struct rpc_call *call),
                           void (*done)(struct rpc_call *call));

/* Ends the thread. Call it while no step runs, or after the admin loop has ended. */
void services_task_done(struct services_task *task);
