/* SPDX-License-Identifier: Apache-2.0 */
/* The database part of a backup. It makes a checkpoint of its own (checkpoint_source.h), and
 * sends the files that the target lacks. A table file's object is named by the file's identity
 * (checkpoint.h), so an unchanged one is not even opened.
 *
 * Threads: the backup thread. */
#pragma once

#include "cluster/services/backup/backup_work.h"

/* Adds the manifest and the files to the index, and describes the state in the summary. */
int backup_database_send(struct backup_work *w);
