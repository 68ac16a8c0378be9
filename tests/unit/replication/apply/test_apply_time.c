/* SPDX-License-Identifier: Apache-2.0 */
/* Setting the log's time back, and dating messages back (also apply_redate.c). */
#include "tests/support/unit.h"

#include "replication/apply/apply_time.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_time.h"
#include "tests/support/store.h"

#define MINUTE UINT64_C(60000000)
#define DAY    (1440 * MINUTE)
#define YEAR   (365 * DAY)
#define START  (58 * YEAR)

enum { BATCH = 40, MESSAGES_MAX = 5 * BATCH };

struct timeline {
    struct store s;
    uint64_t now_us, ahead_us; /* the true time, and the error of the log's */
    bool is_stuck;             /* the log's time stands still, as in release 0.3.0 */
    bool has_running_time;
    uint64_t log_us;
    uint64_t sent_us[MESSAGES_MAX], found_us[MESSAGES_MAX];
    size_t sent, found;
};

static void stamp(struct timeline *t)
{
    t->s.stamp_us = t->log_us = t->is_stuck ? t->log_us : t->now_us + t->ahead_us;
}

static void begin(struct timeline *t)
{
    *t = (struct timeline){.now_us = START, .log_us = START};
    store_populate(&t->s);
    (void)store_upgrade(&t->s);
}

static void chat(struct timeline *t)
{
    for (int i = 0; i < BATCH; i++) {
        t->sent_us[t->sent++] = t->now_us += 10 * MINUTE;
        stamp(t);
        (void)store_message(&t->s,
                            (struct store_message){.from = STORE_BOB, .to = STORE_ALICE});
    }
}

static void set_time(struct timeline *t, uint64_t ahead_us, uint64_t doubt_us)
{
    Store__TimeSet set = STORE__TIME_SET__INIT;
    set.previous_us = t->log_us;
    set.doubt_us = doubt_us;
    set.running_us = t->has_running_time ? t->now_us - START + 1 : 0;
    t->ahead_us = ahead_us;
    t->is_stuck = false;
    stamp(t);
    assert_int_equal(store_apply(&t->s, STORE_COMMAND(TIME_SET, time_set, &set)).outcome,
                     STORE__RESULT__OUTCOME__DONE);
}

static Store__Result repair_step(struct timeline *t)
{
    Store__TimeRepair step = STORE__TIME_REPAIR__INIT;
    step.rows_max = 7;
    stamp(t);
    return store_apply(&t->s, STORE_COMMAND(TIME_REPAIR, time_repair, &step));
}

static bool note(const struct read_archive_row *row, void *arg)
{
    struct timeline *t = arg;
    t->found_us[t->found++] = row->stamp_us;
    return true;
}

static uint64_t count_since(struct timeline *t, struct span with, uint64_t start_us)
{
    uint64_t count = 0;
    const struct read_archive_query q = {.with = with, .start_us = start_us};
    assert_int_equal(
        read_archive_count(store_view(&t->s), SPAN(STORE_ALICE), &q, MESSAGES_MAX, &count), 0);
    return count;
}

/* Repairs. Then no message is dated too early or more than late_us too late, the order holds,
 * and both indexes agree with the messages. */
static void repair_and_check(struct timeline *t, uint64_t late_us)
{
    bool is_complete = false;
    while (repair_step(t).has_more)
        continue;
    assert_int_equal(read_archive(store_view(&t->s), SPAN(STORE_BOB),
                                  &(struct read_archive_query){.max = MESSAGES_MAX}, note, t,
                                  &is_complete),
                     0);
    assert_int_equal(t->found, t->sent);
    for (size_t i = 0, first = 0; i < t->sent; i++) {
        assert_in_range(t->found_us[i], t->sent_us[i], t->sent_us[i] + late_us);
        assert_true(t->found_us[i] >= t->found_us[first]);
        first = t->found_us[i] == t->found_us[first] ? first : i;
        assert_int_equal(count_since(t, SPAN_NONE, t->found_us[i]), t->sent - first);
        assert_int_equal(count_since(t, SPAN(STORE_BOB), t->found_us[i]), t->sent - first);
    }
    store_close(&t->s);
}

static void a_wrong_guess_is_undone_exactly(void **state)
{
    (void)state;
    static const uint64_t errors_us[] = {YEAR, 90 * MINUTE}; /* shorter than it lasts */
    for (size_t i = 0; i < COUNT_OF(errors_us); i++) {
        struct timeline t;
        begin(&t);
        chat(&t);
        set_time(&t, errors_us[i], errors_us[i]);
        chat(&t);
        set_time(&t, 0, 0);
        chat(&t);
        repair_and_check(&t, 0);
    }
}

