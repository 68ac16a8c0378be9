/* SPDX-License-Identifier: Apache-2.0 */
/* Peer commands for a test store (store.h). */
#pragma once

#include "replication/read/read_move.h"
#include "tests/support/store.h"

#define STORE_PEER_STEP(name, id) store_peer_step(STORE__PEER_CHANGE__STEP__##name, (id))

static inline Store__PeerChange store_peer_step(Store__PeerChange__Step step, uint64_t peer)
{
    Store__PeerChange c = STORE__PEER_CHANGE__INIT;
    c.step = step;
    c.peer_id = peer;
    return c;
}

static inline Store__Result store_peer_apply(struct store *s, Store__PeerChange c)
{
    return store_apply(s, STORE_COMMAND(PEER_CHANGE, peer_change, &c));
}

/* Adds a peer that serves the same domains. */
static inline Store__Result store_peer_add(struct store *s, uint64_t peer, const char *name)
{
    char *domains[] = {store_text(s, "demo.example"), store_text(s, "conference.demo.example")};
    Peering__ClusterInfo cluster = PEERING__CLUSTER_INFO__INIT;
    Store__PeerChange c = STORE_PEER_STEP(ADD, peer);

    cluster.domains = domains;
    cluster.n_domains = 2;
    c.cluster = &cluster;
    c.name = store_text(s, name);
    return store_peer_apply(s, c);
}

static inline Store__Result store_peer_receive(struct store *s, uint64_t peer,
                                               Peering__Item *item, uint64_t previous)
{
    Store__PeerLimits limits = STORE__PEER_LIMITS__INIT;
    Store__PeerChange c = STORE_PEER_STEP(RECEIVE, peer);

    limits.may_create = true;
    limits.secret = store_bytes("0123456789abcdef0123456789abcdef");
    c.item = item;
    c.position = item->position;
    c.previous = previous;
    c.limits = &limits;
    return store_peer_apply(s, c);
}

static inline void store_peer_remove(struct store *s, uint64_t peer)
{
    while (store_peer_apply(s, STORE_PEER_STEP(REMOVE, peer)).has_more)
        continue;
}

static inline Store__Result store_peer_move(struct store *s, uint64_t peer, const char *user,
                                            Store__PeerChange__MoveAction action, uint32_t size)
{
    Store__PeerChange c = STORE_PEER_STEP(MOVE, peer);

    c.name = store_text(s, user);
    c.move_action = action;
    c.bulk_size = size;
    return store_peer_apply(s, c);
}

static inline bool store_peer_note_move(struct span user, const Store__PeerMoveRow *row,
                                        void *arg)
{
    if (!row->position)
        strbuf_add(arg, user);
    return row->position != 0;
}

/* Applies the next step of a move, as the link would. Returns whether there was one. */
static inline bool store_peer_continue_move(struct store *s, uint64_t peer, uint32_t size)
{
    struct strbuf user = {0};

    read_move_pending(store_view(s), peer, SPAN(""), store_peer_note_move, &user);
    const bool has_step = user.size > 0;
    if (has_step)
        (void)store_peer_move(s, peer, user.data, STORE__PEER_CHANGE__MOVE_ACTION__CONTINUE,
                              size);
    strbuf_done(&user);
    return has_step;
}

static inline Store__Result store_peer_federate(struct store *s)
{
    Store__PeerChange c = STORE_PEER_STEP(FEDERATION_SET, 0);
    Store__FederationRow row = STORE__FEDERATION_ROW__INIT;

    row.secret = store_bytes("secret");
    c.federation = &row;
    c.queue_max = 100;
    return store_peer_apply(s, c);
}
