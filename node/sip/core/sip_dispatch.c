/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/core/sip_dispatch.h"

#include <assert.h>

#include "base/sys/metric.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "node/sip/core/sip_admission.h"
#include "node/sip/core/sip_client.h"
#include "node/sip/core/sip_requests.h"
#include "proto/sip/body/body_coding.h"
#include "proto/sip/sip_text.h"

enum { DISPATCH_ROUTES_MAX = 32 };

#define DISPATCH_SUPPORTED "eventlist, recipient-list-subscribe, path, outbound"

struct dispatch_entry {
    const struct sip_context_route *route;
    void *state;
};

struct sip_dispatch {
    struct sip_context *context;
    struct sip_admission *admission;
    struct dispatch_entry entries[DISPATCH_ROUTES_MAX];
    size_t entry_count;
    bool is_serving;
    struct metric *received[SIP_MSG_METHODS], *dropped;
};

static bool dispatch_list_has(struct span list, struct span wanted)
{
    for (struct span item; (item = sip_text_next(&list, ',')).ptr;)
        if (span_equal(item, wanted))
            return true;
    return false;
}

/* Appends the items that `list` does not have yet. */
static void dispatch_list_add(struct strbuf *list, struct span items)
{
    for (struct span item; (item = sip_text_next(&items, ',')).ptr;)
        if (!dispatch_list_has(strbuf_span(list), item))
            strbuf_printf(list, "%s%.*s", list->size ? ", " : "", SPAN_ARG(item));
}

/* Replies with the allowed methods and events. method: lists only its events; SIP_MSG_OPTIONS
 * for all. */
static void dispatch_reply_allowed(const struct sip_dispatch *d, struct sip_incoming *request,
                                   unsigned status, enum sip_msg_method method)
{
    CLEANUP(strbuf_done) struct strbuf methods = {0}, events = {0}, types = {0}, headers = {0};
    for (size_t i = 0; i < d->entry_count; i++) {
        const struct sip_context_route *route = d->entries[i].route;
        dispatch_list_add(&methods, span_text(sip_msg_method_name(route->method)));
        dispatch_list_add(&types, span_text(route->accept));
        if (method == route->method || method == SIP_MSG_OPTIONS)
            dispatch_list_add(&events, span_text(route->event));
    }
    sip_text_add_header(&headers, "Allow", strbuf_span(&methods));
    if (events.size > 0)
        sip_text_add_header(&headers, "Allow-Events", strbuf_span(&events));
    if (status == 200) {
        sip_text_add_header(&headers, "Accept", strbuf_span(&types));
        sip_text_add_header(&headers, "Accept-Encoding", SPAN(BODY_CODING_ACCEPTED));
        sip_text_add_header(&headers, "Supported", SPAN(DISPATCH_SUPPORTED));
    }
    sip_incoming_reply(request, &(struct sip_incoming_response){
                                    .status = status, .headers = strbuf_span(&headers)});
}

static void dispatch_options(struct sip_incoming *request, void *state)
{
    dispatch_reply_allowed(state, request, 200, SIP_MSG_OPTIONS);
}

static void dispatch_reply_header(struct sip_incoming *request, unsigned status,
                                  const char *name, struct span value)
{
    CLEANUP(strbuf_done) struct strbuf header = {0};
    sip_text_add_header(&header, name, value);
    sip_incoming_reply(request, &(struct sip_incoming_response){
                                    .status = status, .headers = strbuf_span(&header)});
}

/* Replies and returns NULL if there is no route. */
static const struct dispatch_entry *dispatch_find(const struct sip_dispatch *d,
                                                  struct sip_incoming *request)
{
    const struct sip_msg *m = request->message;
    const struct dispatch_entry *found = NULL;
    bool has_method = false;
    for (size_t i = 0; i < d->entry_count; i++) {
        const struct sip_context_route *route = d->entries[i].route;
        if (route->method != m->method)
            continue;
        has_method = true;
        if (route->event ? span_is(m->event, route->event) : !found)
            found = &d->entries[i];
    }
    if (!found && m->method == SIP_MSG_CANCEL)
        sip_incoming_reply_status(request, 481, NULL);
    else if (!found && m->method == SIP_MSG_UNKNOWN)
        dispatch_reply_allowed(d, request, 501, m->method);
    else if (!found)
        dispatch_reply_allowed(d, request, has_method ? 489 : 405, m->method);
    return found;
}

/* These three reply and return false if the request is refused. */
static bool dispatch_check_extensions(struct sip_incoming *request)
{
    CLEANUP(strbuf_done) struct strbuf unknown = {0};
    const struct sip_msg *m = request->message;
    for (size_t i = 0; i < m->header_count; i++) {
        struct span tags = m->headers[i].value;
        if (!sip_text_is(m->headers[i].name, "Require"))
            continue;
        for (struct span tag; (tag = sip_text_next(&tags, ',')).ptr;)
            if (!dispatch_list_has(SPAN(DISPATCH_SUPPORTED), tag))
                dispatch_list_add(&unknown, tag);
    }
    if (unknown.size > 0)
        dispatch_reply_header(request, 420, "Unsupported", strbuf_span(&unknown));
    return unknown.size == 0;
}

