/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl apitoken, admincert and audit. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_access_verbs;
