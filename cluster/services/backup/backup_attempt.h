/* SPDX-License-Identifier: Apache-2.0 */
/* The steps of a run. Each may be repeated after a crash, on any node:
 *
 *   backup:        key -> database -> uploads -> index -> summary -> retention
 *   verification:  key -> summary -> index -> every object
 *
 * Threads: the backup thread. */
#pragma once

#include "cluster/services/backup/backup_work.h"

/* The work of a pool job that is a struct backup_work. Sets its results. */
void backup_attempt_run(struct pool_job *job);
