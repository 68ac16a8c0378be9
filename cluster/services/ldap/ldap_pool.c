/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ldap/ldap_pool.h"

#include <poll.h>

#include "base/event/pool.h"
#include "base/event/rwlock.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"

enum { LDAP_POOL_SWEEP_MS = 200 };

struct ldap_pool {
    struct pool *sweeper; /* one thread, which runs while there are idle pairs */
    struct rwlock lock;
    struct ldap_pool_pair *idle[LDAP_POOL_IDLE_MAX]; /* the most recently used is last */
    size_t count;
    uint64_t version;
    bool is_sweeping;
};

struct ldap_pool_sweep {
    struct pool_job job;
    struct ldap_pool *pool;
};

static void ldap_pool_free_pair(struct ldap_pool_pair *pair)
{
    ldap_conn_done(&pair->search);
    ldap_conn_done(&pair->bind);
    strbuf_done(&pair->key);
    free(pair);
}

/* The lock is held. */
static struct ldap_pool_pair *ldap_pool_remove(struct ldap_pool *pool, size_t position)
{
    struct ldap_pool_pair *pair = pool->idle[position];
    for (pool->count--; position < pool->count; position++)
        pool->idle[position] = pool->idle[position + 1];
    return pair;
}

/* The lock is held. Closing a connection does not block. */
static void ldap_pool_close_expired(struct ldap_pool *pool)
{
    const uint64_t now_ms = monoclock_ms();
    for (size_t i = pool->count; i-- > 0;) {
        const struct ldap_pool_pair *pair = pool->idle[i];
        if (pair->version != pool->version || now_ms >= pair->used_ms + LDAP_POOL_IDLE_MS ||
            now_ms >= pair->opened_ms + LDAP_POOL_LIFETIME_MS)
            ldap_pool_free_pair(ldap_pool_remove(pool, i));
    }
}

static void ldap_pool_sweep(struct pool_job *job)
{
    struct ldap_pool *pool = CONTAINER_OF(job, struct ldap_pool_sweep, job)->pool;
    for (bool is_sweeping = true; is_sweeping;) {
        (void)poll(NULL, 0, LDAP_POOL_SWEEP_MS);
        rwlock_write(&pool->lock);
        ldap_pool_close_expired(pool);
        is_sweeping = pool->is_sweeping = pool->count > 0;
        rwlock_leave(&pool->lock);
    }
}

static void ldap_pool_discard_sweep(struct message *message)
{
    free(CONTAINER_OF(message, struct ldap_pool_sweep, job.done));
}

static void ldap_pool_end_sweep(struct message *message, void *owner)
{
    (void)owner;
    free(CONTAINER_OF(message, struct ldap_pool_sweep, job.done));
}

struct ldap_pool_pair *ldap_pool_take(struct ldap_pool *pool, uint64_t version,
                                      const char *directory, const char *server)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    struct ldap_pool_pair *pair = NULL;
    strbuf_printf(&key, "%s %s", directory, server);
    rwlock_write(&pool->lock);
    if (version > pool->version)
        pool->version = version;
    ldap_pool_close_expired(pool);
    for (size_t i = pool->count; !pair && version == pool->version && i-- > 0;)
        if (span_equal(strbuf_span(&pool->idle[i]->key), strbuf_span(&key)))
            pair = ldap_pool_remove(pool, i);
    rwlock_leave(&pool->lock);
    if (!pair) {
        pair = mem_zeroed(1, sizeof(*pair));
        *pair = (struct ldap_pool_pair){.version = version, .opened_ms = monoclock_ms()};
        strbuf_add(&pair->key, strbuf_span(&key));
    }
    pair->search.server = pair->bind.server = server;
    return pair;
}

void ldap_pool_close_siblings(struct ldap_pool *pool, const struct ldap_pool_pair *pair)
{
    rwlock_write(&pool->lock);
    for (size_t i = pool->count; i-- > 0;)
        if (span_equal(strbuf_span(&pool->idle[i]->key), strbuf_span(&pair->key)))
            ldap_pool_free_pair(ldap_pool_remove(pool, i));
    rwlock_leave(&pool->lock);
}

void ldap_pool_put(struct ldap_pool *pool, struct ldap_pool_pair *pair, struct loop *loop)
{
    if (!pair->search.ld) {
        ldap_pool_free_pair(pair);
        return;
    }
    pair->used_ms = monoclock_ms();
    rwlock_write(&pool->lock);
    if (pool->count == LDAP_POOL_IDLE_MAX)
        ldap_pool_free_pair(ldap_pool_remove(pool, 0));
    pool->idle[pool->count++] = pair;
    if (!pool->is_sweeping) {
        struct ldap_pool_sweep *sweep = mem_zeroed(1, sizeof(*sweep));
        *sweep = (struct ldap_pool_sweep){.job = {.done = {.deliver = ldap_pool_end_sweep,
                                                           .discard = ldap_pool_discard_sweep},
                                                  .work = ldap_pool_sweep,
                                                  .home = loop},
                                          .pool = pool};
        pool->is_sweeping = pool_submit(pool->sweeper, &sweep->job) == 0;
        if (!pool->is_sweeping)
            free(sweep);
    }
    rwlock_leave(&pool->lock);
}

int ldap_pool_new(struct ldap_pool **ret_pool)
{
    CLEANUP(mem_release) struct ldap_pool *pool = mem_zeroed(1, sizeof(*pool));
    const int rc = pool_new(1, 1, &pool->sweeper);
    if (rc < 0)
        return rc;
    rwlock_init(&pool->lock);
    *ret_pool = STEAL(pool);
    return 0;
}

void ldap_pool_free(struct ldap_pool *pool)
{
    if (!pool)
        return;
    rwlock_write(&pool->lock);
    while (pool->count > 0)
        ldap_pool_free_pair(ldap_pool_remove(pool, pool->count - 1));
    rwlock_leave(&pool->lock);
    pool_free(pool->sweeper);
    rwlock_done(&pool->lock);
    free(pool);
}
