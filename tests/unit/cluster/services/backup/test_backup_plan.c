/* SPDX-License-Identifier: Apache-2.0 */
/* When a backup is due, and how long each node waits before it takes it. */
#include "tests/support/unit.h"

#include "cluster/services/backup/backup_plan.h"

#define SUNDAY UINT64_C(1798934400) /* 2027-01-03 00:00 UTC */
#define US     BACKUP_PLAN_SECOND_US

enum { HOUR = 3600, DAY = 24 * HOUR };

static Admin__BackupSchedule schedule_of(uint32_t interval_seconds)
{
    static char start[] = "02:00";
    Admin__BackupSchedule s = ADMIN__BACKUP_SCHEDULE__INIT;
    s.enabled = true;
    s.start_time = start;
    s.interval_seconds = interval_seconds;
    s.takeover_seconds = 300;
    return s;
}

static void the_next_backup_time(void **unused)
{
    static const struct {
        const char *name;
        uint32_t interval, started, retry, now, next; /* seconds after SUNDAY */
    } rows[] = {
        {"added before the time", DAY, HOUR, 0, HOUR, 2 * HOUR},
        {"just taken", DAY, 2 * HOUR, 0, 2 * HOUR, DAY + 2 * HOUR},
        {"a manual one does not move it", DAY, 15 * HOUR, 0, 15 * HOUR, DAY + 2 * HOUR},
        {"several missed times give one backup", DAY, 2 * HOUR, 0, 5 * DAY, DAY + 2 * HOUR},
        {"every six hours", 6 * HOUR, 9 * HOUR, 0, 9 * HOUR, 14 * HOUR},
        {"weekly on Sunday", 7 * DAY, DAY, 0, DAY, 7 * DAY + 2 * HOUR},
        {"a retry", DAY, 2 * HOUR, 3 * HOUR, 2 * HOUR, 3 * HOUR},
        {"a retry after the next time", HOUR, 2 * HOUR, 4 * HOUR, 2 * HOUR, 3 * HOUR},
        {"a clock was far ahead", DAY, 900 * DAY, 0, HOUR, HOUR},
    };
    (void)unused;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        Admin__BackupSchedule s = schedule_of(rows[i].interval);
        Admin__BackupState state = ADMIN__BACKUP_STATE__INIT;
        const uint64_t now_us = (SUNDAY + rows[i].now) * US;
        state.started_us = (SUNDAY + rows[i].started) * US;
        state.retry_us = rows[i].retry ? (SUNDAY + rows[i].retry) * US : 0;
        if (backup_plan_next_us(&s, &state, now_us) != (SUNDAY + rows[i].next) * US)
            fail_msg("%s", rows[i].name);
        s.enabled = false;
        assert_int_equal(backup_plan_next_us(&s, &state, now_us), 0);
    }
}

static void overdue_after_two_intervals(void **unused)
{
    Admin__BackupSchedule s = schedule_of(HOUR);
    Admin__BackupState state = ADMIN__BACKUP_STATE__INIT;
    const uint64_t limit_us = SUNDAY * US + US * 2 * HOUR;
    (void)unused;
    state.created_us = SUNDAY * US;
    assert_false(backup_plan_is_overdue(&s, &state, limit_us));
    assert_true(backup_plan_is_overdue(&s, &state, limit_us + 1));
    state.success_us = state.created_us + 1;
    assert_false(backup_plan_is_overdue(&s, &state, limit_us + 1));
    s.enabled = false;
    assert_false(backup_plan_is_overdue(&s, &state, 2 * limit_us));
}

static void each_node_waits_its_turn(void **unused)
{
    static const struct {
        const char *name;
        uint64_t running, preferred, last, turns; /* turns: how many node 1 waits */
    } rows[] = {
        {"the first backup", 0, 0, 0, 0},
        {"it took the last", 0, 0, 1, 0},
        {"another took the last", 0, 0, 2, 1},
        {"it is preferred", 0, 1, 2, 0},
        {"after the preferred one", 0, 2, 1, 1},
        {"after both", 0, 2, 3, 2},
        {"one node counts once", 2, 2, 2, 1},
        {"its own run after a restart", 1, 2, 3, 0},
        {"even the preferred one respects a lease", 2, 1, 2, 1},
    };
    const Admin__BackupSchedule s = schedule_of(DAY);
    (void)unused;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        Admin__BackupState state = ADMIN__BACKUP_STATE__INIT;
        Admin__BackupRun run = ADMIN__BACKUP_RUN__INIT;
        run.node_id = rows[i].running;
        state.run = rows[i].running ? &run : NULL;
        state.node_id = rows[i].last;
        if (backup_plan_wait_ms(&s, &state, rows[i].preferred, 1) != rows[i].turns * 300000)
            fail_msg("%s", rows[i].name);
        run.takeover_seconds = 900; /* the schedule's value was lowered after the claim */
        if (state.run)
            assert_int_equal(backup_plan_wait_ms(&s, &state, rows[i].preferred, 1),
                             rows[i].turns * 900000);
    }
}

static void a_backup_is_verified_each_week(void **unused)
{
    static const struct {
        const char *name;
        uint64_t verified, taken; /* hours after the schedule began; 0: never */
        bool is_enabled, is_unverified;
    } rows[] = {
        {"there is no backup", 0, 0, true, false},
        {"the sixth day", 0, 144, true, false},
        {"the seventh day", 0, 168, true, true},
        {"a disabled schedule", 0, 168, false, false},
        {"just verified", 170, 168, true, false},
        {"a week later, although that took two hours", 170, 336, true, true},
        {"verified by a clock that was ahead", 9000, 336, true, true},
        {"taken by a clock that was ahead", 170, 9000, true, false},
    };
    const uint64_t hour_us = 3600 * BACKUP_PLAN_SECOND_US;
    (void)unused;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        Admin__BackupSchedule s = schedule_of(DAY);
        Admin__BackupState state = ADMIN__BACKUP_STATE__INIT;
        Admin__BackupRun run = ADMIN__BACKUP_RUN__INIT;
        s.enabled = rows[i].is_enabled;
        run.ended_us = rows[i].verified * hour_us;
        state.last_verification = rows[i].verified ? &run : NULL;
        state.success_us = rows[i].taken * hour_us;
        if (backup_plan_is_unverified(&s, &state, 400 * hour_us) != rows[i].is_unverified)
            fail_msg("%s", rows[i].name);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_next_backup_time),
                                       cmocka_unit_test(overdue_after_two_intervals),
                                       cmocka_unit_test(each_node_waits_its_turn),
                                       cmocka_unit_test(a_backup_is_verified_each_week)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
