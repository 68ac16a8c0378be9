/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl diag bundle, diag expiry and log list. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_diag_verbs;
