/* SPDX-License-Identifier: Apache-2.0 */
/* The state of the ILS network for the admin API, the metrics and `presencectl check`. It is
 * read from the store, so every node gives the same answer.
 *
 * Results live in the arena. Threads: any. */
#pragma once

#include "cluster/services/ils/ils_store.h"

struct check_report;

enum ils_status {
    ILS_STATUS_LOCAL,
    ILS_STATUS_UP_TO_DATE,
    ILS_STATUS_SYNCING,
    ILS_STATUS_UNREACHABLE, /* the cluster, or the one that relays its data */
    ILS_STATUS_COUNT,
};

enum ils_status ils_status_of(const struct ils_network *network,
                              const Peering__IlsCluster *row);

Admin__IlsClusterStatus *ils_status_describe(const struct ils_network *network,
                                             const Peering__IlsCluster *row,
                                             struct arena *arena);

/* This cluster first; none while ILS is off. */
Admin__IlsClusterList *ils_status_list(const struct ils_network *network, struct arena *arena);

/* The `ils` checks of both kinds of cluster. */
void ils_status_check(struct check_report *c);
