/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/remote/remote_input.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "node/im/core/im_command.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/packet.h"
#include "node/im/core/presence.h"
#include "node/im/message/delivery.h"
#include "node/im/remote/remote_peer.h"
#include "proto/rpc/rpc_message.h"
#include "replication/raft/command.h"
#include "replication/raft/proposal.h"
#include "replication/replica.h"

enum { REMOTE_INPUT_RETRY_MS = 200 };

struct remote_input {
    struct proposal proposal; /* unused for a transient stanza */
    struct remote_input *next;
    struct remote_input_queue *queue;
    struct span target;        /* bare recipient JID; points into the stanza */
    struct packet *packet;     /* a message for the log, or NULL */
    struct actor_msg *msg;     /* a transient stanza, or NULL */
    Store__PeerChange *change; /* a FEDERATION_RECEIVE, or NULL */
    struct span id;            /* of its stanza */
    remote_input_refused_fn refused;
    struct arena arena; /* holds the change and its target */
    struct order_barrier_wait barrier;
    bool is_proposed, is_done; /* durable stanzas: proposed, answered */
};

static struct remote_input *remote_input_new(struct remote_input_queue *q)
{
    struct remote_input *op = mem_zeroed(1, sizeof(*op));
    op->queue = q;
    if (q->last)
        q->last->next = op;
    else
        q->first = op;
    q->last = op;
    q->count++;
    return op;
}

static void remote_input_free(struct remote_input *op)
{
    struct remote_input_queue *q = op->queue;
    struct remote_input *before = NULL;
    for (struct remote_input *at = q->first; at != op; at = at->next)
        before = at;
    if (before)
        before->next = op->next;
    else
        q->first = op->next;
    if (q->last == op)
        q->last = before;
    q->count--;
    order_barrier_forget(&op->barrier);
    packet_unref(op->packet);
    proposal_release(&op->proposal);
    arena_done(&op->arena);
    free(op);
}

/* ---- Durable stanzas -------------------------------------------------------------------- */

/* The stanza error for a failed proposal, or NULL. */
static const char *remote_input_refusal(const struct proposal *p)
{
    if (p->rc < 0) /* after ERR_UNKNOWN it may still commit */
        return p->rc == ERR_UNKNOWN ? NULL : "resource-constraint";
    return p->result->outcome == STORE__RESULT__OUTCOME__REFUSED
               ? packet_refusal(p->result->reason)
               : NULL;
}

static void remote_input_refuse(struct im_worker *w, const struct remote_input *op,
                                const char *reason)
{
    if (!op->change) {
        delivery_bounce(w, op->packet, reason);
        return;
    }
    if (op->change->item->body_case != PEERING__ITEM__BODY_SUBSCRIPTION) {
        if (op->proposal.rc == 0)
            op->refused(w, op->change->item, op->proposal.result);
        else
            remote_peer_bounce_item(w, op->change->item, reason);
        return;
    }
    const Peering__Subscription *asked = op->change->item->subscription;
    const struct presence fault = {.kind = PRESENCE_ERROR,
                                   .from = span_text(asked->to),
                                   .to = span_text(asked->from),
                                   .id = op->id,
                                   .reason = reason};
    struct actor_msg *n = actor_msg_new(ACTOR_MSG_PRESENCE);
    actor_msg_add_user(n, address_bare_of(fault.to));
    n->presence = presence_new(&fault);
    actor_msg_send(w, n);
}

static bool remote_input_is_transient(const struct remote_input *op)
{
    return op->packet && op->packet->class == PACKET_TRANSIENT;
}

/* Finishes a durable stanza that was applied or has failed. */
static void remote_input_finish(struct remote_input *op)
{
    struct remote_input_queue *q = op->queue;
    const struct proposal *p = &op->proposal;
    const char *reason = remote_input_refusal(p);
    if (reason && !q->worker->is_closing)
        remote_input_refuse(q->worker, op, reason);
    if (p->rc == 0 && p->result->index > q->last_index)
        q->last_index = p->result->index;
    remote_input_free(op);
}

static void remote_input_answered(struct proposal *proposal, void *owner);
static void remote_input_passed(struct order_barrier_wait *wait);

/* Whether earlier transient stanzas to the same user are still in flight. */
static bool remote_input_is_held(struct remote_input *op)
{
    const struct remote_input_queue *q = op->queue;
    op->barrier.over = remote_input_passed;
    return !op->is_proposed && !op->is_done &&
           order_barrier_holds(&op->barrier, &q->barrier_log, q->worker, SPAN_NONE, op->target);
}

static void remote_input_retry(struct wheel_timer *timer, void *arg);

/* Whether a proposal that has not entered the log will be repeated. */
static bool remote_input_defer(const struct remote_input *op, int rc)
{
    struct remote_input_queue *q = op->queue;

    if (!op->change || (rc != ERR_NOT_LEADER && rc != ERR_FULL) || q->worker->is_closing)
        return false;
    if (!wheel_is_set(&q->retry)) {
        q->retry = (struct wheel_timer){.expired = remote_input_retry, .arg = q};
        loop_timer_after(q->worker->loop, &q->retry, REMOTE_INPUT_RETRY_MS);
        q->worker->pending++;
    }
    return true;
}

