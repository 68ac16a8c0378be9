/* SPDX-License-Identifier: Apache-2.0 */
/* Session mirrors: local copies of the live records (live_session.h) of sessions on other
 * nodes. The owning node creates and updates them; only the Raft log removes them. The sessions
 * of a failed node therefore stay available to whichever node their clients resume on.
 *
 * Threads: the owning worker. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "presenced/live/v1/live.pb-c.h"

struct im_worker;
struct live_session;
struct send_marks_mark;
struct session;
struct user;

/* Handles a note from another node. */
void session_mirror_receive(struct im_worker *w, uint64_t from, const Live__Note *note);

/* The log ended the session or gave its JID to a newer one. Unknown ids are ignored. */
void session_mirror_over(struct im_worker *w, struct span session_id, bool is_replaced);

/* Ends the mirrors of a deleted user. */
void session_mirror_end_user(struct user *u);

/* Turns a local session's presence into a mirror when it resumes on another node, or a newer
 * session there takes its JID. The local session has no presence afterwards. */
void session_mirror_keep(struct session *s, bool is_replaced);

/* Removes the mirror of a session that resumes here. The caller owns it; NULL if none. */
struct live_session *session_mirror_take(struct im_worker *w, struct span session_id);

/* Drops a mirror whose presence a newer session with the same JID has inherited. */
void session_mirror_drop(struct im_worker *w, struct live_session *l);

/* Periodic cleanup. Ends replaced mirrors whose successor never reported and, if log entries
 * were skipped, sessions that those entries may have ended. Suspends a lost node's sessions
 * (suspension.h). */
void session_mirror_sweep(struct im_worker *w, bool is_log_skipped);

/* Call at worker shutdown. */
void session_mirror_done(struct im_worker *w);
