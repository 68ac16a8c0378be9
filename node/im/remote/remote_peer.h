/* SPDX-License-Identifier: Apache-2.0 */
/* Presence and PEP events from peer clusters.
 *
 * The node that receives them passes them to every worker of every node, together with the
 * peer's heartbeats. Each worker remembers what its users were shown, so that
 *   - a snapshot after a new link repeats nothing and withdraws what has gone meanwhile;
 *   - when the peer is silent, each of its resources goes unavailable once.
 *
 * Threads: the given worker. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"
#include "presenced/peering/v1/peering.pb-c.h"

struct im_worker;
struct packet;

enum { REMOTE_PEER_SHOWN_MAX = 2000000 }; /* per worker and peer; the excess is not withdrawn */

/* index: the log index of the stored message, or 0 for a transient packet. */
struct packet *remote_peer_packet_of(const Peering__Stanza *stanza, uint64_t index);

/* Returns the message in an item, if it has one, to its sender. */
void remote_peer_bounce_item(struct im_worker *w, const Peering__Item *item,
                             const char *reason);

/* Passes a packed Frame to all workers of the cluster. Its items are valid, and their senders
 * are the peer's. after_index: the log entry that must take effect first. */
void remote_peer_spread(struct im_worker *w, uint64_t peer, struct span frame,
                        uint64_t after_index);
/* The same to the workers of this node. */
void remote_peer_spread_here(struct im_worker *w, uint64_t peer, struct span frame,
                             uint64_t after_index);

/* Visits the peer's resources that a user was shown as available. It scans those of all users.
 */
void remote_peer_each_shown(struct im_worker *w, uint64_t peer, struct span user,
                            void (*each)(struct span address, void *arg), void *arg);

/* Visits all resources of peers that users were shown, and forgets those that are meant. */
typedef bool (*remote_peer_shown_fn)(struct span user, struct span address, void *arg);
void remote_peer_forget_shown(struct im_worker *w, remote_peer_shown_fn is_meant, void *arg);

/* Whether the user's home is a peer that asks for its conversation list (conversations.proto),
 * and this is the worker of that peer's link. */
bool remote_peer_lists_rooms(struct im_worker *w, struct span user);

/* Call several times a second. Withdraws the presence of peers that were silent for
 * outage_ms. */
void remote_peer_watch(struct im_worker *w, uint64_t outage_ms);

/* Whether remote_peer_watch() has found the peer silent, and it has not been heard since. */
bool remote_peer_is_silent(struct im_worker *w, uint64_t peer);

/* Time since the peer's last frame from another sender than this one (link_state.proto);
 * UINT64_MAX: there was none. */
uint64_t remote_peer_silent_ms(struct im_worker *w, uint64_t peer, uint32_t sender);

/* Time since the peer's last frame. Without one, *ret_is_heard is false, and it counts from the
 * first call. */
uint64_t remote_peer_quiet_ms(struct im_worker *w, uint64_t peer, bool *ret_is_heard);

/* Whether the peer has asked for a snapshot since the last call. For ROUTING_FEDERATION:
 * whether any peer has. */
bool remote_peer_wants_snapshot(struct im_worker *w, uint64_t peer);

/* Records, and returns, the number of our last complete snapshot to the peer. */
void remote_peer_set_snapshot(struct im_worker *w, uint64_t peer, uint64_t number);
uint64_t remote_peer_snapshot(struct im_worker *w, uint64_t peer);

void remote_peer_done(struct im_worker *w);

/* Whether a peer's admin API asks for a lease, as DOMAIN/published. The clusters may share that
 * domain, so here the watcher is DOMAIN@PEER-KEY/published, which routes the answers. */
bool remote_peer_is_api_probe(const Peering__Presence *presence);
/* The address as the peer knows it. The result may point into the buffer. */
struct span remote_peer_outside_address(struct span address, struct strbuf *buffer);
