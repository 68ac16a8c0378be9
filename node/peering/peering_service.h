/* SPDX-License-Identifier: Apache-2.0 */
/* Intercluster peering on one worker (docs/peering.md).
 *
 *   session -> log (durable queue) -> link on the leader -> port 7400 of any node -> its log
 *   session -> gate (transient) ----^
 *
 * The service is idle, and port 7400 closed, until the cluster has a peering CA. Then the last
 * worker of each node listens, and on the leader each peer's link runs on the worker that its
 * key selects.
 *
 * Threads: the worker's loop; peering_service_free() after it has ended. */
#pragma once

struct im;
struct node_config;
struct peering_service;

/* Call after the worker's part of the IM core has opened. */
struct peering_service *peering_service_open(struct im *im, unsigned worker_index,
                                             const struct node_config *node);

/* Call before that part closes. closed() may be called synchronously. */
void peering_service_close(struct peering_service *s, void (*closed)(void *arg), void *arg);

void peering_service_free(struct peering_service *s); /* accepts NULL */
