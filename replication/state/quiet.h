/* SPDX-License-Identifier: Apache-2.0 */
/* Decides when an idle store releases memory.
 *
 * Memory should grow with sessions, not with traffic. Unflushed rows, caches, RocksDB memtables
 * and free heap help only under load. When few entries arrived since the last check, the rows
 * are flushed, and the next check releases the rest (QUIET_COOL). Pure: the caller checks every
 * QUIET_LOOK_MS. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

enum {
    QUIET_LOOK_MS = 1000,
    QUIET_ENTRIES_MAX = 32, /* between two checks, to count as idle */
    QUIET_WORTH_MIN = 256,  /* entries since the last release that justify another */
};

enum quiet_action { QUIET_NOTHING, QUIET_FLUSH, QUIET_COOL };

struct quiet {
    uint64_t seen, cooled; /* applied index at the last check and release */
    bool is_flushed;
};

/* Zeroed is ready: the first idle period releases what startup allocated. */
enum quiet_action quiet_step(struct quiet *q, uint64_t applied);
