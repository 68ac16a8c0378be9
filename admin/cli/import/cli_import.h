/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl user import: finds the files and their format, and imports tables of users. */
#pragma once

#include "admin/cli/core/cli_command.h"

int cli_user_import(struct cli_command *command);

extern const struct cli_flag cli_import_flags[];
