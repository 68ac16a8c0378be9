/* SPDX-License-Identifier: Apache-2.0 */
/* The text of device passwords. */
#include "tests/support/unit.h"

#include "base/util/macros.h"
#include "proto/auth/device_secret.h"

static void every_random_byte_gives_one_symbol(void **state)
{
    (void)state;
    uint8_t random[DEVICE_SECRET_RANDOM_SIZE];
    char text[DEVICE_SECRET_TEXT_SIZE];

    for (size_t i = 0; i < sizeof(random); i++)
        random[i] = (uint8_t)(236 + i);
    device_secret_make(random, text);
    assert_string_equal(text, "dvpw-npqrs-tuvwx-yz234-56789");
    assert_true(device_secret_has_prefix(span_text(text)));
}

static void only_the_prefix_marks_a_device_password(void **state)
{
    static const struct {
        const char *password;
        bool is_marked;
    } rows[] = {
        {"dvpw-", true}, {"Dvpw-abc", true}, {"dvpw", false}, {"", false}, {"xdvpw-", false}};
    (void)state;

    for (size_t i = 0; i < COUNT_OF(rows); i++)
        assert_int_equal(device_secret_has_prefix(span_text(rows[i].password)),
                         rows[i].is_marked);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_random_byte_gives_one_symbol),
        cmocka_unit_test(only_the_prefix_marks_a_device_password),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