static void two_errors_of_a_majority_are_undone(void **state)
{
    (void)state;
    struct timeline t;
    begin(&t);
    for (uint64_t years = 1; years <= 2; years++) {
        chat(&t);
        set_time(&t, years * YEAR, 0);
        chat(&t);
        set_time(&t, 0, 0);
    }
    chat(&t);
    repair_and_check(&t, 0);
}

static void a_time_that_stood_still_gets_the_latest_possible_date(void **state)
{
    (void)state;
    struct timeline t;
    begin(&t);
    chat(&t);
    t.log_us += YEAR;
    t.is_stuck = true;
    chat(&t);
    set_time(&t, 0, 0);
    chat(&t);
    repair_and_check(&t, 10 * MINUTE * BATCH);
    assert_int_equal(t.found_us[BATCH - 1], t.sent_us[BATCH - 1]);
}

static void a_wrong_step_back_redates_nothing(void **state)
{
    (void)state;
    struct timeline t;
    begin(&t);
    chat(&t);
    set_time(&t, -YEAR, 0);
    set_time(&t, 0, 0);
    chat(&t);
    repair_and_check(&t, 0);
}

static void a_right_guess_keeps_its_dates(void **state)
{
    (void)state;
    struct timeline t;
    begin(&t);
    t.now_us += DAY;
    set_time(&t, 0, DAY);
    chat(&t);
    set_time(&t, 2 * DAY, 3 * DAY);
    chat(&t);
    set_time(&t, 0, 0);
    repair_and_check(&t, 0);
}

static void a_repair_needs_a_trusted_time(void **state)
{
    (void)state;
    struct timeline t;
    begin(&t);
    set_time(&t, YEAR, YEAR);
    set_time(&t, DAY, DAY);
    assert_int_equal(repair_step(&t).outcome, STORE__RESULT__OUTCOME__REFUSED);
    store_close(&t.s);
}

static void begin_running(struct timeline *t, uint64_t ahead_us)
{
    begin(t);
    t->has_running_time = true;
    t->log_us += ahead_us;
    set_time(t, ahead_us, 0);
}

static uint64_t jumps_after(struct timeline *t, uint64_t passed_us, uint64_t ahead_us)
{
    READ_OWNED Store__TimeRow *row = NULL;
    t->now_us += passed_us;
    stamp(t);
    set_time(t, ahead_us, 0);
    assert_int_equal(read_time(store_view(&t->s), &row), 1);
    assert_int_equal(row->running_us, t->now_us - START + 1);
    return read_time_jumps_us(row);
}

static void each_jump_is_listed_for_a_day(void **state)
{
    (void)state;
    struct timeline t;
    begin_running(&t, 0);
    assert_int_equal(jumps_after(&t, 9 * DAY, DAY), DAY);
    assert_int_equal(jumps_after(&t, DAY - MINUTE, DAY + YEAR), DAY + YEAR);
    assert_int_equal(jumps_after(&t, MINUTE, DAY + YEAR), YEAR);
    assert_int_equal(jumps_after(&t, MINUTE, DAY), 0);
    for (uint64_t i = 1; i < APPLY_TIME_JUMPS_MAX + 4; i++)
        assert_int_equal(jumps_after(&t, MINUTE, DAY + i * DAY), i * DAY);
    while (repair_step(&t).has_more)
        continue;
    assert_int_equal(jumps_after(&t, MINUTE, t.ahead_us), 0);
    store_close(&t.s);
}

static void a_corrected_step_is_undone_exactly(void **state)
{
    (void)state;
    static const uint64_t errors_us[] = {YEAR, 90 * MINUTE, -YEAR, -(90 * MINUTE)};
    for (size_t i = 0; i < COUNT_OF(errors_us); i++) {
        struct timeline t;
        begin_running(&t, 0);
        chat(&t);
        set_time(&t, errors_us[i], 0);
        chat(&t);
        set_time(&t, 0, 0);
        chat(&t);
        repair_and_check(&t, 0);
    }
}

static void dates_from_before_the_first_release_are_corrected_at_once(void **state)
{
    (void)state;
    struct timeline t;
    begin_running(&t, -(3 * YEAR));
    chat(&t);
    set_time(&t, 0, 0);
    assert_int_equal(count_since(&t, SPAN_NONE, START), BATCH);
    repair_and_check(&t, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_jump_is_listed_for_a_day),
        cmocka_unit_test(a_corrected_step_is_undone_exactly),
        cmocka_unit_test(dates_from_before_the_first_release_are_corrected_at_once),
        cmocka_unit_test(a_wrong_guess_is_undone_exactly),
        cmocka_unit_test(two_errors_of_a_majority_are_undone),
        cmocka_unit_test(a_time_that_stood_still_gets_the_latest_possible_date),
        cmocka_unit_test(a_wrong_step_back_redates_nothing),
        cmocka_unit_test(a_right_guess_keeps_its_dates),
        cmocka_unit_test(a_repair_needs_a_trusted_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
