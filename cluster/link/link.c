/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/link/link.h"

#include <assert.h>
#include <stdio.h>

#include "base/net/dial.h"
#include "base/sys/entropy.h"
#include "base/util/backoff.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/link/node_client.h"
#include "proto/rpc/rpc_frame.h"
#include "proto/rpc/rpc_message.h"

enum {
    LANE_BATCH_SIZE = 64 * 1024, /* a new batch starts above this size */
    LANE_FEED_SIZE = 128 * 1024, /* bytes queued in the connection at a time */
    STEADY_MS = 10000,           /* this much uptime resets the backoff */
    WHY_SIZE = 256,
};

struct lane_batch {
    struct lane_batch *next;
    struct strbuf frame; /* starts with room for the gRPC prefix */
};

/* The send queue of one priority class. */
struct lane {
    struct lane_batch *first, *last;
};

/* The states of a link (pause is the backoff; accepted refers to Hello):
 *
 *     pause -> dial -> opened -> accepted -> up
 *       ^------------- closed -----------/        */
struct link {
    const struct link_home *home;
    uint64_t peer_id;
    uint64_t nonce, former_nonce; /* for Hello */
    char *addresses[DIAL_ADDRESSES_MAX];
    size_t address_count;
    uint16_t port, dialed_port;
    bool is_moved; /* the addresses have changed since the last dial */

    struct node_client *client; /* NULL during backoff */
    struct rpc_client *carry;   /* set while the link is up */
    struct lane lanes[LINK_CLASSES];
    size_t queued; /* bytes in the lanes */
    bool is_turn_end_set, is_closing;
    struct message turn_end;
    struct wheel_timer pause;
    uint64_t pause_ms, up_since_ms;
};

/* ---- Send queues ------------------------------------------------------------------------- */

static void lane_drop(struct lane *lane)
{
    while (lane->first) {
        struct lane_batch *batch = lane->first;
        lane->first = batch->next;
        strbuf_done(&batch->frame);
        free(batch);
    }
    lane->last = NULL;
}

/* Returns by how many bytes the lane has grown. */
static size_t lane_add(struct lane *lane, enum link_batch_channel channel, struct span message)
{
    struct lane_batch *batch = lane->last;
    if (!batch || batch->frame.size + message.size > LANE_BATCH_SIZE) {
        batch = mem_zeroed(1, sizeof(*batch));
        (void)strbuf_reserve(&batch->frame,
                             RPC_FRAME_PREFIX_SIZE + LINK_BATCH_FIELD_MAX + message.size);
        strbuf_add(&batch->frame, span_of("\0\0\0\0\0", RPC_FRAME_PREFIX_SIZE));
        if (lane->last)
            lane->last->next = batch;
        else
            lane->first = batch;
        lane->last = batch;
    }
    const size_t before = batch->frame.size;
    link_batch_add(&batch->frame, channel, message);
    return batch->frame.size - before;
}

static struct lane_batch *lane_take(struct lane *lane)
{
    struct lane_batch *batch = lane->first;
    if (!batch)
        return NULL;
    lane->first = batch->next;
    if (!lane->first)
        lane->last = NULL;
    return batch;
}

static void link_drop_queue(struct link *l)
{
    for (size_t i = 0; i < LINK_CLASSES; i++)
        lane_drop(&l->lanes[i]);
    l->queued = 0;
}

/* Moves batches to the connection, urgent ones first, until it has LANE_FEED_SIZE bytes
 * queued. */
static void link_pump(struct link *l)
{
    while (l->carry && rpc_client_queued(l->carry) < LANE_FEED_SIZE) {
        struct lane_batch *batch = lane_take(&l->lanes[LINK_URGENT]);
        if (!batch)
            batch = lane_take(&l->lanes[LINK_ORDINARY]);
        if (!batch)
            break;
        struct strbuf *frame = &batch->frame;
        l->queued -= frame->size - RPC_FRAME_PREFIX_SIZE;
        rpc_frame_fill(frame->data, frame->size - RPC_FRAME_PREFIX_SIZE);
        rpc_client_send_frames(l->carry, strbuf_span(frame));
        strbuf_done(frame);
        free(batch);
    }
}

/* ---- Disconnection and backoff ----------------------------------------------------------- */

static void link_forget_addresses(struct link *l)
{
    while (l->address_count > 0)
        free(l->addresses[--l->address_count]);
}

static void link_free_closed(struct link *l)
{
    if (!l->is_closing || l->client || l->is_turn_end_set)
        return;
    link_drop_queue(l);
    link_forget_addresses(l);
    free(l);
}

static void link_notify(struct link *l, bool is_up, int rc, const char *why)
{
    if (!l->is_closing)
        l->home->changed(l, is_up, rc, why, l->home->arg);
}

