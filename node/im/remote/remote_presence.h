/* SPDX-License-Identifier: Apache-2.0 */
/* Presence exchange with remote domains (remote_domain.h). Tracks which domains are reachable
 * and which remote resources each user of this worker has seen as available.
 *
 * When a domain becomes reachable, its contacts are sent our users' presence and are probed.
 * When it becomes unreachable, clients receive unavailable presence for its contacts. Each node
 * does this for the sessions that it serves.
 *
 * Threads: the given worker; remote_presence_notify() from any thread. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

struct im;
struct im_worker;
struct packet;
struct presence;
struct session;
struct user;

/* per user; no unavailable presence is generated for the excess */
enum { REMOTE_PRESENCE_SEEN_MAX = 5000 };

/* Whether the address is federated or a component's, so that the traffic of its server's rooms
 * goes through the log. Any thread. */
bool remote_presence_queues_rooms(const struct im *im, struct span address);

/* Whether directed presence may be for an occupant of a federated room, and so goes through the
 * log like the messages to that room; and the new packet that carries it. */
bool remote_presence_is_queued(const struct im_worker *w, struct span to);
struct packet *remote_presence_packet(const struct presence *p);

/* RFC 6121, 4.3.2: answers a probe from a remote entity that has no subscription with
 * `unsubscribed`, whether or not the user exists. */
void remote_presence_reject_probe(struct im_worker *w, struct span user, struct span from);

/* Notifies all local workers of a domain's state. node: the node that has a new connection for
 * it, or 0. is_reached: at least one node has a connection. */
void remote_presence_notify(struct im *im, struct span domain, uint64_t node, bool is_reached);

/* Records a remote contact's presence that is sent to the user's clients. */
void remote_presence_seen(struct user *u, const struct presence *p);
/* The same for the stored presence of an occupant of a component's room. */
void remote_presence_seen_occupant(struct user *u, const struct packet *p);

/* Records unavailable presence of a remote resource for the user's bare JID, also on nodes that
 * only mirror the user's sessions. Ignores other presence. */
void remote_presence_note_left(struct user *u, const struct presence *p);
/* Repeats that presence for a session that was taken over, because a probe's answer names only
 * available resources. Call it before the probes, whose answers restore those that are back. */
void remote_presence_repeat_left(struct session *s, uint64_t since_ms);

/* Resends the user's pending subscribe request to the contact. */
void remote_presence_ask_again(struct im_worker *w, struct span user, struct span contact);

void remote_presence_done(struct im_worker *w);
