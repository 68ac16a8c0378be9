/* SPDX-License-Identifier: Apache-2.0 */
/* The time that this node trusts (trusted_time.h). A replica with keeps_time makes it the time
 * of the whole process: monoclock_wall_us(), and time() for the libraries that check
 * certificates. Threads: any. */
#pragma once

#include <stdint.h>

#include "replication/raft/trusted_time.h"

struct replica;

struct replica_time {
    int64_t offset_us, earliest_offset_us; /* from the monotonic clock */
    uint64_t log_us;                       /* timestamp of the last entry; 0: none */
    enum trusted_time_basis basis;
    bool has_majority;
};

void replica_time_get(struct replica *r, struct replica_time *ret_time);

/* To the farthest node that serves clients; 0 within a site (round_trip.h). */
uint64_t replica_time_round_trip_ms(struct replica *r);

/* An operator declares this node's clock right. The other nodes and the log follow soon, unless
 * most clocks agree on another time. */
void replica_time_confirm(struct replica *r);
