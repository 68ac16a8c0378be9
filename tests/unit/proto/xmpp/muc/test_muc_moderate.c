/* SPDX-License-Identifier: Apache-2.0 */
/* muc_moderate: what is taken back, and what is left of it. */
#include "tests/support/xml_text.h"

#include "base/util/err.h"
#include "proto/xmpp/muc/muc_moderate.h"

#define RETRACT "<retract xmlns='urn:xmpp:message-retract:1'/>"
#define BY                                                                                     \
    "<moderated xmlns='urn:xmpp:message-moderate:1' by='r@c/n'>"                               \
    "<occupant-id xmlns='urn:xmpp:occupant-id:0' id='o'/></moderated><reason>spam</reason>"

static const struct moderate_case {
    const char *name;
    const char *in;
    int rc;
} cases[] = {
    {"whole", "<moderate xmlns='urn:xmpp:message-moderate:1' id='7'>" RETRACT "</moderate>", 0},
    {"without id", "<moderate xmlns='urn:xmpp:message-moderate:1'>" RETRACT "</moderate>",
     ERR_PROTOCOL},
    {"to do nothing", "<moderate xmlns='urn:xmpp:message-moderate:1' id='7'/>", ERR_PROTOCOL},
    {"of an older form", "<moderate xmlns='urn:xmpp:message-moderate:0' id='7'/>",
     ERR_PROTOCOL},
};

static void moderate_case_holds(void **state)
{
    const struct moderate_case *t = *state;
    struct arena a = {0};
    struct muc_moderate m = {0};
    assert_int_equal(muc_moderate_parse(xml_text_parse(&a, t->in), &a, &m), t->rc);
    assert_true(span_is(m.id, t->rc ? "" : "7") && span_is_none(m.reason));
    arena_done(&a);
}

static void tells_everybody(void **state)
{
    (void)state;
    struct arena a = {0};
    const struct muc_moderate m = {SPAN("7"), SPAN("spam")};
    const struct muc_moderate_by by = {SPAN("r@c/n"), SPAN("o")};
    struct xml_node *n = xml_text_parse(&a, "<message/>");
    muc_moderate_add(&a, n, &m, &by);
    xml_text_assert(n, "<message><retract xmlns='urn:xmpp:message-retract:1' id='7'>" BY
                       "</retract></message>");
    n = xml_text_parse(&a, "<message/>");
    muc_moderate_add_tombstone(&a, n, &m, &by, 0);
    xml_text_assert(n, "<message><retracted xmlns='urn:xmpp:message-retract:1' "
                       "stamp='1970-01-01T00:00:00Z'>" BY "</retracted></message>");
    arena_done(&a);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(cases) + 1];
    size_t n = 0;
    XML_TEXT_ROWS(tests, n, cases, moderate_case_holds);
    tests[n++] = (struct CMUnitTest)cmocka_unit_test(tells_everybody);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
