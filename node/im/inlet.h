/* SPDX-License-Identifier: Apache-2.0 */
/* Inlet: what the other nodes say to a worker, in the order in which they say it: one line for
 * the news of sessions, one for live stanzas and all else.
 *
 * Nothing is looked at before this node has applied what it must not overtake: a message that
 * went before a presence, a block that hides it. While that is missing, its line waits, but not
 * for longer than INLET_PATIENCE_MS: presence never waits for consensus. What a live stanza
 * waits for was committed before it was sent; so no message that was sent after it is delivered
 * first, since the feed makes way for what is due (inlet_make_way()).
 *
 * Threads: the worker's. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/span.h"
#include "base/wheel.h"

struct im;
struct im_worker;
struct inlet_note;

enum {
    INLET_PATIENCE_MS = 2000,
    INLET_WAITING_MAX = 100000, /* notes; over it order gives way */
    INLET_PEERS_MAX = 64,
};

struct inlet_peer {
    uint64_t node, epoch;
    uint64_t lost_ms;        /* 0: it is there */
    uint64_t former_lost_ms; /* when its life before this one ended, or was known to have */
};

struct inlet_line {
    struct inlet_note *first, *last; /* not looked at yet */
    size_t waiting_count;
    struct wheel_timer timer;
    uint64_t patience_end_ms; /* of the first; 0: it does not wait */
    uint64_t stuck_index;     /* applied when patience ended: nobody waits before more is */
    bool is_hearing;          /* the one before the first */
};

struct inlet {
    struct im_worker *worker;
    struct inlet_line sessions, others;
    struct inlet_peer peers[INLET_PEERS_MAX];
    size_t peer_count;
    struct inlet_echo *echoes;
    uint64_t last_ticket;
};

/* A question to all nodes that can be reached: everything that they said before the client's
 * request came here is here when they have answered. Embed it; zeroed is ready. */
struct inlet_echo {
    struct inlet_echo *next; /* of those that wait */
    uint64_t ticket;
    size_t missing_count;
    struct wheel_timer timer;
    bool is_done;
    void (*done)(void *arg); /* NULL: nobody waits yet; else called once, when is_done is set */
    void *arg;
};
enum { INLET_ECHO_MS = 100 }; /* nobody waits for longer */

/* user: whose workers ask and answer. */
void inlet_ask(struct inlet *in, struct span user, struct inlet_echo *echo);
void inlet_answered(struct inlet *in, uint64_t ticket);
void inlet_forget(struct inlet *in, struct inlet_echo *echo);

/* Looks at once at what was said of a session. Only when it was claimed anew and that is
 * applied here: what came before is, too, and the rest never will be. */
void inlet_hear_of(struct inlet *in, struct span session_id);

/* The whole of im_peer_opened(), im_peer_lost() and im_peer_said(). Any thread. */
void inlet_peer_opened(struct im *im, uint64_t node, uint64_t epoch);
void inlet_peer_lost(struct im *im, uint64_t node);
void inlet_said(struct im *im, uint64_t from, struct span bytes);

void inlet_open(struct inlet *in, struct im_worker *w);
void inlet_done(struct inlet *in);

/* The feed has come further. */
void inlet_advance(struct inlet *in);
/* The feed is about to go on to the index: live stanzas that need no more of it come first. */
void inlet_make_way(struct inlet *in, uint64_t index);
