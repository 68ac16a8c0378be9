/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/core/services_task.h"

#include <assert.h>

#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "cluster/services/core/services_context.h"
#include "proto/rpc/rpc_call.h"

static void services_task_work(struct pool_job *job)
{
    struct services_task *task = CONTAINER_OF(job, struct services_task, job);
    task->work(task);
}

static void services_task_returned(struct message *self, void *owner)
{
    struct services_task *task = CONTAINER_OF(self, struct services_task, job.done);
    struct services_context *services = task->services;
    (void)owner;
    task->is_running = false;
    task->done(task);
    services_context_release(services);
}

static void services_task_discarded(struct message *self)
{
    (void)self; /* the module owns the task */
}

int services_task_start(struct services_task *task, struct services_context *services,
                        services_task_fn work, services_task_fn done)
{
    assert(!task->is_running);
    int rc = task->pool ? 0 : pool_new(1, 1, &task->pool);
    if (rc < 0)
        return rc;
    task->services = services;
    task->work = work;
    task->done = done;
    task->job = (struct pool_job){
        .done = {.deliver = services_task_returned, .discard = services_task_discarded},
        .work = services_task_work,
        .home = services->loop};
    rc = pool_submit(task->pool, &task->job);
    if (rc < 0)
        return rc;
    task->is_running = true;
    services_context_hold(services);
    return 0;
}

struct call_task {
    struct services_task task;
    struct rpc_call *call;
    void (*work)(struct rpc_call *call);
    void (*done)(struct rpc_call *call);
};

static void call_task_work(struct services_task *task)
{
    const struct call_task *t = CONTAINER_OF(task, struct call_task, task);
    t->work(t->call);
}

static void call_task_returned(struct services_task *task)
{
    CLEANUP(mem_release) struct call_task *t = CONTAINER_OF(task, struct call_task, task);
    services_task_done(task);
    t->done(t->call);
}

void services_task_run_for(struct rpc_call *call, void (*work)(struct rpc_call *call),
                           void (*done)(struct rpc_call *call))
{
    struct call_task *t = mem_zeroed(1, sizeof(*t));
    *t = (struct call_task){.call = call, .work = work, .done = done};
    if (services_task_start(&t->task, services_context_of(call), call_task_work,
                            call_task_returned) == 0)
        return;
    services_task_done(&t->task);
    free(t);
    rpc_call_fail(call, RPC_STATUS_RESOURCE_EXHAUSTED, "try again",
                  "this node cannot start a thread");
}

void services_task_done(struct services_task *task)
{
    pool_free(STEAL(task->pool));
}
