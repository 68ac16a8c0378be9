/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/calendar/freebusy_ews.h"

#include <stdlib.h>

#include "base/util/cleanup.h"
#include "base/util/utc_time.h"
#include "proto/soap/soap_envelope.h"
#include "proto/xml/xml_builder.h"
#include "proto/xml/xml_node.h"

#define EWS_MESSAGES "http://schemas.microsoft.com/exchange/services/2006/messages"
#define EWS_TYPES    "http://schemas.microsoft.com/exchange/services/2006/types"

/* UTC, in a format that requires two different transitions. */
#define EWS_TRANSITION(month)                                                                  \
    "<t:Bias>0</t:Bias><t:Time>02:00:00</t:Time><t:DayOrder>1</t:DayOrder><t:Month>" month     \
    "</t:Month><t:DayOfWeek>Sunday</t:DayOfWeek>"
static const char ews_utc[] =
    "<t:TimeZone><t:Bias>0</t:Bias>"
    "<t:StandardTime>" EWS_TRANSITION("11") "</t:StandardTime>"
                                            "<t:DaylightTime>" EWS_TRANSITION(
                                                "3") "</t:DaylightTime></t:TimeZone>";

enum { EWS_MAILBOXES_MAX = 100 };

static void ews_begin(struct freebusy *poll)
{
    CLEANUP(xml_builder_done) struct xml_builder b = {0};
    char time[UTC_TIME_SIZE];
    const int64_t first_day = poll->window.start_s / BUSY_TIME_DAY_S;
    const int64_t last_day = poll->window.end_s / BUSY_TIME_DAY_S;

    soap_envelope_begin(&b, SOAP_ENVELOPE_11);
    xml_builder_open(&b, "m:GetUserAvailabilityRequest");
    xml_builder_attr(&b, "xmlns:m", SPAN(EWS_MESSAGES));
    xml_builder_attr(&b, "xmlns:t", SPAN(EWS_TYPES));
    xml_builder_raw(&b, span_text(ews_utc));
    xml_builder_open(&b, "m:MailboxDataArray");
    for (size_t i = 0; i < poll->mailbox_count; i++) {
        xml_builder_open(&b, "t:MailboxData");
        xml_builder_open(&b, "t:Email");
        xml_builder_leaf(&b, "t:Address", poll->mailboxes[i].address);
        xml_builder_close(&b);
        xml_builder_leaf(&b, "t:AttendeeType", "Required");
        xml_builder_leaf_bool(&b, "t:ExcludeConflicts", false);
        xml_builder_close(&b);
    }
    xml_builder_close(&b);
    xml_builder_open(&b, "t:FreeBusyViewOptions");
    xml_builder_open(&b, "t:TimeWindow"); /* whole days, like Microsoft's own client */
    xml_builder_leaf(&b, "t:StartTime",
                     utc_time_format_s(first_day * BUSY_TIME_DAY_S, UTC_TIME_NO_ZONE, time));
    xml_builder_leaf(
        &b, "t:EndTime",
        utc_time_format_s((last_day + 1) * BUSY_TIME_DAY_S, UTC_TIME_NO_ZONE, time));
    xml_builder_close(&b);
    xml_builder_leaf(&b, "t:RequestedView", "FreeBusy");
    poll->request = (struct freebusy_request){
        .url = poll->server->url,
        .headers = {"Content-Type: text/xml; charset=utf-8",
                    "SOAPAction: \"" EWS_MESSAGES "/GetUserAvailability\""},
        .body = arena_copy(&poll->arena, xml_builder_finish(&b))};
}

/* Both accept a missing parent. */
static const struct xml_node *ews_child(const struct xml_node *parent, const char *name)
{
    return parent ? xml_node_child(parent, name, NULL) : NULL;
}

static struct span ews_text(const struct xml_node *parent, const char *name)
{
    const struct xml_node *child = ews_child(parent, name);
    const struct span text = child ? xml_node_first_text(child) : SPAN_NONE;
    return text.size ? text : SPAN("");
}

