/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/pgfeed/pgfeed_state.h"

#include "base/net/egress.h"
#include "base/sys/monoclock.h"
#include "replication/read/read_compliance.h"

size_t pgfeed_state_feeds(const struct statedb_view *view, struct arena *arena,
                          Admin__Feed ***ret_feeds)
{
    size_t count = 0;
    return OBJECT_ALL(view, kinds_feed, arena, ret_feeds, &count) < 0 ? 0 : count;
}

Admin__FeedState *pgfeed_state_read(const struct statedb_view *view, const Admin__Feed *feed,
                                    struct arena *arena)
{
    Admin__FeedState *state = NULL;
    return OBJECT_READ(view, kinds_feed_state, span_text(feed->name), arena, &state) == 1
               ? state
               : NULL;
}

static bool state_take_lag(uint64_t position, const Store__ComplianceRow *row, void *arg)
{
    const uint64_t now_us = wallclock_us();
    (void)position;
    *(uint64_t *)arg = now_us > row->stamp_us ? (now_us - row->stamp_us) / 1000000 : 0;
    return false;
}

struct pgfeed_state_status pgfeed_state_status(const struct statedb_view *view,
                                               const Admin__Feed *feed, struct arena *arena)
{
    static const Admin__FeedState none = ADMIN__FEED_STATE__INIT;
    const Admin__FeedState *state = pgfeed_state_read(view, feed, arena);
    const char *refusal = egress_refusal(EGRESS_ACT);
    struct pgfeed_state_status status = {.problem = ""};

    state = state ? state : &none;
    status.rewound_us = state->rewound_us;
    (void)read_compliance_rows(view,
                               (struct read_compliance_range){state->position, UINT64_MAX, 1},
                               state_take_lag, &status.lag_s);
    if (!feed->enabled) {
        status.phase = PGFEED_STATE_DISABLED;
    } else if (refusal) {
        status.phase = PGFEED_STATE_STANDBY;
        status.problem = refusal;
    } else if (state->error[0]) {
        status.phase = PGFEED_STATE_STOPPED;
        status.problem = state->error;
    } else {
        status.phase = state->is_started ? PGFEED_STATE_RUNNING : PGFEED_STATE_STARTING;
    }
    return status;
}

const char *pgfeed_state_name(enum pgfeed_state_phase phase)
{
    static const char *const names[] = {[PGFEED_STATE_STARTING] = "starting",
                                        [PGFEED_STATE_RUNNING] = "running",
                                        [PGFEED_STATE_STOPPED] = "stopped",
                                        [PGFEED_STATE_STANDBY] = "standby",
                                        [PGFEED_STATE_DISABLED] = "disabled"};
    return names[phase];
}

uint64_t pgfeed_state_lowest_position(const struct statedb_view *view)
{
    uint64_t lowest = UINT64_MAX;
    int rc = 0;
    OBJECT_EACH (kinds_feed_state, state, view, &rc)
        lowest = MIN(lowest, state->position);
    return rc < 0 ? 0 : lowest;
}
