/* SPDX-License-Identifier: Apache-2.0 */
/* Room occupancy (XEP-0045): which sessions of this worker are in which rooms, and delivery of
 * room events to them.
 *
 * All events come from the change feed, in log order. The replicated state has the full
 * occupant lists; this is the local subset, so a row about any other room costs one lookup. A
 * room message is sent like an inbox message, under its log index and with a send mark if the
 * session is resumable, so missed messages are known exactly (room_catchup.h).
 *
 * Threads: the owning worker. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

struct im_worker;
struct packet;
struct session;

/* A room with at least one occupant on this worker. */
struct occupancy_room {
    char *name;
    Store__RoomRow *row; /* as of the last configuration change; NULL if the room is gone */
    struct occupancy *first;
};

/* One session's occupancy of one room. */
struct occupancy {
    struct occupancy_room *room;
    struct session *session;
    struct occupancy *next;         /* in the room's list */
    struct occupancy *next_entered; /* in the session's list */
    char *nick;
    Store__RoomRole role;
    uint64_t entered; /* log index of the RoomEnter */
    bool is_welcomed; /* the occupant list was sent since the session resumed here */
};

/* Handles a room row from the change feed. */
void occupancy_row(struct im_worker *w, uint64_t index, const Store__FeedRow *row);
/* For a ROOM_MESSAGE row: find the room, then deliver its message p to the local occupants. */
struct occupancy_room *occupancy_find_room(const struct im_worker *w, struct span room);
void occupancy_deliver_message(const struct occupancy_room *room,
                               const Store__MessageRow *message, struct packet *p);
/* Whether this occupant is a recipient of the message. */
bool occupancy_is_meant(const struct occupancy *at, const Store__MessageRow *message);

/* The session's occupancy of a room, or NULL. */
struct occupancy *occupancy_find(const struct session *s, struct span room);
/* Loads the occupancies of a session that resumes here from the store. */
void occupancy_restore(struct session *s);
/* Drops the occupancies of a session that ends or moves to another node. The remaining
 * occupants are notified through the log. */
void occupancy_forget(struct session *s);

/* Sends an occupant an event about itself or another occupant. row: ROOM_OCCUPANT or another
 * room row of the feed. */
void occupancy_notify(const struct occupancy *at, const Store__FeedRow *row);
/* The same, for an occupant's current state. */
void occupancy_notify_occupant(const struct occupancy *at, const Store__RoomOccupantRow *row);
/* Sends a row about the session itself, which is not in the room. */
void occupancy_notify_outsider(struct session *s, const Store__FeedRow *row);
