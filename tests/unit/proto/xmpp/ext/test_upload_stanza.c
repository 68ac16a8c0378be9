/* SPDX-License-Identifier: Apache-2.0 */
/* upload_stanza: requests for slots, good and bad, and the answers. */
#include "tests/support/xml_text.h"

#include "base/util/err.h"
#include "proto/xmpp/ext/upload_stanza.h"

#define NS "xmlns='urn:xmpp:http:upload:0'"

static const struct upload_case {
    const char *name;
    const char *in;
    int want;
} cases[] = {
    {"all", "<request " NS " filename='a b.png' size='5' content-type='image/png'/>", 0},
    {"no type", "<request " NS " filename='a b.png' size='5'/>", 0},
    {"no name", "<request " NS " size='5'/>", ERR_PROTOCOL},
    {"no size", "<request " NS " filename='a'/>", ERR_PROTOCOL},
    {"empty file", "<request " NS " filename='a' size='0'/>", ERR_PROTOCOL},
    {"negative", "<request " NS " filename='a' size='-1'/>", ERR_PROTOCOL},
    {"too large a number", "<request " NS " filename='a' size='99999999999999999999'/>",
     ERR_PROTOCOL},
    {"another namespace", "<request xmlns='urn:x' filename='a' size='5'/>", ERR_PROTOCOL},
};

static void upload_case_holds(void **state)
{
    const struct upload_case *t = *state;
    struct arena a = {0};
    struct upload_stanza r;
    assert_int_equal(upload_stanza_parse(xml_text_parse(&a, t->in), &r), t->want);
    if (t->want == 0)
        assert_true(span_is(r.name, "a b.png") && r.size == 5);
    arena_done(&a);
}

static void answers(void **state)
{
    struct arena a = {0};
    (void)state;
    xml_text_assert(upload_stanza_slot(&a, SPAN("https://a/?b&c"), SPAN("https://a/")),
                    "<slot " NS
                    "><put url='https://a/?b&amp;c'/><get url='https://a/'/></slot>");
    const struct xml_node *error = upload_stanza_too_large(&a, 20000);
    const struct xml_node *more =
        xml_node_child(xml_node_child(error, "file-too-large", NULL), "max-file-size", NULL);
    assert_true(span_is(xml_node_text(more, &a), "20000"));
    assert_non_null(xml_node_child(error, "not-acceptable", NULL));
    error = upload_stanza_retry(&a, UINT64_C(1512344525000000));
    assert_true(span_is(xml_node_attr(xml_node_child(error, "retry", NULL), "stamp"),
                        "2017-12-03T23:42:05Z"));
    arena_done(&a);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(cases) + 1];
    size_t n = 0;
    XML_TEXT_ROWS(tests, n, cases, upload_case_holds);
    tests[n++] = (struct CMUnitTest)cmocka_unit_test(answers);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
