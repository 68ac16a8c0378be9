/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/pws/pws_request.h"

#define LIST(content)  "<contactsList>" content "</contactsList>"
#define ONE            LIST("<contact contactURI='a@d'/>")
#define SUB(content)   "<subscription>" content "</subscription>"
#define URL(url, more) "<endpoint><url>" url "</url>" more "</endpoint>"
#define BASIC(value)   "PUT", "users/u/presence/basic", "<presence>" value "</presence>"
#define SOAP(content)                                                                          \
    "POST", "soap",                                                                            \
        "<Envelope xmlns='" SOAP_ENVELOPE_NS_12 "'><Body>" content "</Body></Envelope>"

static const struct row {
    enum pws_error error;
    const char *method, *path, *body, *override, *expiry;
} rows[] = {
    {.error = PWS_OK,
     "POST",
     "users/u/sessions",
     "\n<?xml version='1.0'?><session><password>p</password></session>"},
    {.error = PWS_BAD_PASSWORD, "POST", "users/u/sessions", "<session><password/></session>"},
    {.error = PWS_BAD_LOGIN_TYPE, "PUT", "users/u/session", ""},
    {.error = PWS_BAD_XML, "POST", "endpoints", "<!DOCTYPE a [<!ENTITY b 'c'>]><endpoint/>"},
    {.error = PWS_BAD_ROOT, "POST", "endpoints", "<session/>"},
    {.error = PWS_BAD_BODY, "POST", "endpoints", " "},
    {.error = PWS_OK, "GET", "users/u/presence/rich/contacts/a%40d", "a body is ignored"},
    {.error = PWS_BAD_PRESENCE_TYPE, "GET", "users/u/presence/poor/contacts/a@d", ""},
    {.error = PWS_NO_BASIC, BASIC("")},
    {.error = PWS_BAD_PRESENCE, BASIC("UNKNOWN")},
    {.error = PWS_AVAILABLE_OVERRIDE, BASIC("AVAILABLE"), "true"},
    {.error = PWS_DND_NO_OVERRIDE, BASIC("DND")},
    {.error = PWS_BAD_OVERRIDE, BASIC("DND"), "True"},
    {.error = PWS_BAD_OVERRIDE, BASIC("DND"), "1"},
    {.error = PWS_OK, BASIC(" AWAY "), "false", "86400"},
    {.error = PWS_BAD_EXPIRY, BASIC("AWAY"), "false", "86401"},
    {.error = PWS_BAD_URL, "POST", "endpoints", URL("", "")},
    {.error = PWS_BAD_URL, "POST", "endpoints", URL("ftp://h/", "")},
    {.error = PWS_SPACE_IN_URL, "POST", "endpoints", URL("http://h/a b", "")},
    {.error = PWS_BAD_EXPIRY,
     "POST",
     "endpoints",
     URL("http://h/", "<expiration>0</expiration>")},
    {.error = PWS_BAD_EXPIRY, "POST", "endpoints", URL("http://h/", ""), NULL, "3599"},
    {.error = PWS_NO_ENDPOINT, "PUT", "endpoints/0", ""},
    {.error = PWS_NO_SUBSCRIPTION, "DELETE", "users/u/subscriptions/x", ""},
    {.error = PWS_BAD_SUBSCRIPTION_TYPE,
     "POST",
     "users/u/subscriptions",
     SUB(ONE "<subscriptionType/>")},
    {.error = PWS_NO_LIST, "POST", "users/u/subscriptions", SUB("")},
    {.error = PWS_CONTACT_COUNT, "POST", "users/u/subscriptions", SUB(LIST(""))},
    {.error = PWS_BAD_ELEMENT, "POST", "users/u/subscriptions", SUB(LIST("<user/>"))},
    {.error = PWS_BAD_ATTRIBUTE,
     "POST",
     "users/u/subscriptions",
     SUB(LIST("<contact uri='a@d'/>"))},
    {.error = PWS_EMPTY_CONTACT,
     "POST",
     "users/u/subscriptions",
     SUB(LIST("<contact contactURI=''/>"))},
    {.error = PWS_BAD_EXPIRY, "POST", "users/u/subscriptions", SUB(ONE), NULL, "0"},
    {.error = PWS_OK, "PUT", "users/u/subscriptions/1", SUB(ONE), NULL, "0"},
    {.error = PWS_EMPTY_UPDATE, "PUT", "users/u/subscriptions/1", SUB(""), NULL, "0"},
    {.error = PWS_BAD_XML, "POST", "soap", "<login/>"},
    {.error = PWS_BAD_ROOT, SOAP("<dial/>")},
    {.error = PWS_BAD_USER, SOAP("<login><password>p</password></login>")},
    {.error = PWS_BAD_PRESENCE_TYPE, SOAP("<getPolledPresence>" ONE "</getPolledPresence>")},
    {.error = PWS_NO_LIST,
     SOAP("<unsubscribe><subscriptionID>1</subscriptionID></unsubscribe>")},
    {.error = PWS_OK,
     SOAP("<unsubscribe><unsubscribeRequest><subscriptionID>1</subscriptionID>"
          "<unsubscribeAll/></unsubscribeRequest></unsubscribe>")},
    {.error = PWS_NO_LIST,
     SOAP("<unsubscribe><unsubscribeRequest><subscriptionID>1</subscriptionID>"
          "<unsubscribeAll>false</unsubscribeAll></unsubscribeRequest></unsubscribe>")},
    {.error = PWS_OK,
     SOAP("<setPresence><presenceInfo><override>0</override><richPresence>&lt;presence>"
          "&lt;tuple id='t'/>&lt;/presence></richPresence></presenceInfo></setPresence>")},
};

static void requests_get_their_error_codes(void **state)
{
    (void)state;
    for (const struct row *row = rows; row < rows + COUNT_OF(rows); row++) {
        CLEANUP(http_msg_done) struct http_msg m = {.method = span_text(row->method)};
        struct pws_request request;
        http_msg_add_body(&m, span_text(row->body));
        if (row->override)
            assert_int_equal(
                http_msg_add(&m, SPAN("Presence-Override"), span_text(row->override)), 0);
        if (row->expiry)
            assert_int_equal(http_msg_add(&m, SPAN("Presence-Expiry"), span_text(row->expiry)),
                             0);
        const enum pws_error error =
            strcmp(row->path, "soap") == 0
                ? pws_request_read_soap(&m, &request)
                : pws_request_read_rest(&m, span_text(row->path), &request);
        if (error != row->error || (!error && request.operation == PWS_OPERATIONS))
            fail_msg("%s %s %s: %d", row->method, row->path, row->body, error);
        if (error)
            assert_in_range(pws_error_status(error, false), 400, 404);
        assert_int_equal(pws_error_status(error, true), 200);
    }
}

static void urls_have_one_host(void **state)
{
    static const char *const urls[][2] = {
        {"http://h", "h"},          {"https://h:1/a@b?c", "h"}, {"http://[::1]:80/", "::1"},
        {"http://h?a/b", "h"},      {"http://a@h/", ""},        {"http://h\\.i/", ""},
        {"http://h/#fragment", ""}, {"http:///path", ""},       {"http://h/\r\nA:b", ""},
        {"gopher://h/", ""},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(urls); i++)
        if (!span_is(pws_request_url_host(span_text(urls[i][0])), urls[i][1]))
            fail_msg("%s", urls[i][0]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(requests_get_their_error_codes),
                                       cmocka_unit_test(urls_have_one_host)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
