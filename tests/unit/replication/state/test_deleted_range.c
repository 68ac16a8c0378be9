/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "replication/state/deleted_range.h"

static void assert_skips(const struct deleted_range_set *set, enum keyspace_cf cf,
                         const char *from, const char *want)
{
    struct strbuf key = {0};
    strbuf_add_text(&key, from);
    deleted_range_skip(set, cf, &key);
    assert_string_equal(key.data, want);
    strbuf_done(&key);
}

static void a_range_is_skipped_until_a_key_is_written_in_it(void **state)
{
    struct deleted_range_set set = {0};
    (void)state;
    deleted_range_add(&set, KEYSPACE_ARCHIVE, SPAN("b"), SPAN("d"));
    deleted_range_add(&set, KEYSPACE_ARCHIVE, SPAN("b"), SPAN("f"));
    assert_skips(&set, KEYSPACE_ARCHIVE, "b", "f");
    assert_skips(&set, KEYSPACE_ARCHIVE, "a", "a");
    assert_skips(&set, KEYSPACE_INBOX, "b", "b");
    deleted_range_fill(&set, KEYSPACE_ARCHIVE, SPAN("a"));
    deleted_range_fill(&set, KEYSPACE_ARCHIVE, SPAN("f"));
    deleted_range_fill(&set, KEYSPACE_INBOX, SPAN("c"));
    assert_skips(&set, KEYSPACE_ARCHIVE, "b", "f");
    deleted_range_fill(&set, KEYSPACE_ARCHIVE, SPAN("b"));
    assert_skips(&set, KEYSPACE_ARCHIVE, "b", "b");
    deleted_range_clear(&set);
}

static void the_oldest_range_is_replaced(void **state)
{
    static const char *const keys[DELETED_RANGE_COUNT + 1] = {"a", "b", "c", "d", "e"};
    struct deleted_range_set set = {0};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(keys); i++)
        deleted_range_add(&set, KEYSPACE_ARCHIVE, span_text(keys[i]), SPAN("z"));
    for (size_t i = 0; i < COUNT_OF(keys); i++)
        assert_skips(&set, KEYSPACE_ARCHIVE, keys[i], i == 0 ? "a" : "z");
    deleted_range_clear(&set);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_range_is_skipped_until_a_key_is_written_in_it),
        cmocka_unit_test(the_oldest_range_is_replaced),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
