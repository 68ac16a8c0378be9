/* SPDX-License-Identifier: Apache-2.0 */
/* ILS on one node. While it is on, every full node listens on port 7400, and the leader runs
 * the publisher and a link to each neighbour.
 *
 * Threads: the admin loop. */
#pragma once

struct services_context;

/* Applies a configuration change at once, so that the port is open when the command returns. */
void ils_service_refresh(struct services_context *services);

/* Closes this node's links while the cluster is leaving, because they would register it
 * again. */
void ils_service_suspend_links(struct services_context *services);

/* The module's open, close and free (services_module.h). */
void *ils_service_open(struct services_context *services);
void ils_service_close(void *state);
void ils_service_free(void *state);
