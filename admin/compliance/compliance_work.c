/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/compliance/compliance_work.h"

#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "cluster/services/core/services_context.h"

struct work_state {
    struct pool *pool;
};

static void work_run(struct pool_job *job)
{
    struct compliance_work *work = CONTAINER_OF(job, struct compliance_work, job);
    work->run(work);
}

static void work_delivered(struct message *message, void *owner)
{
    struct compliance_work *work = CONTAINER_OF(message, struct compliance_work, job.done);
    struct services_context *services = work->services;

    (void)owner;
    work->done(work);
    services_context_release(services);
}

static void work_discarded(struct message *message)
{
    (void)message; /* the hold keeps the loop and the pool open */
}

int compliance_work_submit(struct services_context *services, struct compliance_work *work)
{
    struct work_state *state = services_module_state(services, &compliance_work_module);
    int rc = state->pool ? 0
                         : pool_new(COMPLIANCE_WORK_EXPORTS_MAX + 1,
                                    COMPLIANCE_WORK_WAITING_MAX, &state->pool);

    work->services = services;
    work->job =
        (struct pool_job){.done = {.deliver = work_delivered, .discard = work_discarded},
                          .work = work_run,
                          .home = services->loop};
    if (rc == 0)
        rc = pool_submit(state->pool, &work->job);
    if (rc == 0)
        services_context_hold(services);
    return rc;
}

static void *work_open(struct services_context *services)
{
    (void)services;
    return mem_zeroed(1, sizeof(struct work_state));
}

static void work_free(void *state)
{
    pool_free(((struct work_state *)state)->pool);
    free(state);
}

const struct services_module compliance_work_module = {.open = work_open, .free = work_free};
