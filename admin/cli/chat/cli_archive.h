/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl archive: retention, export and purging of message archives. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_archive_verbs;
