/* SPDX-License-Identifier: Apache-2.0 */
/* Requests to the service of rooms, to a room, or to one of its occupants. The first two are
 * answered here and in the other muc_*.c; the last goes on to the occupant's client, both known
 * to each other by nick (XEP-0045, 17.4), but for the question whether one is still inside
 * (XEP-0410).
 *
 * Threads: the user's worker. */
#pragma once

#include "node/xmpp/xmpp_iq.h"

/* iq->to is an address that rooms_is(); the stanza may be an answer, too. */
void muc_iq_handle(struct xmpp_iq *iq);

/* What the asker is in the room that the request is for. */
struct muc_iq_asker {
    Store__RoomAffiliation affiliation;
    Store__RoomRole role; /* ROLE_NONE: is not inside */
};
struct muc_iq_asker muc_iq_asker(const struct xmpp_iq *iq);

/* Whether the asker may read what was said there. */
bool muc_iq_may_read(const struct xmpp_iq *iq);

/* Proposes a change of the room, and answers the request after the commit. */
void muc_iq_change(struct xmpp_iq *iq, Store__RoomChange *change);

/* A moderator's answer to a visitor who wants to speak. It comes as a message. */
void muc_iq_grant_voice(struct xmpp_iq *in, struct span nick);

/* A text of the arena for a message of protobuf-c; SPAN_NONE: an empty one. */
char *muc_iq_text(struct arena *arena, struct span text);

/* The condition that a refusal of the log is answered with (replication/apply_room.h). */
enum stanza_error_condition muc_iq_condition(int rc, const Store__Result *result);
