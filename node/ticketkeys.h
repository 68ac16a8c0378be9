/* SPDX-License-Identifier: Apache-2.0 */
/* Rotates TLS session ticket keys and keeps them identical on all nodes, so that a client can
 * resume its TLS session on any node.
 *
 * Each node derives its keys from a cluster secret (TicketKeyRow). The secret is replaced after
 * 12 hours, normally by the leader; tickets from the previous one remain valid. A node that has
 * not yet seen a change, for about a second, falls back to a full handshake.
 *
 * Threads: the loop it is opened on. */
#pragma once

#include <stdint.h>

struct loop;
struct replica;
struct ticketkeys;
struct tlsctx_ticket_key;

enum {
    TICKETKEYS_LIFE_S = 12 * 3600, /* how long a secret is current */
    TICKETKEYS_TIMEOUT_S = 15 * 60 /* extra delay before a follower replaces it */
};

struct ticketkeys_config {
    struct loop *loop;
    struct replica *replica;  /* borrowed for the job's lifetime */
    uint64_t (*now_us)(void); /* wall clock */
    /* Delivers the new keys, borrowed for the call. previous may be NULL. */
    void (*changed)(const struct tlsctx_ticket_key *current,
                    const struct tlsctx_ticket_key *previous, void *arg);
    void *arg;
};

/* Starts the job. The first check runs without delay, in a later loop iteration. */
struct ticketkeys *ticketkeys_open(const struct ticketkeys_config *config);

/* Calls closed() once nothing is in progress and the job is freed; at once if t is NULL. */
void ticketkeys_close(struct ticketkeys *t, void (*closed)(void *arg), void *arg);
