/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/snapshot/checkpoint_install.h"

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/snapshot/backup_restore.h"
#include "replication/snapshot/checkpoint.h"
#include "replication/snapshot/checkpoint_receive.h"
#include "replication/snapshot/checkpoint_staging.h"
#include "replication/state/statedb_disk.h"

enum { READERS_LOOK_MS = 50 };

struct checkpoint_install {
    struct checkpoint_install_config config;
    struct checkpoint_receive *arrival; /* pool thread only, like founding */
    /* ClusterInit for a restore; empty for our own cluster's snapshot. */
    struct strbuf founding;
    struct checkpoint_install_retired
        *retired; /* loop thread only; old states that wait for readers or the pool */
    struct wheel_timer look;
};

/* ---- Receiving chunks -------------------------------------------------------------------- */

/* Carries the state to the replication thread. */
struct checkpoint_install_result {
    struct message message;
    void (*take)(Store__Checkpoint *about, struct statedb_disk *base, void *owner);
    Store__Checkpoint *about;
    struct statedb_disk *base;
};

static void result_arrived(struct message *self, void *owner)
{
    struct checkpoint_install_result *result =
        CONTAINER_OF(self, struct checkpoint_install_result, message);
    result->take(result->about, result->base, owner);
    free(result);
}

/* The replica is closing. The next start removes the files. */
static void result_discarded(struct message *self)
{
    struct checkpoint_install_result *result =
        CONTAINER_OF(self, struct checkpoint_install_result, message);
    checkpoint_free(result->about);
    statedb_disk_close(result->base);
    free(result);
}

static void end_arrival(struct checkpoint_install *t)
{
    checkpoint_receive_close(t->arrival);
    t->arrival = NULL;
}

/* Adapts the received database: restores a backup as a new cluster, or drops the data that a
 * witness does not keep. */
static int make_own(struct checkpoint_install *t, Store__Checkpoint *about,
                    struct statedb_disk **base, struct strbuf *why)
{
    if (t->founding.size > 0)
        return backup_restore_run(t->config.data_dir, strbuf_span(&t->founding), STEAL(*base),
                                  about, base, why);
    return t->config.is_witness ? statedb_disk_reduce(*base) : 0;
}

static int finish_arrival(struct checkpoint_install *t)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    struct checkpoint_install_result *result = mem_zeroed(1, sizeof(*result));
    result->message = (struct message){.deliver = result_arrived, .discard = result_discarded};
    result->take = t->founding.size > 0 ? t->config.restored : t->config.fetched;
    int rc = checkpoint_receive_finish(t->arrival, &result->base, &why);
    result->about = checkpoint_receive_take_checkpoint(t->arrival);
    if (rc == 0)
        rc = make_own(t, result->about, &result->base, &why);
    if (rc == 0)
        loop_reply(t->config.loop, &result->message);
    else
        result_discarded(&result->message);
    if (rc < 0 && why.size > 0)
        log_warn("store: a snapshot cannot be installed", LOG_STR("why", why.data));
    return rc == ERR_CORRUPT ? ERR_PROTOCOL : rc; /* fatal: resending a chunk cannot help */
}

static int take_bytes(struct checkpoint_install *t, const struct checkpoint_install_piece *p)
{
    if (!p->is_manifest)
        return t->arrival ? checkpoint_receive_take(t->arrival, strbuf_span(&p->bytes), p->crc)
                          : ERR_PROTOCOL;
    end_arrival(t);
    strbuf_clear(&t->founding);
    strbuf_add(&t->founding, strbuf_span(&p->founding));
    return checkpoint_receive_open(t->config.data_dir, strbuf_span(&p->bytes),
                                   t->config.free_space_min, &t->arrival);
}

