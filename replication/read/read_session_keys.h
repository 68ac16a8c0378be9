/* SPDX-License-Identifier: Apache-2.0 */
/* The stored sessions by user, from a summary of their keys (statedb_summary.h). Both functions
 * return 0 or a storage error. Threads: any. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

struct statedb_view;

/* Calls each() for every session, also those that have ended, until it returns an error. */
int read_session_keys_each(const struct statedb_view *view,
                           int (*each)(struct span user, struct span id, void *arg), void *arg);

/* Counts those that have not ended. */
int read_session_keys_count(const struct statedb_view *view, uint64_t *ret_count);
