/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl message: sending a message through the admin API. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_message_verbs;
