/* SPDX-License-Identifier: Apache-2.0 */
/* `presencectl guest`. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_guest_verbs;
