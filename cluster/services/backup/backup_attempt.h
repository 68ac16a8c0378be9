/* SPDX-License-Identifier: Apache-2.0 */
/* The steps of a run. Each may be repeated after a crash, on any node:
 *
 *   backup:        key -> database -> uploads -> index -> summary -> retention
 *   verification:  key -> summary -> index -> every object
 *
 * Threads: the backup thread. */
#pragma once

#include "cluster/services/backup/backup_work.h"

/* Blocks until the attempt has ended, and sets the work's results. */
void backup_attempt_run(struct backup_work *w);
