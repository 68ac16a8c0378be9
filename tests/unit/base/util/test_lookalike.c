/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "base/util/lookalike.h"

static void imitations_are_equal(void **state)
{
    static const struct {
        const char *name, *text, *folded;
    } rows[] = {
        {"capitals and spaces", " Corp.Test ", "corp.test"},
        {"Cyrillic", "(w\u0435bh\u043e\u043ek)", "(webhook)"},
        {"Greek", "\u0391\u03bf", "ao"},
        {"digits and strokes", "Iil1|0", "lllllo"},
        {"other scripts stay", "한글", "한글"},
        {"invalid UTF-8", "a\xff", "a"},
        {"empty", "", ""},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(strbuf_done) struct strbuf out = {0};
        lookalike_fold(span_text(rows[i].text), &out);
        if (strcmp(out.data, rows[i].folded) != 0)
            fail_msg("%s", rows[i].name);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(imitations_are_equal)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
