/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/im/sip_delivery.h"

#include <stdlib.h>

#include "base/sys/monoclock.h"
#include "base/util/arena.h"
#include "base/util/backoff.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "base/util/utc_time.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/grant/grant.h"
#include "node/im/core/im.h"
#include "node/im/hub/hub_grants.h"
#include "node/im/hub/hub_receiver.h"
#include "node/im/hub/hub_send.h"
#include "node/im/message/early_delivery.h"
#include "node/sip/im/sip_approval.h"
#include "node/sip/registrar/sip_bindings.h"
#include "node/sip/transport/sip_connection.h"
#include "proto/sip/body/message_body.h"
#include "proto/sip/sip_address.h"
#include "proto/sip/sip_text.h"
#include "replication/read/read.h"
#include "replication/read/read_archive.h"

enum {
    SIP_DELIVERY_RETRY_MIN_MS = 2000,
    SIP_DELIVERY_RETRY_MAX_MS = 300000,
    SIP_DELIVERY_PROBE_MS = 4000,
    SIP_DELIVERY_ATTEMPTS = 3,
    SIP_DELIVERY_REFUSED_MAX = 10000, /* further messages may be offered again */
    SIP_DELIVERY_AGENT_MAX = 64,      /* bytes of User-Agent that are compared */
};

/* One binding. */
struct sip_delivery {
    struct sip_context *context;
    char *id, *user, *address;
    /* NULL: waiting for `retry`, or for a REGISTER because the client takes no messages. */
    struct hub_receiver *receiver;
    struct sip_client_call *call, *probe;
    struct sip_approval *approvals;
    struct hashmap refused; /* by log index: one of the refusals below */
    struct wheel_timer retry;
    struct wheel_timer step; /* during a call, for the probe; else for the next attempt */
    uint64_t retry_ms;
    uint32_t cseq;
    bool is_proxied, refuses_typing, accepts_cpim, needs_cpim;
    bool has_refused; /* the last text was refused */

    /* The current message; NULL if there is none. */
    const struct packet *packet;
    uint64_t hash;         /* recognizes it when the receiver starts again */
    uint64_t counted_hash; /* of the message that has these failures */
    unsigned failures;     /* that count toward a refusal */
    bool is_text, is_cpim, wants_receipt;
    bool is_alive;        /* the probe was answered */
    bool used_connection; /* it was written to the client's own connection */
};

/* After a temporary error, the message gets one more attempt at each REGISTER. */
static const char sip_delivery_final = 'f', sip_delivery_deferred = 'd';

static void sip_delivery_end_attempt(struct sip_delivery *d)
{
    wheel_cancel(loop_wheel(d->context->loop), &d->step);
    sip_client_cancel(STEAL(d->call));
    sip_client_cancel(STEAL(d->probe));
}

static void sip_delivery_stop(struct sip_delivery *d)
{
    wheel_cancel(loop_wheel(d->context->loop), &d->retry);
    sip_delivery_end_attempt(d);
    d->packet = NULL;
    hub_receiver_stop(STEAL(d->receiver));
}

static void sip_delivery_pause(void *arg)
{
    struct sip_delivery *d = arg;
    sip_delivery_stop(d);
    d->retry_ms =
        backoff_next(d->retry_ms, SIP_DELIVERY_RETRY_MIN_MS, SIP_DELIVERY_RETRY_MAX_MS);
    loop_timer_after(d->context->loop, &d->retry, d->retry_ms);
}

/* ---- Messages --------------------------------------------------------------------------- */

static struct span sip_delivery_key(const struct sip_delivery *d)
{
    return span_of(&d->packet->index, sizeof(d->packet->index));
}

static void sip_delivery_next(struct sip_delivery *d)
{
    (void)hashmap_remove(&d->refused, sip_delivery_key(d));
    d->hash = d->counted_hash = d->retry_ms = 0;
    d->packet = NULL;
    d->used_connection = false;
    hub_receiver_next(d->receiver);
}

static const char *sip_delivery_refusal(const struct sip_delivery *d)
{
    return hashmap_find(&d->refused, sip_delivery_key(d));
}

