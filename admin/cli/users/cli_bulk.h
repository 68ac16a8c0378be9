/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl bulk ..., group rebalance, and the table of the job verbs. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_bulk_verbs;
