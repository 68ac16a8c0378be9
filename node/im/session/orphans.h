/* SPDX-License-Identifier: Apache-2.0 */
/* Expiry of orphaned sessions, whose node is down or has restarted. Any node may resume them.
 * Those not resumed within the resume window are ended through the log, once for the whole
 * cluster.
 *
 * The leader does this. The log also records how long a node has been down. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/event/wheel.h"
#include "node/im/session/session.h"

struct im_worker;

enum { ORPHANS_FOUND_MAX = 256 }; /* per scan of all sessions */

struct orphans {
    struct im_worker *worker;
    struct wheel_timer timer;
    struct orphans_session {
        char id[SESSION_ID_SIZE];
        uint64_t epoch;
    } sessions[ORPHANS_FOUND_MAX]; /* to be ended */
    size_t count;
    bool is_proposing;
    uint64_t searched_us; /* nodes lost before this time have no sessions left */
};

/* Call on each worker; only the first worker ends sessions. */
void orphans_open(struct orphans *o, struct im_worker *w);
void orphans_close(struct orphans *o);