/* Leaves the message for the user's other clients, and goes on with the next. */
static void sip_delivery_refuse(struct sip_delivery *d, const char *refusal)
{
    const bool is_first = !sip_delivery_refusal(d);
    const bool is_remembered = !is_first || (d->packet->index && hashmap_count(&d->refused) <
                                                                     SIP_DELIVERY_REFUSED_MAX);
    if (is_remembered)
        (void)hashmap_set(&d->refused, sip_delivery_key(d), UNCONST(refusal));
    if (is_first) {
        d->has_refused = true;
        d->counted_hash = d->retry_ms = 0;
    }
    d->packet = NULL;
    d->used_connection = false;
    hub_receiver_refuse(d->receiver, is_first && is_remembered);
}

/* SIP has no form for content other than text, such as an invitation or an error. Unless the
 * archive has such a message, it stays in the inbox for the user's XMPP clients. An early copy
 * is not archived yet. */
static bool sip_delivery_needs_xmpp(const struct sip_delivery *d, const struct packet *p)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct stanza_payload_message content;
    if (p->has_no_content || (!p->index && !early_delivery_is(p)))
        return false;
    stanza_payload_read_message(p->body, &arena, &content);
    return content.text.size == 0 &&
           !(p->index &&
             read_archive_shows(im_view(d->context->im), span_text(d->user), p->index));
}

/* Forgets the refused messages that have left the inbox. Returns whether one of the others gets
 * another attempt. */
static bool sip_delivery_prune(struct sip_delivery *d)
{
    struct hashmap all = d->refused;
    bool has_deferred = false;
    struct span key;
    void *refusal = NULL;
    d->refused = (struct hashmap){0};
    for (size_t at = 0; hashmap_next(&all, &at, &key, &refusal);) {
        uint64_t index = 0;
        memcpy(&index, key.ptr, sizeof(index));
        if (read_inbox_has(im_view(d->context->im), span_text(d->user), index) == 0)
            continue;
        (void)hashmap_set(&d->refused, key, refusal);
        has_deferred = has_deferred || refusal == &sip_delivery_deferred;
    }
    hashmap_done(&all);
    return has_deferred;
}

/* For a client without IMDN, its 200 is the receipt. Only a sender who may see the user's
 * presence gets it (XEP-0184, 8). */
static void sip_delivery_send_receipt(const struct sip_delivery *d)
{
    CLEANUP(strbuf_done) struct strbuf payload = {0};
    READ_OWNED Store__RosterRow *row = NULL;
    if (read_roster_item(im_view(d->context->im), span_text(d->user),
                         address_bare_of(d->packet->from), &row) < 1)
        return;
    stanza_payload_write_message(&(struct stanza_payload_message){.received_id = d->packet->id},
                                 &payload);
    const struct packet receipt = {
        .kind = PACKET_CHAT,
        .class = d->context->settings->archives_receipts ? PACKET_ARCHIVED : PACKET_QUEUE,
        .is_carbon_received = true,
        .has_no_content = true,
        .from = span_text(d->user),
        .to = d->packet->from,
        .body = strbuf_span(&payload)};
    if (row->is_from)
        hub_send_message(d->context->hub, &receipt, NULL, NULL);
}

/* Whether another attempt would get the same status. */
static bool sip_delivery_is_final(const struct sip_delivery *d, unsigned status)
{
    return status == 400 || status == 413 || status == 488 || status == 513 || status == 606 ||
           (status == 415 && !d->has_refused);
}

/* Whether the client itself answered, and not a proxy that cannot reach it. */
static bool sip_delivery_has_reached(const struct sip_delivery *d,
                                     const struct sip_client_result *result)
{
    const unsigned status = result->status;
    return result->response &&
           !(d->is_proxied && (status == 404 || status == 407 || status == 408 ||
                               status == 430 || status == 477 || status == 480 ||
                               status == 500 || status == 503 || status == 504));
}

/* After a 415: switches between plain text and CPIM, if that may help. */
static bool sip_delivery_change_format(struct sip_delivery *d, const struct sip_msg *response)
{
    if (d->failures > 0 || (!d->is_cpim && (!sip_msg_has_item(response, "Accept", CPIM_TYPE) ||
                                            sip_msg_accepts(response, "text/plain"))))
        return false;
    d->accepts_cpim = d->needs_cpim = !d->is_cpim;
    d->failures++;
    return true;
}

