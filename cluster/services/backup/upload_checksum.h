/* SPDX-License-Identifier: Apache-2.0 */
/* Gives a checksum to an upload that was stored without one, after comparing it with the copies
 * of all other nodes:
 *
 * - If a copy has a checksum, that decides. A local file that differs is set aside.
 * - If copies without one differ, none gets one, and the file is marked as disputed.
 * - Otherwise the file gets its checksum, provided that every node has answered.
 *
 * Threads: one that runs no loop. It blocks. */
#pragma once

#include "base/event/atomic_cell.h"
#include "cluster/services/backup/upload_census.h"

/* fd and label are of the open local file. Returns 0 if it needs no further attempt. */
int upload_checksum_add(const struct upload_census *census, const char *id, int fd,
                        const struct file_store_label *label,
                        const struct atomic_cell *is_cancelled);
