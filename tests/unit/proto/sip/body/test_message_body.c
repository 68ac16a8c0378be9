/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/sip/body/message_body.h"

#define ASKS "NS: i <urn:ietf:params:imdn>\r\ni.Message-ID: m\r\nDateTime: T\r\n"
#define TEXT "Content-Type: text/plain\r\n\r\nhi"
#define IMDN(id, status)                                                                       \
    "<imdn xmlns='urn:ietf:params:xml:ns:imdn'><message-id>" id                                \
    "</message-id><delivery-notification><status><" status                                     \
    "/></status></delivery-notification></imdn>"

static void bodies_are_read(void **unused)
{
    static const struct {
        const char *name, *type, *body;
        unsigned status;
        const char *text, *id, *received;
    } rows[] = {
        {"Latin-1", "text/plain;charset=ISO-8859-1", "\xe9", 0, "\u00e9", "", ""},
        {"not UTF-8", "text/plain", "\xe9", .status = 400},
        {"HTML without text", "text/html", "<br>", .status = 400},
        {"request", CPIM_TYPE, ASKS "i.Disposition-Notification: display\r\n\r\n" TEXT, 0, "hi",
         "imdn/2/T/m", ""},
        {"undeclared prefix", CPIM_TYPE,
         ASKS "x.Disposition-Notification: display\r\n\r\n" TEXT, 0, "hi", "", ""},
        {"one header section", CPIM_TYPE, ASKS TEXT, 0, "hi", "", ""},
        {"no type", CPIM_TYPE, ASKS "\r\n\r\nhi", .status = 400},
        {"base64", CPIM_TYPE, "\r\nContent-Transfer-Encoding: base64\r\n" TEXT, .status = 400},
        {"CPIM in CPIM", CPIM_TYPE, "\r\nContent-Type: message/cpim\r\n\r\n\r\n" TEXT,
         .status = 415},
        {"delivered", IMDN_TYPE, IMDN("xmpp.6162.0", "delivered"), 0, "", "", "ab"},
        {"failed", IMDN_TYPE, IMDN("xmpp.61.0", "failed"), 0, "Your message was not delivered.",
         MESSAGE_BODY_NOTICE "a", ""},
        {"foreign ID", IMDN_TYPE, IMDN("abc", "delivered"), 0, "", "", ""},
        {"ID with a NUL", IMDN_TYPE, IMDN("xmpp.6100.0", "delivered"), 0, "", "", ""},
        {"no ID", IMDN_TYPE, IMDN("", "delivered"), .status = 400},
    };
    (void)unused;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(arena_done) struct arena arena = {0};
        struct message_body m;
        const char *cause = NULL;
        const unsigned status = message_body_read(span_text(rows[i].type),
                                                  span_text(rows[i].body), &arena, &m, &cause);
        if (status != rows[i].status ||
            (status ? !cause
                    : !span_is(m.content.text, rows[i].text) || !span_is(m.id, rows[i].id) ||
                          !span_is(m.content.received_id, rows[i].received)))
            fail_msg("%s: %u", rows[i].name, status);
    }
}

static void only_requested_notifications_are_written(void **unused)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    struct message_body_envelope to = {.from = SPAN("sip:a@b"), .to = SPAN("sip:c@d")};
    const struct stanza_payload_message received = {.received_id = SPAN("imdn/2/T/m")},
                                        displayed = {.displayed_id = SPAN("imdn/2/T/m")};
    (void)unused;
    assert_true(span_is_none(message_body_write(&displayed, &to, &out)));
    to.accepts_cpim = true;
    assert_true(span_is_none(message_body_write(&received, &to, &out)));
    assert_true(span_is(message_body_write(&displayed, &to, &out), CPIM_TYPE));
    assert_non_null(strstr(out.data, "<displayed/>"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(bodies_are_read),
        cmocka_unit_test(only_requested_notifications_are_written)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
