/* SPDX-License-Identifier: Apache-2.0 */
/* Takes back a bulk job's change of a user or a line. Admin loop only. */
#pragma once

#include "cluster/services/jobs/job_run.h"

/* Returns false if the step has no room for more, because it removes or restores a user.
 * end_index: the log index at which the undone job ended. */
bool undo_object_revert(struct job_run *run, const Admin__JobChange *change,
                        uint64_t end_index);
