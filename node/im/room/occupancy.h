/* SPDX-License-Identifier: Apache-2.0 */
/* Room occupancy (XEP-0045): which sessions of this worker are in which rooms, and delivery of
 * room events to them.
 *
 * Events come from the change feed, in log order, except those of room_status.h. The replicated
 * state has the full occupant lists; this is the local subset, so a row about any other room
 * costs one lookup. A room message is sent like an inbox message, under its log index and with
 * a send mark if the session is resumable, so missed messages are known exactly
 * (room_catchup.h).
 *
 * Threads: the owning worker. */
#pragma once

#include <stdint.h>

#include "base/util/hashmap.h"
#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"
#include "replication/read/read_room.h"

struct im_worker;
struct packet;
struct session;

/* A room with at least one occupant on this worker. */
struct occupancy_room {
    char *name;
    Store__RoomRow *row; /* as of the last configuration change; NULL if the room is gone */
    struct occupancy *first;
    uint64_t last_message, last_event; /* log indexes; the second includes messages */
    /* If the room has hidden occupants: the session ids of the others, as a set. */
    struct hashmap shown;
    bool has_shown;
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
void occupancy_deliver_message(struct occupancy_room *room, const Store__MessageRow *message,
                               struct packet *p);
/* Whether this occupant is a recipient of the message. */
bool occupancy_is_meant(const struct occupancy *at, const Store__MessageRow *message);

/* The session's occupancy of a room, or NULL. */
struct occupancy *occupancy_find(const struct session *s, struct span room);
/* Loads the occupancies of a session that resumes here from the store. */
void occupancy_restore(struct session *s);
/* Drops the occupancies of a session that ends or moves to another node. The remaining
 * occupants are notified through the log. */
void occupancy_forget(struct session *s);

/* Sets whether the session has left the room, or has asked to. Presence without the MUC element
 * is then a late status, not a join. It remembers as many rooms as it may be in. */
void occupancy_set_left(struct session *s, struct span room, bool has_left);

/* Visits the room's occupants whose presence is broadcast. In a large room, it does not read
 * the others more than once. */
void occupancy_each_shown(const struct occupancy *at, read_room_occupant_fn each, void *arg);

/* Sends the local occupants a status, or an absence, from room_status.h. */
void occupancy_notify_status(const struct im_worker *w, const struct occupancy_room *room,
                             const Store__RoomOccupantRow *row, struct span body);
void occupancy_notify_absent(const struct im_worker *w, const struct occupancy_room *room,
                             const Store__RoomOccupantRow *row);
/* Sends an occupant an event about itself or another occupant. row: ROOM_OCCUPANT or another
 * room row of the feed. */
void occupancy_notify(const struct occupancy *at, const Store__FeedRow *row);
/* The same, for an occupant's current state. */
void occupancy_notify_occupant(const struct occupancy *at, const Store__RoomOccupantRow *row);
/* Sends a row about the session itself, which is not in the room. */
void occupancy_notify_outsider(struct session *s, const Store__FeedRow *row);
