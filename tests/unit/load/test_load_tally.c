/* SPDX-License-Identifier: Apache-2.0 */
/* load_tally.h: every kind of fault, planted, is counted, and nothing else is. */
#include "tests/support/unit.h"

#include "base/util/err.h"
#include "tests/bench/load/load_tally.h"

enum { NUMBERS_MAX = 12 };

struct tally_case {
    const char *name;
    uint32_t sent;
    uint32_t came[NUMBERS_MAX];
    size_t came_count;
    uint64_t lost, doubled, reordered, refused;
};

static const struct tally_case cases[] = {
    {"all in order", 4, {0, 1, 2, 3}, 4, 0, 0, 0, 0},
    {"nothing sent", 0, {0}, 0, 0, 0, 0, 0},
    {"nothing came", 3, {0}, 0, 3, 0, 0, 0},
    {"first lost", 3, {1, 2}, 2, 1, 0, 0, 0},
    {"middle lost", 3, {0, 2}, 2, 1, 0, 0, 0},
    {"last lost", 3, {0, 1}, 2, 1, 0, 0, 0},
    {"doubled at once", 2, {0, 0, 1}, 3, 0, 1, 0, 0},
    {"doubled later", 3, {0, 1, 2, 0}, 4, 0, 1, 0, 0},
    {"three times", 1, {0, 0, 0}, 3, 0, 2, 0, 0},
    {"two change places", 3, {1, 0, 2}, 3, 0, 0, 1, 0},
    {"one comes last", 4, {1, 2, 3, 0}, 4, 0, 0, 1, 0},
    {"backwards", 3, {2, 1, 0}, 3, 0, 0, 2, 0},
    {"late and then again", 3, {1, 0, 0, 2}, 4, 0, 1, 1, 0},
    {"a double does not make up for a loss", 2, {0, 0}, 2, 1, 1, 0, 0},
    {"never sent", 2, {0, 1, 2}, 3, 0, 0, 0, 1},
    {"never sent does not make up for a loss", 2, {0, 7}, 2, 1, 0, 0, 1},
};

static void counts_what_was_planted(void **state)
{
    const struct tally_case *t = *state;
    struct load_tally tally;
    uint64_t refused = 0;
    load_tally_init(&tally, 3);
    for (uint32_t i = 0; i < t->sent; i++)
        assert_int_equal(load_tally_sent(&tally, 1), i);
    for (size_t i = 0; i < t->came_count; i++)
        refused += load_tally_received(&tally, 1, t->came[i]) == ERR_NOT_FOUND;
    assert_int_equal(load_tally_missing(&tally), t->lost);
    assert_int_equal(tally.doubled, t->doubled);
    assert_int_equal(tally.reordered, t->reordered);
    assert_int_equal(refused, t->refused);
    load_tally_done(&tally);
}

static void flows_are_apart(void **state)
{
    (void)state;
    struct load_tally tally;
    load_tally_init(&tally, 2);
    assert_int_equal(load_tally_sent(&tally, 0), 0);
    assert_int_equal(load_tally_sent(&tally, 1), 0);
    assert_int_equal(load_tally_received(&tally, 0, 0), 0);
    assert_int_equal(load_tally_received(&tally, 0, 0), 1);
    assert_int_equal(load_tally_missing(&tally), 1);
    assert_int_equal(load_tally_received(&tally, 2, 0), ERR_NOT_FOUND);
    assert_int_equal(load_tally_received(&tally, 1, 0), 0);
    assert_int_equal(load_tally_missing(&tally), 0);
    load_tally_done(&tally);
}

/* Each 1,000th is lost, each 1,000th doubled, over many words of bits. */
static void counts_many(void **state)
{
    (void)state;
    enum { MANY = 100000, EACH = 1000 };
    struct load_tally tally;
    load_tally_init(&tally, 1);
    for (uint32_t i = 0; i < MANY; i++) {
        (void)load_tally_sent(&tally, 0);
        for (int k = 0; k < (i % EACH == 5 ? 0 : i % EACH == 6 ? 2 : 1); k++)
            (void)load_tally_received(&tally, 0, i);
    }
    assert_int_equal(load_tally_missing(&tally), MANY / EACH);
    assert_int_equal(tally.doubled, MANY / EACH);
    assert_int_equal(tally.reordered, 0);
    assert_int_equal(tally.received, MANY - MANY / EACH);
    load_tally_done(&tally);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(cases) + 2] = {
        cmocka_unit_test(flows_are_apart),
        cmocka_unit_test(counts_many),
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        tests[i + 2] = (struct CMUnitTest){.name = cases[i].name,
                                           .test_func = counts_what_was_planted,
                                           .initial_state = (void *)&cases[i]};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
