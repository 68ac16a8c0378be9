/* SPDX-License-Identifier: Apache-2.0 */
/* The link to one neighbouring cluster, which pulls that cluster's data into the store.
 *
 *   connect -> Watch -> for each cluster in the snapshot: Fetch the pages that differ, store
 *                ^------ drop what was withdrawn, record the contact
 *
 * Only the leader has links. All progress is in the store, so a new link continues where the
 * last one stopped. Nothing is deleted because a neighbour cannot be reached.
 *
 * Threads: the admin loop. */
#pragma once

#include "cluster/services/ils/ils_store.h"

struct services_context;
struct ils_link;

struct ils_link *ils_link_new(struct services_context *services, const char *name);
const char *ils_link_name(const struct ils_link *l);

/* Call several times a second, with the neighbour's row. */
void ils_link_tick(struct ils_link *l, const struct ils_network *network,
                   const Peering__IlsCluster *row);

/* The link is freed now, or after its pending write. */
void ils_link_close(struct ils_link *l);
