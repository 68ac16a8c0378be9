/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/state/state_writer.h"

#include "base/event/loop.h"
#include "base/event/thread_nice.h"
#include "base/util/allocator.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "replication/log/raftdb.h"
#include "replication/state/idle_release.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_compact.h"
#include "replication/state/statedb_flush.h"

/* Nice value of the writing thread. It must not delay client requests on a shared core, nor
 * starve when that core is busy. */
enum { WRITER_NICENESS = 4 };
enum { WRITER_BUSY_LOOKS = 10 }; /* maximum checks between two flushes under load */

struct state_writer {
    struct loop *loop; /* the writing thread */
    struct loop *home;
    struct statedb *statedb;
    struct statedb_compact *compact;
    const struct raftdb *raftdb;
    state_writer_written_fn written;
    struct wheel_timer look;
    struct idle_release quiet;
    unsigned look_count;
    struct state_writer_job *job; /* in progress, or NULL */
};

/* Sent to the writing thread, returned with the result, and sent again to be freed there. */
struct state_writer_job {
    struct message message;
    struct state_writer *writer; /* NULL: the writer was closed and has ended the flush */
    struct loop *home;
    struct statedb_flush *flush; /* may be NULL */
    const char *copy_path;       /* NULL: no checkpoint */
    state_writer_copied_fn copied;
    void *copied_arg;
    int copied_rc;
    bool is_cooling;
    const struct statedb *statedb;
    const struct raftdb *raftdb;
};

static void flush_job_free(struct state_writer_job *job)
{
    if (job->flush)
        statedb_flush_free(job->flush);
    free(job);
}

static void flush_done(struct message *self, void *owner)
{
    (void)owner;
    flush_job_free(CONTAINER_OF(self, struct state_writer_job, message));
}

static void flush_done_undelivered(struct message *self)
{
    flush_job_free(CONTAINER_OF(self, struct state_writer_job, message));
}

static void flush_returned(struct message *self, void *owner)
{
    struct state_writer_job *job = CONTAINER_OF(self, struct state_writer_job, message);
    struct state_writer *w = job->writer;
    if (!w) {
        flush_job_free(job);
        return;
    }
    w->job = NULL;
    const int rc = job->flush ? statedb_flush_end(job->flush) : 0;
    const struct state_writer_job done = *job;
    job->message.deliver = flush_done;
    job->message.discard = flush_done_undelivered;
    loop_reply(w->loop, &job->message);
    if (done.copied)
        done.copied(rc < 0 ? rc : done.copied_rc, done.copied_arg);
    if (done.flush)
        w->written(rc, owner);
}

static void flush_discarded(struct message *self)
{
    struct state_writer_job *job = CONTAINER_OF(self, struct state_writer_job, message);
    if (job->writer) {
        job->writer->job = NULL;
        if (job->flush)
            (void)statedb_flush_end(job->flush);
    }
    flush_job_free(job);
}

static void flush_due(struct message *self, void *owner)
{
    (void)owner;
    struct state_writer_job *job = CONTAINER_OF(self, struct state_writer_job, message);
    thread_nice_thread(WRITER_NICENESS);
    if (job->flush)
        statedb_flush_write(job->flush);
    if (job->copy_path)
        job->copied_rc = statedb_checkpoint(job->statedb, job->copy_path);
    if (job->is_cooling) {
        statedb_flush_cool(job->statedb);
        raftdb_cool(job->raftdb);
        allocator_trim();
    }
    job->message.deliver = flush_returned;
    loop_reply(job->home, &job->message);
}

/* what: a template for the job; the common fields are filled in here. */
static void state_writer_send(struct state_writer *w, const struct state_writer_job *what)
{
    w->job = mem_zeroed(1, sizeof(*w->job));
    *w->job = *what;
    w->job->message = (struct message){.deliver = flush_due, .discard = flush_discarded};
    w->job->writer = w;
    w->job->home = w->home;
    w->job->statedb = w->statedb;
    w->job->raftdb = w->raftdb;
    loop_reply(w->loop, &w->job->message);
}

bool state_writer_copy(struct state_writer *w, const char *path, state_writer_copied_fn copied,
                       void *arg)
{
    struct statedb_flush *flush = w->job ? NULL : statedb_flush_hold(w->statedb);
    if (!flush)
        return false;
    state_writer_send(
        w, &(struct state_writer_job){
               .flush = flush, .copy_path = path, .copied = copied, .copied_arg = arg});
    return true;
}

void state_writer_flush(struct state_writer *w)
{
    struct statedb_flush *flush = w->job ? NULL : statedb_flush_begin(w->statedb);
    if (flush)
        state_writer_send(w, &(struct state_writer_job){.flush = flush});
}

static void quiet_looked(struct wheel_timer *timer, void *arg)
{
    struct state_writer *w = arg;
    const uint64_t applied = statedb_get_applied(w->statedb)->index;
    /* Flush regularly: a node that restarts without a quorum serves the flushed state, because
     * only a leader knows which entries of its log are committed. */
    const bool is_due = applied - w->quiet.seen <= IDLE_RELEASE_ENTRIES_MAX ||
                        ++w->look_count % WRITER_BUSY_LOOKS == 0;
    const enum idle_release_action action = idle_release_step(&w->quiet, applied);
    loop_timer_next(w->home, timer, IDLE_RELEASE_LOOK_MS);
    if (action == IDLE_RELEASE_FLUSH || (is_due && action != IDLE_RELEASE_COOL))
        state_writer_flush(w);
    if (action != IDLE_RELEASE_COOL || w->job)
        return;
    statedb_flush_forget(w->statedb);
    state_writer_send(w, &(struct state_writer_job){.is_cooling = true});
}

bool state_writer_is_busy(const struct state_writer *w)
{
    return w->job != NULL;
}

int state_writer_open(struct statedb *statedb, const struct raftdb *raftdb, struct loop *home,
                      state_writer_written_fn written, struct state_writer **ret_writer)
{
    CLEANUP(mem_release) struct state_writer *w = mem_zeroed(1, sizeof(*w));
    w->statedb = statedb;
    w->raftdb = raftdb;
    w->home = home;
    w->written = written;
    w->look = (struct wheel_timer){.expired = quiet_looked, .arg = w};
    int rc = loop_new("state-writer", 1, &w->loop);
    if (rc < 0)
        return rc;
    loop_set_owner(w->loop, w);
    rc = statedb_compact_open(statedb, home, &w->compact);
    if (rc == 0)
        rc = loop_start(w->loop);
    if (rc < 0) {
        statedb_compact_close(w->compact);
        loop_free(w->loop);
        return rc;
    }
    loop_timer_after(home, &w->look, IDLE_RELEASE_LOOK_MS);
    *ret_writer = STEAL(w);
    return 0;
}

void state_writer_close(struct state_writer *w)
{
    if (!w)
        return;
    wheel_cancel(loop_wheel(w->home), &w->look);
    statedb_compact_close(w->compact);
    loop_stop(w->loop);
    loop_join(w->loop);
    loop_free(w->loop);
    if (w->job) { /* its reply is still queued */
        w->job->writer = NULL;
        if (w->job->flush)
            (void)statedb_flush_end(w->job->flush);
    }
    free(w);
}

struct loop *state_writer_loop(const struct state_writer *w)
{
    return w->loop;
}
