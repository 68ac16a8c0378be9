/* SPDX-License-Identifier: Apache-2.0 */
/* The uploaded files whose URLs are in an archive on hold. The compliance record keeps only the
 * files that were sent after a hold began; this finds the earlier ones. Each archive is read
 * once, and then only its new messages.
 *
 * Threads: one at a time. Updates block on the disk. */
#pragma once

#include "base/event/atomic_cell.h"
#include "base/util/hashmap.h"
#include "base/util/span.h"

struct statedb_view;

/* Zeroed is empty. */
struct held_uploads {
    struct hashmap archives;         /* by user or room */
    struct hashmap ids;              /* of all archives */
    struct atomic_cell is_cancelled; /* any thread may set it to end an update */
};

/* Returns 0; or an error (ERR_CLOSED: cancelled), after which files may be missing. */
int held_uploads_update(struct held_uploads *h, const struct statedb_view *view);

bool held_uploads_has(const struct held_uploads *h, struct span id);

void held_uploads_done(struct held_uploads *h);
