/* SPDX-License-Identifier: Apache-2.0 */
/* A job that occupies the only thread of a pool until it is released, so that other jobs wait
 * in the queue. Use it on the test's thread. It completes on a loop that the test runs. */
#pragma once

#include "base/event/pool.h"
#include "base/util/container_of.h"
#include "tests/support/imworld.h"

struct poolplug {
    struct pool_job job;
    uv_sem_t has_begun, may_end;
    bool is_home;
};

static inline void poolplug_work(struct pool_job *job)
{
    struct poolplug *plug = CONTAINER_OF(job, struct poolplug, job);
    uv_sem_post(&plug->has_begun);
    uv_sem_wait(&plug->may_end);
}

static inline void poolplug_came_home(struct message *message, void *owner)
{
    (void)owner;
    CONTAINER_OF(message, struct poolplug, job.done)->is_home = true;
}

static inline void poolplug_dropped(struct message *message)
{
    (void)message;
}

static inline void poolplug_hold(struct poolplug *plug, struct imworld *w, struct pool *pool)
{
    *plug = (struct poolplug){
        .job = {.done = {.deliver = poolplug_came_home, .discard = poolplug_dropped},
                .work = poolplug_work,
                .home = w->loops[0]}};
    assert_int_equal(uv_sem_init(&plug->has_begun, 0), 0);
    assert_int_equal(uv_sem_init(&plug->may_end, 0), 0);
    assert_int_equal(pool_submit(pool, &plug->job), 0);
    uv_sem_wait(&plug->has_begun); /* the job has left the queue */
}

static inline void poolplug_release(struct poolplug *plug, struct imworld *w)
{
    uv_sem_post(&plug->may_end);
    IMWORLD_UNTIL(w, plug->is_home);
    uv_sem_destroy(&plug->has_begun);
    uv_sem_destroy(&plug->may_end);
}
