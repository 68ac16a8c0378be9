/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl oauth: token keys and revocations. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_oauth_verbs;
