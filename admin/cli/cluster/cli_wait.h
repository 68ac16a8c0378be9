/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl cluster wait and node fallback, the two commands of a rolling restart that wait
 * for the cluster. Both give up after --timeout. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_wait_verbs;

int cli_node_fallback(struct cli_command *command);
