/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/live/livestream.h"

#include <assert.h>

#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/link/link_batch.h"

struct livestream_entry {
    struct livestream_entry *next;
    struct livepost *post;
    size_t at;    /* bytes of the post already sent */
    uint64_t end; /* stream position after the post, once it is fully sent */
};

/* ---- Sender ------------------------------------------------------------------------------ */

static struct livestream_entry *entry_take(struct livestream_entry **first,
                                           struct livestream_entry **last)
{
    struct livestream_entry *e = *first;
    *first = e->next;
    if (!*first)
        *last = NULL;
    e->next = NULL;
    return e;
}

static void entry_put(struct livestream_entry **first, struct livestream_entry **last,
                      struct livestream_entry *e)
{
    if (*last)
        (*last)->next = e;
    else
        *first = e;
    *last = e;
}

static void entry_free(struct livestream_entry *e, bool is_done)
{
    livepost_leave(e->post, is_done);
    free(e);
}

void livestream_end(struct livestream *s)
{
    while (s->first) {
        struct livestream_entry *e = entry_take(&s->first, &s->last);
        livepost_unload(e->post);
        entry_free(e, false);
    }
    while (s->oldest)
        entry_free(entry_take(&s->oldest, &s->newest), false);
    *s = (struct livestream){.run = 0};
}

void livestream_begin(struct livestream *s, uint64_t run, size_t window)
{
    livestream_end(s);
    s->run = run;
    s->window = window;
}

int livestream_add(struct livestream *s, struct livepost *post)
{
    const size_t size = livepost_messages(post).size;
    if (post->is_for_all && s->queued > 0 && s->queued + size > LIVESTREAM_QUEUE_MAX)
        return ERR_FULL;
    struct livestream_entry *e = mem_zeroed(1, sizeof(*e));
    e->post = post;
    livepost_hold(post);
    entry_put(&s->first, &s->last, e);
    s->queued += post->is_for_all ? size : 0;
    return 0;
}

/* The longest prefix of whole messages that fits in room. With is_first, at least one
 * message. */
static struct span entry_cut(struct span messages, size_t room, bool is_first)
{
    struct cursor in = cursor_of(messages.ptr, messages.size);
    enum link_batch_channel channel;
    struct span message;
    size_t size = 0;
    if (messages.size <= room)
        return messages;
    while (link_batch_next(&in, &channel, &message) == 1) {
        const size_t end = messages.size - cursor_left(&in);
        if (end > room && (size > 0 || !is_first))
            break;
        size = end;
    }
    assert(size > 0 || !is_first); /* link_batch_add() writes only valid parcels */
    return span_first(messages, size);
}

bool livestream_next(const struct livestream *s, struct strbuf *out)
{
    if (s->said - s->taken >= s->window)
        return false;
    size_t size = 0;
    for (const struct livestream_entry *e = s->first; e; e = e->next) {
        const struct span rest = span_from(livepost_messages(e->post), e->at);
        const size_t room = size < LIVESTREAM_FRAME_SIZE ? LIVESTREAM_FRAME_SIZE - size : 0;
        const struct span part = entry_cut(rest, room, size == 0);
        strbuf_add(out, part);
        size += part.size;
        if (part.size < rest.size)
            break;
    }
    return size > 0;
}

void livestream_went(struct livestream *s, size_t size)
{
    s->said += size;
    while (size > 0) {
        struct livestream_entry *e = s->first;
        const size_t whole = livepost_messages(e->post).size, rest = whole - e->at;
        if (size < rest) {
            e->at += size;
            return;
        }
        size -= rest;
        e->end = s->said - size;
        s->queued -= e->post->is_for_all ? whole : 0;
        (void)entry_take(&s->first, &s->last);
        livepost_unload(e->post);
        if (e->post->wants_taken)
            entry_put(&s->oldest, &s->newest, e);
        else
            entry_free(e, true);
    }
}

void livestream_was_taken(struct livestream *s, uint64_t position)
{
    if (position <= s->taken || position > s->said)
        return;
    s->taken = position;
    while (s->oldest && s->oldest->end <= position)
        entry_free(entry_take(&s->oldest, &s->newest), true);
}

/* ---- Receiver ---------------------------------------------------------------------------- */

enum livestream_news livestream_receive(struct livestream_receiver *h,
                                        const struct liveframe *frame)
{
    const bool is_later =
        frame->epoch > h->epoch || (frame->epoch == h->epoch && frame->run > h->run);
    if (is_later) {
        *h = (struct livestream_receiver){.epoch = frame->epoch,
                                          .run = frame->run,
                                          .position = frame->messages.size,
                                          .is_lost = frame->position > 0};
        return h->is_lost ? LIVESTREAM_LOST : LIVESTREAM_BEGAN;
    }
    if (frame->epoch < h->epoch || frame->run < h->run)
        return LIVESTREAM_OLD;
    if (h->is_lost || frame->position > h->position) {
        h->is_lost = true;
        return LIVESTREAM_LOST;
    }
    if (frame->position < h->position)
        return LIVESTREAM_OLD;
    h->position += frame->messages.size;
    return LIVESTREAM_NEXT;
}
