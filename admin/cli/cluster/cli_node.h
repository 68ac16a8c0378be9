/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl node: joining, listing and removing nodes. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_node_verbs;

int cli_node_join(struct cli_command *command);

/* Polls until a node that has joined is ready, printing its progress. */
int cli_node_wait_until_joined(struct cli_command *command);
