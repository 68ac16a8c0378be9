/* SPDX-License-Identifier: Apache-2.0 */
/* Which roster and block list pushes a client has. The mark is part of the session's record, so
 * a node that resumes the session repeats only later pushes. It follows the pushes by up to
 * PROGRESS_DELAY_MS.
 *
 * Threads: the user's worker. */
#pragma once

#include <stdint.h>

struct session;

struct roster_mark {
    uint64_t confirmed; /* the client has the pushes up to this log index; 0: not known */
    uint64_t written;   /* and up to this one, if it has received the stanza `seq` */
    uint64_t seq;
};

/* The log index up to which a client with h stanzas has the pushes. */
static inline uint64_t roster_mark_received(const struct roster_mark *mark, uint64_t h)
{
    return mark->seq <= h && mark->written > mark->confirmed ? mark->written : mark->confirmed;
}

/* Whether there was a push or a change since the session's mark was set. */
bool roster_mark_is_behind(const struct session *s);
/* Moves the mark to the position of the change feed. Returns false, and does nothing, if a push
 * has yet to be written or the session cannot resume. */
bool roster_mark_advance(struct session *s);
