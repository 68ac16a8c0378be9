/* SPDX-License-Identifier: Apache-2.0 */
/* What a node does when its store cannot be read or written. */
#pragma once

struct replica;
struct strbuf;

/* If rc says that this node was removed, logs how many messages only its spool has. */
void node_store_report_spool(int rc, const char *data_dir);

/* For the `failed` event of a replica. Runs on any thread. Exits at once: nothing
 * may be acknowledged any more, and a graceful shutdown is not worth that risk. */
void node_store_failed(int rc, const char *why, const char *data_dir);

/* Whether a restart cannot cure the error. */
bool node_store_is_unusable(int rc);

/* Reads the cluster settings, so that after a later read error cluster_settings_get() still has
 * them. Returns 0, or an error with a sentence in why. */
int node_store_load_settings(struct replica *replica, struct strbuf *why);
