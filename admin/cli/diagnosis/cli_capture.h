/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl capture: a client's requests, without names, secrets or texts. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_capture_verbs;
