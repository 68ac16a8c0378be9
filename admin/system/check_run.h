/* SPDX-License-Identifier: Apache-2.0 */
/* Runs families of checks on this node: its own, and those of the modules.
 *
 * Threads: the admin loop. Families that block run on the check thread. */
#pragma once

#include <stdint.h>

#include "cluster/services/core/check_report.h"

/* A set of families: bit n stands for check_family_at(n). */
typedef uint64_t check_run_set;

/* The set that has only this family; 0 if it is unknown. */
check_run_set check_run_family(const char *name);

/* All families, and those that one node runs for the cluster. */
check_run_set check_run_all(void);
check_run_set check_run_cluster_wide(void);

/* done() is called once, and may be called synchronously. rc is 0, or ERR_FULL if too many runs
 * are waiting. The report and its findings are freed when it returns. The run holds the admin
 * loop open. */
typedef void (*check_run_fn)(int rc, const struct check_report *report, void *arg);
void check_run_start(struct services_context *services, check_run_set wanted, check_run_fn done,
                     void *arg);
