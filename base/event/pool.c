/* SPDX-License-Identifier: Apache-2.0 */
#include "base/event/pool.h"

#include <assert.h>
#include <pthread.h>
#include <signal.h>

#include "base/event/loop.h"
#include "base/event/thread_nice.h"
#include "base/sys/failed_read.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"

enum { POOL_NICENESS = 5, POOL_SHARES = 4 };

struct pool {
    pthread_mutex_t lock; /* guards the fields down to the blank line */
    pthread_cond_t changed;
    struct message *head; /* waiting jobs, linked through their `done` messages */
    struct message **tail;
    size_t waiting_count;
    uint64_t caller, round; /* of the job that began last */
    bool is_closed;

    size_t queue_max;
    unsigned thread_count;
    pthread_t threads[];
};

/* The next job, or NULL when the pool closes. */
static struct pool_job *pool_wait_for_job(struct pool *pool)
{
    (void)pthread_mutex_lock(&pool->lock);
    while (!pool->head && !pool->is_closed)
        (void)pthread_cond_wait(&pool->changed, &pool->lock);
    struct pool_job *job =
        pool->is_closed ? NULL : CONTAINER_OF(pool->head, struct pool_job, done);
    if (job) {
        pool->head = job->done.next;
        if (!pool->head)
            pool->tail = &pool->head;
        pool->waiting_count--;
        pool->caller = job->caller;
        pool->round = job->round;
    }
    (void)pthread_mutex_unlock(&pool->lock);
    return job;
}

static void pool_deliver_after_failed_read(struct message *done, void *owner)
{
    done->deliver = CONTAINER_OF(done, struct pool_job, done)->deliver;
    failed_read_note();
    done->deliver(done, owner);
}

static void *pool_thread(void *arg)
{
    struct pool *pool = arg;
    (void)pthread_setname_np(pthread_self(), "pool");
    thread_nice_thread(POOL_NICENESS);
    for (struct pool_job *job = pool_wait_for_job(pool); job; job = pool_wait_for_job(pool)) {
        failed_read_clear();
        job->work(job);
        if (failed_read_is_noted()) {
            job->deliver = job->done.deliver;
            job->done.deliver = pool_deliver_after_failed_read;
        }
        loop_reply(job->home, &job->done);
    }
    return NULL;
}

static void pool_free_half_built(struct pool **pool)
{
    pool_free(*pool);
}

int pool_new(unsigned threads, size_t queue_max, struct pool **ret_pool)
{
    assert(threads >= 1);
    assert(queue_max >= 1);

    CLEANUP(pool_free_half_built)
    struct pool *pool = mem_zeroed(1, sizeof(*pool) + threads * sizeof(pool->threads[0]));
    pool->tail = &pool->head;
    pool->queue_max = queue_max;
    (void)pthread_mutex_init(&pool->lock, NULL);
    (void)pthread_cond_init(&pool->changed, NULL);

    sigset_t all;
    sigset_t former;
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &former);
    int failed = 0;
    while (!failed && pool->thread_count < threads) {
        failed = pthread_create(&pool->threads[pool->thread_count], NULL, pool_thread, pool);
        if (!failed)
            pool->thread_count++;
    }
    (void)pthread_sigmask(SIG_SETMASK, &former, NULL);
    if (failed)
        return -failed;

    *ret_pool = STEAL(pool);
    return 0;
}

/* Under the lock. */
static int pool_insert(struct pool *pool, struct pool_job *job, struct message **place)
{
    assert(job->work && job->home);
    if (pool->is_closed)
        return ERR_CLOSED;
    if (pool->waiting_count == pool->queue_max)
        return ERR_FULL;
    job->done.next = *place;
    *place = &job->done;
    if (!job->done.next)
        pool->tail = &job->done.next;
    pool->waiting_count++;
    (void)pthread_cond_signal(&pool->changed);
    return 0;
}

int pool_submit(struct pool *pool, struct pool_job *job)
{
    (void)pthread_mutex_lock(&pool->lock);
    job->caller = job->round = 0;
    const int rc = pool_insert(pool, job, pool->tail);
    (void)pthread_mutex_unlock(&pool->lock);
    return rc;
}

/* The queue is sorted by rounds, and a caller has one job in each round. */
int pool_submit_for(struct pool *pool, struct pool_job *job, uint64_t caller)
{
    struct message **place = &pool->head;
    size_t own = 0;

    (void)pthread_mutex_lock(&pool->lock);
    job->caller = caller;
    job->round = pool->round + 1 + (caller == pool->caller);
    for (const struct message *m = pool->head; m; m = m->next) {
        const struct pool_job *other = CONTAINER_OF(m, struct pool_job, done);
        if (other->caller == caller) {
            own++;
            job->round = other->round + 1;
        }
    }
    while (*place && CONTAINER_OF(*place, struct pool_job, done)->round <= job->round)
        place = &(*place)->next;
    const int rc =
        own * POOL_SHARES >= pool->queue_max ? ERR_FULL : pool_insert(pool, job, place);
    (void)pthread_mutex_unlock(&pool->lock);
    return rc;
}

size_t pool_waiting_count(struct pool *pool)
{
    (void)pthread_mutex_lock(&pool->lock);
    const size_t count = pool->waiting_count;
    (void)pthread_mutex_unlock(&pool->lock);
    return count;
}

void pool_free(struct pool *pool)
{
    if (!pool)
        return;
    (void)pthread_mutex_lock(&pool->lock);
    pool->is_closed = true;
    (void)pthread_cond_broadcast(&pool->changed);
    (void)pthread_mutex_unlock(&pool->lock);

    for (unsigned i = 0; i < pool->thread_count; i++)
        (void)pthread_join(pool->threads[i], NULL);
    while (pool->head) {
        struct message *next = pool->head->next;
        pool->head->discard(pool->head);
        pool->head = next;
    }
    (void)pthread_cond_destroy(&pool->changed);
    (void)pthread_mutex_destroy(&pool->lock);
    free(pool);
}
