/* SPDX-License-Identifier: Apache-2.0 */
/* decimal: digits, and nothing but digits. */
#include "tests/support/xml_text.h"

#include "base/util/decimal.h"

struct number_case {
    const char *name;
    const char *in;
    bool fits_u64, fits_u32;
    uint64_t want;
};
static const struct number_case cases[] = {
    {"zero", "0", true, true, 0},
    {"leading zeros", "007", true, true, 7},
    {"largest of 32 bits", "4294967295", true, true, UINT32_MAX},
    {"one more", "4294967296", true, false, UINT64_C(4294967296)},
    {"largest of 64 bits", "18446744073709551615", true, false, UINT64_MAX},
    {"one more still", "18446744073709551616", false, false, 0},
    {"nothing", "", false, false, 0},
    {"sign", "+1", false, false, 0},
    {"minus", "-1", false, false, 0},
    {"space", " 1", false, false, 0},
    {"hexadecimal", "0x1", false, false, 0},
};

static void number_case_holds(void **state)
{
    const struct number_case *t = *state;
    uint64_t wide = 42;
    uint32_t narrow = 42;
    assert_int_equal(decimal_u64(span_text(t->in), &wide), t->fits_u64 ? 0 : ERR_INVALID);
    assert_int_equal(decimal_u32(span_text(t->in), &narrow), t->fits_u32 ? 0 : ERR_INVALID);
    assert_true(wide == (t->fits_u64 ? t->want : 42));
    assert_true(narrow == (t->fits_u32 ? t->want : 42));
}

static void numbers_are_written_and_read_again(void **state)
{
    static const uint64_t numbers[] = {0, 7, 10, UINT32_MAX, UINT64_MAX};
    struct arena arena = {0};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(numbers); i++) {
        uint64_t got = 42;
        assert_int_equal(decimal_u64(decimal_text(&arena, numbers[i]), &got), 0);
        assert_true(got == numbers[i]);
    }
    assert_string_equal(decimal_text(&arena, UINT64_MAX).ptr, "18446744073709551615");
    arena_done(&arena);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(cases) + 1];
    size_t n = 0;
    XML_TEXT_ROWS(tests, n, cases, number_case_holds);
    tests[n++] = (struct CMUnitTest)cmocka_unit_test(numbers_are_written_and_read_again);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
