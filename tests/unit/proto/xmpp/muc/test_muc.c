/* SPDX-License-Identifier: Apache-2.0 */
/* muc: every word both ways, every status with its code. */
#include "tests/support/xml_text.h"

#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/muc/muc.h"

static void knows_its_words(void **state)
{
    (void)state;
    for (unsigned i = 0; i < MUC_AFFILIATIONS; i++) {
        enum muc_affiliation a = MUC_AFFILIATIONS;
        const char *name = muc_affiliation_name((enum muc_affiliation)i);
        assert_true(muc_affiliation_parse(span_text(name), &a) && a == i);
    }
    for (unsigned i = 0; i < MUC_ROLES; i++) {
        enum muc_role r = MUC_ROLES;
        assert_true(muc_role_parse(span_text(muc_role_name((enum muc_role)i)), &r) && r == i);
    }
    enum muc_affiliation a = MUC_OWNER;
    enum muc_role r = MUC_VISITOR;
    assert_false(muc_affiliation_parse(SPAN("moderator"), &a));
    assert_false(muc_role_parse(SPAN(""), &r));
    assert_true(a == MUC_OWNER && r == MUC_VISITOR);
}

static void writes_codes(void **state)
{
    (void)state;
    struct arena a = {0};
    struct xml_node *x = xml_node_new(&a, "x", XMPP_NS_MUC_USER);
    muc_add_status(&a, x, MUC_STATUS_CREATED | MUC_STATUS_SELF | MUC_STATUS_FAULT);
    xml_text_assert(x, "<x xmlns='http://jabber.org/protocol/muc#user'><status code='110'/>"
                       "<status code='201'/><status code='333'/></x>");
    x = xml_node_new(&a, "x", XMPP_NS_MUC_USER);
    muc_add_status(&a, x, 0);
    assert_null(x->first_child);
    arena_done(&a);
}

static void says_why(void **state)
{
    (void)state;
    struct arena a = {0};
    struct xml_node *n = xml_node_new(&a, "n", "x");
    muc_add_reason(&a, n, SPAN_NONE);
    muc_add_reason(&a, n, SPAN(""));
    assert_true(span_is_none(muc_reason(n, &a)));
    muc_add_reason(&a, n, SPAN("so"));
    assert_true(span_is(muc_reason(n, &a), "so"));
    arena_done(&a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(knows_its_words),
        cmocka_unit_test(writes_codes),
        cmocka_unit_test(says_why),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
