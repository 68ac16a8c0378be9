/* SPDX-License-Identifier: Apache-2.0 */
/* Session teardown. Watchers get unavailable presence. Unconfirmed messages go to the user's
 * other sessions or stay in the inbox, and unanswered requests are answered. Stanzas that the
 * client sent still take effect. Finally the end is recorded in the store.
 *
 *   session_teardown_end -> session_teardown_settle (all input is in the log) -> SessionEnd ->
 * freed */
#pragma once

#include "base/util/span.h"
#include "node/im/session/session.h"

struct im_worker;

/* Ends the session now and notifies the front end. The session is freed later. */
void session_teardown_end(struct session *s, enum session_end why);
/* Orderly close by the client: everything written counts as delivered. */
void session_teardown_close(struct session *s);
/* The stream is lost: the session waits for a resume, or ends. */
void session_teardown_detach(struct session *s);

/* Schedules the session to end after the current callback. */
void session_teardown_close_later(struct session *s, enum session_end why);
/* The store no longer has the session or rejects its commands. Ends it after the current
 * callback and drops the input that it has not proposed. */
void session_teardown_fence(struct session *s);

/* Ends the session because the node stops. It is left to another node if one can resume it. In
 * a pair, the partner could not ask this node for the session's count afterwards, so it gets a
 * last record that has the answer (takeover_check.h). */
void session_teardown_shut_down(struct session *s);
/* Drops the connection of a session that has a client, so that the client tries to resume. */
void session_teardown_disconnect(struct session *s);
/* Disconnects the client while the node keeps running. The session waits here to be resumed
 * elsewhere, or ends with SESSION_END_SHUTDOWN if it is not resumable. */
void session_teardown_hand_over(struct session *s);
/* The client has resumed the session on another node. */
void session_teardown_moved(struct session *s);

/* A newer session takes over the resource. */
void session_teardown_replaced(struct session *s, struct session *successor);

/* Continues the teardown once nothing of the session is in flight. */
void session_teardown_settle(struct session *s);

/* Starts waiting for a resume. */
void session_teardown_wait(struct session *s);

/* At worker shutdown: ended sessions stop waiting for the spool to empty, and for a leader. */
void session_teardown_give_up(struct im_worker *w);

/* The last step. Also for a session that never became visible. */
void session_teardown_free(struct session *s);
