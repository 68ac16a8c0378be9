/* SPDX-License-Identifier: Apache-2.0 */
/* Decides whether a stored message without a row in the record is shown to auditors. It must be
 * in an archive, not only in an inbox, and must not repeat a message at an earlier position.
 * Errors as in read.h. Threads: any. */
#pragma once

#include "base/util/arena.h"
#include "presenced/store/v1/store.pb-c.h"

struct statedb_view;

/* Both return 1 or 0. The second is the cheaper one, for a message that was shown before. */
int compliance_copy_is_shown(const struct statedb_view *view, uint64_t position,
                             const Store__MessageRow *m, struct arena *arena);
int compliance_copy_is_archived(const struct statedb_view *view, uint64_t position,
                                const Store__MessageRow *m, struct arena *arena);