/* Whether the client takes no text at all, like many desk phones. */
static bool sip_delivery_takes_no_text(const struct sip_client_result *result)
{
    return result->status == 405 || result->status == 501 ||
           (result->status == 415 && sip_msg_header(result->response, "Accept").ptr &&
            !sip_msg_accepts(result->response, "text/plain") &&
            !sip_msg_accepts(result->response, CPIM_TYPE));
}

/* After a failure of a client that is alive. One that has refused the previous message too
 * probably refuses all, as on Do Not Disturb, so its inbox is not worked through at once. */
static void sip_delivery_count(struct sip_delivery *d)
{
    d->used_connection = false;
    if (sip_delivery_refusal(d) || (d->has_refused ? d->retry_ms == SIP_DELIVERY_RETRY_MAX_MS
                                                   : ++d->failures >= SIP_DELIVERY_ATTEMPTS))
        sip_delivery_refuse(d, &sip_delivery_deferred);
    else if (d->has_refused)
        sip_delivery_pause(d);
    else
        loop_timer_after(d->context->loop, &d->step,
                         (uint64_t)SIP_DELIVERY_RETRY_MIN_MS * d->failures);
}

static void sip_delivery_probed(const struct sip_client_result *result, void *arg)
{
    struct sip_delivery *d = arg;
    d->probe = NULL;
    d->is_alive = sip_delivery_has_reached(d, result);
    if (d->call)
        return;
    /* A proxy's error preceded the probe. */
    if (!d->is_alive)
        sip_delivery_pause(d);
    else
        sip_delivery_count(d);
}

static void sip_delivery_probe(struct sip_delivery *d)
{
    CLEANUP(strbuf_done) struct strbuf user = {0};
    sip_address_to_uri(&user, span_text(d->user));
    struct sip_client_request request = {
        .method = SIP_MSG_OPTIONS, .from = strbuf_span(&user), .to = strbuf_span(&user)};
    if (sip_registrar_address(d->context->registrar, span_text(d->id), &request))
        d->probe = sip_client_send(d->context, &request, sip_delivery_probed, d);
    else
        sip_delivery_pause(d);
}

static void sip_delivery_answered(const struct sip_client_result *result, void *arg)
{
    struct sip_delivery *d = arg;
    const unsigned status = result->status;
    d->call = NULL;
    sip_delivery_end_attempt(d);
    if (status < 300) {
        d->has_refused = d->has_refused && !d->is_text;
        if (status == 200 && d->wants_receipt && !d->is_cpim)
            sip_delivery_send_receipt(d);
        sip_delivery_next(d);
    } else if (!d->is_text && (sip_delivery_has_reached(d, result) || d->is_alive)) {
        d->refuses_typing = d->refuses_typing || !d->is_cpim;
        sip_delivery_next(d);
    } else if (status == 415 && sip_delivery_change_format(d, result->response)) {
        loop_timer_after(d->context->loop, &d->step, 0);
    } else if (sip_delivery_takes_no_text(result)) {
        d->used_connection = false;
        sip_delivery_stop(d);
    } else if (sip_delivery_is_final(d, status) || (status == 408 && d->is_alive)) {
        /* 408: it ignores this message, as PJSIP a long one. */
        sip_delivery_refuse(d, &sip_delivery_final);
    } else if (status == 403 || status == 603) { /* perhaps only during Do Not Disturb */
        sip_delivery_refuse(d, &sip_delivery_deferred);
    } else if (!result->response || !d->is_text) {
        sip_delivery_pause(d);
    } else if (!sip_delivery_has_reached(d, result)) {
        sip_delivery_probe(d);
    } else {
        sip_delivery_count(d);
    }
}

static void sip_delivery_add_headers(struct strbuf *out, const struct packet *p,
                                     const struct stanza_payload_message *content)
{
    const struct span lang = content->lang.size ? content->lang : p->lang;
    char date[UTC_TIME_SIZE];
    if (content->subject.size)
        sip_text_add_header(out, "Subject", content->subject);
    if (lang.size && sip_text_is_token(lang))
        sip_text_add_header(out, "Content-Language", lang);
    if (p->stamp_us >= 1000000)
        sip_text_add_header(out, "Date",
                            span_text(utc_time_format(p->stamp_us, UTC_TIME_RFC1123, date)));
}

