/* SPDX-License-Identifier: Apache-2.0 */
/* What a node does when its store cannot be read or written. */
#pragma once

struct replica;
struct strbuf;

/* The `failed` event of a replica; arg is unused. Runs on any thread. Exits at once: nothing
 * may be acknowledged any more, and a graceful shutdown is not worth that risk. */
void node_store_failed(int rc, const char *why, void *arg);

/* Reads the cluster settings, so that after a later read error cluster_settings_get() still has
 * them. Returns 0, or an error with a sentence in why. */
int node_store_load_settings(struct replica *replica, struct strbuf *why);
