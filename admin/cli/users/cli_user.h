/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl user: accounts and their directory entries. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_user_verbs;
