/* SPDX-License-Identifier: Apache-2.0 */
/* Cluster status and node helpers shared by several verbs. */
#pragma once

#include "admin/cli/core/cli_command.h"
#include "presenced/admin/v1/admin.pb-c.h"

extern const struct cli_verb_table cli_cluster_verbs;

/* Fetches the status, as cli_command_call() does. */
Admin__ClusterStatus *cli_cluster_ask(struct cli_command *command);

/* Prints the limitations of the cluster's current topology. */
void cli_cluster_print_notes(const Admin__ClusterStatus *status);

/* Sends an order to the node named on the command line and returns an exit code. says: the text
 * to print on success, or NULL to print nothing. */
int cli_node_order(struct cli_command *command, Admin__OrderNodeRequest__Order order,
                   const char *says);

int cli_cluster_init(struct cli_command *command);
