/* SPDX-License-Identifier: Apache-2.0 */
#include "node/federation/federation_inbox.h"

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "node/im/core/packet.h"
#include "node/im/remote/remote_domain.h"
#include "node/im/remote/remote_peer.h"
#include "node/im/schedule/scheduler.h"
#include "node/peering/peering_context.h"
#include "node/peering/peering_item.h"
#include "node/peering/peering_stanza.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/refusal.h"
#include "replication/read/routing.h"

enum {
    RECEIPT_RETRY_MS = 500,
    RECEIPT_SPREAD_SIZE = 256 << 10, /* bytes of a note; its last item may exceed it */
};

enum receipt_state {
    RECEIPT_NEW,
    RECEIPT_PROPOSED,
    RECEIPT_FAILED,
    RECEIPT_DEFERRED,
    RECEIPT_DONE
};

struct federation_op {
    struct federation_op *next;
    struct federation_inbox *inbox;
    Peering__Item *item;
    size_t slot, size;
    uint64_t received_ms, digest, arrival, home;
    enum receipt_state state;
    bool is_durable, is_addressed;
    bool needs_record; /* transient, but proposed first for the compliance record */
};

static void receipt_advance(struct federation_inbox *inbox);

/* ---- Transient items -------------------------------------------------------------------- */

void federation_inbox_flush(struct federation_inbox *inbox)
{
    if (inbox->spread.size)
        remote_peer_spread(inbox->context->worker, ROUTING_FEDERATION,
                           strbuf_span(&inbox->spread), inbox->last_index);
    strbuf_done(&inbox->spread);
}

static void receipt_relay(const struct federation_inbox *inbox, Peering__Item *item,
                          uint64_t home)
{
    CLEANUP(strbuf_done) struct strbuf packed = {0};
    Peering__Stanza *stanza = item->relayed->stanza;
    char *error = STEAL(stanza->origin_id); /* it stays in this cluster */

    rpc_message_pack(&item->base, &packed);
    stanza->origin_id = error;
    struct packet *p = packet_new(&(struct packet){.kind = PACKET_RELAYED,
                                                   .from = span_text(stanza->from),
                                                   .to = span_text(stanza->to),
                                                   .id = packet_optional(stanza->id),
                                                   .origin_id = packet_optional(error),
                                                   .body = strbuf_span(&packed)});
    remote_domain_relay(inbox->context->worker, home, p, inbox->last_index);
    packet_unref(p);
}

static void receipt_dispatch(struct federation_inbox *inbox, Peering__Item *item, uint64_t home)
{
    Peering__Frame frame = PEERING__FRAME__INIT;

    if (home) {
        receipt_relay(inbox, item, home);
        return;
    }
    if (item->body_case != PEERING__ITEM__BODY_PRESENCE) {
        federation_inbox_flush(inbox);
        peering_stanza_take(inbox->context->worker, item, inbox->last_index);
        return;
    }
    if (inbox->spread.size > RECEIPT_SPREAD_SIZE)
        federation_inbox_flush(inbox);
    frame.items = &item;
    frame.n_items = 1;
    rpc_message_pack(&frame.base, &inbox->spread);
}

/* ---- Durable items ---------------------------------------------------------------------- */

static void receipt_retry(struct wheel_timer *timer, void *arg);

static void receipt_settle(struct federation_op *op)
{
    op->state = RECEIPT_DONE;
    op->inbox->busy[op->slot]--;
    op->inbox->deferred[op->slot] -= op->needs_record;
}

static void receipt_answered(int rc, const Store__Result *result, void *arg)
{
    struct federation_op *op = arg;
    struct federation_inbox *inbox = op->inbox;
    struct federation_context *c = inbox->context;
    const Peering__Item *item = op->item;
    const uint64_t now_ms = loop_now_ms(c->loop);

    scheduler_committed(c->worker, peering_item_bulk_cost(item));
    if (rc < 0 && rc != ERR_TOO_BIG && !c->is_closing &&
        now_ms - op->received_ms < c->settings.expiry_ms) {
        op->state = RECEIPT_FAILED;
        inbox->retry.expired = receipt_retry;
        inbox->retry.arg = inbox;
        if (!wheel_is_set(&inbox->retry))
            wheel_set(loop_wheel(c->loop), &inbox->retry, now_ms + RECEIPT_RETRY_MS);
    } else {
        receipt_settle(op);
    }
    if (rc < 0 && op->state == RECEIPT_DONE)
        log_warn("federation: dropped a stanza that could not be committed", LOG_RC(rc));
    if (rc == ERR_TOO_BIG) /* no retry can commit it */
        remote_peer_bounce_item(c->worker, item, "resource-constraint");
    if (rc == 0 && result->index > inbox->last_index)
        inbox->last_index = result->index;
    if (rc == 0 && op->needs_record && peering_stanza_is_recorded(c->worker, item, result)) {
        op->state = RECEIPT_DEFERRED;
        inbox->deferred[op->slot]++;
    }
    if (rc == 0 && result->outcome == STORE__RESULT__OUTCOME__REFUSED)
        peering_stanza_refused(c->worker, item, result);
    receipt_advance(inbox);
    federation_inbox_flush(inbox);
    federation_context_release(c);
}

