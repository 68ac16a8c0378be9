/* SPDX-License-Identifier: Apache-2.0 */
/* Reads rooms, affiliations and occupants. Ownership, threads and errors as in read.h.
 *
 * read_archive.h reads a room's archive like a user's; the history for a new occupant is the
 * last page before its RoomEnter. read_feed_of() returns the messages since a position,
 * including unarchived ones. */
#pragma once

#include <stddef.h>

#include "base/util/macros.h"
#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"
#include "replication/read/read_cursor.h"

struct arena;
struct statedb_view;

/* Rooms are NAME@conference.DOMAIN. */
#define READ_ROOM_SERVICE "conference."

enum {
    READ_ROOM_LARGE_ABOVE = 200,    /* the default of rooms.default_large_above */
    READ_ROOM_GROUP_CHAT_MAX = 20,  /* affiliations */
    READ_ROOM_HISTORY_LOOKS = 1000, /* messages without content that a history passes over */
};

int read_room(const struct statedb_view *view, struct span room, Store__RoomRow **ret_row);
/* The row of a destroyed room whose name is still reserved. The other reads skip such rows. */
int read_room_tombstone(const struct statedb_view *view, struct span room,
                        Store__RoomRow **ret_row);

static inline bool read_room_is_held(const Store__RoomRow *row)
{
    return row->archive && row->archive->kind == STORE__ARCHIVE_POLICY__KIND__HOLD;
}

/* A small private room, which notifies like a chat. */
static inline bool read_room_is_group_chat(const Store__RoomRow *row)
{
    return row->config->is_members_only && row->config->is_open && row->n_teams == 0 &&
           row->member_count <= READ_ROOM_GROUP_CHAT_MAX;
}

/* To those who are not its members, a private room answers as one that does not exist. */
static inline bool read_room_is_secret(const Store__RoomRow *row)
{
    return row->config && row->config->is_members_only && row->config->is_hidden;
}

/* Whether the room archives messages. is_off: the cluster's archive is turned off. */
static inline bool read_room_archives(const Store__RoomRow *row, bool is_off)
{
    const bool has_policy =
        row->archive && row->archive->kind != STORE__ARCHIVE_POLICY__KIND__STANDARD;
    return read_room_is_held(row) || (!row->config->is_passing && (!is_off || has_policy));
}

/* Whether the presence of occupants with this role is not broadcast (XEP-0045, 7.2.3). */
static inline bool read_room_hides(const Store__RoomRow *row, Store__RoomRole role)
{
    return (row->config->hidden_roles >> role & 1) ||
           (row->is_large && role != STORE__ROOM_ROLE__ROLE_MODERATOR);
}

/* Whether the room relays chat states and markers from an occupant with this role. */
static inline bool read_room_relays_states(const Store__RoomRow *row, Store__RoomRole role)
{
    return !read_room_hides(row, role) &&
           !read_room_hides(row, STORE__ROOM_ROLE__ROLE_PARTICIPANT);
}

/* The log index of the last admission of somebody who may not read what came before: a guest,
 * an insider, or the other side of an exempt room. Of a mirror, it is the host's. 0: none. */
static inline uint64_t read_room_admission_index(const Store__RoomRow *row)
{
    uint64_t last = MAX(row->guest_index, row->exemption ? row->exemption->id : 0);

    for (size_t i = 0; i < row->n_crossings; i++)
        last = MAX(last, row->crossings[i]->id);
    return last;
}

/* Whether an archived message belongs in the history for a new occupant (XEP-0045, 7.2.13).
 * Subjects, retracted messages, reactions and markers do not. */
bool read_room_is_history(const Store__MessageRow *m);

/* Whether it is the room's own message about changes of its members. */
bool read_room_is_notice(const Store__MessageRow *m);

static inline bool read_room_is_private(const Store__MessageRow *m)
{
    return m->room && m->room->only_user[0];
}

/* A private message as one of its users knows it: an ordinary message from or to room/nick,
 * without the other's JID. Returns any other message as it is. */
const Store__MessageRow *read_room_private_for(const Store__MessageRow *m, struct span user,
                                               struct arena *arena);

/* The configuration of a new room, from the settings rooms.default_*. Texts are in the arena.
 * Returns 0 or an error. */
#define READ_ROOM_DEFAULTS "rooms.default_"
int read_room_defaults(const struct statedb_view *view, struct arena *arena,
                       Store__RoomConfig *ret_config);

