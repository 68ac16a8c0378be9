/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl cluster time and confirm-time. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_clock_verbs;
