/* SPDX-License-Identifier: Apache-2.0 */
/* Exports users in the XEP-0227 format. The node writes the content of each `<user/>`. */
#pragma once

#include "admin/cli/core/cli_command.h"

int cli_xep0227_export(struct cli_command *command);

int cli_xep0227_archive(struct cli_command *command);
