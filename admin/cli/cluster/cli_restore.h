/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl cluster restore: decrypts a backup and sends its checkpoint to a new node. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_restore_verbs;