/* Whether a thread id is a valid Call-ID, "word" or "word@word". A thread that began with a
 * MESSAGE has its Call-ID as id. */
static bool sip_delivery_is_call_id(struct span thread)
{
    const size_t at = span_index(thread, '@');
    return thread.size > 0 && thread.size <= SIP_MSG_TOKEN_MAX &&
           sip_text_is_token(span_first(thread, at)) &&
           (at == thread.size || sip_text_is_token(span_from(thread, at + 1)));
}

static void sip_delivery_attempt(struct sip_delivery *d)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf from = {0}, to = {0}, headers = {0}, body = {0};
    const struct packet *p = d->packet;
    struct stanza_payload_message content;
    struct sip_client_request request = {.method = SIP_MSG_MESSAGE, .cseq = ++d->cseq};
    stanza_payload_read_message(p->body, &arena, &content);
    if (d->refuses_typing)
        content.typing = STANZA_PAYLOAD_TYPING_UNKNOWN;
    if (p->room.size > 0) /* a notification would go to the whole room */
        content.wants_receipt = content.is_markable = false;
    sip_address_to_uri(&from, span_is_none(p->room) ? address_bare_of(p->from) : p->room);
    sip_address_to_uri(&to, span_text(d->user));
    const struct message_body_envelope envelope = {
        .from = strbuf_span(&from),
        .to = strbuf_span(&to),
        .id = p->id,
        .salt = d->hash,
        .stamp_us = p->stamp_us ? p->stamp_us : monoclock_wall_us(),
        .accepts_cpim = d->accepts_cpim,
        .needs_cpim = d->needs_cpim};
    request.content_type = message_body_write(&content, &envelope, &body);
    if (span_is_none(request.content_type)) {
        sip_delivery_next(d);
        return;
    }
    d->is_text = content.text.size > 0;
    d->is_cpim = span_is(request.content_type, CPIM_TYPE);
    d->wants_receipt = d->is_text && content.wants_receipt && p->id.size > 0;
    d->is_alive = false;
    if (d->is_text)
        sip_delivery_add_headers(&headers, p, &content);
    request.from = envelope.from;
    request.to = envelope.to;
    request.headers = strbuf_span(&headers);
    request.body = strbuf_span(&body);
    request.call_id = sip_delivery_is_call_id(content.thread) ? content.thread : SPAN_NONE;
    if (!sip_registrar_address(d->context->registrar, span_text(d->id), &request)) {
        sip_delivery_pause(d);
        return;
    }
    d->is_proxied = !request.is_flow_only || request.route.size > 0;
    d->used_connection =
        d->used_connection ||
        (!d->is_proxied && sip_connection_find(d->context->transport, request.flow));
    d->call = sip_client_send(d->context, &request, sip_delivery_answered, d);
    loop_timer_after(d->context->loop, &d->step, SIP_DELIVERY_PROBE_MS);
}

static void sip_delivery_step(struct wheel_timer *timer, void *arg)
{
    struct sip_delivery *d = arg;
    (void)timer;
    if (d->call)
        sip_delivery_probe(d);
    else
        sip_delivery_attempt(d);
}

static void sip_delivery_message(void *arg, const struct packet *p)
{
    struct sip_delivery *d = arg;
    if (sip_delivery_needs_xmpp(d, p)) {
        hub_receiver_refuse(d->receiver, false);
        return;
    }
    const uint64_t hash =
        (hashmap_hash(p->from) * 31 + hashmap_hash(p->id)) * 31 + hashmap_hash(p->body);
    d->hash = hash;
    d->packet = p;
    if (!sip_delivery_refusal(d)) { /* refused messages come first after each restart */
        d->failures = hash == d->counted_hash ? d->failures : 0;
        d->counted_hash = hash;
    }
    if (sip_delivery_refusal(d) ? sip_delivery_refusal(d) == &sip_delivery_final
                                : d->failures >= SIP_DELIVERY_ATTEMPTS)
        sip_delivery_refuse(d, &sip_delivery_final);
    else
        sip_delivery_attempt(d);
}

