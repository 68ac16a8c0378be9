/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/snapshot/taker.h"

#include "base/event/loop.h"
#include "base/sys/dirtree.h"
#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/snapshot/arrival.h"
#include "replication/snapshot/checkpoint.h"
#include "replication/snapshot/refounding.h"
#include "replication/state/statebase.h"

enum { READERS_LOOK_MS = 50 };

struct taker {
    struct taker_config config;
    struct arrival *arrival; /* the pool's thread's, like this: */
    struct strbuf founding;  /* of the state that arrives; empty: it is our cluster's */
    struct taker_retired
        *retired; /* the loop's: they still have readers, or wait for the pool */
    struct wheel_timer look;
};

/* ---- Pieces ----------------------------------------------------------------------------- */

/* Carries the state to the replication thread. */
struct taker_result {
    struct message message;
    void (*take)(Store__Checkpoint *about, struct statebase *base, void *owner);
    Store__Checkpoint *about;
    struct statebase *base;
};

static void result_came(struct message *self, void *owner)
{
    const struct taker_result *result = (const struct taker_result *)self;
    result->take(result->about, result->base, owner);
    free(self);
}

/* The replica is closing: the next start sweeps the files away. */
static void result_discarded(struct message *self)
{
    const struct taker_result *result = (const struct taker_result *)self;
    checkpoint_free(result->about);
    statebase_close(result->base);
    free(self);
}

static void end_arrival(struct taker *t)
{
    arrival_close(t->arrival);
    t->arrival = NULL;
}

/* The files are a database: it becomes what it is to be here. */
static int make_own(struct taker *t, Store__Checkpoint *about, struct statebase **base,
                    struct strbuf *why)
{
    if (t->founding.size > 0)
        return refounding_run(t->config.data_dir, strbuf_span(&t->founding), STEAL(*base),
                              about, base, why);
    return t->config.is_witness ? statebase_reduce(*base) : 0;
}

static int finish_arrival(struct taker *t)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    struct taker_result *result = mem_zeroed(1, sizeof(*result));
    result->message = (struct message){.deliver = result_came, .discard = result_discarded};
    result->take = t->founding.size > 0 ? t->config.refounded : t->config.fetched;
    int rc = arrival_finish(t->arrival, &result->base, &why);
    result->about = arrival_take_checkpoint(t->arrival);
    if (rc == 0)
        rc = make_own(t, result->about, &result->base, &why);
    if (rc == 0)
        loop_reply(t->config.loop, &result->message);
    else
        result_discarded(&result->message);
    if (rc < 0 && why.size > 0)
        log_warn("store: a snapshot cannot be installed", LOG_STR("why", why.data));
    return rc == ERR_CORRUPT ? ERR_PROTOCOL : rc; /* nothing of it is worth keeping */
}

static int take_bytes(struct taker *t, const struct taker_piece *p)
{
    if (!p->is_manifest)
        return t->arrival ? arrival_take(t->arrival, strbuf_span(&p->bytes), p->crc)
                          : ERR_PROTOCOL;
    end_arrival(t);
    strbuf_clear(&t->founding);
    strbuf_add(&t->founding, strbuf_span(&p->founding));
    return arrival_open(t->config.data_dir, strbuf_span(&p->bytes), t->config.free_space_min,
                        &t->arrival);
}

static void take_piece(struct pool_job *job)
{
    struct taker_piece *p = (struct taker_piece *)job;
    struct taker *t = p->taker;
    p->rc = take_bytes(t, p);
    if (t->arrival) {
        p->received = arrival_received(t->arrival);
        p->size = checkpoint_size(arrival_checkpoint(t->arrival));
        p->is_over = !arrival_next(t->arrival, &p->file, &p->offset);
    }
    if (p->rc == 0 && p->is_over)
        p->rc = finish_arrival(t);
    else if (p->rc < 0 && (p->rc != ERR_CORRUPT || !t->arrival))
        p->is_over = true;
    if (p->is_over)
        end_arrival(t);
}

static void piece_came_home(struct message *self, void *owner)
{
    struct taker_piece *p = (struct taker_piece *)self;
    p->taken(p, owner);
}

static void piece_found_no_home(struct message *self)
{
    struct taker_piece *p = (struct taker_piece *)self;
    p->dropped(p);
}

int taker_take(struct taker *t, struct taker_piece *p)
{
    p->taker = t;
    p->is_over = false;
    p->job.work = take_piece;
    p->job.done = (struct message){.deliver = piece_came_home, .discard = piece_found_no_home};
    return pool_submit(t->config.pool, &p->job);
}

/* ---- Former states ---------------------------------------------------------------------- */

struct taker_retired {
    struct pool_job job; /* first */
    struct statebase *base;
    struct taker_retired *next;
};

static void remove_base(struct pool_job *job)
{
    struct taker_retired *former = (struct taker_retired *)job;
    CLEANUP(strbuf_done) struct strbuf path = {0};
    strbuf_add_text(&path, former->base->path);
    statebase_close(STEAL(former->base));
    (void)dirtree_remove(path.data); /* or the next start does */
}

static void base_removed(struct message *self, void *owner)
{
    (void)owner;
    free(self);
}

static void base_not_removed(struct message *self)
{
    struct taker_retired *former = (struct taker_retired *)self;
    statebase_close(former->base);
    free(former);
}

static void readers_looked(struct wheel_timer *timer, void *arg)
{
    struct taker *t = arg;
    for (struct taker_retired **at = &t->retired; *at;) {
        struct taker_retired *former = *at;
        struct taker_retired *const next = former->next;
        if (readers_are_gone(&former->base->readers) &&
            pool_submit(t->config.pool, &former->job) == 0)
            *at = next;
        else
            at = &former->next;
    }
    if (t->retired)
        wheel_set(loop_wheel(t->config.loop), timer,
                  loop_now_ms(t->config.loop) + READERS_LOOK_MS);
}

void taker_retire(struct taker *t, struct statebase *base)
{
    struct taker_retired *former = mem_zeroed(1, sizeof(*former));
    former->base = base;
    former->job =
        (struct pool_job){.done = {.deliver = base_removed, .discard = base_not_removed},
                          .work = remove_base,
                          .home = t->config.loop};
    former->next = t->retired;
    t->retired = former;
    readers_looked(&t->look, t);
}

/* ---- Life ------------------------------------------------------------------------------- */

struct taker *taker_new(const struct taker_config *config)
{
    struct taker *t = mem_zeroed(1, sizeof(*t));
    t->config = *config;
    t->look = (struct wheel_timer){.expired = readers_looked, .arg = t};
    return t;
}

void taker_free(struct taker *t)
{
    if (!t)
        return;
    while (t->retired) {
        struct taker_retired *former = t->retired;
        t->retired = former->next;
        base_not_removed(&former->job.done);
    }
    end_arrival(t);
    strbuf_done(&t->founding);
    free(t);
}
