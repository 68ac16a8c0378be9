/* SPDX-License-Identifier: Apache-2.0 */
/* Session mirrors: local copies of the live records (live.h) of sessions on other nodes. The
 * owning node creates and updates them; only the Raft log removes them. The sessions of a
 * failed node therefore stay available to whichever node their clients resume on.
 *
 * Threads: the owning worker. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/util/span.h"
#include "presenced/live/v1/live.pb-c.h"

struct im_worker;
struct live;
struct marks_mark;
struct session;
struct user;

/* Handles a note from another node. */
void copies_hear(struct im_worker *w, uint64_t from, const Live__Note *note);

/* The log ended the session or gave its JID to a newer one. Unknown ids are ignored. */
void copies_over(struct im_worker *w, struct span session_id, bool is_replaced);

/* Ends the mirrors of a deleted user. */
void copies_end_user(struct user *u);

/* Turns a local session's presence into a mirror when it resumes on another node, or a newer
 * session there takes its JID. The local session has no presence afterwards. */
void copies_keep(struct session *s, bool is_replaced);

/* Notifies the sending session, on any node, that the early copy of its stanza n was sent to a
 * recipient session. */
void copies_taken(struct im_worker *w, struct span session_id, uint64_t n,
                  const struct marks_mark *by);

/* Removes the mirror of a session that resumes here. The caller owns it; NULL if none. */
struct live *copies_take(struct im_worker *w, struct span session_id);

/* Drops a mirror whose presence a newer session with the same JID has inherited. */
void copies_drop(struct im_worker *w, struct live *l);

/* Periodic cleanup. Ends replaced mirrors whose successor never reported and, if log entries
 * were skipped, sessions that those entries may have ended. */
void copies_sweep(struct im_worker *w, bool is_log_skipped);

/* Call at worker shutdown. */
void copies_done(struct im_worker *w);
