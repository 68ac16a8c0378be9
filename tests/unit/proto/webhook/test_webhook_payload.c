/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "base/util/utf8.h"
#include "proto/webhook/webhook_payload.h"

static void payloads_become_plain_text(void **state)
{
    /* In a body, ' stands for ". An empty text: it is refused. */
    static const struct {
        const char *name, *body, *text;
    } rows[] = {
        {"unknown fields", "{'text':'a','channel':'#b','n':99999999999999999999}", "a"},
        {"markup", "{'text':'<b>*a*</b> &amp;lt; &gt;'}", "<b>*a*</b> &lt; >"},
        {"links", "{'text':'<http://a|b> <http://c> <http'}", "b (http://a) http://c <http"},
        {"blocks", "{'text':'a','blocks':[{'text':{'text':'b'},'fields':[{'text':'c'}]}]}",
         "b\nc"},
        {"attachment", "{'attachments':[{'title':'a','fields':[{'title':'b','value':'c'}]}]}",
         "a\nb: c"},
        {"fallback", "{'text':'a','attachments':[{'fallback':'b'}]}", "a\nb"},
        {"firing",
         "{'alerts':[{'labels':{'alertname':'A','b':'c'},'annotations':{'summary':'d'}}]}",
         "[FIRING] A b=c\nd"},
        {"resolved", "{'alerts':[{'status':'resolved','labels':{'alertname':'A'}}]}",
         "[RESOLVED] A"},
        {"other types", "{'text':1,'blocks':{},'attachments':[2],'alerts':[null]}", ""},
        {"only newlines", "{'text':'\\n\\n'}", ""},
        {"NUL", "{'text':'a\\u0000'}", "a\xef\xbf\xbd"},
        {"not UTF-8", "{'text':'\xff'}", ""},
        {"empty", "", ""},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(strbuf_done) struct strbuf body = {0}, text = {0};
        for (const char *c = rows[i].body; *c; c++)
            strbuf_add(&body, span_of(*c == '\'' ? "\"" : c, 1));
        const char *wrong = webhook_payload_text(strbuf_span(&body), &text);
        if ((wrong != NULL) != (rows[i].text[0] == '\0') ||
            (!wrong && strcmp(text.data, rows[i].text) != 0))
            fail_msg("%s: %s", rows[i].name, wrong ? wrong : text.data);
    }
}

static void a_long_text_is_cut_between_characters(void **state)
{
    CLEANUP(strbuf_done) struct strbuf body = {0}, text = {0};
    (void)state;

    strbuf_add_text(&body, "{\"text\":\"");
    for (int i = 0; i < WEBHOOK_PAYLOAD_TEXT_MAX; i++)
        strbuf_add_text(&body, "\xc3\xa4");
    strbuf_add_text(&body, "\"}");
    assert_null(webhook_payload_text(strbuf_span(&body), &text));
    assert_int_equal(text.size, WEBHOOK_PAYLOAD_TEXT_MAX - 1);
    assert_true(utf8_is_valid(strbuf_span(&text)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(payloads_become_plain_text),
                                       cmocka_unit_test(a_long_text_is_cut_between_characters)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
