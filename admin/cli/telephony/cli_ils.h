/* SPDX-License-Identifier: Apache-2.0 */
/* The verbs of `presencectl ils` beyond show and update. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_ils_verbs;
