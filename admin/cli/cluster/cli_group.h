/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl group, and the verbs of node that concern failover. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_group_verbs;
