/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl completion: prints a script for bash, zsh or fish, made from the verb table. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_completion_verbs;
