/* SPDX-License-Identifier: Apache-2.0 */
/* muc_admin: lists that are asked for, and changes of them. */
#include "tests/support/xml_text.h"

#include "base/util/err.h"
#include "proto/xmpp/muc/muc_admin.h"

#define FINE      STANZA_ERROR_CONDITIONS
#define QUERY(in) "<query xmlns='http://jabber.org/protocol/muc#admin'>" in "</query>"

struct admin_case {
    const char *name;
    const char *in;
    bool is_set;
    enum stanza_error_condition want;
    const char *out; /* NULL: as it came in */
};
static const struct admin_case cases[] = {
    {"list of members", QUERY("<item affiliation='member'/>"), false, FINE, NULL},
    {"list of moderators", QUERY("<item role='moderator'/>"), false, FINE, NULL},
    {"two lists", QUERY("<item role='visitor'/><item role='none'/>"), false,
     STANZA_ERROR_BAD_REQUEST, NULL},
    {"no list", QUERY(""), false, STANZA_ERROR_BAD_REQUEST, NULL},
    {"kick", QUERY("<item role='none' nick='n'><reason>r</reason></item>"), true, FINE, NULL},
    {"ban", QUERY("<item affiliation='outcast' jid='A@B/c'/>"), true, FINE,
     QUERY("<item affiliation='outcast' jid='a@b'/>")},
    {"by nick", QUERY("<item affiliation='admin' nick='n'/>"), true, FINE, NULL},
    {"two at once",
     QUERY(
         "<item affiliation='none' jid='a@b'/><item affiliation='owner' jid='c@b' nick='c'/>"),
     true, FINE, NULL},
    {"of nobody", QUERY("<item affiliation='owner'/>"), true, STANZA_ERROR_BAD_REQUEST, NULL},
    {"role of an address", QUERY("<item role='none' jid='a@b'/>"), true,
     STANZA_ERROR_BAD_REQUEST, NULL},
    {"role and affiliation", QUERY("<item role='none' affiliation='none' nick='n'/>"), true,
     STANZA_ERROR_BAD_REQUEST, NULL},
    {"neither", QUERY("<item nick='n'/>"), true, STANZA_ERROR_BAD_REQUEST, NULL},
    {"unknown role", QUERY("<item role='king' nick='n'/>"), true, STANZA_ERROR_BAD_REQUEST,
     NULL},
    {"unknown affiliation", QUERY("<item affiliation='king' jid='a@b'/>"), true,
     STANZA_ERROR_BAD_REQUEST, NULL},
    {"malformed address", QUERY("<item affiliation='none' jid='@'/>"), true,
     STANZA_ERROR_JID_MALFORMED, NULL},
    {"empty nick", QUERY("<item role='none' nick=''/>"), true, STANZA_ERROR_JID_MALFORMED,
     NULL},
    {"another namespace", "<query xmlns='x'><item role='none' nick='n'/></query>", true,
     STANZA_ERROR_BAD_REQUEST, NULL},
};

static void admin_case_holds(void **state)
{
    const struct admin_case *t = *state;
    struct arena a = {0};
    struct muc_admin admin = {0};
    enum stanza_error_condition condition = FINE;
    assert_int_equal(
        muc_admin_parse(xml_text_parse(&a, t->in), t->is_set, &a, &admin, &condition),
        t->want == FINE ? 0 : ERR_PROTOCOL);
    assert_int_equal(condition, t->want);
    if (t->want == FINE) {
        struct xml_node *query = muc_admin_list(&a);
        for (size_t i = 0; i < admin.item_count; i++)
            muc_admin_add(&a, query, &admin.items[i]);
        xml_text_assert(query, t->out ? t->out : t->in);
    }
    arena_done(&a);
}

static void bounds_items(void **state)
{
    (void)state;
    for (size_t count = MUC_ADMIN_ITEMS_MAX; count <= MUC_ADMIN_ITEMS_MAX + 1; count++) {
        struct arena a = {0};
        struct muc_admin admin;
        enum stanza_error_condition condition = FINE;
        struct xml_node *query =
            xml_text_parse(&a, QUERY("<item affiliation='member' jid='a@b'/>"));
        for (size_t i = 1; i < count; i++)
            xml_node_add(query, xml_node_copy(&a, query->first_child));
        (void)muc_admin_parse(query, true, &a, &admin, &condition);
        assert_int_equal(condition,
                         count == MUC_ADMIN_ITEMS_MAX ? FINE : STANZA_ERROR_POLICY_VIOLATION);
        arena_done(&a);
    }
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(cases) + 1];
    size_t n = 0;
    XML_TEXT_ROWS(tests, n, cases, admin_case_holds);
    tests[n++] = (struct CMUnitTest)cmocka_unit_test(bounds_items);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
