/* SPDX-License-Identifier: Apache-2.0 */
/* When a schedule's next backup is due, and which node takes it. Times are microseconds since
 * 1970. Pure. */
#pragma once

#include <stdint.h>

#include "presenced/admin/v1/backup_schedule.pb-c.h"

static constexpr uint64_t BACKUP_PLAN_SECOND_US = 1000000;

/* Reads "HH:MM" as seconds since midnight. */
bool backup_plan_parse_time(const char *text, uint32_t *ret_seconds);

/* The first scheduled time after the last backup was queued, or the time of a retry. It may
 * have passed: missed times give one backup. 0: the schedule is disabled. */
uint64_t backup_plan_next_us(const Admin__BackupSchedule *schedule,
                             const Admin__BackupState *state, uint64_t now_us);

/* When a backup that fails now is tried again. */
uint64_t backup_plan_retry_us(const Admin__BackupSchedule *schedule, uint64_t now_us);

/* Whether the newest backup is to be verified now: it is the first that was taken about a week
 * after the last verification. Backups share files, so damage would otherwise be passed on. */
bool backup_plan_is_unverified(const Admin__BackupSchedule *schedule,
                               const Admin__BackupState *state, uint64_t now_us);

/* The age of the newest backup; without one, of the state. */
uint64_t backup_plan_age_us(const Admin__BackupState *state, uint64_t now_us);

/* Whether an enabled schedule has had no backup for two intervals. */
bool backup_plan_is_overdue(const Admin__BackupSchedule *schedule,
                            const Admin__BackupState *state, uint64_t now_us);

/* How long a node lets a due or silent run wait before it claims it: takeover_seconds for each
 * node that goes before it. Those are the run's node, the preferred one (0: none), and the one
 * that took the last backup, whose table files are in the target already. */
uint64_t backup_plan_wait_ms(const Admin__BackupSchedule *schedule,
                             const Admin__BackupState *state, uint64_t preferred,
                             uint64_t self);
