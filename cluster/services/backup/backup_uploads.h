/* SPDX-License-Identifier: Apache-2.0 */
/* The uploaded files of a backup, from all nodes. Other nodes' files pass through this one
 * without being stored. Call it after the checkpoint was made, so that every file that a
 * message in it names is found.
 *
 * Threads: the backup thread. */
#pragma once

#include "cluster/services/backup/backup_work.h"

/* Adds the files to the index. An unreachable node or an unreadable file is noted in w->gap. */
int backup_uploads_send(struct backup_work *w);
