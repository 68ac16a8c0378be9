/* SPDX-License-Identifier: Apache-2.0 */
/* The state of peer clusters for the admin API, the metrics and `presencectl check`. It is read
 * from the store, so every node gives the same answer, apart from the time of the last frame.
 *
 * Results live in the arena. Threads: any. */
#pragma once

#include "base/util/arena.h"
#include "presenced/admin/v1/peering_admin.pb-c.h"
#include "presenced/store/v1/store.pb-c.h"

struct check_report;
struct metric;
struct statedb_view;

/* The gauge in which the peering service keeps the time of a peer's last frame. */
struct metric *peer_status_heard(const char *name);

Admin__Peer *peer_status_of(const struct statedb_view *view, const Store__PeerRow *row,
                            struct arena *arena);

/* At most max duplicates after an address (empty: from the first). */
Admin__DuplicateList *peer_status_duplicates(const struct statedb_view *view, struct span after,
                                             size_t max, struct arena *arena);

void peer_status_check(struct check_report *c);
