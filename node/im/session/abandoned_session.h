/* SPDX-License-Identifier: Apache-2.0 */
/* Ends the session that a client has given up: it asked to resume that session, was refused,
 * and has bound a new one on the same stream (rules.md: M14; tests/model/abandoned.pml). At the
 * node that serves the session, a bind of the same resource on a new stream does so too.
 *
 * On this node the session ends at once. A SessionEnd with the client's h is proposed until it
 * is applied, and the claims of the user's new sessions wait for it.
 *
 * This node may lag, and so have the send marks of an older epoch, which h does not count.
 * Therefore only the SessionEnd confirms marked messages. Until then they are held back. So are
 * the messages that this node applies later, from provisional sessions, and the early copies
 * that h counts if this node was the last to serve the session.
 *
 * Threads: the user's worker. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

struct hashmap;
struct packet;
struct session;
struct user;

/* id has SESSION_ID_SIZE bytes. A session of another user is not affected. The early
 * copies that the client is known to have are added to `copies`, for early_delivery_inherit().
 */
void abandoned_session_end(struct user *u, struct span id, uint32_t client_h,
                           struct hashmap *copies);
/* Whether that session's SessionEnd is outstanding. u may be NULL. */
bool abandoned_session_is(const struct user *u, struct span id);

/* Whether s must not get this inbox row yet. */
bool abandoned_session_holds(const struct session *s, uint64_t index);
/* Whether the user's sessions must not get this early copy yet. */
bool abandoned_session_holds_copy(const struct user *u, const struct packet *p);
/* The same as the first, for a message from the change feed. If it returns true, the message is
 * delivered after the SessionEnd, unless that shows that the client has it. */
bool abandoned_session_defers(struct session *s, uint64_t index);
