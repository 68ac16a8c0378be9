/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "proto/calendar/freebusy.h"

#define TOKEN "{\"access_token\":\"t\",\"expires_in\":100}"
#define SOAP(body)                                                                             \
    "<s:Envelope xmlns:s='http://schemas.xmlsoap.org/soap/envelope/'><s:Body>" body            \
    "</s:Body></s:Envelope>"
#define EWS(result)                                                                            \
    SOAP("<r><FreeBusyResponseArray><FreeBusyResponse>" result                                 \
         "</FreeBusyResponse></FreeBusyResponseArray></r>")
#define MULTISTATUS(response)                                                                  \
    "<multistatus xmlns='DAV:' xmlns:c='urn:ietf:params:xml:ns:caldav'><response>" response    \
    "</response></multistatus>"
#define CALENDAR(href, more)                                                                   \
    MULTISTATUS("<href>" href "</href><propstat><prop><resourcetype><c:calendar/>"             \
                "</resourcetype>" more "</prop></propstat>")

static const struct row {
    const char *name, *type;
    struct {
        int status;
        const char *body;
    } responses[3];
    enum freebusy_state state;
    const char *words; /* of the error or skipped event, or of the next URL */
} rows[] = {
    {"schedule URL",
     "graph",
     {{200, TOKEN}},
     FREEBUSY_SEND,
     "https://h/v1.0/users/a%2Fb%40c/calendar/getSchedule"},
    {"token with a line break",
     "graph",
     {{200, "{\"access_token\":\"t\\r\\nX: y\",\"expires_in\":100}"}},
     FREEBUSY_FAILED,
     "no valid access_token"},
    {"new token refused", "graph", {{200, TOKEN}, {401, ""}}, FREEBUSY_UNAUTHORIZED, "401"},
    {"unavailable", "graph", {{200, TOKEN}, {503, ""}}, FREEBUSY_THROTTLED, "503"},
    {"no permission",
     "graph",
     {{200, TOKEN}, {403, "{\"error\":{\"code\":\"ErrorAccessDenied\"}}"}},
     FREEBUSY_DONE,
     "ErrorAccessDenied"},
    {"not JSON", "graph", {{200, TOKEN}, {200, "<html>"}}, FREEBUSY_FAILED, "getSchedule"},
    {"mailbox left out",
     "graph",
     {{200, TOKEN}, {200, "{\"value\":[]}"}},
     FREEBUSY_DONE,
     "no schedule"},
    {"page elsewhere",
     "graph",
     {{200, TOKEN}, {200, "{\"value\":[],\"@odata.nextLink\":\"https://h@x/\"}"}},
     FREEBUSY_FAILED,
     "another server"},
    {"not UTC",
     "graph",
     {{200, TOKEN},
      {200, "{\"value\":[{\"scheduleId\":\"A/b@c\",\"scheduleItems\":[{\"start\":{\"dateTime\":"
            "\"2026-01-01T00:00:00\",\"timeZone\":\"Korea Standard Time\"}}]}]}"}},
     FREEBUSY_DONE,
     "in UTC"},
    {"not SOAP", "ews", {{404, ""}}, FREEBUSY_FAILED, "HTTP 404"},
    {"fault",
     "ews",
     {{500, SOAP("<s:Fault><faultstring>a\nb</faultstring></s:Fault>")}},
     FREEBUSY_FAILED,
     "fault: a b"},
    {"no results", "ews", {{200, SOAP("<r/>")}}, FREEBUSY_FAILED, "each mailbox"},
    {"busy mailbox server",
     "ews",
     {{200, EWS("<ResponseMessage><ResponseCode>ErrorServerBusy</ResponseCode>"
                "</ResponseMessage>")}},
     FREEBUSY_THROTTLED,
     "ErrorServerBusy"},
    {"no view",
     "ews",
     {{200, EWS("<ResponseMessage><ResponseCode>NoError</ResponseCode></ResponseMessage>")}},
     FREEBUSY_DONE,
     "may not read"},
    {"user's URL", "caldav", {{404, ""}}, FREEBUSY_DONE, "https://h/a%20b/a%2Fb%40c/"},
    {"default port", "caldav", {{207, CALENDAR("https://H:443/c/", "")}}, FREEBUSY_SEND, "/c/"},
    {"calendar elsewhere",
     "caldav",
     {{207, CALENDAR("https://h.x/c/", "")}},
     FREEBUSY_DONE,
     "another server"},
    {"transparent calendar",
     "caldav",
     {{207, CALENDAR("/c/", "<c:schedule-calendar-transp><c:transparent/>"
                            "</c:schedule-calendar-transp>")}},
     FREEBUSY_DONE,
     "no calendar"},
    {"truncated",
     "caldav",
     {{207, CALENDAR("/c/", "")}, {207, MULTISTATUS("<status>HTTP/1.1 507 Full</status>")}},
     FREEBUSY_DONE,
     "truncated"},
    {"proxy error", "caldav", {{502, ""}}, FREEBUSY_FAILED, "502"},
};

