/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl config diff and apply.
 *
 * Both first compare every cluster with the file, which also reads the references and checks
 * the values, so a faulty file changes nothing. apply then makes the changes, each by one call.
 * A change that is refused is tried again after the others, so the file needs no particular
 * order. */
#pragma once

#include "admin/cli/core/cli_command.h"

/* Returns an exit code. */
int cli_apply_run(struct cli_command *command);
