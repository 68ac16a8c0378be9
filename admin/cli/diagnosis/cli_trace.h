/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl trace: the delivery of messages. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_trace_verbs;
