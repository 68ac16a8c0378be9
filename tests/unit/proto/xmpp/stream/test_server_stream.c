/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/stream/server_stream.h"

static struct xml_node *parsed(const char *text, struct arena *arena)
{
    struct xml_node *parent = NULL;
    assert_int_equal(xml_reader_fragment(span_text(text), SPAN(SERVER_STREAM_NS),
                                         &xml_reader_limits_standard, arena, &parent),
                     0);
    return xml_node_child(parent, NULL, NULL);
}

static struct span identity(const char *content, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    strbuf_printf(&text, "<auth xmlns='" XMPP_NS_SASL "' mechanism='EXTERNAL'>%s</auth>",
                  content);
    return server_stream_parse(parsed(text.data, arena), arena).text;
}

static void an_authorization_identity_is_a_domain_or_empty(void **state)
{
    CLEANUP(arena_done) struct arena arena = {0};
    (void)state;

    assert_true(span_is(identity("QS5UZXN0", &arena), "a.test"));
    assert_false(span_is_none(identity("=", &arena)));
    assert_int_equal(identity("=", &arena).size, 0);
    assert_true(span_is_none(identity("!", &arena)));
    assert_true(span_is_none(identity("dUBhLnRlc3Q=", &arena))); /* u@a.test */
}

static void a_forwarded_stanza_keeps_its_namespace(void **state)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct xml_node *n = parsed(
        "<message><body/><x xmlns='a:b'><y xmlns='jabber:server'/></x></message>", &arena);
    (void)state;

    assert_true(server_stream_adopt(n));
    assert_non_null(xml_node_child(n, "body", XMPP_NS_CLIENT));
    assert_non_null(xml_node_child(xml_node_child(n, "x", "a:b"), "y", SERVER_STREAM_NS));
    assert_false(server_stream_adopt(parsed("<message xmlns='jabber:client'/>", &arena)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_authorization_identity_is_a_domain_or_empty),
        cmocka_unit_test(a_forwarded_stanza_keeps_its_namespace)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
