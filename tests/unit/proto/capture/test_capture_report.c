/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "proto/capture/capture_report.h"

struct row {
    const char *protocol, *name, *id, *result;
    bool is_from_client;
};

/* The steps, then the problems with their kinds and counts. */
static void assert_summary(const struct row *rows, size_t count, const char *wanted)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf text = {0};
    Admin__Capture capture = ADMIN__CAPTURE__INIT;

    capture.records = arena_zeroed(&arena, count * sizeof(void *));
    for (size_t i = count; i-- > 0;) {
        Admin__CaptureRecord *r = arena_zeroed(&arena, sizeof(*r));
        admin__capture_record__init(r);
        r->time_us = i;
        r->protocol = UNCONST(rows[i].protocol);
        r->name = UNCONST(rows[i].name);
        r->id = UNCONST(rows[i].id);
        r->result = UNCONST(rows[i].result);
        r->is_from_client = rows[i].is_from_client;
        capture.records[capture.n_records++] = r;
    }
    capture_report_summarize(&capture, &arena);
    for (size_t i = 0; i < capture.n_steps; i++)
        strbuf_printf(&text, "%s; ", capture.steps[i]);
    for (size_t i = 0; i < capture.n_problems; i++)
        strbuf_printf(&text, "%s %s %c%u; ", capture.problems[i]->request,
                      capture.problems[i]->result, "?RUO"[capture.problems[i]->kind],
                      capture.problems[i]->count);
    assert_string_equal(strbuf_span(&text).ptr, wanted);
}

static void an_error_names_its_request(void **state)
{
    static const struct row rows[] = {
        {"xmpp", "auth WEBEX-TOKEN", "", "", true},
        {"xmpp", "failure", "", "invalid-mechanism", false},
        {"xmpp", "iq get {a}a", "1", "", true},
        {"xmpp", "iq get {b}b", "2", "", true},
        {"xmpp", "iq", "2", "item-not-found", false},
        {"xmpp", "iq", "1", "service-unavailable", false},
        {"xmpp", "iq", "3", "service-unavailable", true},
    };
    (void)state;

    assert_summary(
        rows, COUNT_OF(rows),
        "XMPP: the client has begun to authenticate; "
        "auth WEBEX-TOKEN invalid-mechanism U1; iq get {a}a service-unavailable U1; ");
}

static void a_challenge_counts_until_the_request_succeeds(void **state)
{
    static const struct row rows[] = {
        {"sip", "REGISTER", "1", "401", false},
        {"sip", "REGISTER", "2", "200", false},
        {"http", "GET /a", "", "401", false},
        {"http", "GET /a", "", "401", false},
        {"http", "GET /jabber-config.xml", "", "404", false},
    };
    (void)state;

    assert_summary(rows, COUNT_OF(rows),
                   "SIP: registered; GET /a 401 R2; GET /jabber-config.xml 404 O1; ");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_error_names_its_request),
        cmocka_unit_test(a_challenge_counts_until_the_request_succeeds),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
