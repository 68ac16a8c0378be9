/* SPDX-License-Identifier: Apache-2.0 */
/* Reports what comparisons with a peer have found (replication/apply/peer/apply_compare.h): in
 * the API, by `presencectl check`, in the log and as metrics.
 *
 * Threads: any. */
#pragma once

#include "base/util/arena.h"
#include "presenced/admin/v1/peering_admin.pb-c.h"
#include "presenced/store/v1/store.pb-c.h"

struct check_report;
struct statedb_view;

/* Fills in the times, corrections, losses and the fault. */
void peer_report_fill(Admin__Peer *peer, const struct statedb_view *view, uint64_t id,
                      struct arena *arena);

/* Adds the findings about such a peer. */
void peer_report_check(struct check_report *c, const Admin__Peer *peer);

/* Registers the metrics, so that they are listed before anything is corrected. */
void peer_report_register(void);

/* Zero it. */
struct peer_report_seen {
    uint64_t ended_us, fault_us;
    bool is_known;
};

/* Logs and counts what is new since the last call. Returns whether a comparison has ended. */
bool peer_report_follow(struct peer_report_seen *seen, const struct statedb_view *view,
                        const Store__PeerRow *row);
