/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl dns: prints the records that the zone needs, or checks the published ones. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_dns_verbs;
