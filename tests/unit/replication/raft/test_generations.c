/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "replication/raft/generations.h"

static void add(struct generations *g, uint64_t index, uint64_t term, const char *payload)
{
    generations_add(g, index,
                    &(struct consensus_entry){term, CONSENSUS_BARRIER, span_text(payload)});
}

static void a_barrier_or_a_new_term_begins_a_generation(void **state)
{
    (void)state;
    CLEANUP(generations_done) struct generations g = {0};
    const struct consensus_entry barrier = {.term = 2, .type = CONSENSUS_BARRIER};
    assert_false(generations_begins(&g, &barrier));
    add(&g, 5, 2, "a");
    assert_true(generations_begins(&g, &barrier));
    assert_false(
        generations_begins(&g, &(struct consensus_entry){.term = 2, .type = CONSENSUS_CHANGE}));
    assert_true(generations_begins(
        &g, &(struct consensus_entry){.term = 3, .type = CONSENSUS_COMMAND}));
}

static void the_same_term_and_index_can_be_another_entry(void **state)
{
    (void)state;
    CLEANUP(generations_done) struct generations a = {0}, b = {0};
    add(&a, 5, 2, "shared");
    add(&b, 5, 2, "shared");
    add(&a, 20, 3, "one");
    add(&b, 12, 3, "other");
    assert_int_equal(generations_compare(&a, 30, 11, generations_number_at(&b, 11)),
                     GENERATIONS_SAME);
    assert_int_equal(generations_compare(&a, 30, 25, generations_number_at(&b, 25)),
                     GENERATIONS_OTHER);
    assert_int_equal(generations_compare(&a, 30, 31, generations_number_at(&a, 31)),
                     GENERATIONS_OTHER);
    assert_int_equal(generations_compare(&a, 30, 4, 1), GENERATIONS_UNKNOWN);
    assert_int_equal(generations_compare(&a, 30, 11, 0), GENERATIONS_UNKNOWN);
    assert_int_equal(generations_last_shared(&a, 30, &b, 40), 11);
    assert_int_equal(generations_last_shared(&b, 40, &a, 30), 11);
    assert_int_equal(generations_last_shared(&a, 9, &b, 40), 9);
    generations_truncate(&b, 12);
    assert_int_equal(generations_last_shared(&a, 30, &b, 40), 19);
    assert_int_equal(generations_last_shared(&(struct generations){0}, 30, &a, 40), 30);
}

static void the_stored_list_is_bounded_and_never_changes_its_form(void **state)
{
    (void)state;
    CLEANUP(generations_done) struct generations g = {0}, parsed = {0};
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    add(&g, 1, 2, "");
    generations_format(&g, &bytes);
    assert_true(
        span_equal(strbuf_span(&bytes),
                   SPAN("\0\0\0\0\0\0\0\1\0\0\0\0\0\0\0\2\xcb\xf2\x9c\xe4\x84\x22\x23\x27")));
    for (uint64_t index = 2; index <= GENERATIONS_MAX + 1; index++)
        add(&g, index, 2, "a");
    assert_null(generations_at(&g, 1));
    strbuf_clear(&bytes);
    generations_format(&g, &bytes);
    assert_int_equal(generations_parse(&parsed, strbuf_span(&bytes)), 0);
    assert_int_equal(parsed.count, GENERATIONS_MAX);
    assert_memory_equal(parsed.items, g.items, g.count * sizeof(*g.items));
    assert_int_equal(generations_parse(&parsed, span_of(bytes.data, 25)), ERR_CORRUPT);
    assert_int_equal(parsed.count, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_barrier_or_a_new_term_begins_a_generation),
        cmocka_unit_test(the_same_term_and_index_can_be_another_entry),
        cmocka_unit_test(the_stored_list_is_bounded_and_never_changes_its_form),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
