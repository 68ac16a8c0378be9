/* SPDX-License-Identifier: Apache-2.0 */
/* Says what a change of retention would remove, before the change is made. */
#pragma once

#include "admin/cli/core/cli_command.h"
#include "presenced/admin/v1/admin.pb-c.h"

/* Both append a sentence if anything would be removed. They report no error, because the change
 * itself does. Any setting may be given; the value "" is its default. */
void cli_retention_size(struct cli_command *command, const char *setting, const char *value,
                        struct strbuf *ret_text);
void cli_retention_policy_size(struct cli_command *command,
                               const Admin__KeepArchiveRequest *keep, struct strbuf *ret_text);
