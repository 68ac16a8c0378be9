/* SPDX-License-Identifier: Apache-2.0 */
/* A summary equals a scan of its rows after any change, and reads only what has changed. */
#include "tests/support/unit.h"

#include "base/util/err.h"
#include "replication/state/statedb_disk.h"
#include "replication/state/statedb_summary.h"
#include "tests/support/failing_reads.h"
#include "tests/support/store.h"

static struct store store;
static size_t read_count;

static void write_prefix(struct strbuf *key)
{
    strbuf_add_text(key, "p");
}

/* Keeps the first byte. It leaves out "-", and cannot decode "!". */
static int summarize(struct span key, struct span value, struct strbuf *out)
{
    (void)key;
    read_count++;
    strbuf_add(out, span_first(value, 1));
    return span_is(value, "!") ? ERR_CORRUPT : !span_is(value, "-");
}

static bool is_left_out(struct span key)
{
    return span_is(key, "z");
}

static const struct statedb_summary_kind kind = {.cf = KEYSPACE_PROBES,
                                                 .prefix = write_prefix,
                                                 .summarize = summarize,
                                                 .is_left_out = is_left_out};

static int setup(void **state)
{
    (void)state;
    store_populate(&store);
    read_count = 0;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    store_close(&store);
    return 0;
}

/* A value of NULL deletes. */
static void put(const char *key, const char *value)
{
    struct statedb_batch *batch = statedb_batch_begin(store.db);

    if (value)
        statedb_put(batch, KEYSPACE_PROBES, span_text(key), span_text(value));
    else
        statedb_delete(batch, KEYSPACE_PROBES, span_text(key));
    assert_int_equal(statedb_batch_commit(batch, ++store.index, 1), 0);
}

static const char *listed(const char *from)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    int rc = 0;

    STATEDB_SUMMARY_EACH (it, store_view(&store), &kind, span_text(from), &rc)
        strbuf_printf(&out, "%.*s=%.*s ", SPAN_ARG(it.key), SPAN_ARG(it.value));
    return rc < 0 ? "error" : arena_text(&store.arena, strbuf_span(&out));
}

static void only_changed_rows_are_read_again(void **state)
{
    uint64_t count = 0;
    (void)state;

    put("pb", "12");
    put("pd", "2");
    put("pf", "-");
    put("pz", "3");
    put("q", "3");
    assert_string_equal(listed(""), "b=1 d=2 ");
    assert_string_equal(listed("c"), "d=2 ");
    assert_int_equal(read_count, 3);
    put("o", "4");
    put("pz", "4");
    put("pa", "5");
    put("pb", NULL);
    put("pf", "6");
    put("pf", "7");
    assert_string_equal(listed(""), "a=5 d=2 f=7 ");
    assert_int_equal(read_count, 5);
    put("pd", "-");
    assert_int_equal(statedb_summary_count(store_view(&store), &kind, &count), 0);
    assert_int_equal(count, 2);
}

static void random_changes_are_followed(void **state)
{
    static const char *const values[] = {NULL, "-", "x", "y"};
    char model[40] = {0};
    uint32_t seed = 1;
    (void)state;

    for (unsigned step = 0; step < 2000; step++) {
        CLEANUP(strbuf_done) struct strbuf expected = {0};
        seed = (seed * 1664525) + 1013904223;
        const size_t row = (seed >> 8) % sizeof(model), choice = seed >> 30;
        put(arena_printf(&store.arena, "p%02zu", row), values[choice]);
        model[row] = choice < 2 ? '\0' : values[choice][0];
        if ((seed >> 20) % 8 != 0)
            continue;
        for (size_t i = 0; i < sizeof(model); i++)
            if (model[i])
                strbuf_printf(&expected, "%02zu=%c ", i, model[i]);
        assert_string_equal(listed(""), strbuf_span(&expected).ptr);
    }
}

static void too_many_changes_make_it_start_over(void **state)
{
    (void)state;
    put("pa", "1");
    assert_string_equal(listed(""), "a=1 ");
    for (unsigned i = 0; i < 5000; i++)
        put(arena_printf(&store.arena, "p%u", i), NULL);
    put("pb", "2");
    assert_string_equal(listed(""), "a=1 b=2 ");
    assert_int_equal(read_count, 3);
}

static void a_snapshot_replaces_all_rows(void **state)
{
    CLEANUP(strbuf_done) struct strbuf path = {0}, why = {0};
    struct statedb_disk *empty = NULL;
    (void)state;

    put("pa", "1");
    assert_string_equal(listed(""), "a=1 ");
    strbuf_printf(&path, "%s/snapshot", store.path);
    assert_int_equal(statedb_disk_open(path.data, true, &empty, &why), 0);
    statedb_disk_close(statedb_exchange(store.db, empty));
    put("pb", "2");
    assert_string_equal(listed(""), "b=2 ");
}

static void a_failed_read_is_reported_and_loses_no_row(void **state)
{
    size_t error_count = 0;
    (void)state;

    put("pb", "!");
    assert_string_equal(listed(""), "error");
    put("pb", "2");
    assert_string_equal(listed(""), "b=2 ");
    FAILING_READS_EACH (nth) {
        put("pa", "1");
        put("pc", "3");
        error_count += strcmp(listed(""), "error") == 0;
        assert_string_equal(listed(""), "a=1 b=2 c=3 ");
    }
    assert_int_equal(error_count, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
        TEST(only_changed_rows_are_read_again),           TEST(random_changes_are_followed),
        TEST(too_many_changes_make_it_start_over),        TEST(a_snapshot_replaces_all_rows),
        TEST(a_failed_read_is_reported_and_loses_no_row),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