/* message: a fault's detail, or a ResponseMessage. */
static bool ews_is_throttled(struct freebusy *poll, const struct xml_node *message)
{
    if (!span_is(ews_text(message, "ResponseCode"), "ErrorServerBusy"))
        return false;
    for (const struct xml_node *value = ews_child(ews_child(message, "MessageXml"), "Value");
         value; value = xml_node_next(value, "Value", NULL)) {
        const char *digits =
            arena_text(&poll->arena, span_first(xml_node_text(value, &poll->arena), 9));
        if (span_is(xml_node_attr(value, "Name"), "BackOffMilliseconds"))
            poll->retry_after_s = (uint32_t)((strtoul(digits, NULL, 10) + 999) / 1000);
    }
    freebusy_fail(poll, FREEBUSY_THROTTLED, "the server is throttling (ErrorServerBusy)");
    return true;
}

static void ews_read_mailbox(struct freebusy *poll, struct freebusy_mailbox *mailbox,
                             const struct xml_node *response)
{
    const struct xml_node *message = ews_child(response, "ResponseMessage");
    const struct xml_node *view = ews_child(response, "FreeBusyView");

    if (!span_is(ews_text(message, "ResponseCode"), "NoError"))
        mailbox->error =
            freebusy_error(poll, "%.*s: %.*s", SPAN_ARG(ews_text(message, "ResponseCode")),
                           SPAN_ARG(ews_text(message, "MessageText")));
    else if (!view || span_is(ews_text(view, "FreeBusyViewType"), "None") ||
             span_is(ews_text(view, "FreeBusyViewType"), "MergedOnly"))
        mailbox->error = "the service account may not read this mailbox's free/busy time";
    for (const struct xml_node *event =
             ews_child(ews_child(view, "CalendarEventArray"), "CalendarEvent");
         event && !mailbox->error; event = xml_node_next(event, "CalendarEvent", NULL)) {
        const struct span type = ews_text(event, "BusyType");
        int64_t start_s = 0, end_s = 0;
        if (!busy_time_parse(ews_text(event, "StartTime"), &start_s) ||
            !busy_time_parse(ews_text(event, "EndTime"), &end_s))
            mailbox->skipped = "an event has no valid time";
        else if (span_is(type, "OOF"))
            busy_time_add(&mailbox->away, start_s, end_s);
        else if (span_is(type, "Busy") ||
                 (poll->server->tentative_is_busy && span_is(type, "Tentative")))
            busy_time_add(&mailbox->busy, start_s, end_s);
    }
    mailbox->is_read = !mailbox->error;
}

static void ews_read(struct freebusy *poll, const struct freebusy_response *response)
{
    struct soap_envelope envelope;

    if (soap_envelope_parse(response->body, SOAP_ENVELOPE_11, EWS_TYPES, &poll->arena,
                            &envelope) < 0) {
        freebusy_fail(poll, FREEBUSY_FAILED, "HTTP %d without a SOAP message: %s",
                      response->status, envelope.error);
        return;
    }
    const struct span fault = soap_envelope_fault_reason(&envelope);
    if (!span_is_none(fault)) {
        if (!ews_is_throttled(poll, ews_child(envelope.operation, "detail")))
            freebusy_fail(poll, FREEBUSY_FAILED, "SOAP fault: %.*s", SPAN_ARG(fault));
        return;
    }
    /* Results name no mailbox; they are in the order of the request. */
    const struct xml_node *array = ews_child(envelope.operation, "FreeBusyResponseArray");
    if (!array || xml_node_child_count(array) != poll->mailbox_count) {
        freebusy_fail(poll, FREEBUSY_FAILED, "the response lacks one result for each mailbox");
        return;
    }
    poll->state = FREEBUSY_DONE;
    struct freebusy_mailbox *mailbox = poll->mailboxes;
    for (const struct xml_node *result = xml_node_child(array, NULL, NULL);
         result && !ews_is_throttled(poll, ews_child(result, "ResponseMessage"));
         result = xml_node_next(result, NULL, NULL))
        ews_read_mailbox(poll, mailbox++, result);
}

/* One bad address makes a fault of the whole request. Throttling concerns the account. */
static bool ews_may_be_mailbox(enum freebusy_state state, int status)
{
    return state == FREEBUSY_FAILED && (status == 500 || status == 504);
}

const struct freebusy_protocol freebusy_ews_protocol = {
    .type = "ews",
    .mailboxes_max = EWS_MAILBOXES_MAX,
    .requests_min = 1,
    .begin = ews_begin,
    .read = ews_read,
    .may_be_mailbox = ews_may_be_mailbox,
};
