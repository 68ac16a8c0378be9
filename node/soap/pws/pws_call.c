/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/pws/pws_call.h"

#include "base/event/loop.h"
#include "base/sys/metric.h"
#include "base/sys/token_bucket.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "node/web/oauth/oauth_call.h"
#include "replication/replica.h"

struct pws_call *pws_call_new(struct httpd_request *http)
{
    struct pws_call *call = arena_zeroed(&http->message.arena, sizeof(*call));
    call->http = http;
    call->service = http->context;
    call->arena = &http->message.arena;
    live__pws_record__init(&call->session);
    return call;
}

const struct statedb_view *pws_call_view(const struct pws_call *call)
{
    return replica_view(call->service->web.replica);
}

static void pws_call_replicated(struct record_table_wait *wait)
{
    struct pws_call *call = CONTAINER_OF(wait, struct pws_call, wait);
    call->next(call);
}

void pws_call_replicate(struct pws_call *call, void (*next)(struct pws_call *call))
{
    call->next = next;
    call->wait.done = pws_call_replicated;
    record_table_catch_up(call->service->table, SPAN_NONE, &call->wait);
}

const char *pws_call_url(struct httpd_request *http, const char *path)
{
    return arena_printf(&http->message.arena, "%s%s%s", http->is_tls ? "https" : "http",
                        oauth_call_url(http, PWS_REQUEST_PATH) + strlen("https"), path);
}

void pws_call_begin(struct pws_call *call)
{
    if (!call->request.is_soap) {
        xml_builder_declaration(&call->out);
        return;
    }
    soap_envelope_begin(&call->out, call->request.version);
    xml_builder_open(&call->out, arena_printf(call->arena, "%sResponse",
                                              pws_request_name(call->request.operation)));
    xml_builder_attr(&call->out, "xmlns", SPAN(PWS_NS));
}

/* The reply frees the call, so the builder is moved out of it first. */
static void pws_call_send(struct pws_call *call, int status, bool has_failed)
{
    CLEANUP(xml_builder_done) struct xml_builder out = call->out;
    const struct span body = xml_builder_finish(&out);
    const char *type = call->request.is_soap ? soap_envelope_content_type(call->request.version)
                                             : "text/xml; charset=utf-8";
    metric_add(call->service->metrics.requests[call->request.operation][has_failed], 1);
    if (status == 503)
        httpd_add_header(call->http, "retry-after", SPAN("1"));
    httpd_reply(call->http, status, body.size ? type : NULL, body);
}

void pws_call_reply(struct pws_call *call, int status)
{
    pws_call_send(call, call->request.is_soap ? 200 : status, false);
}

void pws_call_done(struct pws_call *call)
{
    if (call->request.is_soap) {
        pws_call_begin(call);
        xml_builder_leaf(&call->out, "status", "SUCCESS");
    }
    pws_call_reply(call, 200);
}

void pws_call_fail(struct pws_call *call, enum pws_error error, const char *message)
{
    CLEANUP(xml_builder_done) struct xml_builder detail = {0};
    if (call->request.is_soap) {
        pws_error_write(&detail, error, message);
        (void)soap_envelope_write_fault(
            &call->out, call->request.version,
            error < PWS_SERVER_ERROR ? SOAP_ENVELOPE_SENDER : SOAP_ENVELOPE_RECEIVER,
            message ? message : pws_error_message(error), xml_builder_finish(&detail));
    } else {
        xml_builder_declaration(&call->out);
        pws_error_write(&call->out, error, message);
    }
    pws_call_send(call, pws_error_status(error, call->request.is_soap), true);
}

bool pws_call_admit(struct pws_call *call, const char *application)
{
    struct pws_service *service = call->service;
    const uint32_t rate = service->settings.pws_request_rate;
    const uint64_t now_ms = loop_now_ms(service->web.loop);
    struct token_bucket *bucket = hashmap_find(&service->rates, span_text(application));
    if (!bucket) {
        bucket = mem_zeroed(1, sizeof(*bucket));
        *bucket = (struct token_bucket){.left = rate, .at_ms = now_ms};
        (void)hashmap_set(&service->rates, span_text(application), bucket);
    }
    /* The bucket's clock moves only by whole requests, so that no fraction of one is lost. */
    const bool has_earned = (now_ms - bucket->at_ms) * rate >= 1000;
    struct token_bucket charged = *bucket;
    if (token_bucket_charge(&charged, rate, rate, 1, has_earned ? now_ms : bucket->at_ms) > 0) {
        pws_call_fail(call, PWS_THROTTLED, NULL);
        return false;
    }
    *bucket = charged;
    return true;
}
