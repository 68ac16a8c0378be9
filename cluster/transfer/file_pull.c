/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/transfer/file_pull.h"

#include <stdlib.h>
#include <uv.h>

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/list.h"
#include "base/util/mem.h"
#include "cluster/transfer/file_service.h"
#include "cluster/transfer/file_store.h"
#include "cluster/transfer/read_ahead.h"
#include "presenced/link/v1/link.pb-c.h"
#include "proto/rpc/rpc_message.h"

struct file_pull_waiter {
    struct file_pull_waiter *next;
    file_pull_done_fn done;
    void *arg;
};

/* Chunks are requested ahead, and written to disk one at a time:
 *
 *     ask -> got -> store (in libuv's threadpool) -> stored -> ask -> ... -> end
 *      ^--------- the next node, from the beginning <--'  */
struct file_pull {
    uv_work_t work;
    SLIST_ENTRY(file_pull) entry;
    struct file_pull_shared *shared;
    struct file_pull_waiter *waiters;
    char id[FILE_STORE_ID_SIZE];
    uint64_t sources[FILE_PULL_SOURCES_MAX];
    size_t source_count, source_at;
    struct file_store_label label;
    struct file_store_draft draft;
    uint64_t offset;
    struct read_ahead window;
    struct strbuf piece;
    int rc;         /* of the last disk write */
    bool is_unsure; /* a source did not answer */
    bool has_met_damage;
};

static void file_pull_ask(struct file_pull *p);

static void file_pull_end(struct file_pull *p, int rc)
{
    SLIST_REMOVE(&p->shared->running, p, file_pull, entry);
    p->shared->count--;
    read_ahead_reset(&p->window);
    while (p->waiters) {
        struct file_pull_waiter *waiter = p->waiters;
        p->waiters = waiter->next;
        waiter->done(rc, waiter->arg);
        free(waiter);
    }
    strbuf_done(&p->piece);
    free(p);
}

/* ---- Writing to disk --------------------------------------------------------------------- */

static void file_pull_store(uv_work_t *work)
{
    struct file_pull *p = CONTAINER_OF(work, struct file_pull, work);
    p->rc = p->draft.is_open
                ? 0
                : file_store_create_copy(p->shared->data_dir, span_of(p->id, sizeof(p->id)),
                                         &p->label, &p->draft);
    if (p->rc == 0)
        p->rc = file_store_write(&p->draft, p->offset, strbuf_span(&p->piece));
    if (p->rc == 0 && p->offset + p->piece.size == p->label.size)
        p->rc = file_store_finish(&p->draft);
    if (p->rc < 0)
        file_store_drop(&p->draft);
}

static void file_pull_stored(uv_work_t *work, int status)
{
    struct file_pull *p = CONTAINER_OF(work, struct file_pull, work);
    (void)status;
    p->offset += p->piece.size;
    strbuf_clear(&p->piece);
    if (p->rc == ERR_CORRUPT) {
        log_warn("files: a fetched upload does not match its checksum",
                 LOG_U64("peer", p->sources[p->source_at]));
        p->has_met_damage = true;
        p->source_at++;
        p->offset = 0;
        file_pull_ask(p);
    } else if (p->rc < 0 || p->offset == p->label.size) {
        file_pull_end(p, p->rc);
    } else {
        file_pull_ask(p);
    }
}

static void file_pull_drop(uv_work_t *work)
{
    file_store_drop(&CONTAINER_OF(work, struct file_pull, work)->draft);
}

static void file_pull_dropped(uv_work_t *work, int status)
{
    struct file_pull *p = CONTAINER_OF(work, struct file_pull, work);
    (void)status;
    p->offset = 0;
    file_pull_ask(p);
}

/* ---- Fetching from other nodes ----------------------------------------------------------- */

/* Validates a chunk. Every chunk must have the same label as the first. */
static bool file_pull_takes(struct file_pull *p, const Link__FilePiece *piece)
{
    struct file_store_label label = {0};
    if (!piece->label || file_service_label(piece->label, &label) < 0 || piece->data.len == 0 ||
        p->offset + piece->data.len > label.size)
        return false;
    if (p->draft.is_open)
        return label.size == p->label.size && file_store_is_same(&label, &p->label);
    p->label = label;
    return true;
}

