/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/peer/apply_inbound.h"

#include "replication/apply/chat/apply_message.h"
#include "replication/apply/compliance/apply_transient.h"
#include "replication/apply/peer/apply_compare.h"
#include "replication/apply/peer/apply_compare_state.h"
#include "replication/apply/peer/apply_component.h"
#include "replication/apply/peer/apply_erasure.h"
#include "replication/apply/peer/apply_homes.h"
#include "replication/apply/peer/apply_move.h"
#include "replication/apply/peer/apply_move_row.h"
#include "replication/apply/peer/apply_outbox.h"
#include "replication/apply/peer/apply_peer_users.h"
#include "replication/apply/peer/apply_room_host.h"
#include "replication/apply/peer/apply_room_mirror.h"
#include "replication/apply/peer/apply_shared_object.h"
#include "replication/apply/refusal.h"
#include "replication/apply/user/apply_address.h"
#include "replication/apply/user/apply_roster.h"
#include "replication/raft/level_past.h"
#include "replication/read/read_move.h"
#include "replication/read/read_peer_room.h"

static bool inbound_is_home_to(struct apply *a, const char *address)
{
    if (apply_peer_of(a, span_text(address)) == a->peer ||
        (a->peer == ROUTING_FEDERATION && apply_component_is(a, span_text(address))))
        return true;
    /* An unknown sender or a duplicate is not the peer's fault. */
    const struct span bare = address_bare_of(span_text(address));
    const Store__UserRow *local = apply_user(a, bare);
    const Store__PeerRow *peer = apply_outbox_peer(a, a->peer);
    if (peer && !read_peer_is_syncing(a->view, peer) && !apply_homes_is_duplicate(a, bare) &&
        (read_peer_home(a->view, bare) || (local && !local->is_im_disabled)) &&
        !apply_move_is_from(a, a->peer, bare))
        apply_compare_state_fault(a, a->peer, "an item in the name of another cluster's user");
    apply_refuse(a, REFUSAL_NOT_HOME);
    return false;
}

static void inbound_stanza(struct apply *a, const Peering__Stanza *stanza,
                           const Store__PeerLimits *limits)
{
    Store__MessagePut put = apply_outbox_put(stanza);

    put.inbox_max = limits->inbox_max;
    put.is_online_only = limits->is_online_only;
    put.is_unarchived = limits->is_unarchived;
    if (!inbound_is_home_to(a, stanza->from))
        apply_outbox_bounce(a, a->peer, &put, refusal_text(REFUSAL_FORBIDDEN));
    else if (limits->is_transient)
        apply_transient_put(a, &put);
    else if (limits->is_addressed)
        apply_message_put_addressed(a, &put);
    else if (limits->is_messages_off)
        apply_message_bounce(a, &put, REFUSAL_SERVICE_UNAVAILABLE);
    else
        apply_message_put(a, &put);
}

static void inbound_bounce(struct apply *a, const Peering__Bounce *bounce)
{
    if (!bounce->stanza)
        return;
    const Store__MessagePut put = apply_outbox_put(bounce->stanza);
    if (apply_has_level(a, LEVEL_PEER_FEATURES) &&
        apply_peer_of(a, span_text(put.from)) == ROUTING_FEDERATION &&
        a->peer != ROUTING_FEDERATION && apply_peer_of(a, span_text(put.to)) == a->peer) {
        /* The home has refused a relayed message. */
        apply_outbox_bounce(a, ROUTING_FEDERATION, &put, bounce->reason);
        return;
    }
    /* The recipient may have left the peer since and have no home cluster, so only a bounce for
     * a local user is refused. A sender's former home passes on the errors that it gets. */
    if (apply_realm(a, span_text(put.to)) == ROUTING_OURS &&
        apply_has_user(a, address_bare_of(span_text(put.to))) &&
        !apply_move_is_from(a, a->peer, address_bare_of(span_text(put.to))) &&
        !(apply_has_level(a, LEVEL_PEER_MOVES) &&
          apply_move_is_from(a, a->peer, address_bare_of(span_text(put.from)))))
        apply_refuse(a, REFUSAL_NOT_HOME);
    else
        apply_message_return(a, &put, bounce->reason);
}

static void inbound_subscription(struct apply *a, const Peering__Subscription *subscription,
                                 const Store__PeerLimits *limits)
{
    Store__Subscribe subscribe = STORE__SUBSCRIBE__INIT;

    subscribe.from = subscription->from;
    subscribe.to = subscription->to;
    subscribe.kind = subscription->kind;
    subscribe.body = subscription->body;
    subscribe.items_max = limits->roster_max;
    subscribe.is_approved = limits->is_approved;
    subscribe.is_denial_omitted = true;
    if (!inbound_is_home_to(a, subscribe.from))
        return;
    apply_roster_subscribe(a, &subscribe);
    if (a->peer != ROUTING_FEDERATION && !apply_is_local(a, span_text(subscribe.to)) &&
        read_move_destination(a->view, span_text(subscribe.to), a->arena))
        apply_homes_missed_recipient(a, span_text(subscribe.to));
}

