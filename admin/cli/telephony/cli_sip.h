/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl sip: registrations, subscriptions and publications. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_sip_verbs;
