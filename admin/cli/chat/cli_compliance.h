/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl compliance: searching and exporting messages. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_compliance_verbs;
