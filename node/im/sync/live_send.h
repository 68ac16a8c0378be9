/* SPDX-License-Identifier: Apache-2.0 */
/* Send side of the live channel to other nodes: a worker's session updates, and transient
 * stanzas for sessions elsewhere. Notes are batched per loop iteration.
 *
 * A stanza without a durable effect, mainly presence, counts as effective once another node has
 * it, so that it survives a failure of this node (rules.md: M3). If no other node is reachable,
 * it is effective at once, except right after the start (im_worker_awaits_streams()).
 *
 * Threads: the owning worker. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/event/mailbox.h"
#include "base/event/wheel.h"
#include "base/util/list.h"
#include "base/util/strbuf.h"
#include "node/im/core/packet.h"
#include "node/im/session/session.h"
#include "node/im/stream/send_marks.h"
#include "presenced/live/v1/live.pb-c.h"

struct im_worker;
struct live_session;
struct live_send_post;
struct presence;
struct user;

enum {
    LIVE_SEND_FLIGHT_MAX =
        32 << 20,             /* bytes in flight; beyond it transient stanzas are refused */
    LIVE_SEND_SLOW_MS = 1000, /* slower nodes are not waited for */
    LIVE_SEND_WAYS_MAX = 64,
};

/* The batches in flight to one node. */
struct live_send_way {
    uint64_t node;
    TAILQ_HEAD(, live_send_post) posts; /* the oldest first; empty: the slot is free */
};

/* A wait for another node's acknowledgement. Embed it. */
struct live_send_wait {
    struct live_send_wait *next;
    void (*taken)(struct live_send_wait *wait);
};

struct live_send {
    struct im_worker *worker;
    struct live_send_post *open; /* the batch being filled */
    struct live_send_way ways[LIVE_SEND_WAYS_MAX];
    uint64_t post_count;           /* numbers the batches */
    struct live_send_post *broken; /* failed before any other node received them */
    struct message turn;
    struct wheel_timer again;
    size_t flight_size;
    bool is_turn_asked;
};

void live_send_open(struct live_send *o, struct im_worker *w);
void live_send_done(struct live_send *o); /* nothing may be in flight */
/* Sends the current batch now. */
void live_send_flush(struct live_send *o);

/* Returns true if the node has yet to acknowledge the batches addressed only to it, up to
 * number last_post. taken() is then called once, asynchronously, even if the link fails.
 * Returns false for a slow node. */
bool live_send_wait(struct live_send *o, uint64_t to, uint64_t last_post,
                    struct live_send_wait *wait);

/* Sends a change of the session's live record. n: the stanza that caused it, or 0; it is
 * effective once another node has the change (hold_queue_expect()). left: the unavailable
 * presence just sent, or NULL. */
void live_send_update(struct session *s, uint64_t n, const struct presence *left);
/* The same for the session's directed presence. */
void live_send_directed(struct session *s, uint64_t n, const struct presence *p);
/* Sends the session's record with its current safe count, which becomes safe_mirrored once
 * every other full node has it. */
void live_send_safe(struct session *s);

/* Sends the session's record with its send marks up to seq. send_marks_mirrored() reports
 * whether every other full node has it. */
void live_send_marks(struct session *s, uint64_t seq);
/* Sends a status or chat state in a room. n: as for live_send_update(). */
void live_send_room_status(struct session *s, uint64_t n, Live__RoomStatus *status,
                           uint64_t after_index);

/* Sends the session's last record. The worker does not close before the other nodes have it, or
 * are lost. */
void live_send_last(struct session *s);

/* Notifies a session's owner that its presence is older than one seen here. */
void live_send_correct(struct im_worker *w, const struct live_session *l);

/* Sends a transient packet to a session on another node. ERR_FULL: too much is in flight;
 * ERR_TOO_BIG: it exceeds CLUSTER_LIVE_MAX. */
int live_send_packet(struct im_worker *w, const struct live_session *to, const struct packet *p,
                     enum packet_wrap wrap, uint64_t after_index);
/* Sends a bounce to a session on another node. */
void live_send_bounce(struct im_worker *w, const struct live_session *to,
                      const struct packet *p, const char *reason);
/* Asks a session on another node, one of `count`, to reserve a number for a message
 * (send_marks.h); and answers the node that asked. */
void live_send_reserve(struct im_worker *w, const struct live_session *to,
                       const struct packet *p, size_t count, uint64_t after_index);
void live_send_reserved(struct im_worker *w, uint64_t to, const struct packet *p, size_t count,
                        struct send_marks_mark by);
/* Passes send_marks_release() to the session's node. */
void live_send_released(struct im_worker *w, const struct live_session *to,
                        struct send_marks_mark mark);
/* Sends a barrier request to all nodes (to = 0), or a reply to one. user selects the worker. */
void live_send_barrier(struct im_worker *w, uint64_t to, struct span user, uint64_t ticket,
                       bool is_answer);

/* Sends a note that concerns no session; to = 0 means all nodes. user selects the worker. */
void live_send_note(struct im_worker *w, uint64_t to, struct span user, Live__Note *note);

/* Forwards to a node the mirrors of a user's sessions on third nodes, which it may not
 * reach. */
void live_send_user_mirrors(struct im_worker *w, uint64_t to, const struct user *u);

/* Sends a node the records of local and of orphaned sessions; with to = 0, sends all nodes only
 * the orphaned ones. Orphans are included only if changed since loop time orphans_since_ms. */
void live_send_all_sessions(struct im_worker *w, uint64_t to, uint64_t orphans_since_ms);