static void link_set_pause(struct link *l, int rc)
{
    const uint64_t now_ms = loop_now_ms(l->home->loop);
    if (l->up_since_ms && now_ms - l->up_since_ms >= STEADY_MS)
        l->pause_ms = 0;
    l->up_since_ms = 0;
    l->pause_ms = backoff_next(l->pause_ms, LINK_PAUSE_MIN_MS, LINK_PAUSE_MAX_MS);
    /* A denial is unlikely to end soon. */
    if (rc == ERR_DENIED || rc == ERR_EXISTS || rc == ERR_REMOVED)
        l->pause_ms = LINK_PAUSE_MAX_MS;
    const uint64_t half_ms = l->pause_ms / 2;
    wheel_set(loop_wheel(l->home->loop), &l->pause,
              now_ms + half_ms + prng_below(l->home->prng, half_ms + 1));
}

static void link_closed(int rc, const char *why, void *arg)
{
    struct link *l = arg;
    l->client = NULL;
    if (l->is_closing) {
        link_free_closed(l);
        return;
    }
    l->carry = NULL;
    link_drop_queue(l);
    link_set_pause(l, rc);
    if (l->is_moved)
        link_hurry(l);
    if (rc != UV_ECANCELED)
        link_notify(l, false, rc, why);
}

/* ---- Handshake and message stream -------------------------------------------------------- */

static void link_carry_received(struct span message, void *arg)
{
    (void)message, (void)arg; /* CarryResponse has no fields yet */
}

/* The other node never ends the Carry stream of a working connection, so close the link. */
static void link_carry_ended(const struct rpc_client_outcome *outcome, void *arg)
{
    struct link *l = arg;
    char why[WHY_SIZE];
    l->carry = NULL;
    (void)snprintf(why, sizeof(why), "the node refused the message stream: %.*s",
                   SPAN_ARG(outcome->message));
    node_client_close(l->client, ERR_CLOSED, why);
}

static bool link_begin_carry(struct link *l)
{
    static const struct rpc_client_events events = {.received = link_carry_received,
                                                    .ended = link_carry_ended};
    l->carry = node_client_call(l->client, "/presenced.link.v1.LinkService/Carry", 0,
                                RPC_MESSAGE_SIZE_MAX, &events, l);
    return l->carry != NULL;
}

static void link_go_up(struct link *l)
{
    if (!link_begin_carry(l)) {
        node_client_close(l->client, ERR_CLOSED, "the node accepts no more calls");
        return;
    }
    l->up_since_ms = loop_now_ms(l->home->loop);
    link_notify(l, true, 0, "");
}

/* The error that links_events.changed reports for a failed Hello. */
static int link_refusal(const struct node_call_answer *answer)
{
    switch (answer->status) {
    case RPC_STATUS_ABORTED:
        return ERR_FOREIGN;
    case RPC_STATUS_ALREADY_EXISTS:
        return ERR_EXISTS;
    case RPC_STATUS_DATA_LOSS:
        return ERR_CORRUPT;
    case RPC_STATUS_PERMISSION_DENIED:
        if (span_has_suffix(answer->message, SPAN(LINK_HELLO_DIVERGED)))
            return ERR_DIVERGED;
        return span_has_suffix(answer->message, SPAN(LINK_HELLO_REMOVED)) ? ERR_REMOVED
                                                                          : ERR_DENIED;
    case RPC_STATUS_FAILED_PRECONDITION:
    case RPC_STATUS_UNAUTHENTICATED:
        return ERR_DENIED;
    default:
        return ERR_CLOSED;
    }
}

static void link_hello_answered(const struct node_call_answer *answer, void *arg)
{
    struct link *l = arg;
    char why[WHY_SIZE];
    if (answer->status == RPC_STATUS_OK) {
        l->former_nonce = l->nonce;
        entropy_fill(&l->nonce, sizeof(l->nonce));
        link_go_up(l);
        return;
    }
    /* If the connection has already ended, closed() follows with a more specific reason. */
    if (answer->status == RPC_STATUS_UNAUTHENTICATED)
        (void)snprintf(why, sizeof(why),
                       "the node does not trust our certificate: compare the clocks");
    else
        (void)snprintf(why, sizeof(why), "the node refused the link: %.*s",
                       SPAN_ARG(answer->message));
    node_client_close(l->client, link_refusal(answer), why);
}

static void link_opened(const struct node_subject *name, void *arg)
{
    struct link *l = arg;
    const struct node_subject *own = &l->home->self->name;
    char why[WHY_SIZE];
    if (!name || name->node_id != l->peer_id ||
        memcmp(name->cluster_id, own->cluster_id, sizeof(own->cluster_id)) != 0) {
        (void)snprintf(why, sizeof(why), LINK_OTHER_NODE ": %s",
                       name ? name->name : "an unnamed node");
        node_client_close(l->client, ERR_DENIED, why);
        return;
    }
    Link__Hello hello;
    link_hello_fill(l->home->self, &hello);
    hello.nonce = l->nonce;
    hello.former_nonce = l->former_nonce;
    node_call_start(node_call_new(l->home->loop, "/presenced.link.v1.LinkService/Greet",
                                  &hello.base, LINK_HELLO_TIMEOUT_MS, link_hello_answered, l),
                    l->client);
}

