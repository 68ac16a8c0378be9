/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/core/stream_channel.h"

#include "base/event/loop.h"
#include "base/event/mailbox.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "base/util/strbuf.h"

struct stream_channel {
    struct loop *lower_loop;
    const struct stream_channel_lower *lower;
    void *lower_arg;

    struct loop *upper_loop;
    /* This and the following fields: upper loop only. */
    const struct stream_channel_upper *upper;
    void *upper_arg;
    struct stream_channel_item
        *writing; /* has not left the upper loop, and takes more writes */
};

/* Precedes the bytes of each write. */
struct stream_channel_record {
    uint64_t seq;
    size_t size;
};

enum { STREAM_CHANNEL_WRITES_MAX = 8192 }; /* bytes that share an item */

enum stream_channel_word {
    STREAM_CHANNEL_BIND,
    STREAM_CHANNEL_RESUME,
    STREAM_CHANNEL_STANZA,
    STREAM_CHANNEL_DRAINED,
    STREAM_CHANNEL_GONE, /* the last item sent up */
    STREAM_CHANNEL_ANSWER,
    STREAM_CHANNEL_WRITE,
    STREAM_CHANNEL_PAUSE,
    STREAM_CHANNEL_SHUT,
    STREAM_CHANNEL_RELEASE,
};

struct stream_channel_item {
    struct message message;
    struct stream_channel *channel;
    enum stream_channel_word word;
    bool flag;
    /* For RESUME: h; for BIND: the options; for ANSWER: the size of the address. */
    uint64_t seq;
    struct stream_channel_answer answer;
    struct arena arena; /* for STREAM_CHANNEL_STANZA */
    struct xml_node *node;
    struct strbuf writes; /* for STREAM_CHANNEL_WRITE: records of those after the first */
    size_t size;
    char bytes[]; /* resource, previd, address, or output bytes */
};

static void item_discard(struct message *message)
{
    struct stream_channel_item *item =
        CONTAINER_OF(message, struct stream_channel_item, message);
    arena_done(&item->arena);
    strbuf_done(&item->writes);
    free(item);
}

static void item_arrived_up(struct message *message, void *owner)
{
    struct stream_channel_item *item =
        CONTAINER_OF(message, struct stream_channel_item, message);
    const struct stream_channel *channel = item->channel;
    const struct span bytes = span_of(item->bytes, item->size);
    (void)owner;

    if (item->word == STREAM_CHANNEL_STANZA)
        channel->upper->stanza(channel->upper_arg, &item->arena, item->node);
    else if (item->word == STREAM_CHANNEL_BIND)
        channel->upper->bind(channel->upper_arg, bytes, (unsigned)item->seq);
    else if (item->word == STREAM_CHANNEL_RESUME)
        channel->upper->resume(channel->upper_arg, bytes, (uint32_t)item->seq);
    else if (item->word == STREAM_CHANNEL_DRAINED)
        channel->upper->drained(channel->upper_arg, item->seq);
    else
        channel->upper->gone(channel->upper_arg, item->flag);
    item_discard(message);
}

static void item_arrived_down(struct message *message, void *owner)
{
    struct stream_channel_item *item =
        CONTAINER_OF(message, struct stream_channel_item, message);
    struct stream_channel *channel = item->channel;
    const struct span bytes = span_of(item->bytes, item->size);
    (void)owner;

    if (item->word == STREAM_CHANNEL_ANSWER) {
        item->answer.address = span_first(bytes, item->seq);
        item->answer.enabled = span_from(bytes, item->seq);
        channel->lower->answered(channel->lower_arg, &item->answer);
    } else if (item->word == STREAM_CHANNEL_WRITE) {
        struct stream_channel_record r;
        channel->lower->write(channel->lower_arg, item->seq, bytes);
        for (size_t at = 0; at < item->writes.size; at += sizeof(r) + r.size) {
            memcpy(&r, item->writes.data + at, sizeof(r));
            channel->lower->write(channel->lower_arg, r.seq,
                                  span_of(item->writes.data + at + sizeof(r), r.size));
        }
    } else if (item->word == STREAM_CHANNEL_PAUSE) {
        channel->lower->pause(channel->lower_arg, item->flag);
    } else if (item->word == STREAM_CHANNEL_SHUT) {
        channel->lower->shut(channel->lower_arg, bytes);
    } else {
        channel->lower->released(channel->lower_arg);
        free(channel);
    }
    item_discard(message);
}

/* Runs on the upper loop, after the callback that has sent the item. */
static void item_depart(struct message *message, void *owner)
{
    struct stream_channel_item *item =
        CONTAINER_OF(message, struct stream_channel_item, message);
    struct stream_channel *channel = item->channel;
    if (channel->writing == item)
        channel->writing = NULL;
    message->deliver = item_arrived_down;
    if (channel->lower_loop == channel->upper_loop)
        item_arrived_down(message, owner);
    else
        loop_reply(channel->lower_loop, message);
}

static void item_send_down(struct stream_channel_item *item)
{
    item->channel->writing = item->word == STREAM_CHANNEL_WRITE ? item : NULL;
    loop_later(item->channel->upper_loop, &item->message);
}

