/* SPDX-License-Identifier: Apache-2.0 */
/* adhoc: what each action asks for, before a form and behind it. */
#include "tests/support/xml_text.h"

#include "proto/xmpp/ext/adhoc.h"

#define C(attributes, in)                                                                      \
    "<command xmlns='http://jabber.org/protocol/commands' node='n'" attributes ">" in          \
    "</command>"
#define ID     " sessionid='s1'"
#define SUBMIT "<x xmlns='jabber:x:data' type='submit'/>"

static const struct adhoc_case {
    const char *name, *in;
    enum adhoc_step step;
    const char *fault; /* of a refusal */
    bool has_form;
} cases[] = {
    {"first", C("", ""), ADHOC_ASK, NULL, false},
    {"first, said aloud", C(" action='execute'", ""), ADHOC_ASK, NULL, false},
    {"first, with the form", C("", SUBMIT), ADHOC_RUN, NULL, true},
    {"filled in", C(ID, SUBMIT), ADHOC_RUN, NULL, true},
    {"complete", C(ID " action='complete'", SUBMIT), ADHOC_RUN, NULL, true},
    {"next", C(ID " action='next'", SUBMIT), ADHOC_RUN, NULL, true},
    {"back", C(ID " action='prev'", ""), ADHOC_ASK, NULL, false},
    {"cancel", C(ID " action='cancel'", ""), ADHOC_CANCEL, NULL, false},
    {"cancelled form", C(ID, "<x xmlns='jabber:x:data' type='cancel'/>"), ADHOC_CANCEL, NULL,
     false},
    {"cancel before it began", C(" action='cancel'", ""), ADHOC_REFUSE, "bad-action", false},
    {"next before it began", C(" action='next'", ""), ADHOC_REFUSE, "bad-action", false},
    {"no action", C(" action='dance'", ""), ADHOC_REFUSE, "malformed-action", false},
    {"no session", C(" sessionid=''", SUBMIT), ADHOC_REFUSE, "bad-sessionid", true},
    {"a form to fill in", C(ID, "<x xmlns='jabber:x:data' type='form'/>"), ADHOC_REFUSE,
     "bad-payload", false},
};

static void adhoc_case_holds(void **state)
{
    const struct adhoc_case *t = *state;
    struct arena arena = {0};
    struct adhoc a;
    adhoc_parse(xml_text_parse(&arena, t->in), &a);
    assert_int_equal(a.step, t->step);
    assert_int_equal(a.form != NULL, t->has_form);
    if (t->fault)
        assert_string_equal(a.fault, t->fault);
    else
        assert_null(a.fault);
    assert_true(span_is(a.node, "n"));
    arena_done(&arena);
}

static void answers_are_written(void **state)
{
    (void)state;
    struct arena arena = {0};
    struct adhoc a;
    adhoc_parse(xml_text_parse(&arena, C(" action='dance'", "")), &a);
    xml_text_assert(adhoc_error(&arena, &a),
                    "<error type='modify' code='400'><bad-request "
                    "xmlns='urn:ietf:params:xml:ns:xmpp-stanzas'/><malformed-action "
                    "xmlns='http://jabber.org/protocol/commands'/></error>");
    struct xml_node *answer = adhoc_answer(&arena, &a, SPAN("s1"), "executing");
    adhoc_add_actions(&arena, answer);
    adhoc_add_note(&arena, answer, "info", SPAN("so"));
    xml_text_assert(answer, "<command xmlns='http://jabber.org/protocol/commands' node='n' "
                            "sessionid='s1' status='executing'><actions execute='complete'>"
                            "<complete/></actions><note type='info'>so</note></command>");
    arena_done(&arena);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(cases) + 1];
    size_t n = 0;
    XML_TEXT_ROWS(tests, n, cases, adhoc_case_holds);
    tests[n++] = (struct CMUnitTest)cmocka_unit_test(answers_are_written);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
