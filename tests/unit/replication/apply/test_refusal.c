/* SPDX-License-Identifier: Apache-2.0 */
/* Refusals and their texts. */
#include "tests/support/unit.h"

#include "replication/apply/refusal.h"

#define ROW(name, text) name,

static void every_refusal_has_its_own_text(void **state)
{
    (void)state;
    static const enum refusal all[] = {REFUSAL_NONE, REFUSALS(ROW)};

    for (size_t i = 0; i < COUNT_OF(all); i++)
        assert_int_equal(refusal_parse(refusal_text(all[i])), all[i]);
}

static void a_text_of_a_newer_version_is_unknown(void **state)
{
    (void)state;
    assert_int_equal(refusal_parse("over-quota"), REFUSAL_OVER_QUOTA);
    assert_int_equal(refusal_parse("over-quota-today"), REFUSAL_UNKNOWN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_refusal_has_its_own_text),
        cmocka_unit_test(a_text_of_a_newer_version_is_unknown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
