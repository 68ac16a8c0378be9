/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/checkpoint_source.h"

#include "base/event/loop.h"
#include "base/sys/dir_tree.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/macros.h"
#include "base/util/mem.h"
#include "replication/checkpoint_tail.h"
#include "replication/log/crc32c.h"
#include "replication/replicator.h"
#include "replication/snapshot/checkpoint.h"
#include "replication/snapshot/checkpoint_reader.h"
#include "replication/state/state_writer.h"
#include "replication/state/statedb_damage.h"
#include "replication/state/statedb_dir.h"
#include "replication/state/statedb_disk.h"

enum { WRITER_BUSY_MS = 20 }; /* retry interval while the state writer is busy */

enum checkpoint_source_stage {
    CHECKPOINT_SOURCE_WAITING, /* for the state writer */
    CHECKPOINT_SOURCE_COPYING, /* on the state writer */
    CHECKPOINT_SOURCE_LISTING, /* on the pool */
    CHECKPOINT_SOURCE_READY,
    CHECKPOINT_SOURCE_UNUSED, /* to be removed */
};

/* One checkpoint. */
struct checkpoint_source_files {
    struct pool_job job; /* lists the files, later removes them */
    struct checkpoint_source *source;
    enum checkpoint_source_stage stage;
    bool is_private; /* see copy_to */
    bool is_for_witness, wants_tail;
    uint64_t index, node_id;
    struct strbuf path;
    struct message *waiting; /* requests that wait for the manifest */
    size_t waiting_count;
    uint64_t used_ms;
    struct wheel_timer timer; /* WAITING, UNUSED: retry; READY: idle timeout */

    /* Written by the pool while LISTING; then only the reader changes, on the pool. */
    struct strbuf manifest; /* at first without files */
    struct strbuf reference;
    struct checkpoint_tail tail;
    Store__Checkpoint *checkpoint;
    struct checkpoint_reader *reader;
    uint64_t id, reference_id;
    int rc;
};

struct checkpoint_source {
    struct checkpoint_source_config config;
    struct checkpoint_source_files *all[CHECKPOINT_SOURCE_COUNT_MAX]; /* NULL: free */
    unsigned copy_count; /* makes each directory name unique */
    bool is_closed;
};

/* ---- Answers ---------------------------------------------------------------------------- */

static void request_returned(struct message *self, void *owner)
{
    struct checkpoint_source_request *q =
        CONTAINER_OF(self, struct checkpoint_source_request, job.done);
    q->answered(q, owner);
}

static void request_undeliverable(struct message *self)
{
    struct checkpoint_source_request *q =
        CONTAINER_OF(self, struct checkpoint_source_request, job.done);
    q->dropped(q);
}

void checkpoint_source_answer(struct checkpoint_source_request *q, int rc)
{
    q->rc = rc;
    q->job.done.deliver = request_returned;
    q->job.done.discard = request_undeliverable;
    loop_reply(q->job.home, &q->job.done);
}

static void answer_manifest(const struct checkpoint_source_files *f,
                            struct checkpoint_source_request *q)
{
    const bool is_reference = !f->is_private && q->form == CHECKPOINT_SOURCE_REFERENCE;
    strbuf_add(&q->bytes, strbuf_span(is_reference ? &f->reference : &f->manifest));
    q->checkpoint_index = f->index;
    q->tail_level = f->tail.level;
    checkpoint_source_answer(q, 0);
}

/* Answers all waiting requests: with the manifest if rc is 0, else with rc. */
static void answer_waiting(struct checkpoint_source_files *f, int rc)
{
    while (f->waiting) {
        struct checkpoint_source_request *q =
            CONTAINER_OF(f->waiting, struct checkpoint_source_request, job.done);
        f->waiting = f->waiting->next;
        if (rc == 0)
            answer_manifest(f, q);
        else
            checkpoint_source_answer(q, rc);
    }
}

/* ---- Removing a checkpoint --------------------------------------------------------------- */

static void free_files(struct checkpoint_source_files *f)
{
    if (!f)
        return;
    checkpoint_reader_free(f->reader);
    checkpoint_tail_done(&f->tail);
    strbuf_done(&f->path);
    strbuf_done(&f->manifest);
    strbuf_done(&f->reference);
    checkpoint_free(f->checkpoint);
    free(f);
}

