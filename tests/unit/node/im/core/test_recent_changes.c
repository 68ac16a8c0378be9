/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "node/im/core/recent_changes.h"

static void count_row(const Store__FeedRow *row, void *arg)
{
    uint64_t *last = arg;
    assert_true(row->item_number > *last);
    *last = row->item_number;
}

static void latest_changes_are_remembered(void **state)
{
    (void)state;
    struct recent_changes r = {0};
    Store__FeedRow row = STORE__FEED_ROW__INIT;
    uint64_t last = 0;
    assert_true(recent_changes_each_item(&r, 0, count_row, &last));
    for (uint64_t index = 1; index <= RECENT_CHANGES_ITEMS_MAX; index++) {
        row.item_number = index;
        recent_changes_published(&r, index, &row);
    }
    assert_true(recent_changes_each_item(&r, 0, count_row, &last));
    assert_int_equal(last, RECENT_CHANGES_ITEMS_MAX);
    row.item_number++;
    recent_changes_published(&r, row.item_number, &row);
    last = 0;
    assert_false(recent_changes_each_item(&r, 0, count_row, &last)); /* the first was evicted */
    assert_int_equal(last, 0);
    /* The oldest row has index 2. An evicted row may have had that index too, but no later one.
     */
    assert_false(recent_changes_each_item(&r, 1, count_row, &last));
    last = 2;
    assert_true(recent_changes_each_item(&r, 2, count_row, &last));
    assert_int_equal(last, RECENT_CHANGES_ITEMS_MAX + 1);
    last = RECENT_CHANGES_ITEMS_MAX;
    assert_true(recent_changes_each_item(&r, RECENT_CHANGES_ITEMS_MAX, count_row, &last));
    assert_int_equal(last, RECENT_CHANGES_ITEMS_MAX + 1);
    recent_changes_done(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(latest_changes_are_remembered)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
