/* SPDX-License-Identifier: Apache-2.0 */
/* Intercluster peering on one worker (docs/deploy/peering.md).
 *
 *   session -> log (durable queue) -> link on the leader -> port 7400 of any node -> its log
 *   session -> link (transient) ----^
 *
 * The service is idle, and port 7400 closed, until the cluster has a peering CA. Then the last
 * worker of each node listens, and on the leader each peer's link runs on the worker that its
 * key selects.
 *
 * Threads: the worker's loop; peering_service_free() after it has ended. */
#pragma once

#include "node/peering/peering_context.h"

struct im;
struct loop;
struct node_config;
struct peering_service;
struct remote_call;
struct upload_config;
struct upload_peers_ask;

/* Call after the worker's part of the IM core has opened. uploads may be NULL. */
struct peering_service *peering_service_open(struct im *im, unsigned worker_index,
                                             const struct node_config *node,
                                             const struct upload_config *uploads,
                                             peering_context_relay_fn convert_relayed);

/* The loop of the worker that listens. Any thread. */
struct loop *peering_service_listener_loop(const struct im *im);
/* Carries out a request of upload_peers.h; call it on that loop. s may be NULL. */
void peering_service_ask(struct peering_service *s, struct upload_peers_ask *ask);

/* The same for a call of remote_call.h. */
void peering_service_call(struct peering_service *s, struct remote_call *call);

/* Call before that part closes. closed() may be called synchronously. */
void peering_service_close(struct peering_service *s, void (*closed)(void *arg), void *arg);

void peering_service_free(struct peering_service *s); /* accepts NULL */
