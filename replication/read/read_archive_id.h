/* SPDX-License-Identifier: Apache-2.0 */
/* The IDs of archived messages, as clients see them (XEP-0313, XEP-0359).
 *
 * An ID is the message's log index. Each cluster has its own indexes, so the IDs of a user who
 * has moved here also have a tag, which is new with each move: an ID from another cluster, or
 * from an earlier stay, is not found.
 *
 * Threads: any. */
#pragma once

#include <stdint.h>

#include "base/util/arena.h"
#include "base/util/span.h"

struct statedb_view;

/* 0 for a user who has never moved, and for a room. */
uint64_t read_archive_id_tag(const struct statedb_view *view, struct span owner);

/* The text is also NUL-terminated. */
struct span read_archive_id_text(struct arena *arena, uint64_t tag, uint64_t index);

/* The index in an ID with this tag; 0 for any other text. */
uint64_t read_archive_id_index(struct span id, uint64_t tag);