static void receipt_propose(struct federation_op *op)
{
    struct federation_context *c = op->inbox->context;
    Store__PeerChange change = STORE__PEER_CHANGE__INIT;
    Store__PeerLimits limits = STORE__PEER_LIMITS__INIT;
    uint8_t secret[APPLY_ROOM_SECRET_SIZE];

    peering_context_limits(c->worker, op->item, secret, &limits);
    limits.is_approved = limits.may_create = false; /* only for local users */
    limits.is_addressed = op->is_addressed;
    limits.is_transient = op->needs_record;
    change.step = STORE__PEER_CHANGE__STEP__FEDERATION_RECEIVE;
    change.peer_id = op->home;
    change.item = op->item;
    change.limits = &limits;
    change.position = op->digest;
    change.previous = op->arrival;
    op->state = RECEIPT_PROPOSED;
    scheduler_hold(c->worker, peering_item_bulk_cost(op->item));
    federation_context_hold(c);
    federation_context_propose(c, &change, receipt_answered, op);
}

static void receipt_retry(struct wheel_timer *timer, void *arg)
{
    struct federation_inbox *inbox = arg;
    (void)timer;

    for (struct federation_op *op = inbox->first; op != inbox->next; op = op->next)
        if (op->state == RECEIPT_FAILED)
            receipt_propose(op);
    receipt_advance(inbox);
    federation_inbox_flush(inbox);
}

/* ---- Ordering --------------------------------------------------------------------------- */

/* Returns false if the item has to wait. */
static bool receipt_start(struct federation_inbox *inbox, struct federation_op *op)
{
    /* A transient item is delivered in its turn, whenever it was recorded. */
    const bool would_overtake = inbox->deferred[op->slot] && !op->needs_record;
    if (op->is_durable && (would_overtake || wheel_is_set(&inbox->retry)))
        return false;
    if (op->is_durable) {
        federation_inbox_flush(inbox);
        inbox->busy[op->slot]++;
        inbox->deferred[op->slot] += op->needs_record; /* later ones wait for its delivery */
        receipt_propose(op);
    } else if (inbox->busy[op->slot] || inbox->deferred[op->slot]) {
        op->state = RECEIPT_DEFERRED;
        inbox->deferred[op->slot]++;
    } else {
        op->state = RECEIPT_DONE;
        receipt_dispatch(inbox, op->item, op->home);
    }
    return true;
}

static void receipt_complete(struct federation_inbox *inbox)
{
    struct federation_op *op = inbox->first;

    inbox->first = op->next;
    inbox->count--;
    inbox->size -= op->size;
    if (op->state == RECEIPT_DEFERRED) {
        inbox->deferred[op->slot]--;
        receipt_dispatch(inbox, op->item, op->home);
    }
    peering__item__free_unpacked(op->item, NULL);
    free(op);
}

static void receipt_advance(struct federation_inbox *inbox)
{
    for (;;) {
        if (inbox->first && inbox->first->state >= RECEIPT_DEFERRED)
            receipt_complete(inbox);
        else if (inbox->next && receipt_start(inbox, inbox->next))
            inbox->next = inbox->next->next;
        else
            break;
    }
    if (inbox->was_full && inbox->count < FEDERATION_INBOX_COUNT_MAX / 2 &&
        inbox->size < FEDERATION_INBOX_SIZE_MAX / 2) {
        inbox->was_full = false;
        inbox->resumed(inbox->arg);
    }
}

void federation_inbox_add(struct federation_inbox *inbox, Peering__Item *item,
                          struct span sender, enum federation_inbox_class class,
                          struct federation_inbox_origin origin)
{
    CLEANUP(strbuf_done) struct strbuf packed = {0};
    const bool needs_record = class == FEDERATION_INBOX_TRANSIENT &&
                              peering_stanza_needs_record(inbox->context->worker, item);
    const bool is_durable = class != FEDERATION_INBOX_TRANSIENT || needs_record;

    if (!is_durable && !inbox->first) {
        receipt_dispatch(inbox, item, origin.home);
        return;
    }
    rpc_message_pack(&item->base, &packed);
    struct federation_op *op = mem_zeroed(1, sizeof(*op));
    *op = (struct federation_op){
        .inbox = inbox,
        .item = peering__item__unpack(NULL, packed.size, (const uint8_t *)packed.data),
        .slot = hashmap_hash(sender) % FEDERATION_INBOX_SLOTS,
        .size = packed.size,
        .received_ms = loop_now_ms(inbox->context->loop),
        .digest = origin.digest,
        .home = origin.home,
        .arrival = (uint64_t)origin.stream << 32 | ++inbox->added_count,
        .is_durable = is_durable,
        .needs_record = needs_record,
        .is_addressed = class == FEDERATION_INBOX_ADDRESSED};
    if (!op->item)
        abort(); /* out of memory */
    *(inbox->first ? &inbox->last->next : &inbox->first) = op;
    inbox->last = op;
    inbox->next = inbox->next ? inbox->next : op;
    inbox->count++;
    inbox->size += op->size;
    receipt_advance(inbox);
}

bool federation_inbox_is_full(struct federation_inbox *inbox)
{
    const bool is_full =
        inbox->count >= FEDERATION_INBOX_COUNT_MAX || inbox->size >= FEDERATION_INBOX_SIZE_MAX;

    inbox->was_full |= is_full;
    return is_full;
}

void federation_inbox_stop(struct federation_inbox *inbox)
{
    size_t dropped = 0;

    wheel_cancel(loop_wheel(inbox->context->loop), &inbox->retry);
    for (struct federation_op *op = inbox->first; op; op = op->next) {
        if (op->state != RECEIPT_FAILED)
            continue;
        receipt_settle(op);
        dropped++;
    }
    if (dropped)
        log_warn("federation: dropped stanzas that could not be committed",
                 LOG_U64("count", dropped));
    receipt_advance(inbox);
    federation_inbox_flush(inbox);
}
