/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/checkpoint_source.h"

#include <inttypes.h>

#include "base/event/loop.h"
#include "base/sys/dirtree.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/replicator.h"
#include "replication/snapshot/checkpoint.h"
#include "replication/state/statedb_dir.h"
#include "replication/state/statewriter.h"

enum { WRITER_BUSY_MS = 20 }; /* retry interval while the state writer is busy */

/* One checkpoint. The pool thread owns it while its job runs, and reads chunks from it. */
struct checkpoint_source_files {
    struct pool_job job; /* must be first; hashes the files, later removes them */
    struct checkpoint_source *checkpoint_source;
    struct strbuf path;
    struct strbuf about; /* manifest without files */
    struct strbuf manifest;
    Store__Checkpoint *checkpoint;
    uint64_t id;
    int rc;
};

/* EMPTY -> COPYING (the state writer) -> HASHING (the pool) -> READY -> EMPTY */
enum checkpoint_source_stage {
    CHECKPOINT_SOURCE_EMPTY,
    CHECKPOINT_SOURCE_COPYING,
    CHECKPOINT_SOURCE_HASHING,
    CHECKPOINT_SOURCE_READY
};

struct checkpoint_source {
    struct checkpoint_source_config config;
    enum checkpoint_source_stage stage;
    struct checkpoint_source_files *files;
    struct message *waiting; /* requests that wait for the manifest */
    size_t waiting_count;
    uint64_t used_ms;
    unsigned copy_count;      /* makes each directory name unique */
    struct wheel_timer timer; /* COPYING: retry; READY: idle timeout */
    bool is_closed;
};

/* ---- Answers ---------------------------------------------------------------------------- */

static void question_returned(struct message *self, void *owner)
{
    struct checkpoint_source_request *q = (struct checkpoint_source_request *)self;
    q->answered(q, owner);
}

static void question_undeliverable(struct message *self)
{
    struct checkpoint_source_request *q = (struct checkpoint_source_request *)self;
    q->dropped(q);
}

void checkpoint_source_answer(struct checkpoint_source_request *q, int rc)
{
    q->rc = rc;
    q->job.done.deliver = question_returned;
    q->job.done.discard = question_undeliverable;
    loop_reply(q->job.home, &q->job.done);
}

static void answer_manifest(const struct checkpoint_source *d,
                            struct checkpoint_source_request *q)
{
    const bool is_enough = d->files->checkpoint->index >= q->index;
    if (is_enough)
        strbuf_add(&q->bytes, strbuf_span(&d->files->manifest));
    checkpoint_source_answer(q, is_enough ? 0 : ERR_FULL);
}

/* Answers all waiting requests: with the manifest if rc is 0, else with rc. */
static void answer_waiting(struct checkpoint_source *d, int rc)
{
    while (d->waiting) {
        struct checkpoint_source_request *q = (struct checkpoint_source_request *)d->waiting;
        d->waiting = d->waiting->next;
        if (rc == 0)
            answer_manifest(d, q);
        else
            checkpoint_source_answer(q, rc);
    }
    d->waiting_count = 0;
}

/* ---- Removing a checkpoint --------------------------------------------------------------- */

static void free_files(struct checkpoint_source_files *f)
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
    /* Best effort: the next start removes leftovers. */
    (void)dirtree_remove(((struct checkpoint_source_files *)job)->path.data);
}

static void files_removed(struct message *self, void *owner)
{
    (void)owner;
    free_files((struct checkpoint_source_files *)self);
}

static void files_forgotten(struct message *self)
{
    free_files((struct checkpoint_source_files *)self);
}

static void look_later(struct checkpoint_source *d, uint64_t wait_ms)
{
    wheel_set(loop_wheel(d->config.loop), &d->timer, loop_now_ms(d->config.loop) + wait_ms);
}

/* Returns false if the pool's queue is full; a timer then retries. */
static bool drop_files(struct checkpoint_source *d)
{
    struct checkpoint_source_files *f = d->files;
    f->job = (struct pool_job){.done = {.deliver = files_removed, .discard = files_forgotten},
                               .work = remove_files,
                               .home = d->config.loop};
    if (pool_submit(d->config.pool, &f->job) < 0) {
        look_later(d, CHECKPOINT_SOURCE_IDLE_MS);
        return false;
    }
    d->files = NULL;
    d->stage = CHECKPOINT_SOURCE_EMPTY;
    replicator_pin(d->config.replicator, UINT64_MAX);
    return true;
}

static void fail(struct checkpoint_source *d, int rc)
{
    answer_waiting(d, rc);
    d->stage = CHECKPOINT_SOURCE_READY; /* no checkpoint; only the files remain to drop */
    (void)drop_files(d);
}

/* ---- Creating a checkpoint --------------------------------------------------------------- */

static void hash_files(struct pool_job *job)
{
    struct checkpoint_source_files *f = (struct checkpoint_source_files *)job;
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
    const struct checkpoint_source_files *f = (const struct checkpoint_source_files *)self;
    struct checkpoint_source *d = f->checkpoint_source;
    if (d->is_closed)
        return;
    if (f->rc < 0) {
        fail(d, f->rc);
        return;
    }
    d->stage = CHECKPOINT_SOURCE_READY;
    d->used_ms = loop_now_ms(d->config.loop);
    look_later(d, CHECKPOINT_SOURCE_KEPT_MS);
    answer_waiting(d, 0);
}

static void files_kept(struct message *self)
{
    (void)self; /* owned by the checkpoint source */
}

