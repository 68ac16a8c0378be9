/* SPDX-License-Identifier: Apache-2.0 */
/* Session state: claims, ends, send marks and progress.
 *
 * A claim is a compare-and-set on the epoch; commands of the previous epoch are then refused. A
 * send mark maps stanza number seq to a message, so the h of a resuming client (XEP-0198)
 * identifies the messages it received. Those leave the inbox; later marks are dropped and
 * created again. An ended session keeps its row and marks for ten minutes, so that a failed
 * resumption can still report h. */
#pragma once

#include <stddef.h>

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

struct apply;

void apply_session_claim(struct apply *a, const Store__SessionClaim *c);
void apply_session_end(struct apply *a, const Store__SessionEnd *c);
void apply_session_marks(struct apply *a, const Store__SendMarks *c);
void apply_session_progress(struct apply *a, const Store__Progress *c);

/* The session's row, even if it has ended; NULL if there is none or the id is invalid. */
Store__SessionRow *apply_session_find(struct apply *a, struct span id);
/* The user's sessions, also the ended ones, in the order of their ids. Returns their number. */
size_t apply_session_list_all(struct apply *a, struct span user, Store__SessionRow ***ret_rows);
void apply_session_put(struct apply *a, const Store__SessionRow *row);
/* The full JID of the requesting session. */
char *apply_session_address(struct apply *a);

/* Validates a command's Origin, sets a->session and counts the stanza. Returns false with the
 * outcome STALE, DUPLICATE, GAP or MALFORMED; the command must then do nothing. */
bool apply_session_origin(struct apply *a, const Store__Origin *origin);

/* Ends all sessions of a user except keep_id (SPAN_NONE: all); they cannot be resumed. */
void apply_session_end_all(struct apply *a, struct span user, struct span keep_id);

/* The largest number of unacknowledged messages of any active session of the user: its window
 * plus those awaiting the next Progress. */
size_t apply_session_sent(struct apply *a, struct span user);
/* Whether the user has an active session. */
bool apply_session_exists(struct apply *a, struct span user);
/* The active session with this full JID, or NULL. */
Store__SessionRow *apply_session_of_address(struct apply *a, struct span address);

/* Remove all rows of one session; or of all sessions of a user, including ended ones. */
void apply_session_erase(struct apply *a, const Store__SessionRow *row);
void apply_session_forget(struct apply *a, struct span user);

/* Records an early copy: the entry's message was sent to a session before it was in the log.
 * Returns true if the client already has it. Otherwise it is acknowledged like any mark, or, if
 * its fate is unknown, sent again. */
bool apply_session_sent_early(struct apply *a, const Store__SendMark *m);

/* Call after a session's change. Remembers a refusal that the safe count does not cover yet: a
 * client that resends the change after resuming must get the refusal again. */
void apply_session_note_refusal(struct apply *a);
