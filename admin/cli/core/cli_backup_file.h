/* SPDX-License-Identifier: Apache-2.0 */
/* Encrypted backup file (base/sys/file_cipher.h), streamed in chunks so that it is never fully
 * in memory. The first chunk is a Admin__Backup, followed by the concatenated
 * contents of its files and an empty final chunk.
 *
 * Functions print their own errors and return an exit code, CLI_EXIT_OK on success. */
#pragma once

#include "admin/cli/core/cli_command.h"
#include "base/util/strbuf.h"
#include "presenced/admin/v1/backup.pb-c.h"

struct cli_backup_file; /* opaque */

/* Reads the first line of the --passphrase-file. The caller wipes it. */
int cli_backup_file_passphrase(const struct cli_command *command,
                               struct strbuf *ret_passphrase);

/* Creates a file with mode 0600, under a temporary name until it is complete. */
int cli_backup_file_create(const char *path, struct span passphrase,
                           struct cli_backup_file **ret_file);
int cli_backup_file_add(struct cli_backup_file *f, struct span piece, bool is_last);
/* Syncs the file to disk and gives it its final name. */
int cli_backup_file_finish(struct cli_backup_file *f);

/* Opens a backup for reading. The Backup message is valid until the file is closed. */
int cli_backup_file_open(const char *path, struct span passphrase,
                         struct cli_backup_file **ret_file);
const Admin__Backup *cli_backup_file_about(const struct cli_backup_file *f);
/* The next bytes, borrowed until the next call. An empty span marks the end of a complete
 * backup. */
int cli_backup_file_next(struct cli_backup_file *f, struct span *ret_bytes);

/* Closes the file and deletes it if it is unfinished. Accepts NULL. */
void cli_backup_file_close(struct cli_backup_file *f);
