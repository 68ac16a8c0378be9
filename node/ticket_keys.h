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
struct ticket_keys;
struct tls_context_ticket_key;

enum {
    TICKET_KEYS_LIFE_S = 12 * 3600, /* how long a secret is current */
    TICKET_KEYS_TIMEOUT_S = 15 * 60 /* extra delay before a follower replaces it */
};

struct ticket_keys_config {
    struct loop *loop;
    struct replica *replica;  /* borrowed for the job's lifetime */
    uint64_t (*now_us)(void); /* wall clock */
    /* Delivers the new keys, borrowed for the call. previous may be NULL. */
    void (*changed)(const struct tls_context_ticket_key *current,
                    const struct tls_context_ticket_key *previous, void *arg);
    void *arg;
};

/* Starts the job. The first check runs without delay, in a later loop iteration. */
struct ticket_keys *ticket_keys_open(const struct ticket_keys_config *config);

/* Calls closed() once nothing is in progress and the job is freed; at once if t is NULL. */
void ticket_keys_close(struct ticket_keys *t, void (*closed)(void *arg), void *arg);
