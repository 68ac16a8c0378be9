/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <stdio.h>

#include "replication/state/row_cache.h"

enum { SIZE_MAX_OF_ONE = 20000, KEYS = 2000 };

static const struct row_table_row *cached(struct row_cache *c, struct span key)
{
    return row_cache_find(c, KEYSPACE_USERS, key, row_table_hash(KEYSPACE_USERS, key));
}

static void cache_put(struct row_cache *c, struct span key, struct row_table_value *value)
{
    row_cache_put(c, KEYSPACE_USERS, key, row_table_hash(KEYSPACE_USERS, key), value);
}

static void caches_values_and_absent_keys(void **state)
{
    (void)state;
    struct row_cache c;
    row_cache_init(&c, SIZE_MAX_OF_ONE);
    assert_null(cached(&c, SPAN("a")));
    cache_put(&c, SPAN("a"), row_table_value_new(SPAN("1")));
    cache_put(&c, SPAN("b"), NULL);
    assert_true(span_is(row_table_value_span(cached(&c, SPAN("a"))->value), "1"));
    assert_non_null(cached(&c, SPAN("b")));
    assert_null(cached(&c, SPAN("b"))->value);
    cache_put(&c, SPAN("a"), NULL);
    assert_null(cached(&c, SPAN("a"))->value);
    row_cache_done(&c);
}

/* A row that is read regularly stays cached, and the cache size stays bounded. */
static void keeps_recently_used_rows(void **state)
{
    (void)state;
    struct row_cache c;
    row_cache_init(&c, SIZE_MAX_OF_ONE);
    cache_put(&c, SPAN("wanted"), row_table_value_new(SPAN("1")));
    cache_put(&c, SPAN("unwanted"), row_table_value_new(SPAN("1")));
    for (int i = 0; i < KEYS; i++) {
        char key[16];
        (void)snprintf(key, sizeof(key), "k%d", i);
        cache_put(&c, span_text(key), row_table_value_new(SPAN("something")));
        assert_non_null(cached(&c, SPAN("wanted")));
        assert_true(c.young.size + c.old.size <= 2 * ((size_t)SIZE_MAX_OF_ONE + 200));
    }
    assert_null(cached(&c, SPAN("unwanted")));
    row_cache_done(&c);
}

/* Rows that a newer table changes or deletes are evicted. */
static void evicts_changed_rows(void **state)
{
    (void)state;
    struct row_cache c;
    struct row_table newer = {0};
    row_cache_init(&c, SIZE_MAX_OF_ONE);
    cache_put(&c, SPAN("changed"), row_table_value_new(SPAN("1")));
    cache_put(&c, SPAN("deleted"), row_table_value_new(SPAN("1")));
    cache_put(&c, SPAN("kept"), NULL);
    const struct span keys[] = {SPAN("changed"), SPAN("deleted")};
    for (size_t i = 0; i < COUNT_OF(keys); i++)
        row_table_put(&newer, KEYSPACE_USERS, keys[i], row_table_hash(KEYSPACE_USERS, keys[i]),
                      i ? NULL : row_table_value_new(SPAN("2")), false);
    row_cache_forget_rows(&c, &newer);
    assert_null(cached(&c, SPAN("changed")));
    assert_null(cached(&c, SPAN("deleted")));
    assert_non_null(cached(&c, SPAN("kept")));
    row_table_done(&newer);
    row_cache_done(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(caches_values_and_absent_keys),
        cmocka_unit_test(keeps_recently_used_rows),
        cmocka_unit_test(evicts_changed_rows),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
