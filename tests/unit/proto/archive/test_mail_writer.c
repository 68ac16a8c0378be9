/* SPDX-License-Identifier: Apache-2.0 */
/* mail_writer: any address and name give a valid header. */
#include "tests/support/unit.h"

#include "proto/archive/mail_writer.h"

#define NINE(text) text text text text text text text text text

static const struct party_case {
    const char *name, *address, *full_name, *from;
} cases[] = {
    {"plain", "a.b@im.test", "", "<a.b@im.test>"},
    {"name", "a@im.test", "Lee, A", "\"Lee, A\"\r\n <a@im.test>"},
    {"Korean name", "a@im.test", "김", "=?utf-8?b?6rmA?=\r\n <a@im.test>"},
    {"name with a header", "a@im.test", "\nB:", "=?utf-8?b?77+9Qjo=?=\r\n <a@im.test>"},
    {"Korean address", "김@한국", "A", "\"A\"\r\n <%EA%B9%80@xn--3e0b707e>"},
    {"dots", ".a..b.@x", "", "\".a..b.@x\"\r\n <%2Ea.%2Eb%2E@x>"},
    {"encoded word", "=?a?=@x", "A", "\"A\"\r\n <%3D%3Fa%3F%3D@x>"},
    {"long", NINE("abcdefg") ".long@x", "A", "\"A\"\r\n <" NINE("abcdefg") "@x>"},
    {"domain", "im.test", "", "\"im.test\"\r\n <server@im.test>"},
    {"IPv6 literal", "a@[::1]", "A", "\"A\"\r\n <a@unknown.invalid>"},
    {"unknown", "", "", "<unknown@unknown.invalid>"},
};

static void party_case_holds(void **state)
{
    const struct party_case *t = *state;
    const struct mail_writer_party party = {span_text(t->address), span_text(t->full_name)};
    struct strbuf out = {0}, wanted = {0};

    mail_writer_begin(&(struct mail_writer_header){.parties = &party,
                                                   .party_count = 1,
                                                   .subject = SPAN("Chat"),
                                                   .id = SPAN("1.2"),
                                                   .domain = SPAN("im.test"),
                                                   .utc_offset_minutes = -210},
                      &out);
    strbuf_printf(&wanted,
                  "Date: Wed, 31 Dec 1969 20:30:00 -0330\r\nFrom: %s\r\nSubject: Chat\r\n"
                  "Message-ID: <1.2@im.test>\r\nMIME-Version: 1.0\r\n"
                  "Content-Type: text/plain; charset=utf-8\r\n"
                  "Content-Transfer-Encoding: base64\r\n\r\n",
                  t->from);
    assert_string_equal(out.data, wanted.data);
    strbuf_done(&out);
    strbuf_done(&wanted);
}

static void lines_do_not_depend_on_the_pieces(void **state)
{
    struct mail_writer writer = {0};
    struct strbuf out = {0};

    (void)state;
    for (int i = 0; i < 29; i++)
        mail_writer_add(&writer, SPAN("aa"), &out);
    mail_writer_end(&writer, &out);
    assert_string_equal(out.data, NINE("YWFhYWFh") "YWFh\r\nYQ==\r\n");
    strbuf_done(&out);
}

int main(void)
{
    enum { COUNT = COUNT_OF(cases) };
    struct CMUnitTest tests[COUNT + 1] = {
        [COUNT] = cmocka_unit_test(lines_do_not_depend_on_the_pieces)};

    for (size_t i = 0; i < COUNT; i++)
        tests[i] = (struct CMUnitTest){.name = cases[i].name,
                                       .test_func = party_case_holds,
                                       .initial_state = UNCONST(&cases[i])};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
