/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/depot.h"

#include <inttypes.h>

#include "base/event/loop.h"
#include "base/sys/dirtree.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/replicator.h"
#include "replication/snapshot/checkpoint.h"
#include "replication/state/stateplace.h"
#include "replication/state/statewriter.h"

enum { WRITER_BUSY_MS = 20 }; /* until the state writer is asked again */

/* One checkpoint; the pool's while job is there, and read by it. */
struct depot_files {
    struct pool_job job; /* first: hashes them, in the end removes them */
    struct depot *depot;
    struct strbuf path;
    struct strbuf about; /* manifest without files */
    struct strbuf manifest;
    Store__Checkpoint *checkpoint;
    uint64_t id;
    int rc;
};

/* EMPTY -> COPYING (the state writer) -> HASHING (the pool) -> READY -> EMPTY */
enum depot_stage { DEPOT_EMPTY, DEPOT_COPYING, DEPOT_HASHING, DEPOT_READY };

struct depot {
    struct depot_config config;
    enum depot_stage stage;
    struct depot_files *files;
    struct message *waiting; /* questions, for the manifest */
    size_t waiting_count;
    uint64_t used_ms;
    unsigned copy_count;      /* a copy never meets the removal of a former one */
    struct wheel_timer timer; /* COPYING: the writer was busy; READY: nobody asks any more */
    bool is_closed;
};

/* ---- Answers ---------------------------------------------------------------------------- */

static void question_came_home(struct message *self, void *owner)
{
    struct depot_question *q = (struct depot_question *)self;
    q->answered(q, owner);
}

static void question_found_no_home(struct message *self)
{
    struct depot_question *q = (struct depot_question *)self;
    q->dropped(q);
}

void depot_answer(struct depot_question *q, int rc)
{
    q->rc = rc;
    q->job.done.deliver = question_came_home;
    q->job.done.discard = question_found_no_home;
    loop_reply(q->job.home, &q->job.done);
}

static void answer_manifest(const struct depot *d, struct depot_question *q)
{
    const bool is_enough = d->files->checkpoint->index >= q->index;
    if (is_enough)
        strbuf_add(&q->bytes, strbuf_span(&d->files->manifest));
    depot_answer(q, is_enough ? 0 : ERR_FULL);
}

/* rc 0: with the manifest. */
static void answer_waiting(struct depot *d, int rc)
{
    while (d->waiting) {
        struct depot_question *q = (struct depot_question *)d->waiting;
        d->waiting = d->waiting->next;
        if (rc == 0)
            answer_manifest(d, q);
        else
            depot_answer(q, rc);
    }
    d->waiting_count = 0;
}

/* ---- Its end ---------------------------------------------------------------------------- */

static void free_files(struct depot_files *f)
{
    if (!f)
        return;
    strbuf_done(&f->path);
    strbuf_done(&f->about);
    strbuf_done(&f->manifest);
    checkpoint_free(f->checkpoint);
    free(f);
}

static void remove_files(struct pool_job *job)
{
    (void)dirtree_remove(((struct depot_files *)job)->path.data); /* or the next start does */
}

static void files_removed(struct message *self, void *owner)
{
    (void)owner;
    free_files((struct depot_files *)self);
}

static void files_forgotten(struct message *self)
{
    free_files((struct depot_files *)self);
}

static void look_later(struct depot *d, uint64_t wait_ms)
{
    wheel_set(loop_wheel(d->config.loop), &d->timer, loop_now_ms(d->config.loop) + wait_ms);
}

/* Returns false when the pool has no room: it is tried again. */
static bool drop_files(struct depot *d)
{
    struct depot_files *f = d->files;
    f->job = (struct pool_job){.done = {.deliver = files_removed, .discard = files_forgotten},
                               .work = remove_files,
                               .home = d->config.loop};
    if (pool_submit(d->config.pool, &f->job) < 0) {
        look_later(d, DEPOT_IDLE_MS);
        return false;
    }
    d->files = NULL;
    d->stage = DEPOT_EMPTY;
    replicator_pin(d->config.replicator, UINT64_MAX);
    return true;
}

static void fail(struct depot *d, int rc)
{
    answer_waiting(d, rc);
    d->stage = DEPOT_READY; /* without a checkpoint: to be dropped, now or later */
    (void)drop_files(d);
}

/* ---- Making one ------------------------------------------------------------------------- */

static void hash_files(struct pool_job *job)
{
    struct depot_files *f = (struct depot_files *)job;
    Store__Checkpoint *about =
        store__checkpoint__unpack(NULL, f->about.size, (const uint8_t *)f->about.data);
    f->rc = about ? checkpoint_describe(f->path.data, about, &f->manifest) : ERR_STORAGE;
    checkpoint_free(about);
    if (f->rc == 0)
        f->rc = checkpoint_parse(strbuf_span(&f->manifest), &f->checkpoint);
    if (f->rc == 0)
        f->id = checkpoint_id(strbuf_span(&f->manifest));
}

static void files_hashed(struct message *self, void *owner)
{
    (void)owner;
    const struct depot_files *f = (const struct depot_files *)self;
    struct depot *d = f->depot;
    if (d->is_closed)
        return;
    if (f->rc < 0) {
        fail(d, f->rc);
        return;
    }
    d->stage = DEPOT_READY;
    d->used_ms = loop_now_ms(d->config.loop);
    look_later(d, DEPOT_KEPT_MS);
    answer_waiting(d, 0);
}