static void remove_files(struct pool_job *job)
{
    const struct checkpoint_source_files *f =
        CONTAINER_OF(job, struct checkpoint_source_files, job);
    if (!f->is_private)
        (void)dir_tree_remove(f->path.data); /* best effort: the next start removes leftovers */
}

static void files_removed(struct message *self, void *owner)
{
    (void)owner;
    free_files(CONTAINER_OF(self, struct checkpoint_source_files, job.done));
}

static void files_forgotten(struct message *self)
{
    free_files(CONTAINER_OF(self, struct checkpoint_source_files, job.done));
}

static void look_later(struct checkpoint_source_files *f, uint64_t wait_ms)
{
    struct loop *loop = f->source->config.loop;
    loop_timer_after(loop, &f->timer, wait_ms);
}

/* If the pool's queue is full, the checkpoint keeps its place and a timer retries. */
static void drop_files(struct checkpoint_source_files *f)
{
    struct checkpoint_source *d = f->source;
    size_t at = 0;
    while (d->all[at] != f)
        at++;
    wheel_cancel(loop_wheel(d->config.loop), &f->timer);
    f->stage = CHECKPOINT_SOURCE_UNUSED;
    f->job = (struct pool_job){.done = {.deliver = files_removed, .discard = files_forgotten},
                               .work = remove_files,
                               .home = d->config.loop};
    if (pool_submit(d->config.pool, &f->job) == 0)
        d->all[at] = NULL;
    else
        look_later(f, CHECKPOINT_SOURCE_IDLE_MS);
}

static void end_files(struct checkpoint_source_files *f, int rc)
{
    answer_waiting(f, rc);
    drop_files(f);
}

/* ---- Creating a checkpoint --------------------------------------------------------------- */

static int make_manifest(struct checkpoint_source_files *f)
{
    int rc = f->is_for_witness ? statedb_disk_reduce_files(f->path.data) : 0;
    if (rc == 0 && f->tail.count > 0)
        rc = checkpoint_tail_apply(&f->tail, f->path.data, &f->manifest);
    Store__Checkpoint *about =
        store__checkpoint__unpack(NULL, f->manifest.size, (const uint8_t *)f->manifest.data);
    if (rc == 0)
        rc = about ? checkpoint_list(f->path.data, about, f->node_id, &f->manifest)
                   : ERR_STORAGE;
    checkpoint_free(about);
    return rc < 0 ? rc : checkpoint_parse(strbuf_span(&f->manifest), &f->checkpoint);
}

static void describe_files(struct pool_job *job)
{
    struct checkpoint_source_files *f = CONTAINER_OF(job, struct checkpoint_source_files, job);
    f->rc = make_manifest(f);
    if (f->rc < 0)
        return;
    const struct span manifest = strbuf_span(&f->manifest);
    checkpoint_reference(manifest, checkpoint_size(f->checkpoint), &f->reference);
    f->id = checkpoint_id(manifest);
    f->reference_id = checkpoint_id(strbuf_span(&f->reference));
    f->reader = checkpoint_reader_new(f->path.data, f->checkpoint, manifest);
    checkpoint_reader_verify(f->reader, f->source->config.state);
}

static void files_kept(struct message *self)
{
    (void)self; /* owned by the checkpoint source */
}

/* Takes the next step after the state writer or the pool has returned the checkpoint. */
static void files_returned(struct message *self, void *owner)
{
    (void)owner;
    struct checkpoint_source_files *f =
        CONTAINER_OF(self, struct checkpoint_source_files, job.done);
    const struct checkpoint_source *d = f->source;
    if (d->is_closed)
        return;
    if (f->rc < 0 || f->is_private) {
        end_files(f, f->rc);
    } else if (f->reader) {
        f->stage = CHECKPOINT_SOURCE_READY;
        f->used_ms = loop_now_ms(d->config.loop);
        look_later(f, CHECKPOINT_SOURCE_KEPT_MS);
        answer_waiting(f, 0);
    } else {
        f->stage = CHECKPOINT_SOURCE_LISTING;
        f->job = (struct pool_job){.done = {.deliver = files_returned, .discard = files_kept},
                                   .work = describe_files,
                                   .home = d->config.loop};
        const int rc = pool_submit(d->config.pool, &f->job);
        if (rc < 0)
            end_files(f, rc);
    }
}

