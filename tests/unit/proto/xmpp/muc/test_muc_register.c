/* SPDX-License-Identifier: Apache-2.0 */
/* muc_register: nicks wanted, had and given back. */
#include "tests/support/xml_text.h"

#include "base/util/err.h"
#include "proto/xmpp/muc/muc_register.h"

#define FINE      STANZA_ERROR_CONDITIONS
#define QUERY(in) "<query xmlns='jabber:iq:register'>" in "</query>"
#define FORM(in)  QUERY("<x xmlns='jabber:x:data' type='submit'>" in "</x>")

struct register_case {
    const char *name;
    const char *in;
    bool is_set;
    enum stanza_error_condition want;
    enum muc_register_kind kind;
    const char *nick;
};
static const struct register_case cases[] = {
    {"ask", QUERY(""), false, FINE, MUC_REGISTER_FORM, ""},
    {"a nick", FORM("<field var='muc#register_roomnick'><value>n</value></field>"), true, FINE,
     MUC_REGISTER_NICK, "n"},
    {"without a form", QUERY("<username>n</username>"), true, FINE, MUC_REGISTER_NICK, "n"},
    {"give back", QUERY("<remove/>"), true, FINE, MUC_REGISTER_REMOVE, ""},
    {"give up", QUERY("<x xmlns='jabber:x:data' type='cancel'/>"), true, FINE,
     MUC_REGISTER_CANCEL, ""},
    {"no nick", FORM(""), true, STANZA_ERROR_BAD_REQUEST, 0, ""},
    {"an empty one", QUERY("<nick/>"), true, STANZA_ERROR_JID_MALFORMED, 0, ""},
    {"another namespace", "<query xmlns='x'/>", false, STANZA_ERROR_BAD_REQUEST, 0, ""},
};

static void register_case_holds(void **state)
{
    const struct register_case *t = *state;
    struct arena a = {0};
    struct muc_register r = {0};
    enum stanza_error_condition condition = FINE;
    assert_int_equal(
        muc_register_parse(xml_text_parse(&a, t->in), t->is_set, &a, &r, &condition),
        t->want == FINE ? 0 : ERR_PROTOCOL);
    assert_int_equal(condition, t->want);
    assert_int_equal(r.kind, t->kind);
    assert_true(span_is(r.nick, t->nick));
    arena_done(&a);
}

static void answers(void **state)
{
    (void)state;
    struct arena a = {0};
    xml_text_assert(muc_register_form(&a, SPAN("n")),
                    QUERY("<registered/><username>n</username>"));
    const struct xml_node *query = muc_register_form(&a, SPAN_NONE);
    assert_non_null(xml_node_child(query, "instructions", NULL));
    assert_non_null(xml_node_child(query, "x", "jabber:x:data"));
    arena_done(&a);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(cases) + 1];
    size_t n = 0;
    XML_TEXT_ROWS(tests, n, cases, register_case_holds);
    tests[n++] = (struct CMUnitTest)cmocka_unit_test(answers);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
