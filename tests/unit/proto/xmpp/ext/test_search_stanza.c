/* SPDX-License-Identifier: Apache-2.0 */
/* search_stanza: what is looked for, by a form or by old clients' elements. */
#include "tests/support/xml_text.h"

#include "proto/xmpp/ext/search_stanza.h"

#define Q(in)       "<query xmlns='jabber:iq:search'>" in "</query>"
#define F(in)       Q("<x xmlns='jabber:x:data' type='submit'>" in "</x>")
#define V(var, in_) "<field var='" var "'><value>" in_ "</value></field>"

static const struct search_case {
    const char *name, *in;
    const char *want; /* user: words; NULL: nothing is asked for */
} cases[] = {
    {"old client", Q("<last>Berg</last><first>Anna</first>"), ": anna berg"},
    {"by account", Q("<user>Anna@demo.example</user>"), "anna:"},
    {"with a star", Q("<nick>an*</nick>"), ": an"},
    {"form", F(V("name", "Anna Berg") V("user", "ann")), "ann: anna berg"},
    {"empty form", F(""), NULL},
    {"everybody", F(V("name", "*")), NULL},
    {"nothing", Q(""), NULL},
};

static void search_case_holds(void **state)
{
    const struct search_case *t = *state;
    struct arena arena = {0};
    struct strbuf got = {0};
    struct search_stanza s;
    const bool is_asked = search_stanza_parse(xml_text_parse(&arena, t->in), &arena, &s);
    assert_int_equal(is_asked, t->want != NULL);
    strbuf_printf(&got, "%.*s:", SPAN_ARG(s.user));
    for (size_t i = 0; i < s.words.count; i++)
        strbuf_printf(&got, " %.*s", SPAN_ARG(s.words.words[i]));
    if (t->want)
        assert_string_equal(got.data, t->want);
    strbuf_done(&got);
    arena_done(&arena);
}

static void results_are_of_the_kind_that_was_asked(void **state)
{
    (void)state;
    struct arena arena = {0};
    const struct search_stanza_person anna = {SPAN("a@d"), SPAN("Anna"), SPAN("A"),
                                              SPAN("B"),   SPAN("n"),    SPAN("m")};
    struct xml_node *old = search_stanza_result(&arena, false);
    search_stanza_add(&arena, old, &anna);
    xml_text_assert(old, Q("<item jid='a@d'><name>Anna</name><first>A</first><last>B</last>"
                           "<nick>n</nick><email>m</email></item>"));
    struct xml_node *form = search_stanza_result(&arena, true);
    search_stanza_add(&arena, form, &anna);
    const struct xml_node *x = xml_node_child(form, "x", "jabber:x:data");
    assert_non_null(xml_node_child(x, "reported", NULL));
    assert_int_equal(xml_node_child_count(xml_node_child(x, "item", NULL)), 6);
    assert_non_null(xml_node_child(search_stanza_form(&arena), "x", "jabber:x:data"));
    arena_done(&arena);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(cases) + 1];
    size_t n = 0;
    XML_TEXT_ROWS(tests, n, cases, search_case_holds);
    tests[n++] = (struct CMUnitTest)cmocka_unit_test(results_are_of_the_kind_that_was_asked);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
