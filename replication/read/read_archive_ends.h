/* SPDX-License-Identifier: Apache-2.0 */
/* Remembers when archives end, for an import that asks about the same ones again and again.
 * Reading the new messages in log order costs much less than a seek in each archive.
 *
 * Errors as in read.h. Threads: one at a time. */
#pragma once

#include <stdint.h>

#include "base/util/arena.h"
#include "base/util/hashmap.h"

struct statedb_view;

/* Start from zeroes. */
struct read_archive_ends {
    struct hashmap times; /* by owner: no message is later */
    struct arena arena;
    uint64_t last_index; /* of the messages that the times cover */
};

/* Takes in the messages that were stored since the last call. */
int read_archive_ends_update(struct read_archive_ends *ends, const struct statedb_view *view);

/* As read_archive_end() at the last update or later. But if the archive ends before from_us,
 * the result may be any time between the two. */
int read_archive_ends_get(struct read_archive_ends *ends, const struct statedb_view *view,
                          struct span owner, uint64_t from_us, uint64_t *ret_us);

/* Leaves zeroes. */
void read_archive_ends_done(struct read_archive_ends *ends);
