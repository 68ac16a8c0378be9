/* SPDX-License-Identifier: Apache-2.0 */
/* `presenced --recover-lost-majority`: after the operator confirms, makes this node continue
 * alone (replication/recovery.h). The node must be stopped. */
#pragma once

struct node_config;

/* domain: the cluster's domain as confirmation, or NULL to prompt for it on the terminal.
 * Returns an exit code of presenced. */
int node_recovery_run(const struct node_config *config, const char *domain);