void sip_delivery_note_cpim(const struct sip_incoming *request)
{
    const struct span agent =
        span_first(sip_msg_header(request->message, "User-Agent"), SIP_DELIVERY_AGENT_MAX);
    for (const struct sip_bindings_entry *e =
             sip_bindings_of(request->context->registrar, request->sender);
         e; e = e->next) {
        const struct sip_bindings_value value = sip_bindings_read(e->record);
        if (e->is_announced &&
            memcmp(value.flow.address, request->source.address, sizeof(value.flow.address)) ==
                0 &&
            span_equal(span_first(value.user_agent, SIP_DELIVERY_AGENT_MAX), agent))
            ((struct sip_delivery *)e->observer_data)->accepts_cpim = true;
    }
}

static void sip_delivery_request(void *arg, struct span subscriber)
{
    struct sip_delivery *d = arg;
    if (d->context->settings->sip_forwards_subscription_requests)
        sip_approval_ask(d->context, &d->approvals, span_text(d->id), span_text(d->user),
                         subscriber);
    hub_receiver_next(d->receiver);
}

/* ---- Bindings --------------------------------------------------------------------------- */

static void sip_delivery_start(struct wheel_timer *t, void *arg)
{
    (void)t;
    struct sip_delivery *d = arg;
    CLEANUP(strbuf_done) struct strbuf resource = {0};
    strbuf_printf(&resource, GRANT_SIP_RESOURCE_PREFIX "%s", d->id);
    const struct hub_receiver_config config = {.user = span_text(d->user),
                                               .resource = strbuf_span(&resource),
                                               .protocol = "sip",
                                               .address = span_text(d->address),
                                               .message = sip_delivery_message,
                                               .subscription_request = sip_delivery_request,
                                               .ended = sip_delivery_pause,
                                               .arg = d};
    wheel_cancel(loop_wheel(d->context->loop), &d->retry);
    if (sip_registrar_has_ended(d->context->registrar, span_text(d->id)))
        hub_grants_add(d->context->hub, config.user); /* which removes the binding */
    else
        d->receiver = hub_receiver_start(d->context->hub, &config);
}

static void *sip_delivery_added(const struct sip_registrar_binding *binding, void *arg)
{
    struct strbuf address = {0};
    struct sip_delivery *d = mem_zeroed(1, sizeof(*d));
    sip_hop_format(&address, &binding->flow);
    d->context = arg;
    d->accepts_cpim = binding->accepts_cpim;
    d->id = mem_text(binding->id.ptr, binding->id.size);
    d->user = mem_text(binding->user.ptr, binding->user.size);
    d->address = strbuf_steal(&address);
    d->retry = (struct wheel_timer){.expired = sip_delivery_start, .arg = d};
    d->step = (struct wheel_timer){.expired = sip_delivery_step, .arg = d};
    sip_delivery_start(NULL, d);
    return d;
}

static void sip_delivery_refreshed(void *data, void *arg)
{
    (void)arg;
    struct sip_delivery *d = data;
    const bool has_deferred = sip_delivery_prune(d);
    if (d->receiver && (d->packet || !has_deferred))
        return;
    sip_delivery_stop(d);
    /* Some clients close the connection over a message, and register again. */
    d->failures += d->used_connection;
    d->used_connection = false;
    sip_delivery_start(NULL, d);
}

static void sip_delivery_removed(void *data, bool is_moved, void *arg)
{
    (void)is_moved;
    (void)arg;
    struct sip_delivery *d = data;
    sip_delivery_stop(d);
    sip_approval_cancel(&d->approvals);
    hashmap_done(&d->refused);
    free(d->id);
    free(d->user);
    free(d->address);
    free(d);
}

static void *sip_delivery_open(struct sip_context *context)
{
    const struct sip_registrar_events events = {.added = sip_delivery_added,
                                                .refreshed = sip_delivery_refreshed,
                                                .removed = sip_delivery_removed,
                                                .arg = context};
    sip_registrar_observe(context->registrar, &events);
    return context;
}

static void sip_delivery_close(void *state)
{
    sip_registrar_observe(((struct sip_context *)state)->registrar, NULL);
}

const struct sip_module sip_delivery_module = {
    .is_central_only = true, .open = sip_delivery_open, .close = sip_delivery_close};
