/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ldap/ldappool.h"

#include <poll.h>

#include "base/event/pool.h"
#include "base/event/rwlock.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"

enum { LDAPPOOL_SWEEP_MS = 200 };

struct ldappool {
    struct pool *sweeper; /* one thread, which runs while there are idle pairs */
    struct rwlock lock;
    struct ldappool_pair *idle[LDAPPOOL_IDLE_MAX]; /* the most recently used is last */
    size_t count;
    uint64_t version;
    bool is_sweeping;
};

struct ldappool_sweep {
    struct pool_job job;
    struct ldappool *pool;
};

static void ldappool_free_pair(struct ldappool_pair *pair)
{
    ldapconn_done(&pair->search);
    ldapconn_done(&pair->bind);
    strbuf_done(&pair->key);
    free(pair);
}

/* The lock is held. */
static struct ldappool_pair *ldappool_remove(struct ldappool *pool, size_t position)
{
    struct ldappool_pair *pair = pool->idle[position];
    for (pool->count--; position < pool->count; position++)
        pool->idle[position] = pool->idle[position + 1];
    return pair;
}

/* The lock is held. Closing a connection does not block. */
static void ldappool_close_expired(struct ldappool *pool)
{
    const uint64_t now_ms = monoclock_ms();
    for (size_t i = pool->count; i-- > 0;) {
        const struct ldappool_pair *pair = pool->idle[i];
        if (pair->version != pool->version || now_ms >= pair->used_ms + LDAPPOOL_IDLE_MS ||
            now_ms >= pair->opened_ms + LDAPPOOL_LIFETIME_MS)
            ldappool_free_pair(ldappool_remove(pool, i));
    }
}

static void ldappool_sweep(struct pool_job *job)
{
    struct ldappool *pool = CONTAINER_OF(job, struct ldappool_sweep, job)->pool;
    for (bool is_sweeping = true; is_sweeping;) {
        (void)poll(NULL, 0, LDAPPOOL_SWEEP_MS);
        rwlock_write(&pool->lock);
        ldappool_close_expired(pool);
        is_sweeping = pool->is_sweeping = pool->count > 0;
        rwlock_leave(&pool->lock);
    }
}

static void ldappool_discard_sweep(struct message *message)
{
    free(message);
}

static void ldappool_end_sweep(struct message *message, void *owner)
{
    (void)owner;
    free(message);
}

struct ldappool_pair *ldappool_take(struct ldappool *pool, uint64_t version,
                                    const char *directory, const char *server)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    struct ldappool_pair *pair = NULL;
    strbuf_printf(&key, "%s %s", directory, server);
    rwlock_write(&pool->lock);
    if (version > pool->version)
        pool->version = version;
    ldappool_close_expired(pool);
    for (size_t i = pool->count; !pair && version == pool->version && i-- > 0;)
        if (span_equal(strbuf_span(&pool->idle[i]->key), strbuf_span(&key)))
            pair = ldappool_remove(pool, i);
    rwlock_leave(&pool->lock);
    if (!pair) {
        pair = mem_zeroed(1, sizeof(*pair));
        *pair = (struct ldappool_pair){.version = version, .opened_ms = monoclock_ms()};
        strbuf_add(&pair->key, strbuf_span(&key));
    }
    pair->search.server = pair->bind.server = server;
    return pair;
}

void ldappool_put(struct ldappool *pool, struct ldappool_pair *pair, struct loop *loop)
{
    if (!pair->search.ld) {
        ldappool_free_pair(pair);
        return;
    }
    pair->used_ms = monoclock_ms();
    rwlock_write(&pool->lock);
    if (pool->count == LDAPPOOL_IDLE_MAX)
        ldappool_free_pair(ldappool_remove(pool, 0));
    pool->idle[pool->count++] = pair;
    if (!pool->is_sweeping) {
        struct ldappool_sweep *sweep = mem_zeroed(1, sizeof(*sweep));
        *sweep = (struct ldappool_sweep){
            .job = {.done = {.deliver = ldappool_end_sweep, .discard = ldappool_discard_sweep},
                    .work = ldappool_sweep,
                    .home = loop},
            .pool = pool};
        pool->is_sweeping = pool_submit(pool->sweeper, &sweep->job) == 0;
        if (!pool->is_sweeping)
            free(sweep);
    }
    rwlock_leave(&pool->lock);
}

int ldappool_new(struct ldappool **ret_pool)
{
    CLEANUP(mem_release) struct ldappool *pool = mem_zeroed(1, sizeof(*pool));
    const int rc = pool_new(1, 1, &pool->sweeper);
    if (rc < 0)
        return rc;
    rwlock_init(&pool->lock);
    *ret_pool = STEAL(pool);
    return 0;
}

void ldappool_free(struct ldappool *pool)
{
    if (!pool)
        return;
    rwlock_write(&pool->lock);
    while (pool->count > 0)
        ldappool_free_pair(ldappool_remove(pool, pool->count - 1));
    rwlock_leave(&pool->lock);
    pool_free(pool->sweeper);
    rwlock_done(&pool->lock);
    free(pool);
}
