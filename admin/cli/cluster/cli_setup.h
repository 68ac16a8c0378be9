/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl setup: from an installed package to a running node of a new or an existing
 * cluster. It can be repeated after a failure, and then skips what is done. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_setup_verbs;
