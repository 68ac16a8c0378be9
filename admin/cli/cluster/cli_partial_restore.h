/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl backup restore: sends a backup to a node of the running cluster, which takes one
 * user, one room or a span of time from it. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_flag cli_partial_restore_flags[];
int cli_partial_restore_run(struct cli_command *command);