static void file_pull_got(const struct node_call_answer *answer, void *arg)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct file_pull *p = CONTAINER_OF((struct read_ahead *)arg, struct file_pull, window);
    ProtobufCMessage *message = NULL;
    if (answer->status == RPC_STATUS_OK &&
        rpc_message_unpack_large(&link__file_piece__descriptor, answer->body,
                                 NODE_CALL_ANSWER_MAX, &arena, &message) == 0 &&
        file_pull_takes(p, (const Link__FilePiece *)message)) {
        const ProtobufCBinaryData data = ((const Link__FilePiece *)message)->data;
        strbuf_add(&p->piece, span_of(data.data, data.len));
        (void)uv_queue_work(loop_uv(p->shared->loop), &p->work, file_pull_store,
                            file_pull_stored);
        return;
    }
    if (answer->status != RPC_STATUS_NOT_FOUND)
        log_debug("files: cannot fetch a file from a node",
                  LOG_U64("peer", p->sources[p->source_at]), LOG_SPAN("why", answer->message));
    p->is_unsure |= file_pull_is_unanswered(answer->status);
    p->has_met_damage |= answer->status == RPC_STATUS_DATA_LOSS;
    p->source_at++;
    (void)uv_queue_work(loop_uv(p->shared->loop), &p->work, file_pull_drop, file_pull_dropped);
}

static void file_pull_send(struct read_ahead *window, uint64_t offset, uint32_t size,
                           node_call_done_fn done, void *arg)
{
    const struct file_pull *p = CONTAINER_OF(window, struct file_pull, window);
    Link__FileRequest request = LINK__FILE_REQUEST__INIT;
    char id[FILE_STORE_ID_SIZE + 1] = "";
    (void)size; /* always FILE_PULL_PIECE_SIZE */
    memcpy(id, p->id, sizeof(p->id));
    request.id = id;
    request.offset = offset;
    p->shared->read(p->shared, p->sources[p->source_at], &request.base, done, arg);
}

static void file_pull_ask(struct file_pull *p)
{
    if (p->source_at == p->source_count) {
        file_pull_end(p, p->is_unsure        ? ERR_CLOSED
                         : p->has_met_damage ? ERR_CORRUPT
                                             : ERR_NOT_FOUND);
        return;
    }
    if (p->offset == 0) /* a new source, whose first chunk has the size */
        read_ahead_reset(&p->window);
    p->window.size_max = p->shared->ahead_max / p->shared->count;
    read_ahead_seek(&p->window, p->offset);
    while (read_ahead_request(&p->window, FILE_PULL_PIECE_SIZE, p->offset ? p->label.size : 1) >
           0)
        continue;
    read_ahead_take(&p->window);
}

/* ---- Starting a transfer ----------------------------------------------------------------- */

static struct file_pull *file_pull_find(const struct file_pull_shared *shared, struct span id)
{
    struct file_pull *p = SLIST_FIRST(&shared->running);
    while (p && !span_equal(span_of(p->id, sizeof(p->id)), id))
        p = SLIST_NEXT(p, entry);
    return p;
}

int file_pull_start(struct file_pull_shared *shared, struct span id, const uint64_t *sources,
                    size_t source_count, file_pull_done_fn done, void *arg)
{
    if (id.size != FILE_STORE_ID_SIZE)
        return ERR_INVALID;
    struct file_pull *p = file_pull_find(shared, id);
    const bool is_new = !p;
    if (is_new && shared->count == FILE_PULL_MAX)
        return ERR_FULL;
    if (is_new) {
        p = mem_zeroed(1, sizeof(*p));
        p->shared = shared;
        p->window = (struct read_ahead){.loop = shared->loop,
                                        .send = file_pull_send,
                                        .received = file_pull_got,
                                        .rate = FILE_PULL_RATE};
        memcpy(p->id, id.ptr, sizeof(p->id));
        p->source_count = MIN(source_count, FILE_PULL_SOURCES_MAX);
        memcpy(p->sources, sources, p->source_count * sizeof(p->sources[0]));
        SLIST_INSERT_HEAD(&shared->running, p, entry);
        shared->count++;
    }
    struct file_pull_waiter *waiter = mem_zeroed(1, sizeof(*waiter));
    *waiter = (struct file_pull_waiter){.next = p->waiters, .done = done, .arg = arg};
    p->waiters = waiter;
    if (is_new) /* nothing to drop yet; this only defers the start */
        (void)uv_queue_work(loop_uv(shared->loop), &p->work, file_pull_drop, file_pull_dropped);
    return 0;
}
