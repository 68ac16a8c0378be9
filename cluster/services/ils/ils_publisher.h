/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps this cluster's own row and pages in sync with its nodes, token keys and users, and
 * deletes the rows that no longer belong to the network. Runs on the leader.
 *
 * Users are scanned on a separate thread after the store has changed. Pauses between scans keep
 * their CPU share small.
 *
 * Threads: the admin loop. */
#pragma once

#include "cluster/services/ils/ils_store.h"

struct services_context;
struct ils_publisher;

struct ils_publisher *ils_publisher_new(struct services_context *services);

/* Call several times a second while this node is the leader. */
void ils_publisher_tick(struct ils_publisher *p, const struct ils_network *network);

/* Call after the loop has ended. */
void ils_publisher_free(struct ils_publisher *p);
