/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/backup/backup_plan.h"

#include "base/util/decimal.h"

enum {
    PLAN_FIRST_SUNDAY_S = 3 * 86400, /* so that a weekly backup falls on a Sunday */
    PLAN_RETRY_S = 600,
    PLAN_CLOCK_ERROR_S = 3600,
    PLAN_VERIFY_S = 6 * 86400 + 43200, /* less than a week, since a verification takes time */
};

bool backup_plan_parse_time(const char *text, uint32_t *ret_seconds)
{
    uint32_t hours = 0, minutes = 0;
    if (strlen(text) != 5 || text[2] != ':' || decimal_u32(span_of(text, 2), &hours) < 0 ||
        decimal_u32(span_of(text + 3, 2), &minutes) < 0 || hours > 23 || minutes > 59)
        return false;
    *ret_seconds = hours * 3600 + minutes * 60;
    return true;
}

uint64_t backup_plan_next_us(const Admin__BackupSchedule *schedule,
                             const Admin__BackupState *state, uint64_t now_us)
{
    uint32_t start_s = 0;
    if (!schedule->enabled || schedule->interval_seconds == 0)
        return 0;
    if (state->started_us > now_us + PLAN_CLOCK_ERROR_S * BACKUP_PLAN_SECOND_US)
        return now_us; /* a clock was far ahead, which must not stop the backups */
    (void)backup_plan_parse_time(schedule->start_time, &start_s);
    const uint64_t interval_us = schedule->interval_seconds * BACKUP_PLAN_SECOND_US;
    const uint64_t first_us = (PLAN_FIRST_SUNDAY_S + start_s) * BACKUP_PLAN_SECOND_US;
    const uint64_t passed =
        state->started_us < first_us ? 0 : (state->started_us - first_us) / interval_us + 1;
    const uint64_t next_us = first_us + passed * interval_us;
    return state->retry_us > 0 && state->retry_us < next_us ? state->retry_us : next_us;
}

uint64_t backup_plan_retry_us(const Admin__BackupSchedule *schedule, uint64_t now_us)
{
    return schedule->enabled ? now_us + PLAN_RETRY_S * BACKUP_PLAN_SECOND_US : 0;
}

bool backup_plan_is_unverified(const Admin__BackupSchedule *schedule,
                               const Admin__BackupState *state, uint64_t now_us)
{
    const uint64_t verified_us =
        state->last_verification ? state->last_verification->ended_us : state->created_us;
    /* A time from a clock that was far ahead must neither stop nor repeat the verifications. */
    const uint64_t latest_us = now_us + PLAN_CLOCK_ERROR_S * BACKUP_PLAN_SECOND_US;
    if (!schedule->enabled || state->success_us == 0 || state->success_us > latest_us)
        return false;
    return verified_us > latest_us ||
           state->success_us >= verified_us + PLAN_VERIFY_S * BACKUP_PLAN_SECOND_US;
}

uint64_t backup_plan_age_us(const Admin__BackupState *state, uint64_t now_us)
{
    const uint64_t since_us = state->success_us ? state->success_us : state->created_us;
    return now_us > since_us ? now_us - since_us : 0;
}

bool backup_plan_is_overdue(const Admin__BackupSchedule *schedule,
                            const Admin__BackupState *state, uint64_t now_us)
{
    return schedule->enabled && backup_plan_age_us(state, now_us) >
                                    2 * BACKUP_PLAN_SECOND_US * schedule->interval_seconds;
}

uint64_t backup_plan_wait_ms(const Admin__BackupSchedule *schedule,
                             const Admin__BackupState *state, uint64_t preferred, uint64_t self)
{
    const uint64_t order[] = {state->run ? state->run->node_id : 0, preferred, state->node_id};
    uint64_t ahead = 0;
    for (size_t i = 0; i < COUNT_OF(order) && order[i] != self; i++) {
        bool is_counted = order[i] == 0;
        for (size_t k = 0; k < i; k++)
            is_counted = is_counted || order[k] == order[i];
        ahead += !is_counted;
    }
    const uint32_t granted = state->run ? state->run->takeover_seconds : 0;
    return ahead * 1000 * MAX(granted, schedule->takeover_seconds);
}