static void link_drained(void *arg)
{
    link_pump(arg);
}

static const struct node_client_events link_events = {
    .opened = link_opened, .drained = link_drained, .closed = link_closed};

static void link_pause_ended(struct wheel_timer *timer, void *arg)
{
    struct link *l = arg;
    (void)timer;
    if (!l->home->tls) { /* no credentials yet */
        link_set_pause(l, 0);
        return;
    }
    l->is_moved = false;
    l->dialed_port = l->port;
    const struct node_client_config config = {
        .loop = l->home->loop,
        .tls = l->home->tls,
        .addresses = (const char *const *)l->addresses,
        .address_count = l->address_count,
        .port = l->port,
        .ping_ms = l->home->ping_ms,
        .silent_ms = l->home->silent_ms,
        .is_exempt = true,
        .events = &link_events,
        .arg = l,
    };
    const int rc = node_client_open(&config, &l->client);
    assert(rc == 0); /* link_open() has checked the address count */
    (void)rc;
}

/* ---- End of the loop iteration ----------------------------------------------------------- */

static void link_turn_ended(struct message *self, void *owner)
{
    struct link *l = CONTAINER_OF(self, struct link, turn_end);
    (void)owner;
    l->is_turn_end_set = false;
    if (l->is_closing) {
        link_free_closed(l);
        return;
    }
    link_pump(l);
}

static void link_turn_discarded(struct message *self)
{
    struct link *l = CONTAINER_OF(self, struct link, turn_end);
    l->is_turn_end_set = false;
    link_free_closed(l);
}

static void link_call_turn_end(struct link *l)
{
    if (l->is_turn_end_set)
        return;
    l->is_turn_end_set = true;
    loop_at_turn_end(l->home->loop, &l->turn_end);
}

/* ---- Public functions -------------------------------------------------------------------- */

struct link *link_open(const struct link_home *home, uint64_t peer_id,
                       const char *const *addresses, size_t count, uint16_t port)
{
    struct link *l = mem_zeroed(1, sizeof(*l));
    l->home = home;
    l->peer_id = peer_id;
    entropy_fill(&l->nonce, sizeof(l->nonce));
    link_set_addresses(l, addresses, count, port);
    l->turn_end = (struct message){.deliver = link_turn_ended, .discard = link_turn_discarded};
    l->pause = (struct wheel_timer){.expired = link_pause_ended, .arg = l};
    loop_timer_after(home->loop, &l->pause, 0);
    return l;
}

void link_close(struct link *l)
{
    if (!l)
        return;
    l->is_closing = true;
    l->carry = NULL;
    wheel_cancel(loop_wheel(l->home->loop), &l->pause);
    if (l->client)
        node_client_close(l->client, UV_ECANCELED, "closed by this node");
    link_free_closed(l);
}

void link_reconnect(struct link *l)
{
    if (l && l->client)
        node_client_close(l->client, ERR_CLOSED, "the trusted CAs have changed");
}

uint64_t link_peer(const struct link *l)
{
    return l->peer_id;
}

bool link_is_up(const struct link *l)
{
    return l->carry != NULL;
}

const char *link_address(const struct link *l, uint16_t *ret_port)
{
    *ret_port = l->dialed_port;
    return link_is_up(l) ? node_client_address(l->client) : NULL;
}

void link_set_addresses(struct link *l, const char *const *addresses, size_t count,
                        uint16_t port)
{
    assert(count > 0 && count <= DIAL_ADDRESSES_MAX);
    bool is_same = count == l->address_count && port == l->port;
    for (size_t i = 0; i < count && is_same; i++)
        is_same = strcmp(addresses[i], l->addresses[i]) == 0;
    if (is_same)
        return;
    l->is_moved = true;
    link_hurry(l);
    if (l->client && !node_client_stream(l->client))
        node_client_close(l->client, UV_ECANCELED, "the node has other addresses");
    link_forget_addresses(l);
    for (; l->address_count < count; l->address_count++) {
        const char *address = addresses[l->address_count];
        l->addresses[l->address_count] = mem_text(address, strlen(address));
    }
    l->port = port;
}

int link_send(struct link *l, enum link_class class, enum link_batch_channel channel,
              struct span message)
{
    if (!link_is_up(l))
        return ERR_CLOSED;
    if (message.size > LINK_BATCH_MESSAGE_MAX)
        return ERR_TOO_BIG;
    if (l->queued + rpc_client_queued(l->carry) + message.size > LINK_QUEUE_MAX)
        return ERR_FULL;
    l->queued += lane_add(&l->lanes[class], channel, message);
    link_call_turn_end(l);
    return 0;
}

void link_ask(struct link *l, struct node_call *call)
{
    node_call_start(call, link_is_up(l) ? l->client : NULL);
}

void link_hurry(struct link *l)
{
    if (wheel_is_set(&l->pause))
        loop_timer_after(l->home->loop, &l->pause, 0);
}