static bool dispatch_decode_body(struct sip_incoming *request, struct sip_msg *m,
                                 struct span encoding)
{
    const int rc = body_coding_decode(encoding, m->body, &request->arena, &m->body);
    if (rc == ERR_TOO_BIG)
        sip_incoming_reply_status(request, 413, "A decompressed body has at most 65535 bytes");
    else if (rc < 0)
        sip_incoming_reply_status(request, 400, "The body does not match Content-Encoding");
    return rc == 0;
}

static bool dispatch_check_body(struct sip_incoming *request, struct sip_msg *m,
                                const struct sip_context_route *route)
{
    if (m->body.size == 0)
        return true;
    const struct span encoding = sip_msg_header(m, "Content-Encoding");
    if (!m->content_type.ptr)
        sip_incoming_reply_status(request, 400, "The body has no Content-Type");
    else if (!body_coding_is_known(encoding))
        dispatch_reply_header(request, 415, "Accept-Encoding", SPAN(BODY_CODING_ACCEPTED));
    else if (route->accept && !dispatch_list_has(span_text(route->accept), m->content_type))
        dispatch_reply_header(request, 415, "Accept", span_text(route->accept));
    else
        return dispatch_decode_body(request, m, encoding);
    return false;
}

static void dispatch_request(struct sip_dispatch *d, struct sip_incoming *request,
                             struct sip_msg *m)
{
    if (!d->is_serving) {
        sip_incoming_reply_status(request, 503, "This node is not serving");
        return;
    }
    if (sip_requests_absorb(request))
        return;
    const struct dispatch_entry *entry = dispatch_find(d, request);
    if (!entry || !dispatch_check_extensions(request))
        return;
    if (m->max_forwards == 0 && m->method != SIP_MSG_OPTIONS) {
        sip_incoming_reply_status(request, 483, NULL);
        return;
    }
    sip_context_refresh(d->context);
    if (sip_admission_check(d->admission, request, entry->route->admit) &&
        dispatch_check_body(request, m, entry->route) && sip_requests_begin(request))
        entry->route->handle(request, entry->state);
}

void sip_dispatch_received(struct sip_dispatch *dispatch, struct span bytes, unsigned fault,
                           const struct sip_hop *source)
{
    struct sip_msg *message = NULL;
    if (sip_msg_parse(bytes, &message) < 0) {
        metric_add(dispatch->dropped, bytes.size > 4); /* a shorter one is a keep-alive */
        return;
    }
    if (message->status || message->method == SIP_MSG_ACK) {
        if (message->status && !fault)
            sip_client_received(dispatch->context->client, message);
        sip_msg_free(message);
        return;
    }
    metric_add(dispatch->received[message->method], 1);
    struct sip_incoming *request = sip_requests_wrap(dispatch->context, message, source);
    if (fault)
        sip_incoming_reply_status(request, fault,
                                  fault == 513 ? "A message has at most 65535 bytes"
                                               : "A stream needs one valid Content-Length");
    else if (message->fault)
        sip_incoming_reply_status(request, message->fault, message->fault_reason);
    else
        dispatch_request(dispatch, request, message);
}

void sip_dispatch_add(struct sip_dispatch *dispatch, const struct sip_context_route *routes,
                      void *state)
{
    for (; routes && routes->handle; routes++) {
        assert(dispatch->entry_count < DISPATCH_ROUTES_MAX);
        dispatch->entries[dispatch->entry_count++] = (struct dispatch_entry){routes, state};
    }
}

void sip_dispatch_set_serving(struct sip_dispatch *dispatch, bool is_serving)
{
    dispatch->is_serving = is_serving;
}

struct sip_dispatch *sip_dispatch_new(struct sip_context *context)
{
    static const struct sip_context_route routes[] = {
        {.method = SIP_MSG_OPTIONS, .admit = SIP_ADMIT_ANYONE, .handle = dispatch_options},
        {.handle = NULL},
    };
    struct sip_dispatch *d = mem_zeroed(1, sizeof(*d));
    d->context = context;
    d->admission = sip_admission_new(context);
    for (int method = 0; method < SIP_MSG_METHODS; method++)
        d->received[method] = metric_counter(
            "sip_requests_total", "SIP requests received, by method.", "method",
            sip_msg_method_name(method == SIP_MSG_ACK ? SIP_MSG_UNKNOWN
                                                      : (enum sip_msg_method)method));
    d->dropped = metric_counter("sip_messages_dropped_total",
                                "SIP messages too malformed to be answered.");
    sip_dispatch_add(d, routes, d);
    return d;
}

void sip_dispatch_free(struct sip_dispatch *dispatch)
{
    sip_admission_free(dispatch->admission);
    free(dispatch);
}
