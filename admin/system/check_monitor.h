/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the checks in the background, one family at a time at the periods of check_family.h, and
 * exports the worst state of each finding's ID as presenced_check_state. Cluster-wide families
 * run on the leader only.
 *
 * A family whose password a server has rejected is not repeated until the LDAP configuration
 * changes or six hours have passed, because the server might lock the account.
 *
 * Threads: the admin loop. */
#pragma once

#include "admin/system/check_run.h"
#include "cluster/services/core/services_module.h"

extern const struct services_module check_monitor_module;

/* The warnings and failures of each family's last run on this node, copied into the arena.
 * Until the next call, "ldap" and "backup" are due a minute after their last run. */
Admin__CheckProblems check_monitor_problems(struct services_context *services,
                                            struct arena *arena);

/* Exports the result of a run that an administrator asked for. */
void check_monitor_record(struct services_context *services, check_run_set families,
                          const struct check_report *report);
