/* SPDX-License-Identifier: Apache-2.0 */
/* `presencectl login test`: logs a user in as a client of a centralized deployment does, from
 * this machine and without the admin API, and reports each step. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_flag cli_login_test_flags[];
int cli_login_test_run(struct cli_command *command);
