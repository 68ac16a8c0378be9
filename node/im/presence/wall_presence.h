/* SPDX-License-Identifier: Apache-2.0 */
/* Presence across walls (read_wall.h): stops it, withdraws what a new wall hides, and restores
 * it when the wall has gone.
 *
 * A local recipient's worker stops presence; for any other recipient the sender's does. Each
 * user notes the contacts whose presence was stopped. After a change of the walls, the worker
 * compares each user's contacts with those notes. Unavailable presence names a contact's
 * resources, so it is sent only for a contact that the client may have seen.
 *
 * Threads: the given worker. */
#pragma once

#include <stdint.h>

#include "base/event/wheel.h"
#include "base/util/strbuf.h"

struct actor_msg;
struct im_worker;
struct presence;
struct session;
struct user;

struct wall_presence {
    uint64_t version;    /* read_wall_version() when the last sweep began */
    uint64_t changed_ms; /* loop time of that */
    struct strbuf users; /* of the sweep in progress; NUL-terminated */
    size_t position;     /* in `users` */
    struct wheel_timer timer;
};

/* Whether a wall separates the user from the address. If so, a contact is noted. */
bool wall_presence_stops(struct user *u, struct span address);
/* The same for presence that has come for the user. */
bool wall_presence_stops_inbound(struct user *u, const struct presence *p);
/* The same for the user's presence to an address that is not local. */
bool wall_presence_stops_outbound(struct user *u, struct span address);

/* Whether a message for a recipient who is not local must be dropped. */
bool wall_presence_stops_remote(struct im_worker *w, struct span to, const struct actor_msg *n);

/* Begins a sweep if the walls have changed. */
void wall_presence_follow(struct im_worker *w);
/* Handles ACTOR_MSG_WALLED, and presence that is_withdrawal. */
void wall_presence_receive(struct im_worker *w, struct span user, const struct actor_msg *n);
/* For a session that has moved to this node, and may have missed a sweep. Returns whether it
 * needs the presence of all its contacts again. */
bool wall_presence_take_over(struct session *s, uint64_t since_ms);

void wall_presence_open(struct im_worker *w);
void wall_presence_close(struct im_worker *w);
