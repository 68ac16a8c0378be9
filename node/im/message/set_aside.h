/* SPDX-License-Identifier: Apache-2.0 */
/* Presence to rooms in degraded mode: joins, leaves, and changes that need the log. Clients do
 * not repeat a refused join, so these stanzas wait in their session until there is a quorum.
 *
 * They keep their place in the session's order for the log, but delay no other stanza. Where
 * the node acknowledges without the log, it acknowledges them too. The session then cannot
 * resume on another node until they are applied (takeover_check.h). If this node fails first,
 * the client logs in again, and repeats its joins.
 *
 * Threads: the user's worker. */
#pragma once

struct session;

/* Per session. Beyond these limits a join is refused, and a leave waits unacknowledged. */
enum { SET_ASIDE_COUNT_MAX = 256, SET_ASIDE_SIZE_MAX = 1 << 20 };

/* Sets the session's pending presence to rooms aside. Presence to the same occupant JID as the
 * room's previous stanza is merged into that one. */
void set_aside_session(struct session *s);
/* Whether a stanza that is set aside may have been acknowledged. */
bool set_aside_has_acknowledged(const struct session *s);
