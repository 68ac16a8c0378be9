/* SPDX-License-Identifier: Apache-2.0 */
/* Uploads a CSV file as a bulk job. */
#pragma once

#include "admin/cli/core/cli_command.h"
#include "proto/rpc/bulk_file.h"

struct cli_upload {
    struct cli_command *command;
    const char *file_name;
    bool is_migration; /* existing users are skipped */
    uint64_t as_of_us; /* of a migration */
    struct bulk_file file;
};

/* Submits the next rows of the open file as one job. Returns NULL and sets the command's
 * exit_code after printing a failed call, or with file.is_unreadable set. */
Admin__Job *cli_upload_submit(struct cli_upload *u, size_t rows_max);

void cli_upload_done(struct cli_upload *u);

/* Runs a verb whose data is a table and whose first argument is a file. Returns an exit code.
 */
int cli_upload_run(struct cli_command *command);
int cli_upload_run_with(struct cli_command *command, const struct bulk_file_table *table);
