/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/capture/capture_http.h"
#include "proto/capture/capture_sip.h"
#include "proto/capture/capture_value.h"
#include "proto/capture/capture_xml.h"

static bool is_user(struct span name, const void *arg)
{
    (void)arg;
    return span_is(name, "alice") || span_is(name, "service") || span_is(name, "john.smith") ||
           span_is(name, "mary-ann");
}

static bool is_domain(struct span host, const void *arg)
{
    (void)arg;
    return span_is(host, "im.test");
}

static const struct capture_value_rules rules = {{1}, is_user, is_domain, NULL};

/* Compares with "#" in the place of each hash. */
static void assert_shape(const char *text, const char *shape)
{
    CLEANUP(strbuf_done) struct strbuf found = {0};

    for (const char *at = text; *at; at++) {
        strbuf_add_byte(&found, (char)*at);
        if (*at == '-' && strspn(at + 1, "0123456789abcdef") >= 8) {
            strbuf_add_byte(&found, '#');
            at += 8;
        }
    }
    assert_string_equal(strbuf_span(&found).ptr, shape);
}

static void each_kind_keeps_only_its_form(void **state)
{
    static const struct {
        enum capture_value_kind kind;
        const char *value, *shape;
    } rows[] = {
        {CAPTURE_VALUE_OTHER, "secret", "x"},
        {CAPTURE_VALUE_OTHER, "", ""},
        {CAPTURE_VALUE_CONSTANT, "Jabber/14.2 (of Alice)", "Jabber/14.2"},
        {CAPTURE_VALUE_CONSTANT, "application/vnd.api+json", "application/vnd.api+json"},
        {CAPTURE_VALUE_CONSTANT, "presence.winfo", "presence.winfo"},
        {CAPTURE_VALUE_CONSTANT, "other.test", "x"},
        {CAPTURE_VALUE_CONSTANT, "192.0.2.1", "x"},
        {CAPTURE_VALUE_CONSTANT, "bob@other.test", "x"},
        {CAPTURE_VALUE_IDENTIFIER, "com.example.app", "com.example.app"},
        {CAPTURE_VALUE_SERVICE, "_cisco-uds", "_cisco-uds"},
        {CAPTURE_VALUE_SERVICE, "_cisco-uds._tcp.im.test", "_cisco-uds._tcp.domain-#.example"},
        {CAPTURE_VALUE_KEY, "FORM_TYPE", "FORM_TYPE"},
        {CAPTURE_VALUE_KEY, "muc#roomconfig_roomname", "muc#roomconfig_roomname"},
        {CAPTURE_VALUE_KEY, "{urn:xmpp:fulltext:0}fulltext", "{urn:xmpp:fulltext:0}fulltext"},
        {CAPTURE_VALUE_KEY, "Presence.Primary.Port", "Presence.Primary.Port"},
        {CAPTURE_VALUE_KEY, "IM.test", "name-#"},
        {CAPTURE_VALUE_KEY, "alice", "name-#"},
        {CAPTURE_VALUE_KEY, "jane.doe", "name-#"},
        {CAPTURE_VALUE_KEY, "bob@other.test", "name-#@host-#.example"},
        {CAPTURE_VALUE_NUMBER, "14.0.1", "14.0.1"},
        {CAPTURE_VALUE_NUMBER, "1 word", "x"},
        {CAPTURE_VALUE_NAMESPACE, "\"urn:cisco:epas:soap/login\"", "urn:cisco:epas:soap/login"},
        {CAPTURE_VALUE_NAMESPACE, "project", "x"},
        {CAPTURE_VALUE_HOST, "IM.test:8443", "domain-#.example:8443"},
        {CAPTURE_VALUE_HOST, "[2001:db8::1]:5060", "host-#.example:5060"},
        {CAPTURE_VALUE_HOST, "2001:db8::1", "host-#.example"},
        {CAPTURE_VALUE_ADDRESS, "r@conference.im.test/a@b",
         "name-#@conference.domain-#.example/name-#"},
        {CAPTURE_VALUE_ADDRESS, "other.test", "host-#.example"},
        {CAPTURE_VALUE_USER, "alice", "name-#"},
        {CAPTURE_VALUE_URL, "https://u:p@h.test/user/bob?a=b#token=c",
         "https://host-#.example/user/name-#?a=x#token=x"},
        {CAPTURE_VALUE_URL, "mailto:alice@im.test", "x"},
    };
    (void)state;

    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(strbuf_done) struct strbuf out = {0};
        capture_value_add(&out, &rules, rows[i].kind, span_text(rows[i].value));
        assert_shape(strbuf_span(&out).ptr, rows[i].shape);
    }
}

