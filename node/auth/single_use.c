/* SPDX-License-Identifier: Apache-2.0 */
#include "node/auth/single_use.h"

#include "base/event/loop.h"
#include "base/event/rwlock.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "cluster/services/grant/grant_revocation.h"
#include "replication/commit_send.h"
#include "replication/replica.h"

enum {
    USE_KEEP_S = SINGLE_USE_LIFETIME_MAX_S + 240, /* allows for clock skew */
    USE_ENTRIES_MAX = 200000, /* per generation; a full one is replaced early */
    USE_READY_MS = 100,
};

/* Two generations: an ID stays for at least USE_KEEP_S. */
struct single_use_table {
    struct rwlock lock;
    struct hashmap current, previous;
    uint64_t since_ms;
};

struct single_use {
    struct single_use_table *table;
    struct replica *replica;
    struct loop *loop;
    struct hashmap calls; /* unfinished calls, keyed by pointer */
    uint64_t ready_until_ms;
};

struct use_call {
    struct wheel_timer timer;
    struct single_use *owner;
    single_use_done_fn done; /* NULL once it was called */
    void *arg;
    bool is_first;
    bool is_proposed;
};

struct single_use_table *single_use_table_new(void)
{
    struct single_use_table *table = mem_zeroed(1, sizeof(*table));
    rwlock_init(&table->lock);
    return table;
}

void single_use_table_free(struct single_use_table *table)
{
    hashmap_done(&table->current);
    hashmap_done(&table->previous);
    rwlock_done(&table->lock);
    free(table);
}

/* Adds the ID, and returns whether it is new. */
static bool use_table_add(struct single_use_table *table, struct span id, uint64_t now_ms)
{
    rwlock_write(&table->lock);
    if (now_ms > table->since_ms + USE_KEEP_S * 1000ULL ||
        hashmap_count(&table->current) >= USE_ENTRIES_MAX) {
        hashmap_done(&table->previous);
        table->previous = table->current;
        table->current = (struct hashmap){0};
        table->since_ms = now_ms;
    }
    const bool is_new =
        !hashmap_find(&table->previous, id) && !hashmap_set(&table->current, id, table);
    rwlock_leave(&table->lock);
    return is_new;
}

struct single_use *single_use_new(struct single_use_table *table, struct replica *replica,
                                  struct loop *loop)
{
    struct single_use *s = mem_zeroed(1, sizeof(*s));
    *s = (struct single_use){.table = table, .replica = replica, .loop = loop};
    return s;
}

void single_use_free(struct single_use *s)
{
    void *value = NULL;
    for (size_t position = 0; hashmap_next(&s->calls, &position, NULL, &value);)
        free(value);
    hashmap_done(&s->calls);
    free(s);
}

/* Runs for the timer and for the store's answer; the first of them reports the result. */
static void use_finish(struct wheel_timer *timer, void *arg)
{
    struct use_call *call = arg;
    const uintptr_t key = (uintptr_t)call;
    const single_use_done_fn done = STEAL(call->done);
    wheel_cancel(loop_wheel(call->owner->loop), timer);
    if (done)
        done(call->is_first, call->arg);
    if (call->is_proposed)
        return;
    (void)hashmap_remove(&call->owner->calls, span_of(&key, sizeof(key)));
    free(call);
}

static void use_recorded(int rc, const Store__Result *result, void *arg)
{
    struct use_call *call = arg;
    call->is_proposed = false;
    call->is_first = rc < 0 || grant_revocation_is_done(result);
    use_finish(&call->timer, call);
}

/* The status includes the size of the store, which is costly, so readiness is remembered
 * briefly. A proposal in that time waits at most SINGLE_USE_WAIT_MS. */
static bool use_is_store_ready(struct single_use *s, uint64_t now_ms)
{
    struct replica_status status;
    if (now_ms < s->ready_until_ms)
        return true;
    replica_status(s->replica, &status);
    s->ready_until_ms = status.is_ready ? now_ms + USE_READY_MS : 0;
    return status.is_ready;
}

void single_use_spend(struct single_use *s, const char *id, single_use_done_fn done, void *arg)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    struct use_call *call = mem_zeroed(1, sizeof(*call));
    const uintptr_t key = (uintptr_t)call;
    const uint64_t now_ms = loop_now_ms(s->loop);
    *call = (struct use_call){
        .timer = {.expired = use_finish, .arg = call}, .owner = s, .done = done, .arg = arg};
    (void)hashmap_set(&s->calls, span_of(&key, sizeof(key)), call);
    call->is_first = use_table_add(s->table, span_text(id), now_ms) &&
                     grant_revocation_is_used(replica_view(s->replica), id) == 0;
    if (call->is_first && use_is_store_ready(s, now_ms)) {
        const uint64_t expires_s = monoclock_wall_us() / 1000000 + USE_KEEP_S;
        grant_revocation_stage_use(&batch, id, expires_s);
        call->is_proposed = true;
        commit_send(s->replica, s->loop, object_batch_command(&batch), use_recorded, call);
    }
    wheel_set(loop_wheel(s->loop), &call->timer,
              now_ms + (call->is_proposed ? SINGLE_USE_WAIT_MS : 0));
}
