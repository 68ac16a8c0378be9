/* SPDX-License-Identifier: Apache-2.0 */
/* Host metadata in both its forms, byte for byte. */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/xmpp/stream/host_meta.h"

static void uris(void **state)
{
    static const struct {
        const char *host, *wanted;
    } cases[] = {{"n1.d.example", "wss://n1.d.example:5443/x"},
                 {"k\xc3\xb6ln.example", "wss://k%C3%B6ln.example:5443/x"},
                 {"[::1]", "wss://[::1]:5443/x"},
                 {"a\"b\\<'", "wss://a%22b%5C%3C%27:5443/x"}};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        CLEANUP(strbuf_done) struct strbuf out = {0};
        host_meta_uri(&out, "wss", span_text(cases[i].host), 5443, "/x");
        assert_string_equal(out.data, cases[i].wanted);
    }
}

static void both_forms(void **state)
{
    const struct host_meta_link links[] = {{HOST_META_WEBSOCKET, SPAN("wss://a:1/x")},
                                           {HOST_META_WEBSOCKET, SPAN("wss://b:1/x")}};
    CLEANUP(strbuf_done) struct strbuf xrd = {0}, json = {0};
    (void)state;
    host_meta_xrd(&xrd, links, 2);
    assert_string_equal(
        xrd.data, "<?xml version='1.0' encoding='utf-8'?>\n"
                  "<XRD xmlns='http://docs.oasis-open.org/ns/xri/xrd-1.0'>\n"
                  "  <Link rel='urn:xmpp:alt-connections:websocket' href='wss://a:1/x'/>\n"
                  "  <Link rel='urn:xmpp:alt-connections:websocket' href='wss://b:1/x'/>\n"
                  "</XRD>\n");
    host_meta_json(&json, links, 2);
    assert_string_equal(
        json.data,
        "{\"links\": [\n"
        "  {\"rel\": \"urn:xmpp:alt-connections:websocket\", \"href\": \"wss://a:1/x\"},\n"
        "  {\"rel\": \"urn:xmpp:alt-connections:websocket\", \"href\": \"wss://b:1/x\"}\n"
        "]}\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(uris),
        cmocka_unit_test(both_forms),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
