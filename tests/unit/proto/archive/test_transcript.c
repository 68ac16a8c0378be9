/* SPDX-License-Identifier: Apache-2.0 */
/* transcript: users' text stays text in lines and in file names. */
#include "tests/support/unit.h"

#include "proto/archive/transcript.h"

#define TEN(text) text text text text text text text text text text
#define BAD       "\xef\xbf\xbd"

static const struct text_case {
    const char *name, *in, *text, *file_name;
} cases[] = {
    {"Korean", "계약서.pdf", "계약서.pdf", "계약서.pdf"},
    {"parent folder", "..", "..", "__"},
    {"path", "../a\\b:c", "../a\\b:c", "_._a_b_c"},
    {"terminal escape", "a\x1b[2J\r\n\tb", "a" BAD "[2J" BAD BAD " b", "a_[2J__ b"},
    {"C1 control, invalid byte", "\xc2\x9b\xff", BAD BAD, "__"},
    {"line separator", "a\xe2\x80\xa8z", "a" BAD "z", "a_z"},
    {"option", "-rf ", "-rf ", "_rf_"},
    {"device", "NUL.txt", "NUL.txt", "_NUL.txt"},
    {"no device", "come.txt", "come.txt", "come.txt"},
    {"long", TEN("가나다라") ".pdf", TEN("가나다라") ".pdf",
     "가나다라가나다라가나다라가나다라가나다라가나다라가나다라가나다.pdf"},
    {"empty", "", "", "_"},
};

static void text_case_holds(void **state)
{
    const struct text_case *t = *state;
    struct strbuf text = {0}, name = {0};

    transcript_text(span_text(t->in), &text);
    transcript_file_name(span_text(t->in), &name);
    assert_string_equal(strbuf_span(&text).ptr, t->text);
    assert_string_equal(name.data, t->file_name);
    strbuf_done(&text);
    strbuf_done(&name);
}

static void only_the_heading_begins_a_line(void **state)
{
    Admin__RecordedMessage m = ADMIN__RECORDED_MESSAGE__INIT;
    struct strbuf out = {0};

    (void)state;
    m.type = (char *)"groupchat";
    m.from = (char *)"a@b";
    m.to = m.room = (char *)"r@c";
    m.nick = (char *)"x\ny";
    m.text = (char *)"one\r\n\ntwo";
    transcript_time(1500000, &out);
    transcript_message(&m, "", "|", &out);
    assert_string_equal(out.data, "1970-01-01T00:00:01.500000Z from a@b as x" BAD
                                  "y in r@c|  > one|  > |  > two|");
    strbuf_done(&out);
}

int main(void)
{
    enum { COUNT = COUNT_OF(cases) };
    struct CMUnitTest tests[COUNT + 1] = {[COUNT] =
                                              cmocka_unit_test(only_the_heading_begins_a_line)};

    for (size_t i = 0; i < COUNT; i++)
        tests[i] = (struct CMUnitTest){.name = cases[i].name,
                                       .test_func = text_case_holds,
                                       .initial_state = UNCONST(&cases[i])};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