static void state_copied(int rc, void *arg)
{
    struct checkpoint_source *d = arg;
    struct checkpoint_source_files *f = d->files;
    if (d->is_closed)
        return;
    f->job = (struct pool_job){.done = {.deliver = files_hashed, .discard = files_kept},
                               .work = hash_files,
                               .home = d->config.loop};
    d->stage = CHECKPOINT_SOURCE_HASHING;
    if (rc == 0)
        rc = pool_submit(d->config.pool, &f->job);
    if (rc < 0)
        fail(d, rc);
}

static void copy_state(struct checkpoint_source *d)
{
    struct checkpoint_source_files *f = d->files;
    Store__Checkpoint about;
    replicator_describe_state(d->config.replicator, &about);
    strbuf_clear(&f->path);
    strbuf_printf(&f->path, "%s/" STATEDB_DIR_CHECKPOINT "%" PRIu64 "-%u", d->config.data_dir,
                  about.index, ++d->copy_count);
    if (!statewriter_copy(d->config.writer, f->path.data, state_copied, d)) {
        replicator_log_expect_flush(d->config.replicator);
        look_later(d, WRITER_BUSY_MS);
        return;
    }
    const size_t size = store__checkpoint__get_packed_size(&about);
    strbuf_clear(&f->about);
    store__checkpoint__pack(&about, (uint8_t *)strbuf_reserve(&f->about, size));
    f->about.size = size;
    replicator_pin(d->config.replicator, about.index);
}

static void checkpoint_source_looked(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    struct checkpoint_source *d = arg;
    const uint64_t idle_ms = loop_now_ms(d->config.loop) - d->used_ms;
    if (d->stage == CHECKPOINT_SOURCE_COPYING)
        copy_state(d);
    else if (d->stage == CHECKPOINT_SOURCE_READY && idle_ms >= CHECKPOINT_SOURCE_KEPT_MS)
        (void)drop_files(d);
    else if (d->stage == CHECKPOINT_SOURCE_READY)
        look_later(d, CHECKPOINT_SOURCE_KEPT_MS - idle_ms);
}

/* ---- Requests ---------------------------------------------------------------------------- */

static void wait_for_manifest(struct checkpoint_source *d, struct checkpoint_source_request *q)
{
    if (d->waiting_count == CHECKPOINT_SOURCE_WAITING_MAX) {
        checkpoint_source_answer(q, ERR_FULL);
        return;
    }
    q->job.done.next = d->waiting;
    d->waiting = &q->job.done;
    d->waiting_count++;
}

static void ask_manifest(struct checkpoint_source *d, struct checkpoint_source_request *q)
{
    Store__Checkpoint about;
    const uint64_t now_ms = loop_now_ms(d->config.loop);
    replicator_describe_state(d->config.replicator, &about);
    if (about.index < q->index || about.index == 0) {
        checkpoint_source_answer(q, ERR_NOT_FOUND);
        return;
    }
    if (d->stage == CHECKPOINT_SOURCE_READY && d->files->checkpoint &&
        (d->files->checkpoint->index >= q->index ||
         now_ms - d->used_ms < CHECKPOINT_SOURCE_IDLE_MS)) {
        if (d->files->checkpoint->index >= q->index)
            d->used_ms = now_ms;
        answer_manifest(d, q);
        return;
    }
    if (d->stage == CHECKPOINT_SOURCE_READY && !drop_files(d)) {
        checkpoint_source_answer(q, ERR_FULL);
        return;
    }
    wait_for_manifest(d, q);
    if (d->stage != CHECKPOINT_SOURCE_EMPTY)
        return;
    d->files = mem_zeroed(1, sizeof(*d->files));
    d->files->checkpoint_source = d;
    d->stage = CHECKPOINT_SOURCE_COPYING;
    copy_state(d);
}

static void read_chunk(struct pool_job *job)
{
    struct checkpoint_source_request *q = (struct checkpoint_source_request *)job;
    q->rc = checkpoint_read(q->files->path.data, q->files->checkpoint, q->file, q->offset,
                            &q->bytes, &q->crc);
}

static void ask_chunk(struct checkpoint_source *d, struct checkpoint_source_request *q)
{
    if (d->stage != CHECKPOINT_SOURCE_READY || q->id != d->files->id) {
        checkpoint_source_answer(q, ERR_NOT_FOUND);
        return;
    }
    d->used_ms = loop_now_ms(d->config.loop);
    q->files = d->files;
    q->job.work = read_chunk;
    q->job.done =
        (struct message){.deliver = question_returned, .discard = question_undeliverable};
    const int rc = pool_submit(d->config.pool, &q->job);
    if (rc < 0)
        checkpoint_source_answer(q, rc);
}

void checkpoint_source_ask(struct checkpoint_source *d, struct checkpoint_source_request *q)
{
    if (d->is_closed)
        checkpoint_source_answer(q, ERR_CLOSED);
    else if (q->id)
        ask_chunk(d, q);
    else
        ask_manifest(d, q);
}

/* ---- Lifecycle --------------------------------------------------------------------------- */

struct checkpoint_source *checkpoint_source_new(const struct checkpoint_source_config *config)
{
    struct checkpoint_source *d = mem_zeroed(1, sizeof(*d));
    d->config = *config;
    d->timer = (struct wheel_timer){.expired = checkpoint_source_looked, .arg = d};
    return d;
}

void checkpoint_source_close(struct checkpoint_source *d)
{
    d->is_closed = true;
    wheel_cancel(loop_wheel(d->config.loop), &d->timer);
    answer_waiting(d, ERR_CLOSED);
}

void checkpoint_source_free(struct checkpoint_source *d)
{
    if (!d)
        return;
    free_files(d->files); /* the next start removes the directory */
    free(d);
}
