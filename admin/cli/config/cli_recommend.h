/* SPDX-License-Identifier: Apache-2.0 */
/* `setting recommend`: resets the values that are weaker than their defaults
 * (setting_history.h). */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_recommend_verbs;
