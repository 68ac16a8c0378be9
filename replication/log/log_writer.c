/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/log/log_writer.h"

#include "base/event/loop.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/cursor.h"
#include "base/util/mem.h"
#include "base/util/strbuf.h"
#include "replication/log/log_mark.h"
#include "replication/log/raftdb.h"
#include "replication/log/store_metrics.h"

struct log_writer {
    struct loop *loop; /* the writing thread */
    struct loop *home;
    struct raftdb *raftdb;
    log_writer_written_fn written;
    struct store_metrics metrics;
    /* Owned by the writing thread. */
    struct message sync; /* queued while the batch is not empty */
    bool is_sync_queued;
    int mark_fd;                /* log_mark.h */
    uint64_t generation, index; /* the log's end after the batch */
};

struct log_writer_request {
    struct message message;
    uint64_t generation;
    uint64_t truncate_from;
    uint64_t index;
    struct log_record_snapshot install; /* index 0: none */
    struct strbuf configuration;        /* storage for install.configuration */
    struct strbuf positions;            /* empty: unchanged */
    struct strbuf entries;              /* u64 term, u32 size, u8 type, payload; big-endian */
};

struct log_writer_report {
    struct message message;
    log_writer_written_fn written;
    int rc;
    uint64_t generation, index;
};

void log_writer_request_free(struct log_writer_request *request)
{
    strbuf_done(&request->configuration);
    strbuf_done(&request->positions);
    strbuf_done(&request->entries);
    free(request);
}

static void request_discarded(struct message *self)
{
    log_writer_request_free(CONTAINER_OF(self, struct log_writer_request, message));
}

/* ---- On the writing thread ------------------------------------------------------------ */

static void report_delivered(struct message *self, void *owner)
{
    struct log_writer_report *report = CONTAINER_OF(self, struct log_writer_report, message);
    report->written(report->rc, report->generation, report->index, owner);
    free(report);
}

static void report_discarded(struct message *self)
{
    free(CONTAINER_OF(self, struct log_writer_report, message));
}

static void sync_due(struct message *self, void *owner)
{
    (void)self;
    struct log_writer *w = owner;
    struct log_writer_report *report = mem_zeroed(1, sizeof(*report));
    report->message.deliver = report_delivered;
    report->message.discard = report_discarded;
    report->written = w->written;
    report->generation = w->generation;
    report->index = w->index;
    w->is_sync_queued = false;
    const uint64_t since_us = monoclock_us();
    report->rc = raftdb_batch_commit(w->raftdb);
    store_metrics_took(w->metrics.fsync_seconds, since_us, monoclock_us());
    if (report->rc == 0)
        log_mark_write(w->mark_fd, w->raftdb);
    loop_reply(w->home, &report->message);
}

static void sync_discarded(struct message *self)
{
    (void)self; /* embedded in the writer */
}

void log_writer_request_put(struct log_writer_request *request, struct raftdb *raftdb,
                            uint64_t *ret_generation, uint64_t *ret_index)
{
    struct cursor c = cursor_of(strbuf_span(&request->entries).ptr, request->entries.size);

    if (request->truncate_from)
        raftdb_batch_truncate(raftdb, request->truncate_from);
    if (request->install.index)
        raftdb_batch_install(raftdb, &request->install);
    if (request->positions.size)
        raftdb_batch_positions(raftdb, strbuf_span(&request->positions));
    uint64_t index = request->index;
    for (; cursor_left(&c) > 0; index++) {
        struct log_record record;
        record.term = (uint64_t)cursor_u32be(&c) << 32;
        record.term |= cursor_u32be(&c);
        const size_t size = cursor_u32be(&c);
        record.type = cursor_u8(&c);
        record.payload = span_of(cursor_take(&c, size), size);
        raftdb_batch_put(raftdb, index, &record);
    }
    *ret_generation = request->generation;
    *ret_index = index - 1;
    log_writer_request_free(request);
}

static void request_delivered(struct message *self, void *owner)
{
    struct log_writer *w = owner;
    log_writer_request_put(CONTAINER_OF(self, struct log_writer_request, message), w->raftdb,
                           &w->generation, &w->index);
    if (!w->is_sync_queued) /* runs after the queued requests, so that one sync covers them */
        loop_later(w->loop, &w->sync);
    w->is_sync_queued = true;
}

/* ---- On the owning thread ---------------------------------------------------------------- */

struct log_writer_request *log_writer_request_new(uint64_t generation, uint64_t truncate_from,
                                                  uint64_t index)
{
    struct log_writer_request *request = mem_zeroed(1, sizeof(*request));
    request->message.deliver = request_delivered;
    request->message.discard = request_discarded;
    request->generation = generation;
    request->truncate_from = truncate_from;
    request->index = index;
    return request;
}

void log_writer_request_add(struct log_writer_request *request, const struct log_record *record)
{
    strbuf_add_u64be(&request->entries, record->term);
    strbuf_add_u32be(&request->entries, (uint32_t)record->payload.size);
    strbuf_add_byte(&request->entries, (char)record->type);
    strbuf_add(&request->entries, record->payload);
}

void log_writer_request_install(struct log_writer_request *request,
                                const struct log_record_snapshot *snapshot)
{
    strbuf_add(&request->configuration, snapshot->configuration);
    request->install = *snapshot;
    request->install.configuration = strbuf_span(&request->configuration);
}

void log_writer_request_positions(struct log_writer_request *request, struct span positions)
{
    strbuf_add(&request->positions, positions);
}

struct loop *log_writer_loop(const struct log_writer *w)
{
    return w->loop;
}

void log_writer_append(struct log_writer *w, struct log_writer_request *request)
{
    loop_reply(w->loop, &request->message);
}

int log_writer_open(struct raftdb *raftdb, struct loop *home, log_writer_written_fn written,
                    struct log_writer **ret_writer)
{
    CLEANUP(mem_release) struct log_writer *w = mem_zeroed(1, sizeof(*w));
    w->raftdb = raftdb;
    w->home = home;
    w->written = written;
    store_metrics_init(&w->metrics);
    w->sync.deliver = sync_due;
    w->sync.discard = sync_discarded;
    int rc = loop_new("log-writer", 1, &w->loop);
    if (rc < 0)
        return rc;
    loop_set_owner(w->loop, w);
    rc = loop_start(w->loop);
    if (rc < 0) {
        loop_free(w->loop);
        return rc;
    }
    w->mark_fd = log_mark_open(raftdb);
    *ret_writer = STEAL(w);
    return 0;
}

void log_writer_close(struct log_writer *w)
{
    if (!w)
        return;
    loop_stop(w->loop);
    loop_join(w->loop);
    loop_free(w->loop);
    cleanup_close(&w->mark_fd);
    free(w);
}
