/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "replication/state/read_cache.h"

/* Takes the hash as an argument, so that a test decides which keys collide. */
static struct read_cache_lookup lookup_of(const char *key, uint64_t hash)
{
    return (struct read_cache_lookup){
        .family = KEYSPACE_USERS, .key = span_text(key), .hash = hash};
}

static int cached(struct read_cache *c, struct read_cache_lookup *lookup, const char *value)
{
    CLEANUP(strbuf_done) struct strbuf found = {0};
    const int rc = read_cache_get(c, lookup, &found);
    assert_true(span_is(strbuf_span(&found), rc == 1 ? value : ""));
    return rc;
}

static void commit_key(struct read_cache *c, const struct read_cache_lookup *lookup)
{
    struct row_table t = {0};
    row_table_put(&t, lookup->family, lookup->key, lookup->hash, NULL, false);
    read_cache_forget_rows(c, &t);
    row_table_done(&t);
}

static void values_and_absent_keys_are_kept(void **state)
{
    static const char large[READ_CACHE_ROW_MAX] = {0};
    struct read_cache *c = read_cache_new();
    struct read_cache_lookup a = lookup_of("a", 0), b = lookup_of("b", 1),
                             e = lookup_of("e", 2), big = lookup_of("big", 3),
                             twin = lookup_of("twin", 0);
    (void)state;
    assert_int_equal(cached(c, &a, ""), ERR_NOT_FOUND);
    read_cache_put(c, &a, SPAN("value"));
    read_cache_put(c, &b, SPAN_NONE);
    read_cache_put(c, &e, SPAN(""));
    read_cache_put(c, &big, span_of(large, sizeof(large)));
    assert_int_equal(cached(c, &a, "value"), 1);
    assert_int_equal(cached(c, &b, ""), 0);
    assert_int_equal(cached(c, &e, ""), 1);
    assert_int_equal(cached(c, &big, ""), ERR_NOT_FOUND);
    assert_int_equal(cached(c, &twin, ""), ERR_NOT_FOUND);
    a.family = KEYSPACE_COUNTERS;
    assert_int_equal(cached(c, &a, ""), ERR_NOT_FOUND);
    read_cache_free(c);
}

static void a_commit_invalidates_rows_and_pending_reads(void **state)
{
    struct read_cache *c = read_cache_new();
    struct read_cache_lookup a = lookup_of("a", 1), b = lookup_of("b", 2);
    (void)state;
    read_cache_put(c, &a, SPAN("old"));
    read_cache_put(c, &b, SPAN("kept"));
    commit_key(c, &a);
    assert_int_equal(cached(c, &b, "kept"), 1);
    assert_int_equal(cached(c, &a, ""), ERR_NOT_FOUND);
    commit_key(c, &a); /* during the reader's database lookup */
    read_cache_put(c, &a, SPAN("old"));
    assert_int_equal(cached(c, &a, ""), ERR_NOT_FOUND);
    read_cache_put(c, &a, SPAN("new"));
    assert_int_equal(cached(c, &a, "new"), 1);
    read_cache_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(values_and_absent_keys_are_kept),
        cmocka_unit_test(a_commit_invalidates_rows_and_pending_reads),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
