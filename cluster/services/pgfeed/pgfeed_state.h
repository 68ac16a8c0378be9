/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the feeds and their replicated progress. The stored position may trail the database's
 * by a second; it is for retention and monitoring, and never decides what is sent.
 *
 * Results live in the arena. Threads: any. */
#pragma once

#include "cluster/services/object/object_store.h"
#include "presenced/admin/v1/feed.pb-c.h"
#include "proto/rpc/object/kinds_feed.h"

#define PGFEED_STATE_NOBODY "nobody is recorded"

enum pgfeed_state_phase {
    PGFEED_STATE_STARTING,
    PGFEED_STATE_RUNNING,
    PGFEED_STATE_STOPPED, /* by an error */
    PGFEED_STATE_STANDBY, /* the egress gate is closed */
    PGFEED_STATE_DISABLED,
};

struct pgfeed_state_status {
    enum pgfeed_state_phase phase;
    const char *problem; /* of STOPPED and STANDBY; otherwise empty */
    uint64_t lag_s;      /* the age of the oldest row that is not sent */
    uint64_t rewound_us;
};

/* All feeds, with their secrets. Returns their number. */
size_t pgfeed_state_feeds(const struct statedb_view *view, struct arena *arena,
                          Admin__Feed ***ret_feeds);

/* NULL if the feed is gone or the state cannot be read. */
Admin__FeedState *pgfeed_state_read(const struct statedb_view *view, const Admin__Feed *feed,
                                    struct arena *arena);

struct pgfeed_state_status pgfeed_state_status(const struct statedb_view *view,
                                               const Admin__Feed *feed, struct arena *arena);

/* "starting" and so on. */
const char *pgfeed_state_name(enum pgfeed_state_phase phase);

/* The position up to which every feed, disabled ones too, has sent the compliance record.
 * Retention deletes nothing after it. UINT64_MAX without a feed; 0 after a read error. */
uint64_t pgfeed_state_lowest_position(const struct statedb_view *view);
