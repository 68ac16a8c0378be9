/* SPDX-License-Identifier: Apache-2.0 */
/* Probes (registers, lists and counters for testing the store): the effect of each change. */
#include "tests/support/unit.h"

#include "replication/apply/apply_probe.h"
#include "replication/read/read_probe.h"
#include "tests/support/store.h"

enum {
    PUT = STORE__PROBE_CHANGE__KIND__PUT,
    SWAP = STORE__PROBE_CHANGE__KIND__SWAP,
    APPEND = STORE__PROBE_CHANGE__KIND__APPEND,
    ADD = STORE__PROBE_CHANGE__KIND__ADD,
    REMOVE = STORE__PROBE_CHANGE__KIND__REMOVE,
};

static Store__Result change(struct store *s, int kind, const char *key, const char *value,
                            const char *expected, uint32_t amount)
{
    Store__ProbeChange c = STORE__PROBE_CHANGE__INIT;
    c.kind = (Store__ProbeChange__Kind)kind;
    c.key = store_text(s, key);
    c.value = store_bytes(value);
    c.expected = store_bytes(expected);
    c.amount = amount;
    return store_apply(s, STORE_COMMAND(PROBE_CHANGE, probe_change, &c));
}

static void add_value(struct span value, void *arg)
{
    strbuf_printf(arg, "%.*s,", (int)value.size, value.ptr);
}

/* Formats a key's register, list and counter as "register|1,2,3,|sum". */
static void describe(const struct store *s, const char *key, struct strbuf *out)
{
    struct strbuf value = {0};
    uint64_t sum = 0;
    strbuf_clear(out);
    assert_true(read_probe_register(store_view(s), key, &value) >= 0);
    strbuf_add(out, strbuf_span(&value));
    strbuf_add_byte(out, '|');
    assert_int_equal(read_probe_list(store_view(s), key, add_value, out), 0);
    assert_true(read_probe_counter(store_view(s), key, &sum) >= 0);
    strbuf_printf(out, "|%u", (unsigned)sum);
    strbuf_done(&value);
}

static const struct change_case {
    int kind;
    const char *key, *value, *expected;
    uint32_t amount;
    const char *reason, *detail; /* expected for a refusal */
    unsigned number;             /* expected in the result */
    const char *is;              /* the probe afterwards */
} changes[] = {
    {SWAP, "a", "1", "0", 0, "other-value", "", 0, "||0"},
    {SWAP, "a", "1", "", 0, "", "", 0, "1||0"},
    {PUT, "a", "2", "", 0, "", "", 0, "2||0"},
    {SWAP, "a", "3", "1", 0, "other-value", "2", 0, "2||0"},
    {SWAP, "a", "3", "2", 0, "", "", 0, "3||0"},
    {APPEND, "a", "x", "", 0, "", "", 1, "3|x,|0"},
    {APPEND, "a", "y", "", 0, "", "", 2, "3|x,y,|0"},
    {APPEND, "a\x01", "z", "", 0, "", "", 1, "|z,|0"},
    {ADD, "a", "", "", 5, "", "", 5, "3|x,y,|5"},
    {ADD, "a", "", "", 2, "", "", 7, "3|x,y,|7"},
    {ADD, "b", "", "", 1, "", "", 1, "||1"},
    {REMOVE, "a", "", "", 0, "", "", 0, "||0"},
    {REMOVE, "a", "", "", 0, "", "", 0, "||0"},
    {APPEND, "a", "again", "", 0, "", "", 1, "|again,|0"},
};

static void each_change_has_its_effect(void **state)
{
    struct store s;
    struct strbuf is = {0};
    (void)state;
    store_populate(&s);
    for (size_t i = 0; i < COUNT_OF(changes); i++) {
        const struct change_case *c = &changes[i];
        const Store__Result r = change(&s, c->kind, c->key, c->value, c->expected, c->amount);
        describe(&s, c->key, &is);
        if (strcmp(r.reason, c->reason) != 0 || r.number != c->number ||
            !span_is(span_of(r.value.data, r.value.len), c->detail) ||
            strcmp(is.data, c->is) != 0)
            fail_msg("row %zu: %s, number %u, %s", i, r.reason, (unsigned)r.number, is.data);
    }
    describe(&s, "a\x01", &is);
    assert_string_equal(is.data, "|z,|0");
    strbuf_done(&is);
    store_close(&s);
}

static void sizes_and_rows_have_limits(void **state)
{
    struct store s;
    char key[APPLY_PROBE_KEY_MAX + 2] = {0}, value[APPLY_PROBE_VALUE_MAX + 2] = {0};
    (void)state;
    store_populate(&s);
    s.batch = statedb_batch_begin(s.db); /* one batch for many entries */
    memset(key, 'k', APPLY_PROBE_KEY_MAX);
    memset(value, 'v', APPLY_PROBE_VALUE_MAX);
    assert_int_equal(change(&s, PUT, "", "", "", 0).outcome, STORE__RESULT__OUTCOME__MALFORMED);
    assert_int_equal(change(&s, PUT, key, value, "", 0).outcome, STORE__RESULT__OUTCOME__DONE);
    value[APPLY_PROBE_VALUE_MAX] = key[APPLY_PROBE_KEY_MAX] = 'x';
    assert_int_equal(change(&s, PUT, key, "", "", 0).outcome,
                     STORE__RESULT__OUTCOME__MALFORMED);
    assert_int_equal(change(&s, PUT, "k", value, "", 0).outcome,
                     STORE__RESULT__OUTCOME__MALFORMED);
    value[APPLY_PROBE_ITEM_MAX + 1] = '\0';
    assert_int_equal(change(&s, APPEND, "k", value, "", 0).outcome,
                     STORE__RESULT__OUTCOME__MALFORMED);
    for (unsigned i = 1; i <= APPLY_PROBE_LIST_MAX; i++)
        assert_int_equal(change(&s, APPEND, "l", "", "", 0).number, i);
    assert_string_equal(change(&s, APPEND, "l", "", "", 0).reason, "list-full");
    /* Set the row counter just below the limit. */
    struct strbuf count = {0}, number = {0};
    keyspace_probe(&count, KEYSPACE_GROUP, KEYSPACE_PROBE_COUNT, SPAN(""));
    strbuf_add_u64be(&number, APPLY_PROBE_ROWS_MAX - 1);
    statedb_put(s.batch, KEYSPACE_PROBES, strbuf_span(&count), strbuf_span(&number));
    assert_string_equal(change(&s, APPEND, "m", "", "", 0).reason, "too-many-rows");
    assert_string_equal(change(&s, ADD, "m", "", "", 1).reason, "");
    assert_string_equal(change(&s, PUT, "m", "", "", 0).reason, "too-many-rows");
    assert_string_equal(change(&s, ADD, "m", "", "", 1).reason, "");
    (void)change(&s, REMOVE, "m", "", "", 0);
    assert_string_equal(change(&s, PUT, "m", "", "", 0).reason, "");
    assert_int_equal(statedb_batch_commit(s.batch, s.index, 1), 0);
    strbuf_done(&count);
    strbuf_done(&number);
    store_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_change_has_its_effect),
        cmocka_unit_test(sizes_and_rows_have_limits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
