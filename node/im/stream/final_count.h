/* SPDX-License-Identifier: Apache-2.0 */
/* The safe counts of ended sessions. A client that resumes too late gets the count from the
 * session's row, in <failed h=''/> (XEP-0198, 5). An acknowledged count may be only in the
 * mirrors (progress.h), which end with the session. So each node that has a higher count than
 * the row stores it, and remembers it until then.
 *
 * Threads: the owning worker. */
#pragma once

#include <stdint.h>

#include "base/event/wheel.h"
#include "base/util/hashmap.h"
#include "replication/replica.h"

struct im_worker;
struct live_session;

struct final_count {
    struct im_worker *worker;
    struct hashmap counts; /* session ID to struct final_count_entry */
    struct wheel_timer timer;
    bool is_proposing;
};

void final_count_open(struct final_count *f, struct im_worker *w);
void final_count_done(struct final_count *f); /* nothing may be in flight */

/* Call before the record of a session, or its mirror, is discarded. */
void final_count_keep(struct final_count *f, const struct live_session *l);
/* The highest safe count that this node knows for a session that it does not serve. */
uint64_t final_count_of(const struct final_count *f, const Store__SessionRow *row);
