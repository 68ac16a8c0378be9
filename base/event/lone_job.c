/* SPDX-License-Identifier: Apache-2.0 */
#include "base/event/lone_job.h"

#include <pthread.h>

#include "base/util/mem.h"

enum { LONE_RUNNING, LONE_DONE, LONE_ABANDONED };

struct lone_job {
    pthread_t thread;
    void (*work)(void *arg), (*discard)(void *arg);
    void *arg;
    atomic_int state, *abandoned_count;
};

static void *lone_main(void *arg)
{
    struct lone_job *job = arg;
    job->work(job->arg);
    if (atomic_exchange(&job->state, LONE_DONE) == LONE_ABANDONED) {
        (void)pthread_detach(pthread_self());
        atomic_fetch_sub(job->abandoned_count, 1);
        job->discard(job->arg);
        free(job);
    }
    return NULL;
}

struct lone_job *lone_job_start(void (*work)(void *arg), void *arg)
{
    static atomic_int abandoned_count;
    return lone_job_start_counted(&abandoned_count, work, arg);
}

struct lone_job *lone_job_start_counted(atomic_int *abandoned_count, void (*work)(void *arg),
                                        void *arg)
{
    struct lone_job *job = mem_zeroed(1, sizeof(*job));
    job->abandoned_count = abandoned_count;
    job->work = work;
    job->arg = arg;
    if (atomic_load(job->abandoned_count) < LONE_JOB_ABANDONED_MAX &&
        pthread_create(&job->thread, NULL, lone_main, job) == 0)
        return job;
    free(job);
    return NULL;
}

bool lone_job_is_done(const struct lone_job *job)
{
    return atomic_load(&job->state) == LONE_DONE;
}

void lone_job_join(struct lone_job *job)
{
    (void)pthread_join(job->thread, NULL);
    free(job);
}

void lone_job_abandon(struct lone_job *job, void (*discard)(void *arg))
{
    job->discard = discard;
    if (atomic_exchange(&job->state, LONE_ABANDONED) == LONE_RUNNING) {
        atomic_fetch_add(job->abandoned_count, 1);
        return;
    }
    discard(job->arg);
    lone_job_join(job);
}
