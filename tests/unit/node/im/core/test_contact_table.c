/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <stdio.h>

#include "node/im/core/contact_table.h"

enum { NAMES = 60, NAME_SIZE = 16, STEPS = 5000 };

static struct span name_of(size_t number, char *text)
{
    return span_of(text, (size_t)snprintf(text, NAME_SIZE, "u%zu@d", number));
}

static unsigned bits_of(struct user_contact c)
{
    return (c.is_to ? 1U : 0) | (c.is_from ? 2U : 0) | (c.is_asked ? 4U : 0);
}

static void assert_same(const struct contact_table *t, const unsigned *model)
{
    char text[NAME_SIZE];
    struct span former = SPAN(""), contact;
    size_t count = 0;
    for (size_t i = 0; i < NAMES; i++) {
        assert_int_equal(bits_of(contact_table_find(t, name_of(i, text))), model[i]);
        count += model[i] != 0;
    }
    assert_int_equal(t->count, count);
    for (size_t i = 0; i < count; i++, former = contact) {
        const struct user_contact c = contact_table_at(t, i, &contact);
        assert_int_equal(bits_of(c), bits_of(contact_table_find(t, contact)));
        assert_true(span_compare(former, contact) < 0);
    }
}

static void random_changes_match_an_array_and_leave_no_garbage(void **state)
{
    struct contact_table t = {0};
    unsigned model[NAMES] = {0};
    char text[NAME_SIZE];
    uint64_t random = 1;
    (void)state;
    assert_same(&t, model);
    for (size_t step = 0; step < STEPS + NAMES; step++) {
        random = random * 6364136223846793005U + 1442695040888963407U;
        const size_t number = step < STEPS ? (random >> 32) % NAMES : step - STEPS;
        const unsigned bits = step < STEPS && random >> 63 ? (unsigned)(random >> 60) & 7 : 0;
        model[number] = bits;
        contact_table_set(&t, name_of(number, text),
                          (struct user_contact){bits & 1, bits & 2, bits & 4});
        assert_same(&t, model);
        assert_true(t.names.size <= 2 * sizeof("u00@d") * t.count);
    }
    contact_table_done(&t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(random_changes_match_an_array_and_leave_no_garbage)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
