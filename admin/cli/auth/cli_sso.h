/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl idp test, sso metadata and sso redirect-uris. */
#pragma once

#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_sso_verbs;