static void a_path_keeps_its_fixed_segments(void **state)
{
    static const char *const rows[][2] = {
        {"/EPASSoap/service/v80", "/EPASSoap/service/v80"},
        {"/cucm-uds/user/bob/devices/CSFbob/", "/cucm-uds/user/name-#/devices/name-#/"},
        {"/cucm-uds/user/user/devices", "/cucm-uds/user/name-#/devices"},
        {"/photos/alice.jpg", "/photos/name-#"},
        {"/photos/john.smith.jpg", "/photos/name-#"},
        {"/photo/john.smith_thumb.png", "/photo/name-#"},
        {"/photo/small_mary-ann_2.png", "/photo/name-#"},
        {"/CSFjohn.smith.xml", "/name-#"},
        {"/CSFalice.xml", "/name-#"},
        {"/im.test/x", "/name-#/x"},
        {"/other.test/v1.0", "/name-#/v1.0"},
        {"/aW0udGVzdA/get_edge_config", "/PREFIX/get_edge_config"},
        {"/a/aW0udGVzdA", "/a/name-#"},
        {"/.well-known/host-meta.json", "/.well-known/host-meta.json"},
        {"/jabber-config.xml.sgn", "/jabber-config.xml.sgn"},
        {"/a/0a1b2c3d4e", "/a/name-#"},
        {"/SPDefault.cnf.xml", "/SPDefault.cnf.xml"},
        {"/CSFbob.cnf.xml.sgn", "/CSFname-#.cnf.xml.sgn"},
        {"/upload/slot/plan.pdf", "/upload/x"},
        {"/%ff", "/name-#"},
    };
    (void)state;

    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(strbuf_done) struct strbuf out = {0};
        (void)capture_value_add_path(&out, &rules, span_text(rows[i][0]));
        assert_shape(out.data, rows[i][1]);
    }
}

static void a_name_has_one_replacement_for_each_key(void **state)
{
    CLEANUP(strbuf_done) struct strbuf id = {0}, address = {0}, other = {0};
    const struct capture_value_rules other_rules = {{2}, is_user, is_domain, NULL};
    (void)state;

    capture_value_add(&id, &rules, CAPTURE_VALUE_USER, SPAN("ALICE"));
    capture_value_add(&address, &rules, CAPTURE_VALUE_ADDRESS, SPAN("alice@im.test"));
    capture_value_add(&other, &other_rules, CAPTURE_VALUE_USER, SPAN("alice"));
    assert_true(span_has_prefix(strbuf_span(&address), strbuf_span(&id)));
    assert_string_not_equal(id.data, other.data);
}

static void a_sip_message_keeps_its_structure(void **state)
{
    const struct span message =
        SPAN("MESSAGE sip:bob@im.test;transport=tls SIP/2.0\r\n"
             "v: SIP/2.0/TLS 192.0.2.1:5061;branch=z9hG4bK1;rport\r\n"
             "From: \"A, <b>\" <sip:alice@im.test>;tag=1\r\nCSeq: 2 MESSAGE\r\n"
             "Authorization: Digest response=\"1\",\r\n nonce: 2\r\n\r\nHello");
    CLEANUP(arena_done) struct arena arena = {0};
    Admin__CaptureRecord record = ADMIN__CAPTURE_RECORD__INIT;
    (void)state;

    capture_sip_record(&rules, message, &arena, &record);
    assert_shape(record.text, "MESSAGE sip:name-#@domain-#.example;transport=tls SIP/2.0\n"
                              "Via: SIP/2.0/TLS host-#.example:5061;branch=id-#;rport\n"
                              "From: <sip:name-#@domain-#.example>;tag=id-#\n"
                              "CSeq: 2 MESSAGE\nAuthorization: x\n\nx");
    assert_string_equal(record.name, "MESSAGE");
    assert_true(span_is(capture_sip_client(message, true), "alice@im.test"));
}

static void a_stanza_keeps_its_structure(void **state)
{
    CLEANUP(arena_done) struct arena arena = {0};
    Admin__CaptureRecord record = ADMIN__CAPTURE_RECORD__INIT;
    const struct span stanza =
        SPAN("<message to='alice@im.test' type='chat'><body>secret</body>"
             "<y xmlns='urn:example:y' type='secret'/></message>");
    (void)state;

    capture_xml_stanza(&rules, capture_xml_parse_output(stanza, &arena), &arena, &record);
    assert_shape(record.text, "<message to='name-#@domain-#.example' type='chat'><body>x</body>"
                              "<y xmlns='urn:example:y' type='x'/></message>");
}

static void an_http_request_keeps_its_structure(void **state)
{
    CLEANUP(arena_done) struct arena arena = {0};
    Admin__CaptureRecord record = ADMIN__CAPTURE_RECORD__INIT;
    struct http_msg_field fields[] = {{SPAN("authorization"), SPAN("Bearer secret")},
                                      {SPAN("content-type"), SPAN("application/json")}};
    const struct http_msg request = {.method = SPAN("GET"),
                                     .path = SPAN("/cucm-uds/user/alice"),
                                     .query = SPAN("code=secret"),
                                     .fields = fields,
                                     .field_count = 1};
    const struct capture_http exchange = {.request = &request,
                                          .status = 200,
                                          .fields = fields + 1,
                                          .field_count = 1,
                                          .body = SPAN("{\"access_token\":\"secret\"}")};
    (void)state;

    capture_http_record(&rules, &exchange, &arena, &record);
    assert_shape(record.text, "GET /cucm-uds/user/name-#?code=x\nauthorization: Bearer x\n\n");
    assert_shape(record.reply,
                 "200\ncontent-type: application/json\n\n{\"access_token\":\"x\"}");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_kind_keeps_only_its_form),
        cmocka_unit_test(a_path_keeps_its_fixed_segments),
        cmocka_unit_test(a_name_has_one_replacement_for_each_key),
        cmocka_unit_test(a_sip_message_keeps_its_structure),
        cmocka_unit_test(a_stanza_keeps_its_structure),
        cmocka_unit_test(an_http_request_keeps_its_structure),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