static void state_copied(int rc, void *arg)
{
    struct checkpoint_source_files *f = arg;
    f->rc = MIN(f->rc, rc);
    files_returned(&f->job.done, NULL);
}

static void copy_state(struct checkpoint_source_files *f)
{
    const struct checkpoint_source *d = f->source;
    Store__Checkpoint about;
    replicator_describe_state(d->config.replicator, &about);
    if (!state_writer_copy(d->config.writer, f->path.data, state_copied, f)) {
        replicator_log_expect_flush(d->config.replicator);
        look_later(f, WRITER_BUSY_MS);
        return;
    }
    f->stage = CHECKPOINT_SOURCE_COPYING;
    checkpoint_format(&about, &f->manifest);
    if (f->wants_tail)
        f->rc = checkpoint_tail_read(&f->tail, d->config.replicator);
    f->index = about.index + f->tail.count;
}

static void files_looked(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    struct checkpoint_source_files *f = arg;
    const uint64_t idle_ms = loop_now_ms(f->source->config.loop) - f->used_ms;
    if (f->stage == CHECKPOINT_SOURCE_WAITING &&
        statedb_damage_is_found(f->source->config.state, NULL))
        end_files(f, ERR_CORRUPT);
    else if (f->stage == CHECKPOINT_SOURCE_WAITING)
        copy_state(f);
    else if (f->stage == CHECKPOINT_SOURCE_UNUSED || idle_ms >= CHECKPOINT_SOURCE_KEPT_MS)
        drop_files(f);
    else
        look_later(f, CHECKPOINT_SOURCE_KEPT_MS - idle_ms);
}

/* Returns a free place, if necessary that of the checkpoint that has been idle longest; or
 * NULL. */
static struct checkpoint_source_files **free_place(struct checkpoint_source *d)
{
    struct checkpoint_source_files **oldest = NULL;
    for (size_t i = 0; i < CHECKPOINT_SOURCE_COUNT_MAX; i++) {
        const struct checkpoint_source_files *f = d->all[i];
        if (!f)
            return &d->all[i];
        if (f->stage == CHECKPOINT_SOURCE_READY && (!oldest || f->used_ms < (*oldest)->used_ms))
            oldest = &d->all[i];
    }
    if (!oldest || loop_now_ms(d->config.loop) - (*oldest)->used_ms < CHECKPOINT_SOURCE_IDLE_MS)
        return NULL;
    drop_files(*oldest);
    return *oldest ? NULL : oldest;
}

static struct checkpoint_source_files *add_files(struct checkpoint_source *d,
                                                 const struct checkpoint_source_request *q)
{
    struct checkpoint_source_files **place = free_place(d);
    if (!place)
        return NULL;
    struct checkpoint_source_files *f = *place = mem_zeroed(1, sizeof(*f));
    f->source = d;
    f->node_id = d->config.node_id;
    f->is_for_witness = q->is_for_witness;
    f->wants_tail = q->wants_tail;
    f->is_private = q->copy_to != NULL;
    f->timer = (struct wheel_timer){.expired = files_looked, .arg = f};
    if (q->copy_to)
        strbuf_add_text(&f->path, q->copy_to);
    else
        strbuf_printf(&f->path, "%s/" STATEDB_DIR_CHECKPOINT "%u", d->config.data_dir,
                      ++d->copy_count);
    copy_state(f);
    return f;
}

/* ---- Requests ---------------------------------------------------------------------------- */

/* A new reader gets the current state, because only the log after that is sure to be retained
 * for it. One with a tail is never shared. */
static struct checkpoint_source_files *find_usable(const struct checkpoint_source *d,
                                                   const struct checkpoint_source_request *q,
                                                   uint64_t applied)
{
    for (size_t i = 0; i < CHECKPOINT_SOURCE_COUNT_MAX && !q->copy_to && !q->wants_tail; i++) {
        struct checkpoint_source_files *f = d->all[i];
        if (f && f->stage == CHECKPOINT_SOURCE_READY && checkpoint_reader_is_damaged(f->reader))
            continue;
        if (f && f->stage != CHECKPOINT_SOURCE_UNUSED && !f->is_private && !f->wants_tail &&
            f->is_for_witness == q->is_for_witness &&
            (f->stage == CHECKPOINT_SOURCE_WAITING || f->index >= applied))
            return f;
    }
    return NULL;
}

