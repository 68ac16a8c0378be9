/* SPDX-License-Identifier: Apache-2.0 */
/* Ordered receive queues for notes from other nodes. Each worker has two: one for session
 * updates, and one for transient stanzas and everything else.
 *
 * A note is processed only after this node has applied the log entries that it must not
 * overtake, such as an earlier message or a block that hides a presence. Its queue waits for at
 * most INLET_PATIENCE_MS, so presence does not depend on consensus. The entries that a
 * transient stanza waits for were committed before it was sent, and the feed yields to stanzas
 * that are due (inlet_make_way()), so no later message overtakes it.
 *
 * Threads: the owning worker. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/event/wheel.h"
#include "base/util/span.h"

struct im;
struct im_worker;
struct inlet_note;

enum {
    INLET_PATIENCE_MS = 2000,
    INLET_WAITING_MAX = 100000, /* notes; beyond it ordering is not enforced */
    INLET_PEERS_MAX = 64,
};

struct inlet_peer {
    uint64_t node, epoch;
    uint64_t lost_ms;        /* 0: connected */
    uint64_t former_lost_ms; /* when its previous incarnation ended, or was found to have */
};

struct inlet_line {
    struct inlet_note *first, *last; /* not yet processed */
    size_t waiting_count;
    struct wheel_timer timer;
    uint64_t patience_end_ms; /* deadline of the first note; 0: not waiting */
    uint64_t stuck_index; /* applied index at the last timeout; no waiting until it advances */
    bool is_hearing;      /* the note before `first` is being processed */
};

struct inlet {
    struct im_worker *worker;
    struct inlet_line sessions, others;
    struct inlet_peer peers[INLET_PEERS_MAX];
    size_t peer_count;
    struct inlet_echo *echoes;
    uint64_t last_ticket;
};

/* An echo round trip to all reachable nodes. Once they have answered, everything they sent
 * before the client's request has arrived. Embed it; a zeroed struct is valid. */
struct inlet_echo {
    struct inlet_echo *next; /* in the waiting list */
    uint64_t ticket;
    size_t missing_count;
    struct wheel_timer timer;
    bool is_done;
    void (*done)(void *arg); /* called once, when is_done is set; NULL: no waiter yet */
    void *arg;
};
enum { INLET_ECHO_MS = 100 }; /* timeout */

/* user: selects the workers that ask and answer. */
void inlet_ask(struct inlet *in, struct span user, struct inlet_echo *echo);
void inlet_answered(struct inlet *in, uint64_t ticket);
void inlet_forget(struct inlet *in, struct inlet_echo *echo);

/* Processes a session's queued notes at once. Call only after a new claim of it is applied
 * here: all earlier entries are then applied too, and the rest never will be. */
void inlet_hear_of(struct inlet *in, struct span session_id);

/* Implement im_peer_opened(), im_peer_lost() and im_peer_said(). Any thread. */
void inlet_peer_opened(struct im *im, uint64_t node, uint64_t epoch);
void inlet_peer_lost(struct im *im, uint64_t node);
void inlet_said(struct im *im, uint64_t from, struct span bytes);

void inlet_open(struct inlet *in, struct im_worker *w);
void inlet_done(struct inlet *in);

/* Call after the feed has advanced. */
void inlet_advance(struct inlet *in);
/* Call before the feed advances to index: delivers the transient stanzas that are already
 * due. */
void inlet_make_way(struct inlet *in, uint64_t index);
