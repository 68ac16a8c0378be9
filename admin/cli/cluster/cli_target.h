/* SPDX-License-Identifier: Apache-2.0 */
/* Reads scheduled backups straight from their target, without a cluster. The command's first
 * argument names the target, or one cluster's folder in it. Nothing is written there.
 *
 * Functions that return an int return an exit code, after printing any error. */
#pragma once

#include "admin/cli/core/cli_command.h"
#include "presenced/admin/v1/backup.pb-c.h"
#include "presenced/admin/v1/backup_schedule.pb-c.h"

/* Rows for a verb's flags: to reach a target, to choose a backup, and to restore it. */
#define CLI_TARGET_FLAGS                                                                       \
    {.name = "host-key", .value = "SHA256:...", .help = "SFTP: the server's fingerprint."},    \
        {.name = "private-key-file", .value = "FILE", .help = "SFTP: the user's key."},        \
        {.name = "sftp-password-file", .value = "FILE", .help = "SFTP: the user's password."}, \
        {.name = "s3-access-key", .value = "ID", .help = "S3: the access key's ID."},          \
        {.name = "s3-secret-key-file", .value = "FILE", .help = "S3: its secret key."},        \
        {.name = "s3-credentials-path",                                                        \
         .value = "FILE",                                                                      \
         .help = "S3: in place of the keys, a credentials file."},                             \
        {.name = "s3-region",                                                                  \
         .value = "NAME",                                                                      \
         .help = "S3: the region; by default us-east-1."},                                     \
        {.name = "s3-virtual-host", .help = "S3: put the bucket in the host name."},           \
        {.name = "ca-certificate", .value = "FILE", .help = "S3: the server's CA, in PEM."}
#define CLI_TARGET_BACKUP_FLAG                                                                 \
    {.name = "backup", .value = "NAME", .help = "A scheduled backup; by default the newest."}
#define CLI_TARGET_RESTORE_FLAG                                                                \
    {.name = "skip-damaged-uploads", .help = "Restore without the uploads that cannot be read."}

struct cli_target; /* opaque */
struct hashmap;

/* Whether the command is about a target, and not a backup file. */
bool cli_target_is_target(const struct cli_command *command);

/* The backups of every folder that the passphrase opens, in the arena. */
int cli_target_list(struct cli_command *command, struct arena *arena,
                    Admin__BackupSummaryList *ret_list);

/* Opens the backup that --backup names, or the newest. Close it even after a failure. */
int cli_target_open(struct cli_command *command, struct cli_target **ret_target);
void cli_target_close(struct cli_target **target); /* for CLEANUP() */

/* For BeginRestore; valid until the target is closed. */
const Admin__Backup *cli_target_about(const struct cli_target *t);

/* Reads the whole backup. */
int cli_target_verify(struct cli_target *t);

/* Stores the backup's uploaded files on the node, unless it has them. only: the IDs of a
 * partial restore; NULL for a whole one. */
int cli_target_send_uploads(struct cli_target *t, const struct hashmap *only);

/* Reads the one database file that contains an offset of the checkpoint's stream. `take` gets
 * its bytes with their offsets, and returns an exit code. */
typedef int (*cli_target_take_fn)(struct span bytes, uint64_t offset, void *arg);
int cli_target_read(struct cli_target *t, uint64_t offset, cli_target_take_fn take, void *arg);

/* Prints which backup it is, unless the output is JSON or YAML. */
void cli_target_print(const struct cli_target *t);
