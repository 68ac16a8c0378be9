/* SPDX-License-Identifier: Apache-2.0 */
/* pubsub_stanza: what is asked of an account's nodes, what is refused and in which words. */
#include "tests/support/xml_text.h"

#include "base/util/err.h"
#include "proto/xmpp/ext/pubsub_stanza.h"

#define NS    "http://jabber.org/protocol/pubsub"
#define PS(x) "<pubsub xmlns='" NS "'>" x "</pubsub>"
#define OW(x) "<pubsub xmlns='" NS "#owner'>" x "</pubsub>"
#define FORM(fields)                                                                           \
    "<x xmlns='jabber:x:data' type='submit'><field var='FORM_TYPE' type='hidden'><value>" NS   \
    "#publish-options</value></field>" fields "</x>"
#define FIELD(var, value) "<field var='pubsub#" var "'><value>" value "</value></field>"
#define ITEM              "<item id='1'><a xmlns='urn:a'/></item>"

#define FINE STANZA_ERROR_CONDITIONS

static const struct request_case {
    const char *name, *in;
    bool is_set;
    int condition; /* FINE: `kind` is what it is */
    const char *detail;
    enum pubsub_stanza_kind kind;
    size_t item_count;
} requests[] = {
    {"publish", PS("<publish node='n'>" ITEM "</publish>"), true, FINE, NULL,
     PUBSUB_STANZA_PUBLISH, 1},
    {"publish without an id", PS("<publish node='n'><item><a xmlns='b'/></item></publish>"),
     true, FINE, NULL, PUBSUB_STANZA_PUBLISH, 1},
    {"publish by get", PS("<publish node='n'>" ITEM "</publish>"), false,
     STANZA_ERROR_BAD_REQUEST, NULL, 0, 0},
    {"publish nowhere", PS("<publish>" ITEM "</publish>"), true, STANZA_ERROR_BAD_REQUEST,
     "nodeid-required", 0, 0},
    {"publish nothing", PS("<publish node='n'/>"), true, FINE, NULL, PUBSUB_STANZA_PUBLISH, 0},
    {"no payload", PS("<publish node='n'><item id='1'/></publish>"), true,
     STANZA_ERROR_BAD_REQUEST, "payload-required", 0, 0},
    {"two payloads", PS("<publish node='n'><item><a/><b/></item></publish>"), true,
     STANZA_ERROR_BAD_REQUEST, "invalid-payload", 0, 0},
    {"retract", PS("<retract node='n' notify='true'><item id='1'/></retract>"), true, FINE,
     NULL, PUBSUB_STANZA_RETRACT, 1},
    {"retract nothing", PS("<retract node='n'/>"), true, STANZA_ERROR_BAD_REQUEST,
     "item-required", 0, 0},
    {"retract without an id", PS("<retract node='n'><item/></retract>"), true,
     STANZA_ERROR_BAD_REQUEST, "item-required", 0, 0},
    {"items", PS("<items node='n'/>"), false, FINE, NULL, PUBSUB_STANZA_ITEMS, 0},
    {"the latest items", PS("<items node='n' max_items='3'/>"), false, FINE, NULL,
     PUBSUB_STANZA_ITEMS, 0},
    {"no number of items", PS("<items node='n' max_items='x'/>"), false,
     STANZA_ERROR_BAD_REQUEST, NULL, 0, 0},
    {"two items", PS("<items node='n'><item id='1'/><item id='2'/></items>"), false, FINE, NULL,
     PUBSUB_STANZA_ITEMS, 2},
    {"create", PS("<create node='n'/><configure/>"), true, FINE, NULL, PUBSUB_STANZA_CREATE, 0},
    {"create an instant node", PS("<create/>"), true, STANZA_ERROR_BAD_REQUEST,
     "nodeid-required", 0, 0},
    {"defaults", OW("<default/>"), false, FINE, NULL, PUBSUB_STANZA_DEFAULTS, 0},
    {"options", OW("<configure node='n'/>"), false, FINE, NULL, PUBSUB_STANZA_OPTIONS, 0},
    {"configure", OW("<configure node='n'>" FORM("") "</configure>"), true, FINE, NULL,
     PUBSUB_STANZA_CONFIGURE, 0},
    {"configure without a form", OW("<configure node='n'/>"), true, STANZA_ERROR_BAD_REQUEST,
     NULL, 0, 0},
    {"configure after all not",
     OW("<configure node='n'><x xmlns='jabber:x:data' type='cancel'/></configure>"), true, FINE,
     NULL, PUBSUB_STANZA_CANCEL, 0},
    {"delete", OW("<delete node='n'/>"), true, FINE, NULL, PUBSUB_STANZA_DELETE, 0},
    {"purge", OW("<purge node='n'/>"), true, FINE, NULL, PUBSUB_STANZA_PURGE, 0},
    {"delete in the wrong place", PS("<delete node='n'/>"), true, STANZA_ERROR_BAD_REQUEST,
     NULL, 0, 0},
    {"subscribe", PS("<subscribe node='n' jid='a@b'/>"), true, FINE, NULL,
     PUBSUB_STANZA_SUBSCRIBE, 0},
    {"unsubscribe", PS("<unsubscribe node='n' jid='a@b'/>"), true, FINE, NULL,
     PUBSUB_STANZA_UNSUBSCRIBE, 0},
    {"subscribe nobody", PS("<subscribe node='n'/>"), true, STANZA_ERROR_BAD_REQUEST,
     "jid-required", 0, 0},
    {"subscriptions", PS("<subscriptions/>"), false, STANZA_ERROR_FEATURE_NOT_IMPLEMENTED,
     "unsupported", 0, 0},
    {"affiliations", OW("<affiliations node='n'/>"), false,
     STANZA_ERROR_FEATURE_NOT_IMPLEMENTED, "unsupported", 0, 0},
    {"nothing", PS(""), true, STANZA_ERROR_BAD_REQUEST, NULL, 0, 0},
    {"an unknown model",
     PS("<publish node='n'>" ITEM "</publish><publish-options>" FORM(
         FIELD("access_model", "authorize")) "</publish-options>"),
     true, STANZA_ERROR_NOT_ACCEPTABLE, NULL, 0, 0},
};

