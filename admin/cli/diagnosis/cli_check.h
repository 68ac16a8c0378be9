/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl check: runs the checks of every node, and prints their findings. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_check_verbs;