static void take_piece(struct pool_job *job)
{
    struct checkpoint_install_piece *p =
        CONTAINER_OF(job, struct checkpoint_install_piece, job);
    struct checkpoint_install *t = p->taker;
    if (p->is_query) {
        checkpoint_staging_look(t->config.data_dir, &p->node_id, &p->received);
        return;
    }
    p->rc = take_bytes(t, p);
    if (t->arrival) {
        p->received = checkpoint_receive_received(t->arrival);
        p->size = checkpoint_receive_size(t->arrival);
        p->missing = checkpoint_receive_missing(t->arrival);
        p->is_over = !checkpoint_receive_next(t->arrival, &p->file, &p->offset);
    }
    if (p->rc == 0 && p->is_over)
        p->rc = finish_arrival(t);
    else if (p->rc < 0 && (p->rc != ERR_CORRUPT || !t->arrival))
        p->is_over = true;
    if (p->is_over)
        end_arrival(t);
}

static void piece_returned(struct message *self, void *owner)
{
    struct checkpoint_install_piece *p =
        CONTAINER_OF(self, struct checkpoint_install_piece, job.done);
    p->taken(p, owner);
}

static void piece_undeliverable(struct message *self)
{
    struct checkpoint_install_piece *p =
        CONTAINER_OF(self, struct checkpoint_install_piece, job.done);
    p->dropped(p);
}

int checkpoint_install_take(struct checkpoint_install *t, struct checkpoint_install_piece *p)
{
    p->taker = t;
    p->is_over = false;
    p->job.work = take_piece;
    p->job.done = (struct message){.deliver = piece_returned, .discard = piece_undeliverable};
    return pool_submit(t->config.pool, &p->job);
}

/* ---- Removing old states ----------------------------------------------------------------- */

struct checkpoint_install_retired {
    struct pool_job job;
    struct statedb_disk *base;
    struct checkpoint_install_retired *next;
};

static void remove_base(struct pool_job *job)
{
    struct checkpoint_install_retired *former =
        CONTAINER_OF(job, struct checkpoint_install_retired, job);
    statedb_disk_remove(STEAL(former->base));
}

static void base_removed(struct message *self, void *owner)
{
    (void)owner;
    free(CONTAINER_OF(self, struct checkpoint_install_retired, job.done));
}

static void base_not_removed(struct message *self)
{
    struct checkpoint_install_retired *former =
        CONTAINER_OF(self, struct checkpoint_install_retired, job.done);
    statedb_disk_close(former->base);
    free(former);
}

static void readers_looked(struct wheel_timer *timer, void *arg)
{
    struct checkpoint_install *t = arg;
    for (struct checkpoint_install_retired **at = &t->retired; *at;) {
        struct checkpoint_install_retired *former = *at;
        struct checkpoint_install_retired *const next = former->next;
        if (reader_count_are_gone(&former->base->readers) &&
            pool_submit(t->config.pool, &former->job) == 0)
            *at = next;
        else
            at = &former->next;
    }
    if (t->retired)
        loop_timer_after(t->config.loop, timer, READERS_LOOK_MS);
}

void checkpoint_install_retire(struct checkpoint_install *t, struct statedb_disk *base)
{
    struct checkpoint_install_retired *former = mem_zeroed(1, sizeof(*former));
    former->base = base;
    former->job =
        (struct pool_job){.done = {.deliver = base_removed, .discard = base_not_removed},
                          .work = remove_base,
                          .home = t->config.loop};
    former->next = t->retired;
    t->retired = former;
    readers_looked(&t->look, t);
}

/* ---- Lifecycle --------------------------------------------------------------------------- */

struct checkpoint_install *
checkpoint_install_new(const struct checkpoint_install_config *config)
{
    struct checkpoint_install *t = mem_zeroed(1, sizeof(*t));
    t->config = *config;
    t->look = (struct wheel_timer){.expired = readers_looked, .arg = t};
    return t;
}

void checkpoint_install_free(struct checkpoint_install *t)
{
    if (!t)
        return;
    while (t->retired) {
        struct checkpoint_install_retired *former = t->retired;
        t->retired = former->next;
        base_not_removed(&former->job.done);
    }
    end_arrival(t);
    strbuf_done(&t->founding);
    free(t);
}
