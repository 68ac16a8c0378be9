/* SPDX-License-Identifier: Apache-2.0 */
/* Send marks map a session's outbound stanza numbers to messages. They are grouped in rows of
 * KEYSPACE_MARKS_CHUNK stanza numbers, so adding or removing one reads a single key however
 * many are pending, and rewritten rows stay small. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

struct apply;

/* The row that marks are being added to; ready when zeroed. */
struct apply_mark_row {
    struct span id; /* of the session; SPAN_NONE before the first mark */
    uint64_t first; /* first stanza number of the row */
    Store__MarkRow row;
    bool is_new; /* not in the store yet */
};

struct apply_mark {
    uint64_t seq;     /* number of the stanza */
    uint64_t message; /* its log index */
    bool is_early;    /* an early copy, which may have overtaken older messages */
    bool is_reserved; /* SendMark.is_reserved; message 0 cancels the reservation */
};

/* Adds a mark, or replaces its message. A reserved mark replaces nothing, and a cancellation
 * only a reserved mark. apply_mark_flush() stores it. id is borrowed until then. */
void apply_mark_add(struct apply *a, struct apply_mark_row *current, struct span id,
                    struct apply_mark mark);
void apply_mark_flush(struct apply *a, struct apply_mark_row *current);

/* The client acknowledged its stanzas up to h: removes their messages from the inbox and
 * advances the session's position. An early copy does not advance it; the message records the
 * session instead. Without is_in_order (SessionProgress), a reserved mark counts as one. */
void apply_mark_take(struct apply *a, Store__SessionRow *session, uint64_t h, bool is_in_order);

/* Number of unacknowledged marks of a session. */
size_t apply_mark_count(struct apply *a, struct span id);

/* Removes all marks of a session. */
void apply_mark_forget(struct apply *a, struct span id);
