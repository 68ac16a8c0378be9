/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/object/object_probe.h"

#include <stdio.h>

#include "base/event/pool.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "base/util/utf8.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/object/object_rpc.h"
#include "proto/rpc/rpc_message.h"

struct object_probe *object_probe_begin(struct rpc_call *call, const struct object_kind *kind)
{
    const void *object = object_rpc_try(call, kind);

    if (!object)
        return NULL;
    struct object_probe *probe = arena_zeroed(&call->arena, sizeof(*probe));
    *probe = (struct object_probe){.call = call,
                                   .services = services_context_of(call),
                                   .object = object,
                                   .server = "",
                                   .result = ADMIN__CONNECTION_TEST__INIT};
    probe->result.is_passed = true;
    probe->result.node = rpc_call_text(call, services_context_of(call)->node->name);
    probe->result.steps = arena_zeroed(&call->arena, OBJECT_PROBE_STEPS_MAX * sizeof(void *));
    return probe;
}

bool object_probe_step(struct object_probe *probe, const char *name, bool is_passed,
                       const char *format, ...)
{
    struct arena *arena = &probe->call->arena;
    char text[600];
    va_list arguments;

    probe->result.is_passed = probe->result.is_passed && is_passed;
    if (probe->result.n_steps == OBJECT_PROBE_STEPS_MAX)
        return is_passed;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    utf8_repair(text);
    Admin__ConnectionTestStep *step = RPC_MESSAGE_NEW(arena, admin__connection_test_step);
    step->server = arena_text(arena, span_text(probe->server));
    step->name = UNCONST(name);
    step->is_passed = is_passed;
    step->text = arena_text(arena, span_text(text));
    probe->result.steps[probe->result.n_steps++] = step;
    return is_passed;
}

void object_probe_finish(struct object_probe *probe)
{
    rpc_call_finish(probe->call, &probe->result.base);
}

struct probe_job {
    struct pool_job job;
    struct object_probe *probe;
    void (*work)(struct object_probe *probe);
};

static void probe_job_work(struct pool_job *job)
{
    const struct probe_job *run = CONTAINER_OF(job, struct probe_job, job);
    run->work(run->probe);
}

static void probe_job_discard(struct message *message)
{
    free(CONTAINER_OF(message, struct probe_job, job.done));
}

static void probe_job_worked(struct message *message, void *owner)
{
    (void)owner;
    object_probe_finish(CONTAINER_OF(message, struct probe_job, job.done)->probe);
    probe_job_discard(message);
}

void object_probe_run(struct object_probe *probe, void (*work)(struct object_probe *probe))
{
    const struct services_context *services = probe->services;
    struct probe_job *run = mem_zeroed(1, sizeof(*run));

    *run = (struct probe_job){
        .job = {.done = {.deliver = probe_job_worked, .discard = probe_job_discard},
                .work = probe_job_work,
                .home = services->loop},
        .probe = probe,
        .work = work};
    if (pool_submit(services->check_pool, &run->job) == 0)
        return;
    free(run);
    rpc_call_fail(probe->call, RPC_STATUS_RESOURCE_EXHAUSTED, "try again in a moment",
                  "too many checks and tests are waiting");
}
