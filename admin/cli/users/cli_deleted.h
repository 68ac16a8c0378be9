/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl deleted: what is in its grace period. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_deleted_verbs;
