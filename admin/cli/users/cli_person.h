/* SPDX-License-Identifier: Apache-2.0 */
/* `presencectl user show`: PersonService/Get, and the lists that have a filter by user. */
#pragma once

#include "admin/cli/core/cli_command.h"

int cli_person_show(struct cli_command *command);
