/* SPDX-License-Identifier: Apache-2.0 */
/* Invitations of guests (read_guest.h), and the rules that the applier and the proposer share.
 *
 * An invitation is an object of the kind READ_OBJECT_INVITATION. Its key is a SHA-256 of the
 * link's secret in hexadecimal, and its public ID is the start of the key.
 *
 * Ownership, threads and errors as in read.h. */
#pragma once

#include "base/util/arena.h"
#include "presenced/store/v1/store.pb-c.h"
#include "replication/read/read_cursor.h"

enum {
    READ_INVITATION_KEY_SIZE = 64,
    READ_INVITATION_ID_SIZE = 10,
    READ_INVITATION_DAYS = 7,
    READ_INVITATION_NOTE_MAX = 200, /* bytes */
    READ_INVITATION_BY_ROOM = 10,   /* the indexes */
    READ_INVITATION_BY_SPONSOR = 11,
};

/* Returns 1 with the invitation in the arena, even if it is no longer open. */
int read_invitation(const struct statedb_view *view, struct span key, struct arena *arena,
                    Store__GuestInvitation **ret_invitation);

/* Returns 1 if it can be accepted: it has not expired, and its room and sponsor are as they
 * must be. */
int read_invitation_is_open(const struct statedb_view *view,
                            const Store__GuestInvitation *invitation, uint64_t now_us);

/* Only such a room can be opened to a guest. */
static inline bool read_invitation_suits_room(const Store__RoomRow *row)
{
    return !row->host_peer && !row->is_locked && row->config->is_persistent &&
           row->config->is_members_only;
}

/* row may be NULL. */
static inline bool read_invitation_suits_sponsor(const Store__UserRow *row)
{
    return row && !row->guest && !row->is_disabled && !row->is_im_disabled;
}

/* Whether the walls would keep a guest of this sponsor out of the room. */
bool read_invitation_is_walled(const struct statedb_view *view, struct span room,
                               const Store__RoomRow *row, struct span sponsor);
