/* SPDX-License-Identifier: Apache-2.0 */
/* The stored sessions by user, also those that have ended, without reading their rows. Loop
 * with READ_EACH. */
#pragma once

#include "replication/read/read_cursor.h"

struct read_session_keys {
    struct read_cursor cursor;
    struct span user, id;
};

struct read_session_keys read_session_keys_open(const struct statedb_view *view, int *ret_rc);
bool read_session_keys_next(struct read_session_keys *it);

/* Counts those that have ended. Returns 0 or an error. */
int read_session_keys_ended(const struct statedb_view *view, uint64_t *ret_count);
