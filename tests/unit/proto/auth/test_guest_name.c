/* SPDX-License-Identifier: Apache-2.0 */
/* The names that a guest may choose. */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "proto/auth/guest_name.h"

#define TEN "0123456789"

static void names_are_prepared_or_refused(void **state)
{
    static const struct {
        const char *what, *typed, *name;
        int rc;
    } rows[] = {
        {"plain", "Kim O'Neil-Lee, A&B Ltd.", "Kim O'Neil-Lee, A&B Ltd.", 0},
        {"spaces", "  Kim \u00a0\u3000 Lee ", "Kim Lee", 0},
        {"composed", "Jose\u0301", "Jos\u00e9", 0},
        {"full width", "\uff2b\uff49\uff4d", "Kim", 0},
        {"Korean", "김민수", "김민수", 0},
        {"vowel signs", "किरण", "किरण", 0},
        {"right to left", "שרה", "שרה", 0},
        {"a non-joiner", "علی\u200cرضا", "علیرضا", 0},
        {"a joiner", "ශ්\u200dරී", "ශ්රී", 0},
        {"outside the BMP", "\U00020bb7田", "\U00020bb7田", 0},
        {"longest", TEN TEN TEN TEN " ", TEN TEN TEN TEN, 0},
        {"too long", TEN TEN TEN TEN "x", NULL, ERR_TOO_BIG},
        {"too long with a space", TEN TEN TEN "012345678 x", NULL, ERR_TOO_BIG},
        {"too long once normalized", "\ufdfa\ufdfa\ufdfa", NULL, ERR_TOO_BIG},
        {"empty", "", NULL, ERR_INVALID},
        {"no letter", " - ", NULL, ERR_INVALID},
        {"a mark of its own", "Ann (staff)", NULL, ERR_INVALID},
        {"full-width parentheses", "Ann \uff08staff\uff09", NULL, ERR_INVALID},
        {"an address", "ann@demo.example", NULL, ERR_INVALID},
        {"markup", "<b>Ann", NULL, ERR_INVALID},
        {"a line break", "Ann\nLee", NULL, ERR_INVALID},
        {"a bidi override",
         "\xe2\x80\xae"
         "Ann\xe2\x80\xac",
         NULL, ERR_INVALID},
        {"a zero-width space", "A\u200bnn", NULL, ERR_INVALID},
        {"an invisible letter", "Ann\u3164\u3164", NULL, ERR_INVALID},
        {"a variation selector", "Ann\ufe0f", NULL, ERR_INVALID},
        {"a blank Braille pattern", "Ann\u2800", NULL, ERR_INVALID},
        {"a pile of accents", "x\u0301\u0301\u0301\u0301\u0301", NULL, ERR_INVALID},
        {"an accent first", "\u0301x", NULL, ERR_INVALID},
        {"not UTF-8", "Ann\xff", NULL, ERR_INVALID},
    };
    CLEANUP(arena_done) struct arena arena = {0};
    char *name = NULL;

    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const int rc = guest_name_prepare(span_text(rows[i].typed), &arena, &name);
        if (rc != rows[i].rc || (rc == 0 && strcmp(name, rows[i].name) != 0))
            fail_msg("%s: %d", rows[i].what, rc);
    }
    assert_int_equal(guest_name_prepare(SPAN("A\0n"), &arena, &name), ERR_INVALID);
    const struct span huge = span_of(arena_zeroed(&arena, 2000), GUEST_NAME_TYPED_MAX + 1);
    assert_int_equal(guest_name_prepare(huge, &arena, &name), ERR_TOO_BIG);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(names_are_prepared_or_refused)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
