/* SPDX-License-Identifier: Apache-2.0 */
/* `presencectl audit`: searches and exports the audit trail. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_flag cli_audit_flags[];
int cli_audit_run(struct cli_command *command);
