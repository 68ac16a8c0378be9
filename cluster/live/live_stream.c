/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/live/live_stream.h"

#include <assert.h>

#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/link/link_batch.h"

struct live_stream_entry {
    struct live_stream_entry *next;
    struct live_post *post;
    size_t at;    /* bytes of the post already sent */
    uint64_t end; /* stream position after the post, once it is fully sent */
};

/* ---- Sender ------------------------------------------------------------------------------ */

static struct live_stream_entry *entry_take(struct live_stream_entry **first,
                                            struct live_stream_entry **last)
{
    struct live_stream_entry *e = *first;
    *first = e->next;
    if (!*first)
        *last = NULL;
    e->next = NULL;
    return e;
}

static void entry_put(struct live_stream_entry **first, struct live_stream_entry **last,
                      struct live_stream_entry *e)
{
    if (*last)
        (*last)->next = e;
    else
        *first = e;
    *last = e;
}

static void entry_free(struct live_stream_entry *e, bool is_done)
{
    live_post_leave(e->post, is_done);
    free(e);
}

void live_stream_end(struct live_stream *s)
{
    while (s->first) {
        struct live_stream_entry *e = entry_take(&s->first, &s->last);
        live_post_unload(e->post);
        entry_free(e, false);
    }
    while (s->oldest)
        entry_free(entry_take(&s->oldest, &s->newest), false);
    *s = (struct live_stream){.run = 0};
}

void live_stream_begin(struct live_stream *s, uint64_t run, size_t window)
{
    live_stream_end(s);
    s->run = run;
    s->window = window;
}

int live_stream_add(struct live_stream *s, struct live_post *post)
{
    const size_t size = live_post_messages(post).size;
    if (post->is_for_all && s->queued > 0 && s->queued + size > LIVE_STREAM_QUEUE_MAX)
        return ERR_FULL;
    struct live_stream_entry *e = mem_zeroed(1, sizeof(*e));
    e->post = post;
    live_post_hold(post);
    entry_put(&s->first, &s->last, e);
    s->queued += post->is_for_all ? size : 0;
    return 0;
}

/* The longest prefix of whole messages that fits in capacity. With is_first, at least one
 * message. */
static struct span entry_cut(struct span messages, size_t capacity, bool is_first)
{
    struct cursor in = cursor_of(messages.ptr, messages.size);
    enum link_batch_channel channel;
    struct span message;
    size_t size = 0;
    if (messages.size <= capacity)
        return messages;
    while (link_batch_next(&in, &channel, &message) == 1) {
        const size_t end = messages.size - cursor_left(&in);
        if (end > capacity && (size > 0 || !is_first))
            break;
        size = end;
    }
    assert(size > 0 || !is_first); /* link_batch_add() writes only valid batches */
    return span_first(messages, size);
}

bool live_stream_next(const struct live_stream *s, struct strbuf *out)
{
    if (s->sent - s->taken >= s->window)
        return false;
    size_t size = 0;
    for (const struct live_stream_entry *e = s->first; e; e = e->next) {
        const struct span rest = span_from(live_post_messages(e->post), e->at);
        const size_t capacity =
            size < LIVE_STREAM_FRAME_SIZE ? LIVE_STREAM_FRAME_SIZE - size : 0;
        const struct span part = entry_cut(rest, capacity, size == 0);
        strbuf_add(out, part);
        size += part.size;
        if (part.size < rest.size)
            break;
    }
    return size > 0;
}

void live_stream_went(struct live_stream *s, size_t size)
{
    s->sent += size;
    while (size > 0) {
        struct live_stream_entry *e = s->first;
        const size_t whole = live_post_messages(e->post).size, rest = whole - e->at;
        if (size < rest) {
            e->at += size;
            return;
        }
        size -= rest;
        e->end = s->sent - size;
        s->queued -= e->post->is_for_all ? whole : 0;
        (void)entry_take(&s->first, &s->last);
        live_post_unload(e->post);
        if (e->post->wants_taken)
            entry_put(&s->oldest, &s->newest, e);
        else
            entry_free(e, true);
    }
}

void live_stream_was_taken(struct live_stream *s, uint64_t position)
{
    if (position <= s->taken || position > s->sent)
        return;
    s->taken = position;
    while (s->oldest && s->oldest->end <= position)
        entry_free(entry_take(&s->oldest, &s->newest), true);
}

/* ---- Receiver ---------------------------------------------------------------------------- */

enum live_stream_news live_stream_receive(struct live_stream_receiver *h,
                                          const struct live_frame *frame)
{
    const bool is_later =
        frame->epoch > h->epoch || (frame->epoch == h->epoch && frame->run > h->run);
    if (is_later) {
        *h = (struct live_stream_receiver){.epoch = frame->epoch,
                                           .run = frame->run,
                                           .position = frame->messages.size,
                                           .is_lost = frame->position > 0};
        return h->is_lost ? LIVE_STREAM_LOST : LIVE_STREAM_BEGAN;
    }
    if (frame->epoch < h->epoch || frame->run < h->run)
        return LIVE_STREAM_OLD;
    if (h->is_lost || frame->position > h->position) {
        h->is_lost = true;
        return LIVE_STREAM_LOST;
    }
    if (frame->position < h->position)
        return LIVE_STREAM_OLD;
    h->position += frame->messages.size;
    return LIVE_STREAM_NEXT;
}
