/* SPDX-License-Identifier: Apache-2.0 */
/* Ordered receive queues for notes from other nodes. Each worker has two: one for session
 * updates, and one for transient stanzas and everything else.
 *
 * A note is processed only after this node has applied the log entries that it must not
 * overtake, such as an earlier message or a block that hides a presence. Its queue waits for at
 * most LIVE_RECEIVE_TIMEOUT_MS, so presence does not depend on consensus. The entries that a
 * transient stanza waits for were committed before it was sent, and the feed yields to stanzas
 * that are due (live_receive_make_way()), so no later message overtakes it.
 *
 * Threads: the owning worker. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/event/wheel.h"
#include "base/util/span.h"
#include "node/im/schedule/load_probe.h"

struct im;
struct im_worker;
struct live_receive_note;

enum {
    LIVE_RECEIVE_TIMEOUT_MS = 2000,
    LIVE_RECEIVE_WAITING_MAX = 100000, /* notes; beyond it ordering is not enforced */
    LIVE_RECEIVE_PEERS_MAX = 64,
};

struct live_receive_peer {
    uint64_t node, epoch;
    uint64_t lost_ms;        /* 0: connected */
    uint64_t former_lost_ms; /* when its previous incarnation ended, or that was noticed */
    struct load_probe_node probe;
};

struct live_receive_queue {
    struct live_receive *owner;
    struct live_receive_note *first, *last; /* not yet processed */
    size_t waiting_count;
    struct wheel_timer timer;
    uint64_t deadline_ms; /* deadline of the first note; 0: not waiting */
    uint64_t stuck_index; /* applied index at the last timeout; no waiting until it advances */
    bool is_processing;   /* the note before `first` is being processed */
};

struct live_receive {
    struct im_worker *worker;
    struct live_receive_queue sessions, others;
    struct live_receive_peer peers[LIVE_RECEIVE_PEERS_MAX];
    size_t peer_count;
    struct live_receive_barrier *barriers;
    uint64_t last_ticket;
};

/* A barrier round trip to all reachable nodes. Once they have answered, everything they sent
 * before the client's request has arrived. Embed it; a zeroed struct is valid. */
struct live_receive_barrier {
    struct live_receive_barrier *next; /* in the waiting list */
    uint64_t ticket;
    size_t missing_count;
    struct wheel_timer timer;
    bool is_done;
    bool has_pending;        /* in any answer: see degraded_send_has_pending() */
    void (*done)(void *arg); /* called once, when is_done is set; NULL: no waiter yet */
    void *arg;
};
enum { LIVE_RECEIVE_BARRIER_MS = 100 }; /* timeout, beyond two round trips */

/* user: selects the workers that ask and answer. */
void live_receive_ask(struct live_receive *in, struct span user,
                      struct live_receive_barrier *barrier);
void live_receive_answered(struct live_receive *in, uint64_t ticket, bool has_pending);
void live_receive_forget(struct live_receive *in, struct live_receive_barrier *barrier);

/* Processes a session's queued notes at once. Call only after a new claim of it is applied
 * here: all earlier entries are then applied too, and the rest never will be. */
void live_receive_flush_session(struct live_receive *in, struct span session_id);

/* Implement im_peer_opened(), im_peer_lost() and im_peer_received(). Any thread. */
void live_receive_peer_opened(struct im *im, uint64_t node, uint64_t epoch);
void live_receive_peer_lost(struct im *im, uint64_t node);
void live_receive_input(struct im *im, uint64_t from, struct span bytes);

void live_receive_open(struct live_receive *in, struct im_worker *w);
void live_receive_done(struct live_receive *in);

/* Call after the feed has advanced. */
void live_receive_advance(struct live_receive *in);
/* Call before the feed advances to index: delivers the transient stanzas that are already
 * due. */
void live_receive_make_way(struct live_receive *in, uint64_t index);