static void inbound_room_request(struct apply *a, const Peering__RoomRequest *request,
                                 const Store__PeerLimits *limits)
{
    /* An occupant may leave after its user was removed or has moved. */
    const Store__RoomOccupantRow *leaving =
        request->kind == PEERING__ROOM_REQUEST__KIND__LEAVE && !request->stanza &&
                request->session_id.len == KEYSPACE_SESSION_SIZE &&
                apply_has_level(a, LEVEL_PEER_ROOMS)
            ? apply_room_row_occupant(a, span_text(request->room), request->session_id)
            : NULL;

    if (request->is_reset) {
        apply_room_host_reset(a, span_text(request->room));
    } else if ((leaving && leaving->peer == a->peer) || inbound_is_home_to(a, request->from)) {
        apply_room_host_request(a, request, limits);
    } else if (request->stanza && a->peer != ROUTING_FEDERATION &&
               apply_has_level(a, LEVEL_PEER_ROOMS)) {
        const Store__MessagePut put = apply_outbox_put(request->stanza);
        apply_outbox_bounce(a, a->peer, &put, refusal_text(REFUSAL_FORBIDDEN));
    }
}

uint64_t apply_inbound_sent_us(const Peering__Item *item, uint64_t now_us)
{
    const Peering__Stanza *stanza = NULL;

    if (item->body_case == PEERING__ITEM__BODY_STANZA)
        stanza = item->stanza;
    else if (item->body_case == PEERING__ITEM__BODY_ROOM_REQUEST)
        stanza = item->room_request->stanza;
    else if (item->body_case == PEERING__ITEM__BODY_ROOM_UPDATE)
        stanza = item->room_update->stanza;
    if (!stanza && item->body_case != PEERING__ITEM__BODY_SUBSCRIPTION)
        return 0;
    const uint64_t sent_us = stanza && stanza->stamp_us ? stanza->stamp_us : item->position;
    const uint64_t waited_s = sent_us < now_us ? (now_us - sent_us) / 1000000 : 0;
    return waited_s >= APPLY_INBOUND_LATE_S && waited_s <= APPLY_INBOUND_WAIT_MAX_S ? sent_us
                                                                                    : 0;
}

/* Readdresses the item if its recipient was renamed while it waited. Refuses it, and returns
 * false, if the recipient was removed. */
static bool inbound_follow_addressee(struct apply *a, const Peering__Item *item,
                                     const char *account)
{
    char **to = apply_outbox_addressee(item);

    if (!to || apply_address_follow(a, account, to))
        return true;
    apply_refuse(a, REFUSAL_NO_SUCH_USER);
    if (item->body_case == PEERING__ITEM__BODY_STANZA) {
        const Store__MessagePut put = apply_outbox_put(item->stanza);
        apply_message_bounce(a, &put, REFUSAL_NO_SUCH_USER);
    }
    return false;
}

static void inbound_item(struct apply *a, const Peering__Item *item,
                         const Store__PeerLimits *limits)
{
    if (!inbound_follow_addressee(a, item, limits->to_account))
        return;
    switch (item->body_case) {
    case PEERING__ITEM__BODY_STANZA:
        inbound_stanza(a, item->stanza, limits);
        break;
    case PEERING__ITEM__BODY_BOUNCE:
        inbound_bounce(a, item->bounce);
        break;
    case PEERING__ITEM__BODY_SUBSCRIPTION:
        inbound_subscription(a, item->subscription, limits);
        break;
    case PEERING__ITEM__BODY_DIRECTORY:
        apply_peer_users_receive(a, item->directory);
        break;
    case PEERING__ITEM__BODY_ERASURE:
        apply_erasure_receive(a, item->erasure);
        break;
    case PEERING__ITEM__BODY_ROOM_REQUEST:
        inbound_room_request(a, item->room_request, limits);
        break;
    case PEERING__ITEM__BODY_ROOM_UPDATE:
        apply_room_mirror_update(a, item->room_update);
        break;
    case PEERING__ITEM__BODY_REVOCATIONS:
        apply_shared_object_receive(a, item->revocations);
        break;
    case PEERING__ITEM__BODY_COMPARISON:
        apply_compare_receive(a, item->comparison, limits);
        break;
    case PEERING__ITEM__BODY_MOVE:
        apply_move_receive(a, item->move);
        break;
    default:
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
    }
}