static void files_kept(struct message *self)
{
    (void)self; /* the depot's */
}

static void state_copied(int rc, void *arg)
{
    struct depot *d = arg;
    struct depot_files *f = d->files;
    if (d->is_closed)
        return;
    f->job = (struct pool_job){.done = {.deliver = files_hashed, .discard = files_kept},
                               .work = hash_files,
                               .home = d->config.loop};
    d->stage = DEPOT_HASHING;
    if (rc == 0)
        rc = pool_submit(d->config.pool, &f->job);
    if (rc < 0)
        fail(d, rc);
}

static void copy_state(struct depot *d)
{
    struct depot_files *f = d->files;
    Store__Checkpoint about;
    replicator_describe_state(d->config.replicator, &about);
    strbuf_clear(&f->path);
    strbuf_printf(&f->path, "%s/" STATEPLACE_CHECKPOINT "%" PRIu64 "-%u", d->config.data_dir,
                  about.index, ++d->copy_count);
    if (!statewriter_copy(d->config.writer, f->path.data, state_copied, d)) {
        look_later(d, WRITER_BUSY_MS);
        return;
    }
    const size_t size = store__checkpoint__get_packed_size(&about);
    strbuf_clear(&f->about);
    store__checkpoint__pack(&about, (uint8_t *)strbuf_reserve(&f->about, size));
    f->about.size = size;
    replicator_pin(d->config.replicator, about.index);
}

static void depot_looked(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    struct depot *d = arg;
    const uint64_t idle_ms = loop_now_ms(d->config.loop) - d->used_ms;
    if (d->stage == DEPOT_COPYING)
        copy_state(d);
    else if (d->stage == DEPOT_READY && idle_ms >= DEPOT_KEPT_MS)
        (void)drop_files(d);
    else if (d->stage == DEPOT_READY)
        look_later(d, DEPOT_KEPT_MS - idle_ms);
}

/* ---- Questions -------------------------------------------------------------------------- */

static void wait_for_manifest(struct depot *d, struct depot_question *q)
{
    if (d->waiting_count == DEPOT_WAITING_MAX) {
        depot_answer(q, ERR_FULL);
        return;
    }
    q->job.done.next = d->waiting;
    d->waiting = &q->job.done;
    d->waiting_count++;
}

static void ask_manifest(struct depot *d, struct depot_question *q)
{
    Store__Checkpoint about;
    const uint64_t now_ms = loop_now_ms(d->config.loop);
    replicator_describe_state(d->config.replicator, &about);
    if (about.index < q->index || about.index == 0) {
        depot_answer(q, ERR_NOT_FOUND);
        return;
    }
    if (d->stage == DEPOT_READY && d->files->checkpoint &&
        (d->files->checkpoint->index >= q->index || now_ms - d->used_ms < DEPOT_IDLE_MS)) {
        if (d->files->checkpoint->index >= q->index)
            d->used_ms = now_ms;
        answer_manifest(d, q);
        return;
    }
    if (d->stage == DEPOT_READY && !drop_files(d)) {
        depot_answer(q, ERR_FULL);
        return;
    }
    wait_for_manifest(d, q);
    if (d->stage != DEPOT_EMPTY)
        return;
    d->files = mem_zeroed(1, sizeof(*d->files));
    d->files->depot = d;
    d->stage = DEPOT_COPYING;
    copy_state(d);
}

static void read_chunk(struct pool_job *job)
{
    struct depot_question *q = (struct depot_question *)job;
    q->rc = checkpoint_read(q->files->path.data, q->files->checkpoint, q->file, q->offset,
                            &q->bytes, &q->crc);
}

static void ask_chunk(struct depot *d, struct depot_question *q)
{
    if (d->stage != DEPOT_READY || q->id != d->files->id) {
        depot_answer(q, ERR_NOT_FOUND);
        return;
    }
    d->used_ms = loop_now_ms(d->config.loop);
    q->files = d->files;
    q->job.work = read_chunk;
    q->job.done =
        (struct message){.deliver = question_came_home, .discard = question_found_no_home};
    const int rc = pool_submit(d->config.pool, &q->job);
    if (rc < 0)
        depot_answer(q, rc);
}

void depot_ask(struct depot *d, struct depot_question *q)
{
    if (d->is_closed)
        depot_answer(q, ERR_CLOSED);
    else if (q->id)
        ask_chunk(d, q);
    else
        ask_manifest(d, q);
}

/* ---- Life ------------------------------------------------------------------------------- */

struct depot *depot_new(const struct depot_config *config)
{
    struct depot *d = mem_zeroed(1, sizeof(*d));
    d->config = *config;
    d->timer = (struct wheel_timer){.expired = depot_looked, .arg = d};
    return d;
}

void depot_close(struct depot *d)
{
    d->is_closed = true;
    wheel_cancel(loop_wheel(d->config.loop), &d->timer);
    answer_waiting(d, ERR_CLOSED);
}

void depot_free(struct depot *d)
{
    if (!d)
        return;
    free_files(d->files); /* the directory is swept away by the next start */
    free(d);
}
