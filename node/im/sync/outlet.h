/* SPDX-License-Identifier: Apache-2.0 */
/* Send side of the live channel to other nodes: a worker's session updates, and transient
 * stanzas for sessions elsewhere. Notes are batched per loop iteration.
 *
 * A stanza without a durable effect, mainly presence, counts as effective once another node has
 * it, so that it survives a failure of this node (rules.md: M3). If no other node is reachable,
 * it is effective at once.
 *
 * Threads: the owning worker. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/event/mailbox.h"
#include "base/event/wheel.h"
#include "base/util/strbuf.h"
#include "node/im/core/packet.h"
#include "node/im/session/session.h"
#include "presenced/live/v1/live.pb-c.h"

struct im_worker;
struct live;
struct marks_mark;
struct outlet_post;
struct presence;
struct user;

enum {
    OUTLET_FLIGHT_MAX = 32 << 20, /* bytes in flight; beyond it transient stanzas are refused */
    OUTLET_SLOW_MS = 1000,        /* slower nodes are not waited for */
    OUTLET_WAYS_MAX = 64,
};

/* The batches in flight to one node. */
struct outlet_way {
    uint64_t node;
    struct outlet_post *oldest, *newest; /* NULL: none, and the slot is free */
};

/* A wait for another node's acknowledgement. Embed it. */
struct outlet_wait {
    struct outlet_wait *next;
    void (*taken)(struct outlet_wait *wait);
};

struct outlet {
    struct im_worker *worker;
    struct outlet_post *open; /* the batch being filled */
    struct outlet_way ways[OUTLET_WAYS_MAX];
    uint64_t post_count;        /* numbers the batches */
    struct outlet_post *broken; /* failed before any other node received them */
    struct message turn;
    struct wheel_timer again;
    size_t flight_size;
    bool is_turn_asked;
};

void outlet_open(struct outlet *o, struct im_worker *w);
void outlet_done(struct outlet *o); /* nothing may be in flight */
/* Sends the current batch now. */
void outlet_flush(struct outlet *o);

/* Returns true if the node has yet to acknowledge the batches addressed only to it, up to
 * number last_post. taken() is then called once, asynchronously, even if the link fails.
 * Returns false for a slow node. */
bool outlet_wait(struct outlet *o, uint64_t to, uint64_t last_post, struct outlet_wait *wait);

/* Sends a change of the session's live record. n: the stanza that caused it, or 0; it is
 * effective once another node has the change (held_expect()). left: the unavailable presence
 * just sent, or NULL. */
void outlet_tell(struct session *s, uint64_t n, const struct presence *left);
/* The same for the session's directed presence. */
void outlet_tell_directed(struct session *s, uint64_t n, const struct presence *p);

/* Tells a session's owner that its presence is older than one seen here. */
void outlet_correct(struct im_worker *w, const struct live *l);

/* Sends a transient packet to a session on another node. ERR_FULL: too much is in flight. */
int outlet_packet(struct im_worker *w, const struct live *to, const struct packet *p,
                  enum packet_wrap wrap, uint64_t after_index);
/* Sends a bounce to a session on another node. */
void outlet_bounce(struct im_worker *w, const struct live *to, const struct packet *p,
                   const char *reason);
/* Tells a session on another node which session was sent the early copy of its stanza n. */
void outlet_taken(struct im_worker *w, const struct live *to, uint64_t n,
                  const struct marks_mark *by);
/* Sends an echo request to all nodes (to = 0), or a reply to one. user selects the worker. */
void outlet_echo(struct im_worker *w, uint64_t to, struct span user, uint64_t ticket,
                 bool is_answer);

/* Sends a note that concerns no session; to = 0 means all nodes. user selects the worker. */
void outlet_say(struct im_worker *w, uint64_t to, struct span user, Live__Note *note);

/* Forwards to a node the mirrors of a user's sessions on third nodes, which it may not
 * reach. */
void outlet_tell_user(struct im_worker *w, uint64_t to, const struct user *u);

/* Sends a node the records of local and of orphaned sessions; with to = 0, sends all nodes only
 * the orphaned ones. Orphans are included only if changed since loop time orphans_since_ms. */
void outlet_tell_all(struct im_worker *w, uint64_t to, uint64_t orphans_since_ms);
