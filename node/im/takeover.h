/* SPDX-License-Identifier: Apache-2.0 */
/* Takeover: a client goes on here with a session that another node has served. The live copy
 * says what others see of it, the store how far it got in both directions (DESIGN: resuming).
 *
 * What the client lacks is sent in this order: messages that were never with it, each exactly
 * once; then what else has changed since it may have missed something: roster, block list,
 * presence, and events once it is known which it wishes. Of these a repetition says nothing
 * new.
 *
 * Threads: the user's worker. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include "presenced/store/v1/store.pb-c.h"

struct im_worker;
struct live;
struct session;
struct user;

/* Makes the session, detached and frozen, out of its copy, which it takes over. row: as the
 * claim has left it. */
struct session *takeover_session(struct user *u, struct live *copy,
                                 const Store__SessionRow *row);

/* What the log says before the claim of which messages are with the client. The claim takes the
 * marks away, and leaves a position behind the newest message that the client has; after an
 * outage it may lack older ones, for an early copy is there before its time. */
struct takeover_sent {
    uint64_t position;       /* of the session's row; 0: not read yet */
    uint64_t *messages;      /* log indexes by the marks, in the order of the stanzas */
    size_t count, had_count; /* the client has the first of them */
};
/* h: stanzas that the client has. */
void takeover_read_sent(const struct im_worker *w, const Store__SessionRow *row, uint64_t h,
                        struct takeover_sent *ret_sent);

/* Queues what the client lacks. row: as the claim has left it; since_ms: by the loop's clock,
 * takeover_since() of the copy. */
void takeover_catch_up(struct session *s, const Store__SessionRow *row,
                       const struct takeover_sent *sent, uint64_t since_ms);

/* From when on the client of a copy may have missed something. */
uint64_t takeover_since(const struct user *u, const struct live *copy);

/* Whether the client has a message, as far as marks tell: then it is not sent again. */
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
