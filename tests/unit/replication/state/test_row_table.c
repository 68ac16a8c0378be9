/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <stdio.h>

#include "base/sys/prng.h"
#include "base/util/mem.h"
#include "replication/state/row_table.h"

enum { KEYS = 400, ROUNDS = 40000 };

static const enum keyspace_cf family = KEYSPACE_INBOX;

/* The expected state of key i: unknown to the table, deleted, or its value. */
enum { UNKNOWN = -2, DELETED = -1 };

struct model {
    int values[KEYS];
    bool is_fresh[KEYS];
};

static struct span key_of(int i, char *buffer, size_t size)
{
    (void)snprintf(buffer, size, "user%03d", i);
    return span_text(buffer);
}

static struct row_table_value *value_of(int value)
{
    if (value == DELETED)
        return NULL;
    return row_table_value_new(span_of(&value, sizeof(value)));
}

static int value_in(const struct row_table_row *row)
{
    int value = DELETED;
    if (!row)
        return UNKNOWN;
    if (row->value)
        memcpy(&value, row->value->bytes, sizeof(value));
    return value;
}

static void table_put(struct row_table *t, int key, int value, bool is_fresh)
{
    char buffer[16];
    const struct span k = key_of(key, buffer, sizeof(buffer));
    row_table_put(t, family, k, row_table_hash(family, k), value_of(value), is_fresh);
}

static int table_get(const struct row_table *t, int key)
{
    char buffer[16];
    const struct span k = key_of(key, buffer, sizeof(buffer));
    return value_in(row_table_find(t, family, k, row_table_hash(family, k)));
}

static void model_put(struct model *m, int key, int value, bool is_fresh)
{
    if (m->values[key] == UNKNOWN)
        m->is_fresh[key] = is_fresh;
    m->values[key] = value == DELETED && m->is_fresh[key] ? UNKNOWN : value;
}

static void assert_like(struct row_table *t, const struct model *m)
{
    size_t count = 0;
    for (int i = 0; i < KEYS; i++) {
        assert_int_equal(table_get(t, i), m->values[i]);
        count += m->values[i] != UNKNOWN;
    }
    assert_int_equal(t->count, count);

    row_table_put_in_order(t, family);
    assert_true(row_table_is_ordered(t, family));
    const struct row_table_order *o = &t->order[family];
    char buffer[16];
    int next = 0;
    for (size_t i = 0; i < o->count; i++) {
        if (o->rows[i]->is_dropped)
            continue;
        while (m->values[next] == UNKNOWN)
            next++;
        const struct span key = key_of(next++, buffer, sizeof(buffer));
        assert_true(span_equal(row_table_key(o->rows[i]), key));
        assert_true(row_table_below(t, family, key) <= i);
        count--;
    }
    assert_int_equal(count, 0);
}

static struct model empty_model(void)
{
    struct model m = {0};
    for (int i = 0; i < KEYS; i++)
        m.values[i] = UNKNOWN;
    return m;
}

static void matches_an_array_model(void **state)
{
    (void)state;
    struct prng prng;
    struct row_table t = {0};
    struct model m = empty_model();
    prng_seed(&prng, 7);
    for (int round = 0; round < ROUNDS; round++) {
        const int key = (int)(prng_next(&prng) % KEYS);
        const int value = prng_next(&prng) % 3 ? round : DELETED;
        const bool is_fresh = value != DELETED && prng_next(&prng) % 2;
        if (value == DELETED && m.values[key] == UNKNOWN && prng_next(&prng) % 4)
            continue;
        table_put(&t, key, value, is_fresh);
        model_put(&m, key, value, is_fresh);
        if (round % 997 == 0)
            assert_like(&t, &m);
    }
    assert_like(&t, &m);
    row_table_done(&t);
}

static void merges_a_newer_table(void **state)
{
    (void)state;
    struct prng prng;
    struct row_table t = {0}, above = {0};
    struct model m = empty_model(), top = empty_model();
    prng_seed(&prng, 11);
    for (int round = 0; round < ROUNDS; round++) {
        const int key = (int)(prng_next(&prng) % KEYS);
        /* A key is new only if neither table has it. */
        const bool is_new = m.values[key] == UNKNOWN && top.values[key] == UNKNOWN;
        const int value = prng_next(&prng) % 3 ? round : DELETED;
        const bool is_fresh = is_new && value != DELETED && prng_next(&prng) % 2;
        table_put(&above, key, value, is_fresh);
        model_put(&top, key, value, is_fresh);
        if (round % 31 != 0)
            continue;
        for (int i = 0; i < KEYS; i++)
            if (top.values[i] != UNKNOWN)
                model_put(&m, i, top.values[i], top.is_fresh[i]);
        row_table_take(&t, &above);
        top = empty_model();
        assert_int_equal(above.count, 0);
        if (round % 899 == 0)
            assert_like(&t, &m);
    }
    row_table_done(&above);
    row_table_done(&t);
}

static void deleting_a_fresh_row_leaves_no_tombstone(void **state)
{
    (void)state;
    struct row_table t = {0};
    table_put(&t, 1, 5, true);
    table_put(&t, 2, 5, false);
    table_put(&t, 1, DELETED, false);
    table_put(&t, 2, DELETED, false);
    assert_int_equal(table_get(&t, 1), UNKNOWN);
    assert_int_equal(table_get(&t, 2), DELETED);
    row_table_clear(&t);
    assert_int_equal(t.size, 0);
    assert_int_equal(table_get(&t, 2), UNKNOWN);
    row_table_done(&t);
}

static void families_do_not_mix(void **state)
{
    (void)state;
    struct row_table t = {0};
    const struct span key = SPAN("same");
    row_table_put(&t, KEYSPACE_INBOX, key, row_table_hash(KEYSPACE_INBOX, key), value_of(1),
                  false);
    row_table_put(&t, KEYSPACE_MARKS, key, row_table_hash(KEYSPACE_MARKS, key), value_of(2),
                  false);
    assert_int_equal(
        value_in(row_table_find(&t, KEYSPACE_INBOX, key, row_table_hash(KEYSPACE_INBOX, key))),
        1);
    assert_int_equal(
        value_in(row_table_find(&t, KEYSPACE_MARKS, key, row_table_hash(KEYSPACE_MARKS, key))),
        2);
    assert_null(row_table_find(&t, KEYSPACE_USERS, key, row_table_hash(KEYSPACE_USERS, key)));
    row_table_done(&t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(matches_an_array_model),
        cmocka_unit_test(merges_a_newer_table),
        cmocka_unit_test(deleting_a_fresh_row_leaves_no_tombstone),
        cmocka_unit_test(families_do_not_mix),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
