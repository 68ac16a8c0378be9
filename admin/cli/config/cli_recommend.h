/* SPDX-License-Identifier: Apache-2.0 */
/* `setting recommend`: gives an existing cluster the values of setup_values.h. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_recommend_verbs;
