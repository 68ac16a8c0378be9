/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl contact. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_contact_verbs;

/* Also `user link`. */
int cli_contact_add(struct cli_command *command);
