/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl diag bundle: the output of the diagnostic commands, as one tar file (POSIX
 * ustar). It holds only what the admin API returns, which is never a stored secret. */
#pragma once

#include "admin/cli/core/cli_command.h"

int cli_bundle_run(struct cli_command *command);