static void inbound_digest_key(struct apply *a, uint64_t digest, uint64_t buckets_ago)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0};

    strbuf_add_u64be(&bytes, digest);
    keyspace_origin_id(&a->key, a->group, a->stamp_us / KEYSPACE_BUCKET_US - buckets_ago,
                       SPAN(""), SPAN(""), strbuf_span(&bytes));
}

/* An equal message on the same stream is one that its author has repeated. */
static bool inbound_is_resent(struct apply *a, uint64_t digest, uint64_t arrival)
{
    for (uint64_t ago = 0; ago < 2; ago++) {
        inbound_digest_key(a, digest, ago);
        const uint64_t former = apply_get_number(a, KEYSPACE_ORIGIN_IDS);
        if (former)
            return former == arrival || former >> 32 != arrival >> 32;
    }
    return false;
}

static void inbound_relay(struct apply *a, uint64_t home, const Peering__Relayed *relayed)
{
    if (!relayed->stanza) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
    } else if (!apply_outbox_add(a, home, relayed)) {
        apply_outbox_bounce_relayed(a, relayed, refusal_text(REFUSAL_QUEUE_FULL));
        apply_refuse(a, REFUSAL_QUEUE_FULL);
    }
}

/* This cluster may not write to the sender's server, so the peer passes the error on. */
static void inbound_refuse_relayed(struct apply *a, uint64_t peer,
                                   const Peering__Relayed *relayed)
{
    if (relayed->stanza) {
        const Store__MessagePut put = apply_outbox_put(relayed->stanza);
        apply_outbox_bounce(a, peer, &put, refusal_text(REFUSAL_SERVICE_UNAVAILABLE));
    }
    apply_refuse(a, REFUSAL_SERVICE_UNAVAILABLE);
}

void apply_inbound_federated(struct apply *a, const Store__PeerChange *c, uint64_t digest,
                             uint64_t arrival)
{
    const bool has_digest = digest && apply_has_level(a, LEVEL_FEDERATION_DIGESTS);

    if (!c->item || (has_digest && inbound_is_resent(a, digest, arrival)))
        return;
    a->peer = ROUTING_FEDERATION;
    if (c->item->body_case != PEERING__ITEM__BODY_RELAYED)
        inbound_item(a, c->item, c->limits);
    else if (c->limits->relay)
        inbound_refuse_relayed(a, c->peer_id, c->item->relayed);
    else
        inbound_relay(a, c->peer_id, c->item->relayed);
    if (!has_digest || a->result->outcome != STORE__RESULT__OUTCOME__DONE)
        return;
    inbound_digest_key(a, digest, 0);
    apply_put_number(a, KEYSPACE_ORIGIN_IDS, arrival);
}

/* Returns false, with the outcome, unless the item is the next one of its stream. */
static bool inbound_take_position(struct apply *a, const Store__PeerChange *c,
                                  Store__PeerQueueRow *queue)
{
    if (c->position <= queue->received || c->previous > queue->received) {
        apply_outcome(a, c->position <= queue->received ? STORE__RESULT__OUTCOME__DUPLICATE
                                                        : STORE__RESULT__OUTCOME__GAP);
        return false;
    }
    queue->received = c->position;
    apply_outbox_queue_put(a, c->peer_id, queue);
    return true;
}

void apply_inbound_receive(struct apply *a, const Store__PeerChange *c)
{
    Store__PeerQueueRow *queue = apply_outbox_queue(a, c->peer_id);
    const Store__PeerRelay *relay = c->limits ? c->limits->relay : NULL;

    if (!queue || queue->max == 0) {
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
        return;
    }
    if (!relay && c->item && c->limits && c->limits->is_transient &&
        c->item->body_case == PEERING__ITEM__BODY_STANZA) {
        a->peer = c->peer_id;
        inbound_stanza(a, c->item->stanza, c->limits);
        return;
    }
    if ((c->position || !relay) && !inbound_take_position(a, c, queue))
        return;
    a->peer = c->peer_id;
    if (c->item && apply_has_level(a, LEVEL_PEER_ROOMS))
        a->sent_us = apply_inbound_sent_us(c->item, a->stamp_us);
    if (relay)
        apply_inbound_federated(a, c, relay->digest, relay->arrival);
    else if (c->item && c->limits)
        inbound_item(a, c->item, c->limits);
    else
        apply_compare_state_fault(a, a->peer, "an invalid or unknown item");
    /* Other outcomes describe the stream, so an item's own is always a refusal. */
    if (a->result->outcome != STORE__RESULT__OUTCOME__DONE &&
        a->result->outcome != STORE__RESULT__OUTCOME__REFUSED)
        apply_refuse(a, REFUSAL_INVALID);
}
