/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl push: users' push devices. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_push_verbs;
