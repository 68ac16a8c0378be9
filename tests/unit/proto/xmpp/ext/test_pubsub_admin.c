/* SPDX-License-Identifier: Apache-2.0 */
/* Requests for the lists of a publish-subscribe service. */
#include "tests/support/xml_text.h"

#include "base/util/err.h"
#include "proto/xmpp/ext/pubsub_admin.h"

#define USER(in)  "<pubsub xmlns='http://jabber.org/protocol/pubsub'>" in "</pubsub>"
#define OWNER(in) "<pubsub xmlns='http://jabber.org/protocol/pubsub#owner'>" in "</pubsub>"
#define AFFILIATION(in)  OWNER("<affiliations node='n'><affiliation " in "/></affiliations>")
#define SUBSCRIPTION(in) OWNER("<subscriptions node='n'><subscription " in "/></subscriptions>")

static const struct admin_case {
    const char *name, *in;
    bool is_set;
    int rc;
    const char *want; /* the first entry's address, or the condition */
} cases[] = {
    {"another request", USER("<items node='n'/>"), false, 0, ""},
    {"own subscriptions", USER("<subscriptions/>"), false, 1, ""},
    {"own lists are read-only", USER("<affiliations/>"), true, ERR_PROTOCOL, "bad-request"},
    {"an owner names the node", OWNER("<affiliations/>"), false, ERR_PROTOCOL, "bad-request"},
    {"an affiliation is bare", AFFILIATION("jid='A@b/c' affiliation='owner'"), true, 1, "a@b"},
    {"a subscription is not", SUBSCRIPTION("jid='A@b/c' subscription='none'"), true, 1,
     "a@b/c"},
    {"no value, no change", AFFILIATION("jid='a@b'"), true, 1, ""},
    {"no JID", AFFILIATION("affiliation='owner'"), true, ERR_PROTOCOL, "bad-request"},
    {"unknown affiliation", AFFILIATION("jid='a@b' affiliation='admin'"), true, ERR_PROTOCOL,
     "not-acceptable"},
    {"unsupported state", SUBSCRIPTION("jid='a@b' subscription='pending'"), true, ERR_PROTOCOL,
     "not-acceptable"},
};

static void admin_case_holds(void **state)
{
    const struct admin_case *t = *state;
    struct arena a = {0};
    struct pubsub_admin r = {0};
    struct pubsub_stanza_refusal refusal = {0};

    assert_int_equal(pubsub_admin_parse(xml_text_parse(&a, t->in), t->is_set, &a, &r, &refusal),
                     t->rc);
    if (t->rc < 0)
        assert_string_equal(stanza_error_name(refusal.condition), t->want);
    else
        assert_true(span_is(r.entry_count ? r.entries[0].address : SPAN(""), t->want));
    arena_done(&a);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(cases)];
    size_t n = 0;
    XML_TEXT_ROWS(tests, n, cases, admin_case_holds);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
