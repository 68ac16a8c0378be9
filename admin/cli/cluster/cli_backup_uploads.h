/* SPDX-License-Identifier: Apache-2.0 */
/* The uploaded files of a backup: from the nodes into a backup file, and back to a node.
 *
 * Functions that return an int return an exit code, after printing any error. */
#pragma once

#include "admin/cli/core/cli_backup_file.h"

struct hashmap;

/* Before the backup's description is written: sets has_uploads and the formats, or upload_gap
 * if the node cannot send uploads. */
int cli_backup_uploads_announce(struct cli_command *command, Admin__Backup *about);

/* Appends the uploads of all nodes, and sets uploads and upload_gap, which is in the arena. */
int cli_backup_uploads_save(struct cli_command *command, struct cli_backup_file *file,
                            Admin__Backup *about, struct arena *arena);

/* One file on its way to the node. */
struct cli_backup_uploads_sender {
    struct cli_command *command;
    const struct hashmap *only; /* the IDs of a partial restore; NULL for a whole one */
    const char *id;
    bool is_stored; /* the node has all of it */
};

/* arg: the sender. No bytes at offset 0 only ask whether the node has the file. */
int cli_backup_uploads_send(struct span bytes, uint64_t offset, void *arg);

/* Reads the rest of a backup file, and stores the uploads that the node lacks. A partial
 * restore sets sender.id to any of its files. */
int cli_backup_uploads_restore(struct cli_backup_uploads_sender sender,
                               struct cli_backup_file *file);
