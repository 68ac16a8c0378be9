/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <math.h>

#include "admin/system/disk_forecast.h"
#include "base/util/cleanup.h"

enum { START = 1000, FIRST_DAY = 20000, END = -9999, HOUR_S = 3600 };

static uint64_t at(size_t day, unsigned hour)
{
    return (FIRST_DAY + day) * (uint64_t)DISK_FORECAST_DAY_S + (uint64_t)hour * HOUR_S;
}

/* The change from each day to the next, up to yesterday. */
static const struct {
    const char *name;
    double growth;
    int changes[24];
} rows[] = {
    {"too short", 0, {10, 10, END}},
    {"just long enough", 10, {10, 10, 10, END}},
    {"weekends count", 10, {14, 14, 14, 14, 14, 0, 0, 14, 14, 14, 14, 14, 0, 0, END}},
    {"a large compaction", 10, {10, 10, 10, 10, 10, 10, 10, 10, 10, -600, 10, 10, END}},
    {"the same in the first week", 10, {10, -600, 10, 10, END}},
    {"an import", 0, {0, 0, 0, 0, 500, 0, 0, END}},
    {"an import beside growth", 10, {10, 10, 10, 10, 10, 10, 10, 10, 500, 10, END}},
    {"a snapshot copy of three days",
     10,
     {10, 10, 10, 10, 10, 10, 10, 910, 10, 10, -890, 10, END}},
    {"retention has begun", 0, {10, 10, 10, 10, 10, 10, 10, 10, 10, 0, 0, 0, 0, 0, 0, 0, END}},
    {"retention with weekends",
     0,
     {4, 4, 4, 4, 4, -10, -10, 4, 4, 4, 4, 4, -10, -10, 4, 4, END}},
    {"retention frees once a week",
     0,
     {10, 10, 10, 10, 10, 10, -60, 10, 10, 10, 10, 10, 10, -60, 10, 10, 10, END}},
    {"a weekly import is growth", 10, {0, 0, 70, 0, 0, 0, 0, 0, 0, 70, 0, 0, 0, 0, END}},
    {"growth has tripled", 30, {10, 10, 10, 10, 10, 10, 10, 30, 30, 30, 30, 30, 30, 30, END}},
    {"shrinking", 0, {-5, -5, -5, -5, -5, END}},
};

/* Every day also has a temporary peak, and today has had nothing else. */
static struct disk_forecast history_of(const int *changes, uint64_t *ret_used)
{
    struct disk_forecast f = {.count = 0};
    int used = START;
    size_t day = 0;

    for (;; used += changes[day++]) {
        disk_forecast_note(&f, at(day, 1), (uint64_t)used + 300 * (day % 3));
        disk_forecast_note(&f, at(day, 2), (uint64_t)used);
        disk_forecast_note(&f, at(day, 23), (uint64_t)used + 700);
        if (changes[day] == END)
            break;
    }
    disk_forecast_note(&f, at(day + 1, 0), (uint64_t)used + 700);
    *ret_used = (uint64_t)used;
    return f;
}

static void only_lasting_growth_counts(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        uint64_t used = 0;
        const struct disk_forecast f = history_of(rows[i].changes, &used);
        const double growth = disk_forecast_growth(&f),
                     days = disk_forecast_days(&f, used + 900);
        if (growth != rows[i].growth ||
            days != (growth > 0 ? 900 / growth - 1 : (double)INFINITY))
            fail_msg("%s: %g a day, full in %g days", rows[i].name, growth, days);
        assert_true(growth == 0 || disk_forecast_days(&f, used) == 0);
    }
}

static void downtime_and_clock_jumps(void **state)
{
    struct disk_forecast f = {.count = 0};
    (void)state;

    disk_forecast_note(&f, at(0, 0), 100);
    disk_forecast_note(&f, at(6, 0), 160);
    assert_true(disk_forecast_growth(&f) == 10);
    disk_forecast_note(&f, at(4, 0), 160);
    assert_int_equal(f.count, 5);
    assert_true(disk_forecast_growth(&f) == 10);
    disk_forecast_note(&f, at(400, 0), 5000);
    assert_int_equal(f.count, 1);
    disk_forecast_note(&f, at(7, 0), 170);
    assert_int_equal(f.count, 1);
    assert_int_equal(f.used[0], 170);
}

static void the_history_survives_a_restart(void **state)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    struct disk_forecast f = {.count = 0};
    (void)state;

    for (size_t day = 0; day < 40; day++)
        disk_forecast_note(&f, at(day, 0), (uint64_t)day << 33);
    disk_forecast_pack(&f, &bytes);
    const struct disk_forecast again = disk_forecast_unpack(strbuf_span(&bytes));
    assert_int_equal(again.today, f.today);
    assert_true(disk_forecast_growth(&again) == 0x1p33);
    assert_int_equal(disk_forecast_unpack(span_of(bytes.data, bytes.size - 1)).count, 0);
    strbuf_add_u64be(&bytes, 1);
    assert_int_equal(disk_forecast_unpack(strbuf_span(&bytes)).count, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_lasting_growth_counts),
                                       cmocka_unit_test(downtime_and_clock_jumps),
                                       cmocka_unit_test(the_history_survives_a_restart)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
