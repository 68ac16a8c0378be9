/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl migrate cisco: finds the files, and runs the parts of the migration. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_migrate_verbs;
