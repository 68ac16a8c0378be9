/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/word_list.h"

static void whole_words_are_found(void **state)
{
    static const struct {
        const char *name, *list, *words;
        bool has_all;
    } rows[] = {
        {"any order and spacing", " xmpp  uds ", "uds   xmpp", true},
        {"no words", NULL, " ", true},
        {"no list", NULL, "uds", false},
        {"one is missing", "xmpp uds", "uds soap", false},
        {"a prefix", "xmpp", "xmp", false},
        {"another case", "xmpp", "XMPP", false},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++)
        if (word_list_has_all(rows[i].list, rows[i].words) != rows[i].has_all)
            fail_msg("%s", rows[i].name);
    assert_false(word_list_has("a  b", SPAN("")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(whole_words_are_found)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
