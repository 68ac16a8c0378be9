/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/peer/apply_federation.h"

#include "base/util/cleanup.h"
#include "replication/apply/apply.h"
#include "replication/apply/chat/apply_message.h"
#include "replication/apply/peer/apply_inbound.h"
#include "replication/apply/peer/apply_outbox.h"
#include "replication/apply/peer/apply_room_host.h"
#include "replication/apply/peer/apply_room_mirror.h"
#include "replication/raft/level_past.h"
#include "replication/read/read_peer.h"

/* Keeps the first secret, so that dialback keys in flight stay valid. */
static void federation_store_row(struct apply *a, const Store__FederationRow *given)
{
    Store__FederationRow row = *given;

    read_peer_key(&a->key, KEYSPACE_PEER_FEDERATION, 0, SPAN_NONE);
    const Store__FederationRow *former = APPLY_GET(a, KEYSPACE_MENTIONS, store__federation_row);
    if (former && former->secret.len > 0)
        row.secret = former->secret;
    apply_put(a, KEYSPACE_MENTIONS, &row.base);
}

static void federation_switch(struct apply *a, uint32_t queue_max)
{
    Store__PeerQueueRow fresh = STORE__PEER_QUEUE_ROW__INIT;
    Store__PeerListRow *list = apply_peers(a);

    if (queue_max == 0 && list->has_federation)
        apply_room_mirror_forget_peer(a, ROUTING_FEDERATION);
    Store__PeerQueueRow *queue = apply_outbox_queue(a, ROUTING_FEDERATION);
    queue = queue ? queue : &fresh;
    queue->max = queue_max;
    apply_outbox_queue_put(a, ROUTING_FEDERATION, queue);

    list->has_federation = queue_max > 0;
    read_peer_key(&a->key, KEYSPACE_PEER_LIST, 0, SPAN_NONE);
    apply_put(a, KEYSPACE_MENTIONS, &list->base);
    read_peer_key(&a->key, KEYSPACE_PEER_HOME, 0, SPAN(ROUTING_ANY_DOMAIN));
    if (list->has_federation)
        apply_put_number(a, KEYSPACE_MENTIONS, ROUTING_FEDERATION);
    else
        apply_delete(a, KEYSPACE_MENTIONS);
}

/* Occupants whose server cannot be reached leave the room. */
static void federation_evict(struct apply *a, const Peering__RoomUpdate *update)
{
    const Store__PeerLimits limits = STORE__PEER_LIMITS__INIT;

    a->peer = ROUTING_FEDERATION;
    for (size_t i = 0; i < update->n_recipients; i++) {
        Peering__RoomRequest leave = PEERING__ROOM_REQUEST__INIT;
        leave.kind = PEERING__ROOM_REQUEST__KIND__LEAVE;
        leave.room = update->room;
        leave.from = update->recipients[i]->address;
        leave.session_id = update->recipients[i]->session_id;
        apply_room_host_request(a, &leave, &limits);
    }
    apply_outcome(a, STORE__RESULT__OUTCOME__DONE);
}

static void federation_finish_items(struct apply *a, const Store__PeerChange *c)
{
    const Peering__Item *item = NULL;

    if (c->error[0] && c->n_positions != 1) { /* a returned message needs its own entry */
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    for (size_t i = 0; i < c->n_positions; i++)
        item = apply_outbox_take(a, ROUTING_FEDERATION, c->positions[i]);
    if (!item || !c->error[0])
        return;
    if (item->body_case == PEERING__ITEM__BODY_STANZA) {
        const Store__MessagePut put = apply_outbox_put(item->stanza);
        apply_message_return(a, &put, c->error);
    } else if (item->body_case == PEERING__ITEM__BODY_ROOM_UPDATE) {
        federation_evict(a, item->room_update);
    }
}

void apply_federation_drop_component(struct apply *a, uint64_t id, bool is_removed)
{
    Store__PeerQueueRow *queue = apply_outbox_queue(a, id);

    if (!queue)
        return;
    apply_room_mirror_forget_peer(a, id);
    read_peer_key(&a->key, KEYSPACE_PEER_OUTBOX, id, SPAN_NONE);
    const struct apply_list rows = apply_list_prefix(a, KEYSPACE_MENTIONS, SIZE_MAX);
    for (size_t i = 0; i < rows.count; i++) {
        const Store__PeerOutboxRow *row =
            APPLY_UNPACK(a, rows.rows[i].value, store__peer_outbox_row);
        if (row && (is_removed || row->item->body_case == PEERING__ITEM__BODY_ROOM_UPDATE))
            (void)apply_outbox_take(a, id, row->item->position);
    }
    queue = apply_outbox_queue(a, id);
    if (!queue)
        return;
    queue->max = 0;
    apply_outbox_queue_put(a, id, queue);
}

void apply_federation_change(struct apply *a, const Store__PeerChange *c)
{
    if (c->step == STORE__PEER_CHANGE__STEP__FEDERATION_DONE &&
        c->peer_id > ROUTING_FEDERATION && apply_has_level(a, LEVEL_COMPONENT_ROOMS)) {
        if (c->error[0])
            apply_federation_drop_component(a, c->peer_id, false);
        else
            apply_outbox_trim(a, c);
    } else if (c->step == STORE__PEER_CHANGE__STEP__FEDERATION_DONE) {
        federation_finish_items(a, c);
    } else if (c->step == STORE__PEER_CHANGE__STEP__FEDERATION_SET && c->federation) {
        federation_store_row(a, c->federation);
        federation_switch(a, c->queue_max);
    } else if (c->step == STORE__PEER_CHANGE__STEP__FEDERATION_RECEIVE && c->item &&
               c->limits) {
        apply_inbound_federated(a, c, c->position, c->previous);
    } else {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
    }
}
