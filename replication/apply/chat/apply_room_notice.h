/* SPDX-License-Identifier: Apache-2.0 */
/* A room's message about changes of its members (proto/archive/room_changes.h). It has no body,
 * and is archived, so clients show the same lines later.
 *
 * It shows nobody more than presence does: a room that is anonymous or has guests names only
 * its visible occupants, by nick, a room with an insider names only those too, and a room that
 * hides roles says nothing. An entry stores one message, so one notice has all changes of a
 * command. */
#pragma once

#include "proto/archive/room_changes.h"
#include "replication/apply/chat/apply_room_row.h"

/* How the room may name a user. Call it while the user is still an occupant. */
struct room_changes_party
apply_room_notice_name(struct apply *a, const struct apply_room_row *room, struct span user);

/* Adds a change, if the room may name the user. */
void apply_room_notice_add(struct apply *a, const struct apply_room_row *room,
                           struct room_changes *changes, const char *type, struct span user);
/* The same for a team. */
void apply_room_notice_add_team(const struct apply_room_row *room, struct room_changes *changes,
                                const char *type, const char *team);

/* Whether nothing has been said yet. Those who are added then need no line. */
bool apply_room_notice_is_early(struct apply *a, const struct apply_room_row *room);

/* Posts the changes, if there are any and the room exists. Its row must be written. */
void apply_room_notice_post(struct apply *a, struct span name,
                            const struct room_changes *changes);

/* An invitation is its entry's message, so the invitee is announced on entering. */
void apply_room_notice_arrival(struct apply *a, struct apply_room_row *room, struct span user);
