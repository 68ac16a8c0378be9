/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/auth/totp.h"

#define SECRET SPAN("12345678901234567890") /* RFC 6238, appendix B */

static void codes(void **state)
{
    static const struct {
        const char *name, *typed;
        uint64_t now_s, step; /* step 0: wrong */
    } rows[] = {
        {"the RFC's first", "287082", 59, 1},
        {"leading zeros", "005924", 1234567890, 41152263},
        {"after 2038", "353130", 20000000000, 666666666},
        {"as apps show it", " 005 924\n", 1234567890, 41152263},
        {"a step late", "005924", 1234567890 + 59, 41152263},
        {"a step early", "005924", 1234567890 - 30, 41152263},
        {"two steps late", "005924", 1234567890 + 60, 0},
        {"two steps early", "005924", 1234567890 - 31, 0},
        {"without its zeros", "5924", 1234567890, 0},
        {"too long", "0059240", 1234567890, 0},
        {"empty", "", 0, 0},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const struct totp_match match =
            totp_check(SECRET, span_text(rows[i].typed), rows[i].now_s);
        if (match.kind != (rows[i].step ? TOTP_CODE : TOTP_WRONG) ||
            match.number != rows[i].step)
            fail_msg("%s", rows[i].name);
    }
}

static void recovery_codes(void **state)
{
    (void)state;
    for (unsigned n = 0; n <= TOTP_RECOVERY_COUNT; n++) {
        CLEANUP(strbuf_done) struct strbuf code = {0};
        totp_recovery_code(SECRET, n, &code);
        const struct totp_match match = totp_check(SECRET, strbuf_span(&code), 0);
        assert_int_equal(match.kind, n < TOTP_RECOVERY_COUNT ? TOTP_RECOVERY : TOTP_WRONG);
        assert_int_equal(match.number, n % TOTP_RECOVERY_COUNT);
        assert_int_equal(totp_check(SPAN("another"), strbuf_span(&code), 0).kind, TOTP_WRONG);
    }
    /* Printed codes must work in every later release. */
    assert_int_equal(totp_check(SECRET, SPAN("wddfwoexb4sjhe7n"), 0).number, 3);
}

static void secrets(void **state)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    uint8_t secret[TOTP_SECRET_SIZE];
    (void)state;
    totp_secret_format(SECRET, &text);
    assert_string_equal(text.data, "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ");
    assert_true(totp_secret_parse(SPAN("gezd gnbv gy3t qojq GEZD-GNBV-GY3T-QOJQ"), secret));
    assert_true(span_equal(span_of(secret, sizeof(secret)), SECRET));
    assert_false(totp_secret_parse(SPAN("GEZDGNBVGY3TQOJQ"), secret));
    assert_false(totp_secret_parse(SPAN("GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJ1"), secret));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(codes), cmocka_unit_test(recovery_codes), cmocka_unit_test(secrets)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