static void test_responses(void **state)
{
    (void)state;
    for (const struct row *row = rows; row < rows + COUNT_OF(rows); row++) {
        Admin__CalendarServer server = ADMIN__CALENDAR_SERVER__INIT;
        struct freebusy_token token = {0};
        struct freebusy_mailbox mailbox = {.address = "a/b@c", .user_id = "a b"};
        struct freebusy poll = {
            .server = &server, .token = &token, .mailboxes = &mailbox, .mailbox_count = 1};
        server.type = arena_text(&poll.arena, span_text(row->type));
        server.url = arena_text(&poll.arena, SPAN("https://h/{user}/{mail}/"));
        freebusy_begin(&poll);
        for (size_t i = 0; row->responses[i].status; i++) {
            assert_int_equal(poll.state, FREEBUSY_SEND);
            freebusy_read(
                &poll, &(struct freebusy_response){.status = row->responses[i].status,
                                                   .body = span_text(row->responses[i].body)});
        }
        const char *text = poll.state == FREEBUSY_DONE ? mailbox.error : poll.error;
        text = poll.state == FREEBUSY_SEND ? poll.request.url : text;
        text = mailbox.skipped ? mailbox.skipped : text;
        if (poll.state != row->state || !text || !strstr(text, row->words) ||
            mailbox.is_read != (mailbox.skipped != NULL))
            fail_msg("%s: state %d, %s", row->name, poll.state, text ? text : "no error");
        arena_done(&poll.arena);
        strbuf_done(&token.header);
    }
}

static void test_public_endpoints_and_endless_pages(void **state)
{
    char type[] = "graph", tenant[] = "example.com";
    Admin__CalendarServer server = ADMIN__CALENDAR_SERVER__INIT;
    struct freebusy_token token = {0};
    struct freebusy_mailbox mailbox = {.address = "a@c"};
    struct freebusy poll = {
        .server = &server, .token = &token, .mailboxes = &mailbox, .mailbox_count = 1};
    const struct freebusy_response page = {
        .status = 200, .body = SPAN("{\"value\":[],\"@odata.nextLink\":\"/next\"}")};
    (void)state;
    server.type = type;
    server.tenant = tenant;
    freebusy_begin(&poll);
    assert_string_equal(poll.request.url,
                        "https://login.microsoftonline.com/example.com/oauth2/v2.0/token");
    assert_non_null(
        strstr(poll.request.body.ptr, "&scope=https%3A%2F%2Fgraph.microsoft.com%2F.default&"));
    freebusy_read(&poll, &(struct freebusy_response){.status = 200, .body = SPAN(TOKEN)});
    assert_int_equal(token.renew_ms, 90000);
    while (poll.state == FREEBUSY_SEND)
        freebusy_read(&poll, &page);
    assert_int_equal(poll.request_count, FREEBUSY_REQUESTS_MAX);
    assert_non_null(mailbox.error);
    arena_done(&poll.arena);
    strbuf_done(&token.header);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_responses),
        cmocka_unit_test(test_public_endpoints_and_endless_pages)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
