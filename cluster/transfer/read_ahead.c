/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/transfer/read_ahead.h"

#include "base/util/macros.h"
#include "base/util/mem.h"
#include "base/util/strbuf.h"

struct read_ahead_chunk {
    struct read_ahead_chunk *next;
    struct read_ahead *window; /* NULL: forgotten, and freed by its answer */
    uint64_t offset, sent_ms;
    uint32_t size;
    bool is_answered;
    enum rpc_status status;
    struct strbuf bytes; /* the body, or the error message */
};

static void read_ahead_forget_first(struct read_ahead *r)
{
    struct read_ahead_chunk *chunk = r->chunks;
    r->chunks = chunk->next;
    chunk->window = NULL;
    if (chunk->is_answered) {
        strbuf_done(&chunk->bytes);
        free(chunk);
    }
}

/* The window doubles in each round trip until answers are slow, and then halves in each. */
static void read_ahead_measure(struct read_ahead *r, const struct read_ahead_chunk *chunk)
{
    const uint64_t took_ms = loop_now_ms(r->loop) - chunk->sent_ms;
    r->trip_ms = r->size ? MIN(r->trip_ms, took_ms) : took_ms;
    if (took_ms < READ_AHEAD_SLOW_MS)
        r->size += chunk->size;
    else
        r->size -= MIN(r->size, chunk->size / 2);
    r->size = MIN(r->size, READ_AHEAD_SIZE_MAX);
    r->size = MAX(r->size, READ_AHEAD_SIZE_MIN);
}

static void read_ahead_answered(const struct node_call_answer *answer, void *arg)
{
    struct read_ahead_chunk *chunk = arg;
    struct read_ahead *r = chunk->window;
    if (!r) {
        free(chunk);
        return;
    }
    chunk->is_answered = true;
    chunk->status = answer->status;
    strbuf_add(&chunk->bytes, answer->status == RPC_STATUS_OK ? answer->body : answer->message);
    read_ahead_measure(r, chunk);
    if (r->is_awaited)
        read_ahead_take(r);
}

uint64_t read_ahead_window(const struct read_ahead *r)
{
    const uint64_t needed = r->rate / 1000 * r->trip_ms * READ_AHEAD_TRIPS;
    const uint64_t allowed = MIN(r->size, r->size_max);
    return MIN(needed, allowed);
}

void read_ahead_seek(struct read_ahead *r, uint64_t offset)
{
    r->offset = offset;
    while (r->chunks && r->chunks->offset < offset)
        read_ahead_forget_first(r);
}

uint32_t read_ahead_request(struct read_ahead *r, uint32_t size, uint64_t end)
{
    struct read_ahead_chunk **at = &r->chunks;
    uint64_t offset = r->offset;
    if (*at && (*at)->offset > offset) { /* after a short answer or a seek */
        size = (uint32_t)MIN(size, (*at)->offset - offset);
    } else {
        for (; *at; at = &(*at)->next)
            offset = (*at)->offset + (*at)->size;
        if (offset >= end || (r->chunks && offset - r->offset + size > read_ahead_window(r)))
            return 0;
    }
    struct read_ahead_chunk *chunk = mem_zeroed(1, sizeof(*chunk));
    *chunk = (struct read_ahead_chunk){.next = *at,
                                       .window = r,
                                       .offset = offset,
                                       .size = size,
                                       .sent_ms = loop_now_ms(r->loop)};
    *at = chunk;
    r->send(r, offset, size, read_ahead_answered, chunk);
    return size;
}

void read_ahead_take(struct read_ahead *r)
{
    struct read_ahead_chunk *chunk = r->chunks;
    r->is_awaited = !chunk || chunk->offset != r->offset || !chunk->is_answered;
    if (r->is_awaited)
        return;
    const struct span bytes = strbuf_span(&chunk->bytes);
    const bool is_ok = chunk->status == RPC_STATUS_OK;
    r->chunks = chunk->next;
    r->offset += chunk->size; /* until the owner knows better */
    r->received(&(struct node_call_answer){.status = chunk->status,
                                           .body = is_ok ? bytes : SPAN_NONE,
                                           .message = is_ok ? SPAN_NONE : bytes},
                r);
    strbuf_done(&chunk->bytes);
    free(chunk);
}

void read_ahead_reset(struct read_ahead *r)
{
    while (r->chunks)
        read_ahead_forget_first(r);
    r->is_awaited = false;
    r->size = r->trip_ms = 0;
}
