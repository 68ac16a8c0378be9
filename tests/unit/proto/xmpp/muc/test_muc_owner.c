/* SPDX-License-Identifier: Apache-2.0 */
/* muc_owner: forms asked for, sent in and given up; the end of a room. */
#include "tests/support/xml_text.h"

#include "base/util/err.h"
#include "proto/xmpp/muc/muc_owner.h"

#define FINE       STANZA_ERROR_CONDITIONS
#define QUERY(in)  "<query xmlns='http://jabber.org/protocol/muc#owner'>" in "</query>"
#define FORM(type) "<x xmlns='jabber:x:data' type='" type "'/>"

struct owner_case {
    const char *name;
    const char *in;
    bool is_set;
    enum stanza_error_condition want;
    enum muc_owner_kind kind;
};
static const struct owner_case cases[] = {
    {"ask", QUERY(""), false, FINE, MUC_OWNER_FORM},
    {"instant", QUERY(FORM("submit")), true, FINE, MUC_OWNER_CONFIGURE},
    {"give up", QUERY(FORM("cancel")), true, FINE, MUC_OWNER_CANCEL},
    {"destroy", QUERY("<destroy/>"), true, FINE, MUC_OWNER_DESTROY},
    {"nothing", QUERY(""), true, STANZA_ERROR_BAD_REQUEST, 0},
    {"a form to fill in", QUERY(FORM("form")), true, STANZA_ERROR_BAD_REQUEST, 0},
    {"a form with nonsense",
     QUERY("<x xmlns='jabber:x:data' type='submit'><field var='muc#roomconfig_whois'>"
           "<value>x</value></field></x>"),
     true, STANZA_ERROR_NOT_ACCEPTABLE, 0},
    {"moved nowhere", QUERY("<destroy jid='@'/>"), true, STANZA_ERROR_JID_MALFORMED, 0},
    {"another namespace", "<query xmlns='x'/>", false, STANZA_ERROR_BAD_REQUEST, 0},
};

static void owner_case_holds(void **state)
{
    const struct owner_case *t = *state;
    struct arena a = {0};
    struct muc_owner owner = {0};
    enum stanza_error_condition condition = FINE;
    assert_int_equal(
        muc_owner_parse(xml_text_parse(&a, t->in), t->is_set, &a, &owner, &condition),
        t->want == FINE ? 0 : ERR_PROTOCOL);
    assert_int_equal(condition, t->want);
    assert_int_equal(owner.kind, t->kind);
    arena_done(&a);
}

static void says_where_to_go(void **state)
{
    (void)state;
    struct arena a = {0};
    struct muc_owner owner = {0};
    enum stanza_error_condition condition;
    const struct xml_node *query =
        xml_text_parse(&a, QUERY("<destroy jid='S@C/x'><reason>moved</reason></destroy>"));
    assert_int_equal(muc_owner_parse(query, true, &a, &owner, &condition), 0);
    assert_true(span_is(owner.alternate, "s@c") && span_is(owner.reason, "moved"));
    arena_done(&a);
}

static void shows_the_form(void **state)
{
    (void)state;
    struct arena a = {0};
    const struct muc_config config = {.name = SPAN("Heath")};
    const struct xml_node *query = muc_owner_form(&a, &config);
    assert_true(xml_node_is(query, "query", "http://jabber.org/protocol/muc#owner"));
    assert_true(xml_node_is(query->first_child, "x", "jabber:x:data"));
    arena_done(&a);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(cases) + 2];
    size_t n = 0;
    XML_TEXT_ROWS(tests, n, cases, owner_case_holds);
    tests[n++] = (struct CMUnitTest)cmocka_unit_test(says_where_to_go);
    tests[n++] = (struct CMUnitTest)cmocka_unit_test(shows_the_form);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
