/* SPDX-License-Identifier: Apache-2.0 */
/* Decides when an idle store releases memory.
 *
 * Memory should grow with sessions, not with traffic. Unflushed rows, caches, RocksDB memtables
 * and free heap help only under load. When few entries arrived since the last check, the rows
 * are flushed, and the next check releases the rest (IDLE_RELEASE_COOL). Pure: the caller
 * checks every IDLE_RELEASE_LOOK_MS. */
#pragma once

#include <stdint.h>

enum {
    IDLE_RELEASE_LOOK_MS = 1000,
    IDLE_RELEASE_ENTRIES_MAX = 32, /* between two checks, to count as idle */
    IDLE_RELEASE_WORTH_MIN = 256,  /* entries since the last release that justify another */
};

enum idle_release_action { IDLE_RELEASE_NOTHING, IDLE_RELEASE_FLUSH, IDLE_RELEASE_COOL };

struct idle_release {
    uint64_t seen, cooled; /* applied index at the last check and release */
    bool is_flushed;
};

/* Zeroed is ready: the first idle period releases what startup allocated. */
enum idle_release_action idle_release_step(struct idle_release *q, uint64_t applied);
