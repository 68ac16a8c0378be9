/* SPDX-License-Identifier: Apache-2.0 */
/* Session takeover: resumes a session that another node served. The mirror supplies its
 * presence, and the store its progress in both directions.
 *
 * The client first gets the messages that it never received, each exactly once. Then come the
 * changes that it may have missed: roster, block list, presence and, once its interests are
 * known, PEP events. These can be duplicates, but pushes that the client is known to have are
 * not repeated (roster_mark.h).
 *
 * Threads: the user's worker. */
#pragma once

#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include "presenced/store/v1/store.pb-c.h"

struct im_worker;
struct live_session;
struct session;
struct user;

/* Creates a detached, frozen session from its mirror and takes ownership of `copy`. row: the
 * session row after the claim. */
struct session *takeover_session(struct user *u, struct live_session *copy,
                                 const Store__SessionRow *row);

/* The messages sent to the client, read from the store before the claim. The claim deletes the
 * send marks and leaves only a position after the newest message that the client has. After an
 * outage the client may lack older ones, because early copies arrive ahead of log order. */
struct takeover_sent {
    uint64_t position;       /* from the session row; 0: not read yet */
    uint64_t *messages;      /* log indexes from the send marks, in stanza order */
    size_t count, had_count; /* the client has the first had_count messages */
};
/* h: the number of stanzas that the client has received. */
void takeover_read_sent(const struct im_worker *w, const Store__SessionRow *row, uint64_t h,
                        struct takeover_sent *ret_sent);

/* Moves the mirror's send marks (send_marks.h) to `sent`, and advances the positions as the
 * claim would have for marks in the log. row: the session row after the claim. */
void takeover_merge_marks(struct live_session *copy, Store__SessionRow *row,
                          struct takeover_sent *sent);

/* Queues the stanzas that the client has missed. row: the session row after the claim.
 * since_ms: loop time, from takeover_since() of the mirror. */
void takeover_catch_up(struct session *s, const Store__SessionRow *row,
                       const struct takeover_sent *sent, uint64_t since_ms);

/* Whether the client may lack a change of its roster or block list that the feed no longer has.
 * It must then log in again. row: the session row after the claim. */
bool takeover_lacks_changes(const struct user *u, const Store__SessionRow *row,
                            const struct live_session *copy);
/* The time from which the client of a mirrored session may have missed updates. */
uint64_t takeover_since(const struct user *u, const struct live_session *copy);

/* Whether the send marks show that the client has a message, so that it is not resent. */
static inline bool takeover_has(const struct takeover_sent *sent, uint64_t message)
{
    size_t i = 0;
    while (i < sent->had_count && sent->messages[i] != message)
        i++;
    return i < sent->had_count;
}

static inline void takeover_sent_done(struct takeover_sent *sent)
{
    free(sent->messages);
    *sent = (struct takeover_sent){0};
}
