/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl ldap preview, sync, status and cancel. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_ldap_verbs;
