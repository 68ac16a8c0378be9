/* SPDX-License-Identifier: Apache-2.0 */
/* The nicknames of non-presence contacts. */
#include "tests/support/unit.h"

#include "admin/bulk/bulk_vcard.h"

static void nicknames_come_from_the_vcard(void **state)
{
    static const struct {
        const char *vcard, *nickname;
    } rows[] = {
        {"", ""},
        {"BEGIN:VCARD\nN:Desk;Front;;;\nTEL;TYPE=WORK,VOICE:5550100\nEND:VCARD",
         "Front Desk (5550100)"},
        {"N:Kim;;;;\r\nfn:Kim\\, Min\r\n jun\r\nEMAIL:k@a.test\r\n", "Kim, Minjun (k@a.test)"},
        {"N:;;;;\nNICKNAME:Pizza\nTEL:\nEMAIL:p@a.test\nTEL:1\nTEL:2", "Pizza (1)"},
        {"ORG:A\\;B;Sales", "A;B"},
        {"TEL:112", "112"},
        {"FN:a\\nb\x07\\", "a b\\"},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct strbuf out = {0};
        bulk_vcard_nickname(span_text(rows[i].vcard), &out);
        assert_string_equal(strbuf_span(&out).ptr, rows[i].nickname);
        strbuf_done(&out);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(nicknames_come_from_the_vcard)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
