/* SPDX-License-Identifier: Apache-2.0 */
/* export_groups: each key comes once, with all its positions, whatever the number of shares. */
#include "tests/support/unit.h"

#include "admin/compliance/export_groups.h"

enum { KEYS = 50, ENTRIES = 1000 };

static int count_group(const struct export_groups_entry *entries, size_t count, void *arg)
{
    unsigned *seen = arg;
    const unsigned key = entries->key[EXPORT_GROUPS_KEY_SIZE - 1];

    assert_int_equal(count, ENTRIES / KEYS);
    for (size_t i = 0; i < count; i++)
        assert_int_equal(entries[i].position, key + i * KEYS);
    seen[key]++;
    return 0;
}

static void each_key_comes_once(void **state)
{
    static const uint64_t shares[] = {7, 333, ENTRIES};

    (void)state;
    for (size_t i = 0; i < COUNT_OF(shares); i++) {
        struct export_groups groups = {.file = tmpfile(), .share = shares[i]};
        unsigned seen[KEYS] = {0};
        for (uint64_t position = ENTRIES; position-- > 0;) {
            struct export_groups_entry entry = {.position = position};
            entry.key[EXPORT_GROUPS_KEY_SIZE - 1] = (uint8_t)(position % KEYS);
            assert_int_equal(export_groups_add(&groups, &entry), 0);
        }
        assert_int_equal(export_groups_each(&groups, count_group, seen), 0);
        for (size_t key = 0; key < KEYS; key++)
            assert_int_equal(seen[key], 1);
        (void)fclose(groups.file);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(each_key_comes_once)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
