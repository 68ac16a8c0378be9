/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl ca list and ca replace. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_authority_verbs;
