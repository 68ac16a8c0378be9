/* SPDX-License-Identifier: Apache-2.0 */
/* The round trips to the other members, from the exchanges of clock readings. Waits that span
 * the network grow with them.
 *
 * A member's round trip is the shortest of its last samples, so that a queue or a busy thread
 * does not count as distance. Pure. */
#pragma once

#include <stdint.h>

#include "replication/raft/membership.h"

enum {
    ROUND_TRIP_SAMPLES = 4,
    ROUND_TRIP_PER_ELECTION = 8, /* from the first timeout until a new leader has committed */
    ROUND_TRIP_LOCAL_MS = 5,     /* a shorter one counts as 0 */
    ROUND_TRIP_MAX_MS = 500,     /* a longer one counts as this */
};

/* Zeroed is empty. */
struct round_trip {
    struct round_trip_member {
        uint64_t id, sample_count;
        uint32_t samples_ms[ROUND_TRIP_SAMPLES];
        bool is_witness;
    } members[MEMBERSHIP_MAX];
};

/* Ignores a node that is not a member. */
void round_trip_add(struct round_trip *t, const struct membership *all, uint64_t id,
                    bool is_witness, uint64_t sample_ms);

/* To the farthest member of which there are two samples. */
uint32_t round_trip_longest_ms(const struct round_trip *t, const struct membership *all,
                               bool has_witnesses);