static struct stream_channel_item *stream_channel_item_new(struct stream_channel *channel,
                                                           enum stream_channel_word word,
                                                           struct span bytes)
{
    struct stream_channel_item *item = mem_resized(NULL, sizeof(*item) + bytes.size, 1);
    *item = (struct stream_channel_item){.channel = channel, .word = word, .size = bytes.size};
    item->message.deliver = word <= STREAM_CHANNEL_GONE ? item_arrived_up : item_depart;
    item->message.discard = item_discard;
    if (bytes.size)
        memcpy(item->bytes, bytes.ptr, bytes.size);
    return item;
}

struct stream_channel *stream_channel_new(struct loop *lower_loop,
                                          const struct stream_channel_lower *lower,
                                          void *lower_arg, struct loop *upper_loop)
{
    struct stream_channel *channel = mem_zeroed(1, sizeof(*channel));
    *channel = (struct stream_channel){.lower_loop = lower_loop,
                                       .lower = lower,
                                       .lower_arg = lower_arg,
                                       .upper_loop = upper_loop};
    return channel;
}

void stream_channel_free(struct stream_channel *channel)
{
    free(channel);
}

void stream_channel_join(struct stream_channel *channel,
                         const struct stream_channel_upper *upper, void *upper_arg)
{
    channel->upper = upper;
    channel->upper_arg = upper_arg;
}

int stream_channel_stanza(struct stream_channel *channel, struct arena *arena,
                          struct xml_node *node)
{
    struct stream_channel_item *item =
        stream_channel_item_new(channel, STREAM_CHANNEL_STANZA, SPAN_NONE);
    item->arena = *arena;
    item->node = node;

    const int rc = loop_post(channel->upper_loop, &item->message);
    if (rc < 0) {
        free(item); /* the caller still owns the arena */
        return rc;
    }
    *arena = (struct arena){0};
    return 0;
}

/* Sends an item up, bypassing the mailbox limit: at most one of each kind is in flight. */
static void stream_channel_notify_upper(struct stream_channel *channel,
                                        enum stream_channel_word word, bool flag, uint64_t seq,
                                        struct span bytes)
{
    struct stream_channel_item *item = stream_channel_item_new(channel, word, bytes);
    item->flag = flag;
    item->seq = seq;
    loop_reply(channel->upper_loop, &item->message);
}

void stream_channel_bind(struct stream_channel *channel, struct span resource, unsigned options)
{
    stream_channel_notify_upper(channel, STREAM_CHANNEL_BIND, false, options, resource);
}

void stream_channel_resume(struct stream_channel *channel, struct span previd, uint32_t h)
{
    stream_channel_notify_upper(channel, STREAM_CHANNEL_RESUME, false, h, previd);
}

void stream_channel_drained(struct stream_channel *channel, uint64_t seq)
{
    stream_channel_notify_upper(channel, STREAM_CHANNEL_DRAINED, false, seq, SPAN_NONE);
}

void stream_channel_gone(struct stream_channel *channel, bool is_orderly)
{
    stream_channel_notify_upper(channel, STREAM_CHANNEL_GONE, is_orderly, 0, SPAN_NONE);
}

void stream_channel_answer(struct stream_channel *channel,
                           const struct stream_channel_answer *answer)
{
    CLEANUP(strbuf_done) struct strbuf texts = {0};
    strbuf_add(&texts, answer->address);
    strbuf_add(&texts, answer->enabled);
    struct stream_channel_item *item =
        stream_channel_item_new(channel, STREAM_CHANNEL_ANSWER, strbuf_span(&texts));
    item->answer = *answer;
    item->seq = answer->address.size;
    item_send_down(item);
}

static void stream_channel_notify_lower(struct stream_channel *channel,
                                        enum stream_channel_word word, bool flag, uint64_t seq,
                                        struct span bytes)
{
    struct stream_channel_item *item = stream_channel_item_new(channel, word, bytes);
    item->flag = flag;
    item->seq = seq;
    item_send_down(item);
}

void stream_channel_write(struct stream_channel *channel, uint64_t seq, struct span bytes)
{
    const struct stream_channel_record r = {seq, bytes.size};
    struct strbuf *writes = channel->writing ? &channel->writing->writes : NULL;
    if (!writes || writes->size + sizeof(r) + bytes.size >= STREAM_CHANNEL_WRITES_MAX) {
        stream_channel_notify_lower(channel, STREAM_CHANNEL_WRITE, false, seq, bytes);
        return;
    }
    if (writes->size > STREAM_CHANNEL_WRITES_MAX / 8) /* saves copying while it grows */
        (void)strbuf_reserve(writes, STREAM_CHANNEL_WRITES_MAX - 1 - writes->size);
    strbuf_add(writes, span_of(&r, sizeof(r)));
    strbuf_add(writes, bytes);
}

void stream_channel_pause(struct stream_channel *channel, bool is_paused)
{
    stream_channel_notify_lower(channel, STREAM_CHANNEL_PAUSE, is_paused, 0, SPAN_NONE);
}

void stream_channel_shut(struct stream_channel *channel, struct span last)
{
    stream_channel_notify_lower(channel, STREAM_CHANNEL_SHUT, false, 0, last);
}

void stream_channel_release(struct stream_channel *channel)
{
    stream_channel_notify_lower(channel, STREAM_CHANNEL_RELEASE, false, 0, SPAN_NONE);
}
