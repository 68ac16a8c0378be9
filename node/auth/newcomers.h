/* SPDX-License-Identifier: Apache-2.0 */
/* Rate limit on in-band registration attempts per IP address and hour. IPv6 addresses are
 * grouped by /64. Addresses whose hashes collide share a counter.
 *
 * The caller passes the time. Threads: any; all workers share one instance, because a client
 * may connect to any of them. */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>

#include "base/event/cell.h"

enum { NEWCOMERS_SLOTS = 4096, NEWCOMERS_HOUR_MS = 3600000 };

/* A zeroed struct is valid. */
struct newcomers {
    struct newcomers_row {
        struct cell since_ms; /* start of the hour */
        struct cell count;
    } rows[NEWCOMERS_SLOTS]; /* indexed by address hash */
};

/* Counts an attempt from peer. Returns whether it is within the limit of `most` per hour. */
bool newcomers_take(struct newcomers *n, const struct sockaddr_storage *peer, uint32_t most,
                    uint64_t now_ms);
