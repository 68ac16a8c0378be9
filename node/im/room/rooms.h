/* SPDX-License-Identifier: Apache-2.0 */
/* Client operations on multi-user chat rooms (XEP-0045). Rooms are replicated state
 * (replication/apply/chat/apply_room.h): every node applies room events in the same order and
 * notifies its own clients from the feed (occupancy.h). These functions only propose; the
 * caller's client sees the effect through the feed, like all other occupants. A change of
 * status usually needs no entry (room_status.h).
 *
 * A room is named by its bare JID and an occupant by room/nick, both normalized. Send messages
 * with session_send() in a packet whose `room` is set. `to` is the room (all occupants),
 * room/nick (one occupant), or a user to whom the room forwards it. Messages that the log
 * refuses are bounced.
 *
 * The functions take a stanza's n and answer as described in session.h: done() gets rc, or a
 * result with an outcome and reason from apply_room.h. It is also called on success, which
 * needs a reply only if the stanza was a request.
 *
 * Threads: the session's worker; rooms_is() and rooms_service() from any thread. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"
#include "node/im/session/session.h"
#include "presenced/store/v1/store.pb-c.h"

struct im;
struct im_worker;
struct packet;

/* Whether a JID is the MUC service, a room or an occupant, here or at a peer cluster. */
bool rooms_is(const struct im *im, struct span address);
/* Appends the JID of the MUC service. */
void rooms_service(const struct im *im, struct strbuf *out);

struct rooms_entry {
    struct span room, nick;
    struct span password;              /* may be SPAN_NONE */
    struct span body;                  /* presence payload shown to the other occupants */
    bool is_joining;                   /* RoomEnter.is_joining */
    bool is_existing;                  /* it must not create the room */
    const Store__RoomHistory *history; /* requested history; NULL for the default */
};
/* Joins a room. For an occupant, changes the nick or the presence. Without is_joining, it is
 * dropped if the session has left the room (occupancy_set_left()). */
void rooms_enter(struct session *s, uint64_t n, const struct rooms_entry *entry,
                 struct span ticket, session_done_fn done);
/* Leaves a room, or all rooms if room is SPAN_NONE. body: the final presence payload. */
void rooms_leave(struct session *s, uint64_t n, struct span room, struct span body,
                 struct span ticket, session_done_fn done);
/* Moderator, admin and owner operations, and registration. */
void rooms_change(struct session *s, uint64_t n, const Store__RoomChange *change,
                  struct span ticket, session_done_fn done);

/* Charges the fan-out limit (fanout_limit.h) for `times` stanzas to every occupant. */
void rooms_count_fanout(struct session *s, struct span room, size_t times);

/* Routes a transient request or reply between occupants; p->to is room/nick. Returns 0 if the
 * stanza is handled. Otherwise the caller answers it: ERR_DENIED if the session is not an
 * occupant, ERR_NOT_FOUND if the nick is not in use. */
int rooms_ask(struct session *s, uint64_t n, const struct packet *p);

/* The session's nick in the room, or SPAN_NONE if it is not an occupant. Valid until the next
 * loop iteration. */
struct span rooms_nick(const struct session *s, struct span room);

/* Whether the session is in a room or is joining one. */
bool rooms_has_any(const struct session *s);

/* The room's row, which the front end needs to render its stanzas; NULL if the room is gone.
 * The caller frees *ret_own unless it is NULL. */
const Store__RoomRow *rooms_row(const struct im_worker *w, struct span room,
                                Store__RoomRow **ret_own);
