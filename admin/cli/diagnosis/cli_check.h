/* SPDX-License-Identifier: Apache-2.0 */
/* The options and the help of presencectl check. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_flag cli_check_flags[];

/* Prints the families. */
void cli_check_explain(void);
