/* SPDX-License-Identifier: Apache-2.0 */
/* Rate limit on in-band registration attempts per IP address and hour. IPv6 addresses are
 * grouped by /64. Addresses whose hashes collide share a counter.
 *
 * The caller passes the time. Threads: any; all workers share one instance, because a client
 * may connect to any of them. */
#pragma once

#include <stdint.h>
#include <sys/socket.h>

#include "base/event/atomic_cell.h"

enum { REGISTER_LIMIT_SLOTS = 4096, REGISTER_LIMIT_HOUR_MS = 3600000 };

/* A zeroed struct is valid. */
struct register_limit {
    struct register_limit_row {
        struct atomic_cell since_ms; /* start of the hour */
        struct atomic_cell count;
    } rows[REGISTER_LIMIT_SLOTS]; /* indexed by address hash */
};

/* Counts an attempt from peer. Returns whether it is within the limit of `most` per hour. */
bool register_limit_take(struct register_limit *n, const struct sockaddr_storage *peer,
                         uint32_t most, uint64_t now_ms);
