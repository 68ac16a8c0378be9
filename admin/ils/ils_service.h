/* SPDX-License-Identifier: Apache-2.0 */
/* ILS on one node. While it is on, every full node listens on port 7400, and the leader runs
 * the publisher and a link to each neighbour.
 *
 * Threads: the admin loop. */
#pragma once

struct admin_api;

/* Follows a change of the configuration now, so that the port is open when the command returns.
 */
void ils_service_refresh(struct admin_api *api);

/* Closes this node's links while the cluster leaves, as they would register it again. */
void ils_service_suspend_links(struct admin_api *api);

/* The module's open, close and free (admin_module.h). */
void *ils_service_open(struct admin_api *api);
void ils_service_close(void *state);
void ils_service_free(void *state);
