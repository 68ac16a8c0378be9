/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl verbs for telephony clusters and lines. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_telephony_verbs;