/* Who may send private messages: anyone, participants, moderators or none. The second returns
 * false for another word. */
const char *read_room_private_messages(const Store__RoomConfig *config);
bool read_room_parse_private_messages(const char *word, Store__RoomConfig *config);

/* Whether the room lists of a user show the room. */
bool read_room_is_listed_for(const struct statedb_view *view, struct span room,
                             const Store__RoomRow *row, struct span user);

int read_room_vcard(const struct statedb_view *view, struct span room,
                    Store__RoomVcard **ret_row);

/* Rooms after a name (SPAN_NONE: from the first), in byte order, at most max. */
struct read_room_page {
    struct read_cursor cursor;
    size_t left;
    struct span room;
    const Store__RoomRow *row;
};
struct read_room_page read_room_page_open(const struct statedb_view *view, struct span after,
                                          size_t max, int *ret_rc);
bool read_room_page_next(struct read_room_page *it);

/* What the room has decided about an address. The row's affiliation is NONE if that is only a
 * role or a removal. */
int read_room_standing(const struct statedb_view *view, struct span room, struct span address,
                       Store__RoomMemberRow **ret_row);
/* The same if it has an affiliation. address: a bare JID or a domain. */
int read_room_member(const struct statedb_view *view, struct span room, struct span address,
                     Store__RoomMemberRow **ret_row);
/* Whether one of the user's teams is a member of the room. */
bool read_room_has_team_of(const struct statedb_view *view, struct span room, struct span user);
/* The user's own affiliation; or else membership by a team; or else that of the user's domain
 * (XEP-0045, 9.2). A removal by the room's admins ends the last two memberships too. OUTCAST
 * after a failed read. */
Store__RoomAffiliation read_room_affiliation(const struct statedb_view *view, struct span room,
                                             struct span user);
/* A domain can be banned or be a member, but has no privileges. */
static inline bool read_room_is_for_domains(Store__RoomAffiliation affiliation)
{
    return affiliation <= STORE__ROOM_AFFILIATION__AFFILIATION_MEMBER;
}
/* Members, admins, owners and outcasts, in the order of their addresses. */
struct read_room_members {
    struct read_cursor cursor;
    struct span address;
    const Store__RoomMemberRow *row;
};
struct read_room_members read_room_members_open(const struct statedb_view *view,
                                                struct span room, int *ret_rc);
bool read_room_members_next(struct read_room_members *it);

/* The same with the other rows of read_room_standing(). */
struct read_room_standings {
    struct read_cursor cursor;
    struct span address;
    const Store__RoomMemberRow *row;
};
struct read_room_standings read_room_standings_open(const struct statedb_view *view,
                                                    struct span room, int *ret_rc);
bool read_room_standings_next(struct read_room_standings *it);

/* Look up an occupant by session id, or one of the occupants with a nick. */
int read_room_occupant(const struct statedb_view *view, struct span room,
                       struct span session_id, Store__RoomOccupantRow **ret_row);
int read_room_nick(const struct statedb_view *view, struct span room, struct span nick,
                   Store__RoomOccupantRow **ret_row);
typedef bool (*read_room_occupant_fn)(const Store__RoomOccupantRow *row, void *arg);
/* All occupants with the nick. */
int read_room_nick_each(const struct statedb_view *view, struct span room, struct span nick,
                        read_room_occupant_fn each, void *arg);
/* All sessions in a room, in unspecified order. */
struct read_room_occupants {
    struct read_cursor cursor;
    const Store__RoomOccupantRow *row;
};
struct read_room_occupants read_room_occupants_open(const struct statedb_view *view,
                                                    struct span room, int *ret_rc);
bool read_room_occupants_next(struct read_room_occupants *it);

/* The rooms that a session is in. */
struct read_room_entered {
    struct read_cursor cursor;
    const Store__RoomSessionRow *row;
    size_t next;
    struct span room;
};
struct read_room_entered read_room_entered_open(const struct statedb_view *view,
                                                struct span session_id, int *ret_rc);
bool read_room_entered_next(struct read_room_entered *it);

/* The hash of the room's first photo, or "". row may be NULL. */
static inline const char *read_room_avatar(const Store__RoomRow *row)
{
    return row && row->n_avatar_hashes > 0 ? row->avatar_hashes[0] : "";
}

enum { READ_ROOM_PINS_MAX = 50 };
