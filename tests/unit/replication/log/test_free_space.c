/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <errno.h>

#include "base/sys/faults.h"
#include "base/util/err.h"
#include "replication/log/free_space.h"

static void the_minimum_is_five_percent_or_a_gigabyte(void **state)
{
    (void)state;
    const uint64_t gb = 1000000000;
    assert_int_equal(free_space_reserve(0), gb);
    assert_int_equal(free_space_reserve(20 * gb), gb);
    assert_int_equal(free_space_reserve(20 * gb + 40), gb + 2);
    assert_int_equal(free_space_reserve(1000 * gb), 50 * gb);
    free_space_set_reserve(2 * gb);
    assert_int_equal(free_space_reserve(1000 * gb), 2 * gb);
    free_space_set_reserve(1);
    assert_int_equal(free_space_reserve(1000 * gb), 256 << 20);
    assert_int_equal(free_space_floor(256 << 20), 64 << 20);
    free_space_set_reserve(0);
}

static void reads_the_disk(void **state)
{
    (void)state;
    struct free_space space = {0};
    assert_int_equal(free_space_read("/", &space), 0);
    assert_true(space.size > 0);
    assert_true(space.free <= space.size);
    assert_int_equal(free_space_read("/nonexistent/presenced", &space), -ENOENT);
}

static void a_full_disk_can_be_simulated(void **state)
{
    (void)state;
    struct free_space space = {0};
    assert_int_equal(faults_arm("freespace.full", 1, 1), 0);
    assert_int_equal(free_space_read("/", &space), 0);
    assert_int_equal(space.free, 0);
    faults_reset();
}

static void below_the_minimum_there_is_no_space(void **state)
{
    (void)state;
    struct atomic_cell free = {0}, size = {0};
    assert_int_equal(free_space_check("/", 1, &free, &size), 0);
    assert_true(atomic_cell_get(&size) > 0);
    assert_true(atomic_cell_get(&free) <= atomic_cell_get(&size));
    assert_int_equal(free_space_check("/", atomic_cell_get(&size) + 1, &free, &size),
                     FREE_SPACE_IN_RESERVE);
    assert_int_equal(faults_arm("freespace.full", 1, 1), 0);
    assert_int_equal(free_space_check("/", 0, &free, &size), ERR_NO_SPACE);
    faults_reset();
    assert_int_equal(free_space_check("/nonexistent/presenced", 1, &free, &size), ERR_STORAGE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_minimum_is_five_percent_or_a_gigabyte),
        cmocka_unit_test(reads_the_disk),
        cmocka_unit_test(a_full_disk_can_be_simulated),
        cmocka_unit_test(below_the_minimum_there_is_no_space),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
