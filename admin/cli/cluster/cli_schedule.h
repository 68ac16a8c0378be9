/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl backup: the runs of backup schedules, and their backups. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_schedule_verbs;
