/* SPDX-License-Identifier: Apache-2.0 */
/* Early copies: message delivery without a leader, when nothing can be stored. The recipient
 * gets an early copy. The message is stored once there is a leader again, and a client that had
 * the copy gets no duplicate.
 *
 * A copy is identified by the sender's session, stanza number n, ID and content. The spool
 * learns which sessions have confirmed its messages (spool_backlog.h), and the stored message
 * records them.
 *
 * Threads: the given session's worker. */
#pragma once

#include <stdint.h>

#include "base/util/hashmap.h"
#include "node/im/core/packet.h"

struct early_delivery_copy;
struct early_delivery_source;
struct im_worker;
struct outbound_queue_item;
struct session;
struct user;

/* The early copies that a session's client was sent. */
struct early_delivery {
    struct hashmap copies;                 /* identity to struct early_delivery_copy */
    struct hashmap contents;               /* content hash to a list of the spooled copies */
    struct early_delivery_source *sources; /* list of the other nodes that sent spooled ones */
};

/* Whether the packet is an early copy. */
static inline bool early_delivery_is(const struct packet *p)
{
    return p->n != 0 && p->index == 0;
}

/* Whether the copy is obsolete: the local log already has the message, or the end of the
 * sender's session. So is that of a spooled message whose address somebody else has by now. */
bool early_delivery_is_stored(const struct im_worker *w, const struct packet *p);

/* Whether the session has seen the copy that another node's spool sent before this one. If not,
 * that node is asked to resend. previous: its sequence number; 0: there is none. */
bool early_delivery_follows(struct session *s, const struct packet *p, uint64_t previous);

/* Registers a copy that is about to be sent. Returns false for a duplicate. */
bool early_delivery_begin(struct session *s, const struct packet *p,
                          struct outbound_queue_item *item);
/* The copy was written with its sequence number. */
void early_delivery_written(struct session *s, const struct outbound_queue_item *item);
/* Requests the send mark of a copy that is written and stored, but not confirmed. */
void early_delivery_mark(struct session *s, const struct early_delivery_copy *copy);
/* The client confirmed the copy. */
void early_delivery_confirmed(struct session *s, const struct outbound_queue_item *item);
/* The client refused the copy. Returns the inbox row that the session holds for it, or 0 if the
 * message is not stored yet. The stored message is then delivered as if there were no copy. */
uint64_t early_delivery_refused(struct session *s, const struct outbound_queue_item *item);

/* The message is now stored. Returns true if the client was sent the copy and needs no
 * other. */
bool early_delivery_stored(struct session *s, const struct packet *p);

/* For the copies that the client of an abandoned session has (abandoned_session.h).
 * early_delivery_collect() adds to a map those that are confirmed or counted by h. */
void early_delivery_collect(const struct session *s, uint64_t h, struct hashmap *copies);
bool early_delivery_is_among(const struct hashmap *copies, const struct packet *p);
/* Lets a new session of that client treat them as its own confirmed copies. */
void early_delivery_inherit(struct session *s, const struct hashmap *copies);
/* Reports them to their spools as confirmed by that session. */
void early_delivery_confirm_all(struct user *u, struct span session_id,
                                const struct hashmap *copies);
void early_delivery_free_all(struct hashmap *copies);

/* Call when the session ends. Returns whether an inbox row was released. */
bool early_delivery_done(struct session *s);
