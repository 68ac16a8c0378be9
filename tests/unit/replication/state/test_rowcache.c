/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <stdio.h>

#include "replication/state/rowcache.h"

enum { SIZE_MAX_OF_ONE = 20000, KEYS = 2000 };

static const struct rowtable_row *cached(struct rowcache *c, struct span key)
{
    return rowcache_find(c, KEYSPACE_USERS, key, rowtable_hash(KEYSPACE_USERS, key));
}

static void cache_put(struct rowcache *c, struct span key, struct rowtable_value *value)
{
    rowcache_put(c, KEYSPACE_USERS, key, rowtable_hash(KEYSPACE_USERS, key), value);
}

static void caches_values_and_absent_keys(void **state)
{
    (void)state;
    struct rowcache c;
    rowcache_init(&c, SIZE_MAX_OF_ONE);
    assert_null(cached(&c, SPAN("a")));
    cache_put(&c, SPAN("a"), rowtable_value_new(SPAN("1")));
    cache_put(&c, SPAN("b"), NULL);
    assert_true(span_is(rowtable_value_span(cached(&c, SPAN("a"))->value), "1"));
    assert_non_null(cached(&c, SPAN("b")));
    assert_null(cached(&c, SPAN("b"))->value);
    cache_put(&c, SPAN("a"), NULL);
    assert_null(cached(&c, SPAN("a"))->value);
    rowcache_done(&c);
}

/* A row that is read regularly stays cached, and the cache size stays bounded. */
static void keeps_recently_used_rows(void **state)
{
    (void)state;
    struct rowcache c;
    rowcache_init(&c, SIZE_MAX_OF_ONE);
    cache_put(&c, SPAN("wanted"), rowtable_value_new(SPAN("1")));
    cache_put(&c, SPAN("unwanted"), rowtable_value_new(SPAN("1")));
    for (int i = 0; i < KEYS; i++) {
        char key[16];
        (void)snprintf(key, sizeof(key), "k%d", i);
        cache_put(&c, span_text(key), rowtable_value_new(SPAN("something")));
        assert_non_null(cached(&c, SPAN("wanted")));
        assert_true(c.young.size + c.old.size <= 2 * ((size_t)SIZE_MAX_OF_ONE + 200));
    }
    assert_null(cached(&c, SPAN("unwanted")));
    rowcache_done(&c);
}

/* Rows that a newer table changes or deletes are evicted. */
static void evicts_changed_rows(void **state)
{
    (void)state;
    struct rowcache c;
    struct rowtable newer = {0};
    rowcache_init(&c, SIZE_MAX_OF_ONE);
    cache_put(&c, SPAN("changed"), rowtable_value_new(SPAN("1")));
    cache_put(&c, SPAN("deleted"), rowtable_value_new(SPAN("1")));
    cache_put(&c, SPAN("kept"), NULL);
    const struct span keys[] = {SPAN("changed"), SPAN("deleted")};
    for (size_t i = 0; i < COUNT_OF(keys); i++)
        rowtable_put(&newer, KEYSPACE_USERS, keys[i], rowtable_hash(KEYSPACE_USERS, keys[i]),
                     i ? NULL : rowtable_value_new(SPAN("2")), false);
    rowcache_forget_rows(&c, &newer);
    assert_null(cached(&c, SPAN("changed")));
    assert_null(cached(&c, SPAN("deleted")));
    assert_non_null(cached(&c, SPAN("kept")));
    rowtable_done(&newer);
    rowcache_done(&c);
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
