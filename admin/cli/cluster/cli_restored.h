/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl for a cluster that was restored from a backup: the report at the end of cluster
 * restore, cluster restore-status and cluster takeover. */
#pragma once

#include "admin/cli/core/cli_command.h"
#include "presenced/admin/v1/restore.pb-c.h"

extern const struct cli_verb_table cli_restored_verbs;
extern const struct cli_flag cli_restored_flags[]; /* of cluster restore */

/* The method that begins the command's restore, by its option --isolated. */
const struct rpc_signature *cli_restored_begin_method(const struct cli_command *command);

/* After a restore: waits until the cluster knows whether the original runs, and prints the
 * backup's summary and the report. Returns an exit code. */
int cli_restored_report(struct cli_command *command, const Admin__Backup *backup);
