/* SPDX-License-Identifier: Apache-2.0 */
/* `presencectl login`: recent logins, and the delay after failed ones. */
#pragma once

#include "admin/cli/core/cli_command.h"
#include "presenced/admin/v1/person.pb-c.h"

extern const struct cli_flag cli_login_flags[];
int cli_login_list(struct cli_command *command);
int cli_login_unblock(struct cli_command *command);

/* Prints the first `max` events as a table, then the throttles and the silent nodes. */
void cli_login_print(const struct cli_command *command, const Admin__LoginList *list,
                     size_t max);