static void ask_manifest(struct checkpoint_source *d, struct checkpoint_source_request *q)
{
    Store__Checkpoint about;
    replicator_describe_state(d->config.replicator, &about);
    if (about.index < q->index || about.index == 0) {
        checkpoint_source_answer(q, ERR_NOT_FOUND);
        return;
    }
    struct checkpoint_source_files *f = find_usable(d, q, about.index);
    if (!f)
        f = add_files(d, q);
    if (f && f->stage == CHECKPOINT_SOURCE_READY) {
        f->used_ms = loop_now_ms(d->config.loop);
        answer_manifest(f, q);
    } else if (f && f->waiting_count < CHECKPOINT_SOURCE_WAITING_MAX) {
        q->job.done.next = f->waiting;
        f->waiting = &q->job.done;
        f->waiting_count++;
    } else {
        checkpoint_source_answer(q, ERR_FULL);
    }
}

static void read_chunk(struct pool_job *job)
{
    struct checkpoint_source_request *q =
        CONTAINER_OF(job, struct checkpoint_source_request, job);
    const struct checkpoint_source_files *f = q->files;
    const size_t size = q->size_max > 0 && q->size_max < CHECKPOINT_CHUNK_MAX
                            ? q->size_max
                            : CHECKPOINT_CHUNK_MAX;
    if (q->id == f->id)
        q->rc = checkpoint_reader_file(f->reader, q->file, q->offset, size, &q->bytes);
    else if (q->file == 0)
        q->rc = checkpoint_reader_stream(f->reader, q->offset, size, &q->bytes);
    else
        q->rc = ERR_INVALID;
    if (q->rc == 0)
        q->crc = crc32c_add(0, strbuf_span(&q->bytes));
}

static void ask_chunk(struct checkpoint_source *d, struct checkpoint_source_request *q)
{
    for (size_t i = 0; i < CHECKPOINT_SOURCE_COUNT_MAX; i++) {
        struct checkpoint_source_files *f = d->all[i];
        if (!f || f->stage != CHECKPOINT_SOURCE_READY ||
            (q->id != f->id && q->id != f->reference_id))
            continue;
        f->used_ms = loop_now_ms(d->config.loop);
        q->files = f;
        q->job.work = read_chunk;
        q->job.done =
            (struct message){.deliver = request_returned, .discard = request_undeliverable};
        const int rc = pool_submit(d->config.pool, &q->job);
        if (rc < 0)
            checkpoint_source_answer(q, rc);
        return;
    }
    checkpoint_source_answer(q, ERR_NOT_FOUND);
}

void checkpoint_source_ask(struct checkpoint_source *d, struct checkpoint_source_request *q)
{
    if (d->is_closed)
        checkpoint_source_answer(q, ERR_CLOSED);
    else if (q->id)
        ask_chunk(d, q);
    else if (statedb_damage_is_found(d->config.state, NULL))
        checkpoint_source_answer(q, ERR_CORRUPT);
    else
        ask_manifest(d, q);
}

/* ---- Lifecycle --------------------------------------------------------------------------- */

struct checkpoint_source *checkpoint_source_new(const struct checkpoint_source_config *config)
{
    struct checkpoint_source *d = mem_zeroed(1, sizeof(*d));
    d->config = *config;
    return d;
}

void checkpoint_source_close(struct checkpoint_source *d)
{
    d->is_closed = true;
    for (size_t i = 0; i < CHECKPOINT_SOURCE_COUNT_MAX; i++) {
        if (!d->all[i])
            continue;
        wheel_cancel(loop_wheel(d->config.loop), &d->all[i]->timer);
        answer_waiting(d->all[i], ERR_CLOSED);
    }
}

void checkpoint_source_free(struct checkpoint_source *d)
{
    if (!d)
        return;
    for (size_t i = 0; i < CHECKPOINT_SOURCE_COUNT_MAX; i++)
        free_files(d->all[i]); /* the next start removes the directory */
    free(d);
}
