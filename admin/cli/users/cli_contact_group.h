/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl contact-group: LDAP groups in contact lists. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_contact_group_verbs;
