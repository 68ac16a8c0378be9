/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/mem.h"
#include "tests/bench/load/load_histogram.h"

static int setup(void **state)
{
    *state = mem_zeroed(1, sizeof(struct load_histogram));
    return 0;
}

static int teardown(void **state)
{
    free(*state);
    return 0;
}

static void empty(void **state)
{
    const struct load_histogram *h = *state;
    assert_int_equal(load_histogram_at(h, 0.5), 0);
    assert_int_equal(h->max, 0);
}

static void parts_of_a_hundred(void **state)
{
    struct load_histogram *h = *state;
    for (uint64_t i = 1; i <= 100; i++)
        load_histogram_add(h, 101 - i);
    assert_int_equal(load_histogram_at(h, 0.5), 50);
    assert_int_equal(load_histogram_at(h, 0.99), 99);
    assert_int_equal(load_histogram_at(h, 0.991), 100);
    assert_int_equal(load_histogram_at(h, 1), 100);
    assert_int_equal(h->max, 100);
}

/* Around every power of two what is read back is no less, and at most 1 % more. */
static void error_is_small(void **state)
{
    struct load_histogram *h = *state;
    for (unsigned bit = 0; bit < 40; bit++)
        for (uint64_t around = 0; around < 3; around++) {
            const uint64_t value = (1ULL << bit) + around - 1;
            *h = (struct load_histogram){0};
            load_histogram_add(h, value);
            load_histogram_add(h, UINT64_MAX); /* so that max is no help */
            const uint64_t read = load_histogram_at(h, 0.5);
            assert_true(read >= value);
            assert_true(read <= value + value / 100);
        }
}

static void beyond_the_last_bucket(void **state)
{
    struct load_histogram *h = *state;
    load_histogram_add(h, UINT64_MAX);
    load_histogram_add(h, 1ULL << 60);
    assert_int_equal(h->count, 2);
    assert_int_equal(h->buckets[LOAD_HISTOGRAM_BUCKETS - 1], 2);
    assert_true(h->max == UINT64_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(empty, setup, teardown),
        cmocka_unit_test_setup_teardown(parts_of_a_hundred, setup, teardown),
        cmocka_unit_test_setup_teardown(error_is_small, setup, teardown),
        cmocka_unit_test_setup_teardown(beyond_the_last_bucket, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
