/* SPDX-License-Identifier: Apache-2.0 */
/* Encrypted backup file (base/sys/file_cipher.h), streamed in chunks so that it is never fully
 * in memory. The first chunk is a Admin__Backup, followed by the concatenated
 * contents of its database files, with has_uploads any number of chunks that are each a
 * Admin__BackupUploadPiece, and an empty final chunk. An upload whose copy became unreadable
 * breaks off, and may begin again from another copy.
 *
 * Functions print their own errors and return an exit code, CLI_EXIT_OK on success. */
#pragma once

#include "admin/cli/core/cli_command.h"
#include "base/util/strbuf.h"
#include "presenced/admin/v1/backup.pb-c.h"

struct cli_backup_file; /* opaque */

/* Programs of lower formats cannot read a file with uploads. */
enum { CLI_BACKUP_FILE_UPLOADS_FORMAT = 7 };

/* Reads the first line of the --passphrase-file. The caller wipes it. */
int cli_backup_file_passphrase(const struct cli_command *command,
                               struct strbuf *ret_passphrase);

/* Creates a file with mode 0600, under a temporary name until it is complete. */
int cli_backup_file_create(const char *path, struct span passphrase,
                           struct cli_backup_file **ret_file);
int cli_backup_file_add(struct cli_backup_file *f, struct span piece, bool is_last);
int cli_backup_file_add_message(struct cli_backup_file *f, const ProtobufCMessage *message);
/* Syncs the file to disk and gives it its final name. */
int cli_backup_file_finish(struct cli_backup_file *f);

/* Opens a backup for reading. The Backup message is valid until the file is closed. Its
 * uploads and upload_gap are set as the uploads are read. */
int cli_backup_file_open(const char *path, struct span passphrase,
                         struct cli_backup_file **ret_file);
const Admin__Backup *cli_backup_file_about(const struct cli_backup_file *f);
/* The next bytes of the database, borrowed until the next call. An empty span marks its end. */
int cli_backup_file_next(struct cli_backup_file *f, struct span *ret_bytes);
/* After the database's last byte: the next piece of an upload, borrowed until the next call.
 * NULL marks the end of a complete backup. */
int cli_backup_file_next_upload(struct cli_backup_file *f,
                                const Admin__BackupUploadPiece **ret_piece);

/* Closes the file and deletes it if it is unfinished. Accepts NULL. */
void cli_backup_file_close(struct cli_backup_file *f);