/* Returns false if it has failed permanently. */
static bool remote_input_propose(struct remote_input *op)
{
    struct im_worker *w = op->queue->worker;
    if (wheel_is_set(&op->queue->retry))
        return true;
    if (op->change)
        proposal_fill(&op->proposal, STORE_COMMAND(PEER_CHANGE, peer_change, op->change));
    op->proposal.home = w->loop;
    op->proposal.answered = remote_input_answered;
    const int rc = replica_propose(im_replica(w->im), &op->proposal);
    if (rc < 0)
        op->proposal.rc = rc;
    op->is_proposed = rc == 0;
    w->pending += op->is_proposed;
    return op->is_proposed || remote_input_defer(op, rc);
}

/* Advances the stanzas for one JID. A transient stanza is sent when no earlier stanza is
 * pending. A durable one is proposed when no earlier transient one is pending. Other JIDs do
 * not wait (rules.md: M2). */
static void remote_input_advance(struct remote_input_queue *q, struct span address)
{
    /* Copy the JID: it points into an entry that the loop may free. */
    CLEANUP(mem_release) char *text = mem_text(address.ptr, address.size);
    const struct span target = span_text(text);
    bool is_behind = false, is_behind_transient = false;
    struct remote_input *next = NULL;
    for (struct remote_input *op = q->first; op; op = next) {
        next = op->next;
        if (!span_equal(op->target, target))
            continue;
        if (op->msg ? is_behind : !is_behind && remote_input_is_held(op))
            break;
        if (is_behind_transient && !remote_input_is_transient(op))
            break;
        if (op->msg) {
            op->msg->after_index = q->last_index;
            order_barrier_record(&q->barrier_log, q->worker, target, false);
            q->pass(q->arg, STEAL(op->msg));
            remote_input_free(op);
        } else if (!op->is_done && (op->is_proposed || remote_input_propose(op))) {
            is_behind = true;
            is_behind_transient = remote_input_is_transient(op);
            next =
                op->change ? NULL : next; /* it may be repeated, and nothing may overtake it */
        } else {
            remote_input_finish(op);
        }
    }
    q->counted(q->arg); /* NOLINT(clang-analyzer-unix.Malloc): CLEANUP() frees text */
}

static void remote_input_retry(struct wheel_timer *timer, void *arg)
{
    CLEANUP(hashmap_done) struct hashmap targets = {0};
    struct remote_input_queue *q = arg;
    struct span target;
    (void)timer;

    for (const struct remote_input *op = q->first; op; op = op->next)
        (void)hashmap_set(&targets, op->target, q);
    for (size_t at = 0; hashmap_next(&targets, &at, &target, NULL);)
        remote_input_advance(q, target);
    q->worker->pending--;
    im_worker_settled(q->worker);
}

static void remote_input_passed(struct order_barrier_wait *wait)
{
    const struct remote_input *op = CONTAINER_OF(wait, struct remote_input, barrier);
    remote_input_advance(op->queue, op->target);
}

static void remote_input_answered(struct proposal *proposal, void *owner)
{
    struct remote_input *op = CONTAINER_OF(proposal, struct remote_input, proposal);
    struct remote_input_queue *q = op->queue;
    struct im_worker *w = q->worker;
    (void)owner;
    op->is_done = op->is_proposed = !remote_input_defer(op, proposal->rc);
    if (remote_input_is_transient(op) && proposal->rc == 0 &&
        proposal->result->outcome == STORE__RESULT__OUTCOME__DONE)
        op->msg = actor_msg_of_packet(op->packet);
    remote_input_advance(q, op->target);
    w->pending--;
    im_worker_settled(w);
}

void remote_input_message(struct remote_input_queue *q, struct packet *p)
{
    struct remote_input *op = remote_input_new(q);
    Store__MessagePut put;
    op->packet = packet_ref(p);
    im_command_borrow_put(q->worker, p, &put);
    proposal_fill(&op->proposal, STORE_COMMAND(MESSAGE_PUT, message_put, &put));
    op->target = address_bare_of(op->packet->to);
    remote_input_advance(q, op->target);
}

void remote_input_federated(struct remote_input_queue *q, struct span target, struct span id,
                            const Store__PeerChange *change, remote_input_refused_fn refused)
{
    CLEANUP(strbuf_done) struct strbuf packed = {0};
    struct remote_input *op = remote_input_new(q);
    ProtobufCAllocator allocator = {arena_on_allocate, arena_on_free, &op->arena};

    rpc_message_pack(&change->base, &packed);
    op->change =
        store__peer_change__unpack(&allocator, packed.size, (const uint8_t *)packed.data);
    op->refused = refused;
    op->id = id.size ? arena_copy(&op->arena, id) : SPAN_NONE;
    op->target = arena_copy(&op->arena, target);
    remote_input_advance(q, op->target);
}

/* ---- Transient stanzas ------------------------------------------------------------------ */

void remote_input_live(struct remote_input_queue *q, struct actor_msg *n)
{
    struct remote_input *op = remote_input_new(q);
    op->msg = n;
    op->target = actor_msg_user(n);
    remote_input_advance(q, op->target);
}
