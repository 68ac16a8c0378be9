/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl cluster backup and verify, and what cluster restore shares with them. The file is
 * encrypted and decrypted here, so the passphrase never leaves this process.
 *
 * Functions that return an int return an exit code, after printing any error. */
#pragma once

#include <stdint.h>

#include "admin/cli/core/cli_backup_file.h"
#include "admin/cli/core/cli_command.h"

extern const struct cli_verb_table cli_backup_verbs;

struct cli_backup_progress {
    const char *what;
    uint64_t done, size; /* bytes */
    uint64_t shown;      /* last percentage printed, plus 1 */
};

/* Shows the progress on a terminal. */
void cli_backup_advance(struct cli_backup_progress *p, uint64_t done);

/* Opens the command's file with its passphrase. */
int cli_backup_open(const struct cli_command *command, struct cli_backup_file **ret_file);
void cli_backup_close(struct cli_backup_file **f); /* for CLEANUP() */

/* Reads the whole backup, which verifies it. */
int cli_backup_check(struct cli_backup_file *file);

void cli_backup_warn_of_gap(const Admin__Backup *backup);

/* Prints one line that describes the backup, or the backup as JSON or YAML. */
void cli_backup_print_summary(const struct cli_command *command, const char *what,
                              const Admin__Backup *backup);
