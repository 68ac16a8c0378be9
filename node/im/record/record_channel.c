/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/record/record_channel.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/list.h"
#include "base/util/mem.h"
#include "cluster/link/cluster_types.h"
#include "cluster/link/link_batch.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/live_session.h"

enum {
    RECORD_CHANNEL_BATCH_SIZE = 256 << 10,
    RECORD_CHANNEL_PING_MS = 1000,
    RECORD_CHANNEL_START_POLL_MS = 50
};

struct record_channel_batch {
    struct cluster_post post;
    struct record_channel *channel;
    struct record_table_wait *waits, *last_wait;
};

struct record_channel_ping {
    SLIST_ENTRY(record_channel_ping) entry;
    struct record_channel *channel;
    struct record_table_wait *waits;
    struct wheel_timer timer;
    uint64_t id;      /* 0: not sent yet */
    uint64_t missing; /* see record_peers_reachable() */
    size_t key_size;
    char key[];
};

static void record_channel_flush(struct record_channel *c);

static void record_channel_turn(struct message *m, void *owner)
{
    (void)owner;
    struct record_channel *c = CONTAINER_OF(m, struct record_channel, turn);
    while (c->ready) {
        struct record_table_wait *wait = c->ready;
        c->ready = wait->next;
        wait->done(wait);
    }
    c->is_turn_asked = false;
    record_channel_flush(c);
    if (c->closed && c->flight_count == 0)
        c->closed(c->closed_arg);
}

static void record_channel_turn_discard(struct message *m)
{
    (void)m; /* embedded in the channel */
}

static void record_channel_ask_turn(struct record_channel *c)
{
    if (c->is_turn_asked)
        return;
    c->is_turn_asked = true;
    c->turn = (struct message){.deliver = record_channel_turn,
                               .discard = record_channel_turn_discard};
    loop_at_turn_end(c->loop, &c->turn);
}

static void record_channel_complete(struct record_channel *c, struct record_table_wait *waits)
{
    if (!waits)
        return;
    *(c->ready ? &c->last_ready->next : &c->ready) = waits;
    for (c->last_ready = waits; c->last_ready->next;)
        c->last_ready = c->last_ready->next;
    record_channel_ask_turn(c);
}

/* ---- Round trips ------------------------------------------------------------------------ */

static void record_channel_ping_end(struct record_channel_ping *ping)
{
    struct record_channel *c = ping->channel;
    SLIST_REMOVE(&c->pings, ping, record_channel_ping, entry);
    wheel_cancel(loop_wheel(c->loop), &ping->timer);
    record_channel_complete(c, ping->waits);
    free(ping);
}

static void record_channel_ping_step(struct wheel_timer *t, void *arg)
{
    struct record_channel_ping *ping = arg;
    struct record_channel *c = ping->channel;
    if (!ping->id && !c->closed && im_worker_awaits_streams(c->im, c->peers.count, SIZE_MAX)) {
        loop_timer_after(c->loop, t, RECORD_CHANNEL_START_POLL_MS);
        return;
    }
    ping->missing = ping->id || c->closed ? 0 : record_peers_reachable(&c->peers);
    if (!ping->missing) {
        record_channel_ping_end(ping);
        return;
    }
    Live__Record m = LIVE__RECORD__INIT;
    m.action = LIVE__RECORD__ACTION__PING;
    m.key = (ProtobufCBinaryData){ping->key_size, (uint8_t *)ping->key};
    m.version = ping->id = ++c->ping_count;
    record_channel_send(c, 0, &m);
    loop_timer_after(c->loop, t, RECORD_CHANNEL_PING_MS);
}

static void record_channel_ping_all(struct record_channel *c, struct span key,
                                    struct record_table_wait *waits)
{
    struct record_channel_ping *ping = mem_zeroed(1, sizeof(*ping) + key.size);
    ping->channel = c;
    ping->waits = waits;
    ping->timer = (struct wheel_timer){.expired = record_channel_ping_step, .arg = ping};
    ping->key_size = key.size;
    if (key.size)
        memcpy(ping->key, key.ptr, key.size);
    SLIST_INSERT_HEAD(&c->pings, ping, entry);
    record_channel_ping_step(&ping->timer, ping);
}

