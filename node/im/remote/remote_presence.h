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

#include <stdbool.h>
#include <stdint.h>

#include "base/util/span.h"

struct im;
struct im_worker;
struct presence;
struct user;

/* per user; no unavailable presence is generated for the excess */
enum { REMOTE_PRESENCE_SEEN_MAX = 5000 };

/* Notifies all local workers of a domain's state. node: the node that has a new connection for
 * it, or 0. is_reached: at least one node has a connection. */
void remote_presence_notify(struct im *im, struct span domain, uint64_t node, bool is_reached);

/* Records a remote contact's presence that is sent to the user's clients. */
void remote_presence_seen(struct user *u, const struct presence *p);

/* Resends the user's pending subscribe request to the contact. */
void remote_presence_ask_again(struct im_worker *w, struct span user, struct span contact);

void remote_presence_done(struct im_worker *w);
