/* SPDX-License-Identifier: Apache-2.0 */
/* Claims and supervises the runs of backup schedules, on every full node.
 *
 * A run is not a job (job_run.h), because it must stay on one node whichever leads. A node
 * claims it by writing its id into the schedule's state, and then rewrites the state with its
 * progress. Another node takes over when the state has not changed for takeover_seconds
 * (backup_plan.h). Each write renews a lease of half that time, without which the attempt
 * neither deletes nor completes anything in the target.
 *
 * Threads: the admin loop. */
#pragma once

#include <stdint.h>

struct backup_runner;
struct services_context;

struct backup_runner *backup_runner_new(struct services_context *services);

/* Returns the delay for config_watch_await(), after which to call it again. */
uint64_t backup_runner_poll(struct backup_runner *runner);

/* Cancels the attempts. Their runs stay claimed, and continue after a restart. */
void backup_runner_close(struct backup_runner *runner);
void backup_runner_free(struct backup_runner *runner);
