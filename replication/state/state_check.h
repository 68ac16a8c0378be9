/* SPDX-License-Identifier: Apache-2.0 */
/* Divergence detection. Equal logs give equal states unless memory, disk or software fails.
 * Every STATE_CHECK_EVERY entries each node records its state hash and reports it
 * (cluster/ha/divergence.h). If a majority agrees on another hash, that is committed to the log
 * and the divergent node stops: its answers would be wrong, and a restart would not repair it.
 *
 * Plain data of one thread; zeroed is ready. */
#pragma once

#include <stdint.h>

enum { STATE_CHECK_EVERY = 4096, STATE_CHECK_KEPT = 16 };

struct state_check_note {
    uint64_t index, hash; /* index 0: none */
};

struct state_check {
    struct state_check_note notes[STATE_CHECK_KEPT]; /* a ring, addressed by index */
    struct state_check_note last;
};

/* Records the state's hash after the entry at index. */
void state_check_note(struct state_check *c, uint64_t index, uint64_t hash);

/* Returns 0 if equal or too old to compare; ERR_CORRUPT if this node's state differs. */
int state_check_compare(const struct state_check *c, uint64_t index, uint64_t hash);