static void request_is_read(void **state)
{
    const struct request_case *t = *state;
    struct arena a = {0};
    struct pubsub_stanza r = {0};
    struct pubsub_stanza_refusal refusal = {.condition = FINE};
    const int rc = pubsub_stanza_parse(xml_text_parse(&a, t->in), t->is_set, &a, &r, &refusal);
    assert_int_equal(rc, t->condition == FINE ? 0 : ERR_PROTOCOL);
    assert_int_equal(refusal.condition, t->condition);
    if (t->detail)
        assert_string_equal(refusal.detail, t->detail);
    else
        assert_null(refusal.detail);
    if (rc == 0) {
        assert_int_equal(r.kind, t->kind);
        assert_int_equal(r.item_count, t->item_count);
    }
    arena_done(&a);
}

static const struct option_case {
    const char *name, *fields;
    unsigned given; /* 0: refused */
    struct pubsub_stanza_options want;
} options[] = {
    {"as bookmarks want it",
     FIELD("access_model", "whitelist") FIELD("persist_items", "true") FIELD("max_items", "max")
         FIELD("send_last_published_item", "never"),
     PUBSUB_STANZA_HAS_ACCESS | PUBSUB_STANZA_HAS_VOLATILE | PUBSUB_STANZA_HAS_ITEMS_MAX |
         PUBSUB_STANZA_HAS_LAST,
     {.access = PUBSUB_STANZA_WHITELIST,
      .items_max = UINT32_MAX,
      .last = PUBSUB_STANZA_LAST_NEVER}},
    {"as a device list wants it",
     FIELD("access_model", "open") FIELD("max_items", "1"),
     PUBSUB_STANZA_HAS_ACCESS | PUBSUB_STANZA_HAS_ITEMS_MAX,
     {.access = PUBSUB_STANZA_OPEN}},
    {"volatile and quiet",
     FIELD("persist_items", "0") FIELD("notify_retract", "0") FIELD("notify_delete", "false")
         FIELD("notify_config", "1"),
     PUBSUB_STANZA_HAS_VOLATILE | PUBSUB_STANZA_HAS_RETRACT | PUBSUB_STANZA_HAS_DELETE |
         PUBSUB_STANZA_HAS_CONFIGURE,
     {.is_volatile = true,
      .is_retract_quiet = true,
      .is_delete_quiet = true,
      .is_configure_notified = true}},
    {"what nobody knows is passed over",
     FIELD("colour", "red") FIELD("title", "T"),
     PUBSUB_STANZA_HAS_TITLE,
     {0}},
    {"no truth", FIELD("persist_items", "perhaps"), 0, {0}},
    {"no items at all", FIELD("max_items", "0"), 0, {0}},
    {"no number", FIELD("max_items", "-1"), 0, {0}},
    {"no time", FIELD("send_last_published_item", "sometimes"), 0, {0}},
};

