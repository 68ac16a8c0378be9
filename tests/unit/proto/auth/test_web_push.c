/* SPDX-License-Identifier: Apache-2.0 */
/* The scenario web_app has another library decrypt the messages. */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/auth/web_push.h"

#define POINT                                                                                  \
    "BMvvE949yKaTOyJgX9QEEXodOnJ3gPm7cuzWl_ngvfXPxHAr7RzB3Ww7RYPxq9J_VMSRnyZ7ZdjE-Y-z7i34h04"
#define AUTH "AAAAAAAAAAAAAAAAAAAAAA"

static void keys_are_checked(void **state)
{
    static const char *const invalid[] = {"", POINT, POINT " " AUTH "==", AUTH " " POINT,
                                          POINT "A " AUTH};
    char keys[] = POINT " " AUTH;

    (void)state;
    for (size_t i = 0; i < COUNT_OF(invalid); i++)
        assert_false(web_push_are_keys(span_text(invalid[i])));
    assert_true(web_push_are_keys(span_text(keys)));
    memset(keys + 10, 'A', 10); /* not on the curve */
    assert_false(web_push_are_keys(span_text(keys)));
}

static void a_body_has_a_new_salt_and_at_most_4096_bytes(void **state)
{
    static const char plain[WEB_PUSH_PLAIN_MAX + 1];
    CLEANUP(strbuf_done) struct strbuf first = {0}, second = {0};
    const struct span keys = SPAN(POINT " " AUTH);

    (void)state;
    assert_false(web_push_encrypt(keys, span_of(plain, sizeof(plain)), &first));
    assert_false(web_push_encrypt(SPAN(AUTH), SPAN("a"), &first));
    assert_true(web_push_encrypt(keys, span_of(plain, WEB_PUSH_PLAIN_MAX), &first));
    assert_int_equal(first.size, 4096);
    assert_true(web_push_encrypt(keys, SPAN("a"), &second));
    assert_memory_not_equal(first.data, second.data, 16);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(keys_are_checked),
        cmocka_unit_test(a_body_has_a_new_salt_and_at_most_4096_bytes)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
