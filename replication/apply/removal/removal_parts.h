/* SPDX-License-Identifier: Apache-2.0 */
/* Puts the parts of a removal back (read_removal.h).
 *
 * A relation with a subject that is removed too moves to that removal, so the order of several
 * restores does not matter. A relation with a subject that is gone is dropped. */
#pragma once

#include "replication/apply/apply.h"
#include "replication/read/read_removal.h"

struct read_removal_place removal_parts_find(struct apply *a,
                                             const Store__RemovalSubject *subject);

/* Call when the subject is back. Restores at most max parts, and returns whether that was all.
 */
bool removal_parts_restore(struct apply *a, uint64_t id, size_t max);
