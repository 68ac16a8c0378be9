/* SPDX-License-Identifier: Apache-2.0 */
/* caps: hashes of XEP-0115, those that lie, and what a client wishes to hear. */
#include "tests/support/xml_text.h"

#include "proto/xmpp/ext/caps.h"

#define INFO     "http://jabber.org/protocol/disco#info"
#define QUERY(x) "<query xmlns='" INFO "'>" x "</query>"
#define FEATURES                                                                               \
    "<feature var='http://jabber.org/protocol/muc'/><feature var='" INFO "'/>"                 \
    "<feature var='http://jabber.org/protocol/disco#items'/>"                                  \
    "<feature var='http://jabber.org/protocol/caps'/>"
#define EXODUS "<identity category='client' type='pc' name='Exodus 0.9.1'/>"
#define PSI                                                                                    \
    "<identity xml:lang='en' category='client' type='pc' name='Psi 0.11'/>"                    \
    "<identity xml:lang='el' category='client' type='pc' name='\xce\xa8 0.11'/>"
#define FIELD(var, value) "<field var='" var "'>" value "</field>"
#define VALUE(x)          "<value>" x "</value>"
#define FORM                                                                                   \
    "<x xmlns='jabber:x:data' type='result'>" FIELD("FORM_TYPE",                               \
                                                    VALUE("urn:xmpp:dataforms:softwareinfo"))  \
        FIELD("software_version", VALUE("0.11"))                                               \
            FIELD("ip_version", VALUE("ipv6") VALUE("ipv4")) FIELD("os", VALUE("Mac"))         \
                FIELD("os_version", VALUE("10.5.1")) FIELD("software", VALUE("Psi")) "</x>"
#define SIMPLE  "QgayPKawpkPSDYmwT/WM94uAlu0="
#define COMPLEX "q07IKJEyjvHSyhy//CH0CxmKi8w="

/* The first two hashes are those of XEP-0115, 5.2 and 5.3. */
static const struct hash_case {
    const char *name, *query, *hash, *ver;
    bool is_true;
} hashes[] = {
    {"identity and features", QUERY(EXODUS FEATURES), "sha-1", SIMPLE, true},
    {"languages and a form", QUERY(FEATURES PSI FORM), "sha-1", COMPLEX, true},
    {"a form without a type does not count",
     QUERY(EXODUS FEATURES "<x xmlns='jabber:x:data'>" FIELD("a", VALUE("b")) "</x>"), "sha-1",
     SIMPLE, true},
    {"a feature more", QUERY(EXODUS FEATURES "<feature var='n+notify'/>"), "sha-1", SIMPLE,
     false},
    {"a feature twice", QUERY(EXODUS FEATURES "<feature var='" INFO "'/>"), "sha-1", SIMPLE,
     false},
    {"two features in one",
     QUERY(EXODUS "<feature var='http://jabber.org/protocol/caps&lt;" INFO "'/>"
                  "<feature var='http://jabber.org/protocol/disco#items'/>"
                  "<feature var='http://jabber.org/protocol/muc'/>"),
     "sha-1", SIMPLE, false},
    {"another hash", QUERY(EXODUS FEATURES), "sha-256", SIMPLE, false},
    {"an unknown hash", QUERY(EXODUS FEATURES), "md2", SIMPLE, false},
    {"no hash", QUERY(EXODUS FEATURES), NULL, SIMPLE, false},
    {"nothing", QUERY(""), "sha-1", SIMPLE, false},
};

static void hash_is_checked(void **state)
{
    const struct hash_case *t = *state;
    struct arena a = {0};
    const struct caps caps = {.hash = span_text(t->hash), .ver = span_text(t->ver)};
    assert_int_equal(caps_verify(xml_text_parse(&a, t->query), &caps, &a), t->is_true);
    arena_done(&a);
}

static const struct find_case {
    const char *name, *presence;
    const char *hash, *ver; /* ver NULL: none */
} finds[] = {
    {"of today",
     "<presence><c xmlns='http://jabber.org/protocol/caps' hash='sha-1' node='n' "
     "ver='v'/></presence>",
     "sha-1", "v"},
    {"of yesterday",
     "<presence><c xmlns='http://jabber.org/protocol/caps' node='n' ver='1.0'/></presence>",
     NULL, "1.0"},
    {"none", "<presence/>", NULL, NULL},
    {"without a version",
     "<presence><c xmlns='http://jabber.org/protocol/caps' hash='sha-1' node='n'/></presence>",
     NULL, NULL},
    {"a hash that would hide in the question",
     "<presence><c xmlns='http://jabber.org/protocol/caps' hash='a/b' node='n' "
     "ver='v'/></presence>",
     NULL, NULL},
};

/* What was found is asked, and the answer says of what. */
static void request_round_trip(void **state)
{
    const struct find_case *t = *state;
    struct arena a = {0};
    struct caps caps, again;
    const struct xml_node *query = NULL;
    assert_int_equal(caps_find(xml_text_parse(&a, t->presence), &caps), t->ver != NULL);
    if (t->ver) {
        struct stanza s;
        enum stanza_error_condition condition;
        struct xml_node *iq = caps_request(&a, &caps, SPAN("d"), SPAN("a@d/r"));
        assert_int_equal(stanza_parse(iq, &s, &condition), 0);
        assert_false(caps_answer(&s, &again, &query)); /* it is none itself */
        xml_node_set(&a, iq, "type", SPAN("result"));
        assert_int_equal(stanza_parse(iq, &s, &condition), 0);
        assert_true(caps_answer(&s, &again, &query));
        assert_true(span_is(again.ver, t->ver));
        assert_int_equal(span_is_none(again.hash), t->hash == NULL);
        assert_true(!t->hash || span_is(again.hash, t->hash));
        assert_true(xml_node_is(query, "query", INFO));
        xml_node_set(&a, iq, "type", SPAN("error"));
        assert_int_equal(stanza_parse(iq, &s, &condition), 0);
        assert_true(caps_answer(&s, &again, &query) && !query); /* it does not say */
    }
    arena_done(&a);
}

static void wishes_are_named(void **state)
{
    (void)state;
    struct arena a = {0};
    struct strbuf out = {0};
    caps_interests(
        xml_text_parse(&a, QUERY("<feature var='a+notify'/><feature var='b'/>"
                                 "<feature var='+notify'/><feature var='c+notify'/>")),
        &out);
    assert_int_equal(out.size, 4);
    assert_memory_equal(out.data, "a\0c", 4);
    strbuf_done(&out);
    arena_done(&a);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(hashes) + COUNT_OF(finds) + 1];
    size_t n = 0;
    XML_TEXT_ROWS(tests, n, hashes, hash_is_checked);
    XML_TEXT_ROWS(tests, n, finds, request_round_trip);
    tests[n++] = (struct CMUnitTest)cmocka_unit_test(wishes_are_named);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
