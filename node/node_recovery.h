/* SPDX-License-Identifier: Apache-2.0 */
/* `presenced --recover-lost-majority`: after the operator confirms, makes this node continue
 * alone (replication/recovery.h). The node must be stopped. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"

struct node_config;

/* domain: the cluster's domain as confirmation, or NULL to prompt for it on the terminal.
 * Returns an exit code of presenced. */
int node_recovery_run(const struct node_config *config, const char *domain,
                      uint64_t before /* see recovery_open() */);

/* The first step of offline work on a stopped node: acts as the owner of data_dir, and reads
 * the node's id. On failure a sentence is added to why. */
int node_recovery_begin(const struct node_config *config, uint64_t *ret_node_id,
                        struct strbuf *why);
