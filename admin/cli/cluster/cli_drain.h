/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl node drain, which waits until the node's sessions have moved. */
#pragma once

#include "admin/cli/core/cli_command.h"

int cli_node_drain(struct cli_command *command);