void record_channel_ping(struct record_channel *c, struct span key,
                         struct record_table_wait *wait)
{
    wait->next = NULL;
    record_channel_ping_all(c, key, wait);
}

void record_channel_pong(struct record_channel *c, uint64_t node, uint64_t id)
{
    const uint64_t bit = record_peers_bit(&c->peers, node);
    for (struct record_channel_ping *ping = SLIST_FIRST(&c->pings), *next = NULL; ping;
         ping = next) {
        next = SLIST_NEXT(ping, entry);
        if (id == 0 || ping->id == id)
            ping->missing &= ~bit;
        if (ping->id && !ping->missing)
            record_channel_ping_end(ping);
    }
}

/* ---- Batches ---------------------------------------------------------------------------- */

static void record_channel_returned(struct cluster_post *post, bool is_taken, void *owner)
{
    (void)owner;
    struct record_channel_batch *batch = CONTAINER_OF(post, struct record_channel_batch, post);
    struct record_channel *c = batch->channel;
    c->flight_count--;
    c->flight_size -= post->batch.size;
    if (is_taken || !batch->waits)
        record_channel_complete(c, batch->waits);
    else /* one stream broke: the other nodes have the batch when they answer a ping */
        record_channel_ping_all(c, SPAN_NONE, batch->waits);
    if (c->closed)
        record_channel_ask_turn(c);
    strbuf_done(&post->batch);
    free(batch);
}

static void record_channel_flush(struct record_channel *c)
{
    struct record_channel_batch *batch = STEAL(c->open);
    if (!batch)
        return;
    c->flight_count++;
    c->flight_size += batch->post.batch.size;
    batch->post.home = c->loop;
    batch->post.returned = record_channel_returned;
    batch->post.wants_taken = batch->waits != NULL;
    c->im->config.post(&batch->post, c->im->config.arg);
}

void record_channel_send(struct record_channel *c, uint64_t to, Live__Record *m)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    if (c->closed || !c->im->config.post || (to == 0 && !record_peers_reachable(&c->peers)))
        return;
    if (c->open &&
        (c->open->post.to != to || c->open->post.batch.size > RECORD_CHANNEL_BATCH_SIZE))
        record_channel_flush(c);
    if (!c->open) {
        c->open = mem_zeroed(1, sizeof(*c->open));
        c->open->channel = c;
        c->open->post.to = to;
    }
    const struct span key = span_of(m->key.data, m->key.len);
    Live__Note note = LIVE__NOTE__INIT;
    note.body_case = LIVE__NOTE__BODY_RECORD;
    note.record = m;
    m->kind = c->kind;
    live_session_pack_for(c->is_sharded && key.size ? span_first(key, span_index(key, '\0'))
                                                    : SPAN(RECORD_CHANNEL_UNSHARDED),
                          &note, &bytes);
    link_batch_add(&c->open->post.batch, LINK_BATCH_LIVE, strbuf_span(&bytes));
    record_channel_ask_turn(c);
}

void record_channel_sync(struct record_channel *c, struct record_table_wait *wait)
{
    /* Streams keep their order, so an acknowledgement covers the earlier batches too. */
    if (!c->open || c->open->post.to != 0) {
        Live__Record nothing = LIVE__RECORD__INIT;
        nothing.action = LIVE__RECORD__ACTION__PONG;
        record_channel_send(c, 0, &nothing);
    }
    struct record_channel_batch *batch = c->open;
    wait->next = NULL;
    if (batch && batch->post.to == 0) {
        *(batch->waits ? &batch->last_wait->next : &batch->waits) = wait;
        batch->last_wait = wait;
    } else if (im_worker_awaits_streams(c->im, c->peers.count, 1)) {
        record_channel_ping_all(c, SPAN_NONE, wait); /* a new stream begins with all records */
    } else {
        record_channel_complete(c, wait);
    }
}

void record_channel_close(struct record_channel *c, void (*closed)(void *arg), void *arg)
{
    record_channel_flush(c);
    c->closed = closed;
    c->closed_arg = arg;
    while (!SLIST_EMPTY(&c->pings))
        /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): each is unlinked before it is freed */
        record_channel_ping_end(SLIST_FIRST(&c->pings));
    record_channel_ask_turn(c);
}
