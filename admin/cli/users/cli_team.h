/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl team: groups of users with a shared policy. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_team_verbs;