static void options_are_read(void **state)
{
    const struct option_case *t = *state;
    struct arena a = {0};
    struct strbuf text = {0};
    struct pubsub_stanza r = {0}, again = {0};
    struct pubsub_stanza_refusal refusal = {0};
    strbuf_printf(&text, OW("<configure node='n'>" FORM("%s") "</configure>"), t->fields);
    const int rc = pubsub_stanza_parse(xml_text_parse(&a, text.data), true, &a, &r, &refusal);
    assert_int_equal(rc, t->given ? 0 : ERR_PROTOCOL);
    assert_int_equal(r.options.fields, t->given);
    assert_int_equal(r.options.access, t->want.access);
    assert_int_equal(r.options.last, t->want.last);
    assert_int_equal(r.options.items_max, t->want.items_max);
    assert_int_equal(r.options.is_volatile, t->want.is_volatile);
    assert_int_equal(r.options.is_retract_quiet, t->want.is_retract_quiet);
    assert_int_equal(r.options.is_delete_quiet, t->want.is_delete_quiet);
    assert_int_equal(r.options.is_configure_notified, t->want.is_configure_notified);
    if (rc == 0) { /* the form that we show says the same when it comes back */
        assert_int_equal(
            pubsub_stanza_parse(pubsub_stanza_configuration(&a, SPAN("n"), &r.options), true,
                                &a, &again, &refusal),
            0);
        assert_int_equal(again.options.access, r.options.access);
        assert_int_equal(again.options.items_max, r.options.items_max);
        assert_int_equal(again.options.is_volatile, r.options.is_volatile);
    }
    strbuf_done(&text);
    arena_done(&a);
}

static void groups_are_read(void **state)
{
    (void)state;
    struct arena a = {0};
    struct pubsub_stanza r = {0};
    struct pubsub_stanza_refusal refusal = {0};
    const char *text = OW("<configure node='n'>" FORM(
        "<field var='pubsub#roster_groups_allowed'><value>work</value><value>home</value>"
        "</field>") "</configure>");
    assert_int_equal(pubsub_stanza_parse(xml_text_parse(&a, text), true, &a, &r, &refusal), 0);
    assert_int_equal(r.options.group_count, 2);
    assert_true(span_is(r.options.groups[1], "home"));
    arena_done(&a);
}

/* A payload means the same wherever it is put. */
static void payload_stands_for_itself(void **state)
{
    (void)state;
    static const char *const payloads[] = {
        "<a xmlns='urn:a'><b/><c xmlns='urn:c' x='1'>t</c></a>",
        "<body>in jabber:client</body>", "<a xmlns=''><b xmlns='urn:b'/></a>"};
    for (size_t i = 0; i < COUNT_OF(payloads); i++) {
        struct arena a = {0};
        struct strbuf bytes = {0}, out = {0};
        struct xml_node *payload = xml_text_parse(&a, payloads[i]);
        pubsub_stanza_format_payload(&bytes, payload);
        xml_writer_node(&out,
                        pubsub_stanza_event(&a, PUBSUB_STANZA_PUBLISH, SPAN("n"), SPAN("1"),
                                            strbuf_span(&bytes)),
                        SPAN("jabber:client"));
        const struct xml_node *event = xml_text_parse(&a, out.data);
        const struct xml_node *item = event->first_child->first_child;
        assert_true(span_is(item->ns, NS "#event"));
        assert_true(xml_node_equal(item->first_child, payload));
        strbuf_done(&bytes);
        strbuf_done(&out);
        arena_done(&a);
    }
}

static void submitted_options(void **state)
{
    (void)state;
    struct arena a = {0};
    const struct pubsub_stanza_refusal refusal = {STANZA_ERROR_CONFLICT, "precondition-not-met",
                                                  NULL};
    struct xml_node *items = pubsub_stanza_items(&a, SPAN("n"));
    pubsub_stanza_add_item(&a, items, SPAN("1"), SPAN("<a xmlns='urn:a'/>"));
    xml_text_assert(items, "<pubsub xmlns='" NS "'><items node='n'><item id='1'><a "
                           "xmlns='urn:a'/></item></items></pubsub>");
    xml_text_assert(pubsub_stanza_published(&a, SPAN("n"), SPAN("1")),
                    "<pubsub xmlns='" NS
                    "'><publish node='n'><item id='1'/></publish></pubsub>");
    xml_text_assert(
        pubsub_stanza_event(&a, PUBSUB_STANZA_RETRACT, SPAN("n"), SPAN("1"), SPAN_NONE),
        "<event xmlns='" NS "#event'><items node='n'><retract id='1'/></items></event>");
    xml_text_assert(
        pubsub_stanza_event(&a, PUBSUB_STANZA_PURGE, SPAN("n"), SPAN_NONE, SPAN_NONE),
        "<event xmlns='" NS "#event'><purge node='n'/></event>");
    xml_text_assert(pubsub_stanza_error(&a, &refusal),
                    "<error type='cancel' code='409'><conflict "
                    "xmlns='urn:ietf:params:xml:ns:xmpp-stanzas'/><precondition-not-met "
                    "xmlns='" NS "#errors'/></error>");
    arena_done(&a);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(requests) + COUNT_OF(options) + 3];
    size_t n = 0;
    XML_TEXT_ROWS(tests, n, requests, request_is_read);
    XML_TEXT_ROWS(tests, n, options, options_are_read);
    tests[n++] = (struct CMUnitTest)cmocka_unit_test(groups_are_read);
    tests[n++] = (struct CMUnitTest)cmocka_unit_test(payload_stands_for_itself);
    tests[n++] = (struct CMUnitTest)cmocka_unit_test(submitted_options);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
