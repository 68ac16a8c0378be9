/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/hex.h"

static void bytes_become_two_digits_each(void **state)
{
    (void)state;
    char digits[8] = "......!";
    const struct span text = hex_write(span_of("\x00\x9f\xff", 3), digits);
    assert_true(text.ptr == digits && text.size == 6);
    assert_string_equal(digits, "009fff!");
    assert_int_equal(hex_write(SPAN(""), digits).size, 0);
    assert_string_equal(digits, "009fff!");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(bytes_become_two_digits_each)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
