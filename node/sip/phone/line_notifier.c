/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/phone/line_notifier.h"

#include "base/sys/entropy.h"
#include "base/sys/metric.h"
#include "base/util/backoff.h"
#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "base/util/hex.h"
#include "base/util/list.h"
#include "base/util/mem.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/telephony/phone/phone_state.h"
#include "node/im/core/im_command.h"
#include "node/sip/core/sip_admission.h"
#include "node/sip/core/sip_client.h"
#include "node/sip/core/sip_incoming.h"
#include "node/sip/phone/line_watch.h"
#include "node/sip/phone/phone_document.h"
#include "proto/presence/call_state.h"
#include "proto/rpc/object/object_rules.h"
#include "proto/sip/body/dialog_info.h"
#include "proto/sip/body/pidf.h"
#include "proto/sip/sip_address.h"
#include "proto/sip/sip_text.h"
#include "replication/replica.h"

enum { LINE_DIALOGS_MAX = 200000, LINE_EXPIRES_MAX = 3600, LINE_TAG_BYTES = 16 };

enum { LINE_TRIES_MAX = 6, LINE_RETRY_MS = 500 /* doubles */, LINE_RETRY_AFTER_MAX_S = 300 };

struct line_dialog {
    struct line_notifier *notifier;
    struct line_dialog *next; /* with the same key */
    struct wheel_timer expiry, retry;
    struct sip_client_call *call;
    struct sip_hop flow;
    char tag[2 * LINE_TAG_BYTES + 1];
    char *key, *call_id, *remote_tag, *local_uri, *remote_uri, *contact, *route, *event;
    const char *type;
    const char *end_reason;       /* the next NOTIFY ends the subscription */
    struct presence_state *calls; /* NULL if the subscriber gets none */
    uint64_t expires_ms;
    uint32_t flags, cseq, remote_cseq;
    uint8_t failure_count;
    bool is_dirty, is_ended, is_central;
};

struct line_notifier {
    struct sip_context *context;
    struct line_watch *watch; /* from the first subscription on */
    struct hashmap by_tag, by_key;
    uint64_t trust_version; /* for sip_admission_poll_trust() */
    struct metric *dialog_count;
};

/* ---- Dialogs ---------------------------------------------------------------------------- */

static void line_dialog_free(struct line_dialog *d)
{
    char *texts[] = {d->key,        d->call_id, d->remote_tag, d->local_uri,
                     d->remote_uri, d->contact, d->route,      d->event};
    for (size_t i = 0; i < COUNT_OF(texts); i++)
        free(texts[i]);
    wheel_cancel(loop_wheel(d->notifier->context->loop), &d->expiry);
    wheel_cancel(loop_wheel(d->notifier->context->loop), &d->retry);
    sip_client_cancel(d->call);
    presence_state_unref(d->calls);
    free(d);
}

static void line_dialog_remove(struct line_dialog *d)
{
    struct line_notifier *n = d->notifier;
    struct line_dialog *first = hashmap_remove(&n->by_key, span_text(d->key));

    CHAIN_REMOVE(&first, d, next);
    if (first)
        (void)hashmap_set(&n->by_key, span_text(d->key), first);
    (void)hashmap_remove(&n->by_tag, span_text(d->tag));
    metric_set(n->dialog_count, (double)hashmap_count(&n->by_tag));
    line_dialog_free(d);
}

static void line_dialog_notify(struct line_dialog *d);

static void line_dialog_retry(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    line_dialog_notify(arg);
}

static void line_dialog_retry_later(struct line_dialog *d, const struct sip_msg *response)
{
    struct loop *loop = d->notifier->context->loop;
    const uint32_t asked_s = sip_text_seconds(sip_msg_header(response, "Retry-After"), 0);
    const uint64_t wait_s = MIN(asked_s, LINE_RETRY_AFTER_MAX_S);

    d->retry = (struct wheel_timer){.expired = line_dialog_retry, .arg = d};
    loop_timer_after(loop, &d->retry,
                     wait_s
                         ? wait_s * 1000
                         : backoff_delay(d->failure_count - 1U, LINE_RETRY_MS, BACKOFF_NO_MAX));
}

static void line_dialog_answered(const struct sip_client_result *result, void *arg)
{
    struct line_dialog *d = arg;

    d->call = NULL;
    d->failure_count = result->status / 100 == 2 ? 0 : (uint8_t)(d->failure_count + 1);
    if (d->is_ended || !result->response || sip_client_ends_subscription(result->status) ||
        d->failure_count >= LINE_TRIES_MAX)
        line_dialog_remove(d);
    else if (d->failure_count > 0)
        line_dialog_retry_later(d, result->response);
    else if (d->is_dirty)
        line_dialog_notify(d);
}

/* One NOTIFY is in flight at a time; the next carries the newest state. */
static void line_dialog_notify(struct line_dialog *d)
{
    CLEANUP(strbuf_done) struct strbuf headers = {0}, body = {0};
    const uint64_t now_ms = loop_now_ms(d->notifier->context->loop);

    d->is_dirty = d->call != NULL;
    if (d->call)
        return;
    wheel_cancel(loop_wheel(d->notifier->context->loop), &d->retry);
    d->is_ended = d->end_reason != NULL;
    sip_text_add_header(&headers, "Event", span_text(d->event));
    if (d->is_ended)
        strbuf_printf(&headers, "Subscription-State: terminated;reason=%s\r\n", d->end_reason);
    else
        strbuf_printf(&headers, "Subscription-State: active;expires=%u\r\n",
                      d->expires_ms > now_ms ? (unsigned)((d->expires_ms - now_ms) / 1000) : 0);
    if (strcmp(d->type, DIALOG_INFO_TYPE) == 0)
        dialog_info_render(&body, span_text(d->local_uri), d->cseq,
                           &(struct dialog_info_view){.dialogs = d->calls->dialogs,
                                                      .count = d->calls->dialog_count});
    else
        phone_document_pidf(&body, span_text(d->local_uri), d->flags, d->calls);
    const struct sip_client_request request = {.method = SIP_MSG_NOTIFY,
                                               .uri = span_text(d->contact),
                                               .from = span_text(d->local_uri),
                                               .to = span_text(d->remote_uri),
                                               .headers = strbuf_span(&headers),
                                               .content_type = span_text(d->type),
                                               .body = strbuf_span(&body),
                                               .has_contact = true,
                                               .route = d->route[0] ? span_text(d->route)
                                                                    : SPAN_NONE,
                                               .flow = &d->flow,
                                               .call_id = span_text(d->call_id),
                                               .from_tag = span_text(d->tag),
                                               .to_tag = span_text(d->remote_tag),
                                               .cseq = ++d->cseq};
    d->call = sip_client_send(d->notifier->context, &request, line_dialog_answered, d);
}

static void line_dialog_expired(struct wheel_timer *timer, void *arg)
{
    struct line_dialog *d = arg;
    (void)timer;
    d->end_reason = "timeout";
    line_dialog_notify(d);
}

/* ---- State ------------------------------------------------------------------------------ */

static uint32_t line_notifier_flags(const struct statedb_view *view,
                                    const struct phone_state_target *target)
{
    if (!target->is_published)
        return PHONE_STATE_UNREGISTERED;
    const uint32_t flags = phone_state_of_lines(view, target->lines);
    return target->is_user ? flags & ~(uint32_t)PHONE_STATE_CLIENT_DND : flags;
}

/* Lamps get the states of the dialogs, and a central cluster their details too. Returns whether
 * they changed. */
static bool line_dialog_set_calls(struct line_dialog *d, struct presence_state *calls)
{
    const bool is_lamp = strcmp(d->type, DIALOG_INFO_TYPE) == 0;
    struct presence_state *former = d->calls;

    if (!is_lamp && !d->is_central)
        return false;
    d->calls = call_state_with_ended(is_lamp ? former : NULL, calls);
    const bool is_changed = !former || !presence_state_equal(former, d->calls);
    presence_state_unref(former);
    return is_changed;
}

static struct presence_state *line_notifier_calls(const struct statedb_view *view,
                                                  const struct phone_state_target *target)
{
    return phone_document_calls(view, target->is_published ? target->lines
                                                           : (struct phone_line_list){0});
}

static void line_notifier_update(struct line_notifier *n, struct line_dialog *first)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct statedb_view *view = replica_view(n->context->replica);

    if (!first)
        return;
    const struct phone_state_target target =
        phone_state_find(view, span_text(first->key), SPAN(""), &arena);
    const uint32_t flags = line_notifier_flags(view, &target);
    const bool is_gone = target.lines.count == 0 || !target.is_published;
    struct presence_state *calls = line_notifier_calls(view, &target);
    for (struct line_dialog *d = first; d; d = d->next) {
        if (d->end_reason ||
            (!line_dialog_set_calls(d, calls) && flags == d->flags && !is_gone))
            continue;
        d->flags = flags;
        d->end_reason = is_gone ? "noresource" : NULL;
        line_dialog_notify(d);
    }
    presence_state_unref(calls);
}

static void line_notifier_line_changed(void *arg, const Admin__Line *line)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct line_notifier *n = arg;

    line_notifier_update(n, hashmap_find(&n->by_key, span_text(line->number)));
    for (size_t i = 0; i < line->n_users; i++)
        line_notifier_update(n, hashmap_find(&n->by_key, span_text(line->users[i])));
    for (size_t i = 0; i < line->n_devices; i++) {
        const char *key = object_rules_fold(span_text(line->devices[i]), &arena);
        line_notifier_update(n, hashmap_find(&n->by_key, span_text(key)));
    }
}

static void line_notifier_all_changed(void *arg)
{
    struct line_notifier *n = arg;
    void *first = NULL;

    for (size_t at = 0; hashmap_next(&n->by_key, &at, NULL, &first);)
        line_notifier_update(n, first);
}

/* ---- SUBSCRIBE -------------------------------------------------------------------------- */

/* NULL if the subscriber accepts none of the event package's media types. */
static const char *line_notifier_type(const struct sip_msg *message)
{
    const bool is_any = span_is_none(sip_msg_header(message, "Accept"));

    if (sip_text_is(message->event, "dialog"))
        return is_any || sip_msg_accepts(message, DIALOG_INFO_TYPE) ? DIALOG_INFO_TYPE : NULL;
    if (is_any || sip_msg_accepts(message, PIDF_TYPE))
        return PIDF_TYPE;
    return sip_msg_accepts(message, PIDF_CPIM_TYPE) ? PIDF_CPIM_TYPE : NULL;
}

static struct line_dialog *line_dialog_new(struct line_notifier *n,
                                           const struct sip_incoming *request, const char *type,
                                           const struct phone_state_target *target)
{
    const struct sip_msg *message = request->message;
    struct line_dialog *d = mem_zeroed(1, sizeof(*d));
    struct strbuf event = {0};
    uint8_t random[LINE_TAG_BYTES];

    strbuf_add(&event, message->event);
    if (message->event_id.size > 0)
        strbuf_printf(&event, ";id=%.*s", SPAN_ARG(message->event_id));
    *d = (struct line_dialog){
        .notifier = n,
        .expiry = {.expired = line_dialog_expired, .arg = d},
        .key = im_command_text(span_text(target->key)),
        .call_id = im_command_text(message->call_id),
        .remote_tag = im_command_text(message->from.tag),
        .local_uri = im_command_text(message->to.uri.text),
        .remote_uri = im_command_text(message->from.uri.text),
        .route = im_command_text(message->record_route),
        .event = strbuf_steal(&event),
        .type = type,
        .is_central = sip_msg_header(message, PHONE_STATE_SCOPE_HEADER).size > 0 &&
                      request->is_destination,
        .flags = line_notifier_flags(replica_view(n->context->replica), target)};
    struct presence_state *calls =
        line_notifier_calls(replica_view(n->context->replica), target);
    (void)line_dialog_set_calls(d, calls);
    presence_state_unref(calls);
    entropy_fill(random, sizeof(random));
    (void)hex_write(span_of(random, sizeof(random)), d->tag);
    (void)hashmap_set(&n->by_tag, span_text(d->tag), d);
    d->next = hashmap_set(&n->by_key, span_text(d->key), d);
    metric_set(n->dialog_count, (double)hashmap_count(&n->by_tag));
    if (!n->watch)
        n->watch = line_watch_new(n->context,
                                  &(struct line_watch_events){line_notifier_line_changed,
                                                              line_notifier_all_changed, n});
    return d;
}

/* NULL after replying with an error. */
static struct line_dialog *line_notifier_begin(struct line_notifier *n,
                                               struct sip_incoming *request)
{
    const struct sip_msg *message = request->message;
    const char *type = line_notifier_type(message);
    struct phone_state_target target = {0};
    struct span name;

    if (sip_address_unescape(message->uri.user, &request->arena, &name) == 0)
        target = phone_state_find(replica_view(n->context->replica), name, message->uri.host,
                                  &request->arena);
    if (message->contact_count != 1)
        sip_incoming_reply_status(request, 400, "SUBSCRIBE needs one Contact");
    else if (target.lines.count == 0)
        sip_incoming_reply_status(request, 404,
                                  target.is_ambiguous
                                      ? "the number is in several partitions"
                                      : "no line has this user, number or device");
    else if (!target.is_published)
        sip_incoming_reply_status(request, 403, "the user does not publish phone presence");
    else if (!type)
        sip_incoming_reply_status(request, 406, "Accept has no type of this event package");
    else if (hashmap_count(&n->by_tag) >= LINE_DIALOGS_MAX)
        sip_incoming_reply_status(request, 503, "too many subscriptions");
    else
        return line_dialog_new(n, request, type, &target);
    return NULL;
}

/* NULL after replying with an error. */
static struct line_dialog *line_notifier_continue(struct line_notifier *n,
                                                  struct sip_incoming *request)
{
    const struct sip_msg *message = request->message;
    struct line_dialog *d = hashmap_find(&n->by_tag, message->to.tag);

    if (!d || d->end_reason || !span_is(message->call_id, d->call_id) ||
        !span_is(message->from.tag, d->remote_tag))
        sip_incoming_reply_status(request, 481, NULL);
    else if (message->cseq < d->remote_cseq)
        sip_incoming_reply_status(request, 500, "CSeq is lower than the last one");
    else
        return d;
    return NULL;
}

static void line_notifier_subscribe(struct sip_incoming *request, void *state)
{
    CLEANUP(strbuf_done) struct strbuf headers = {0};
    struct line_notifier *n = state;
    const struct sip_msg *message = request->message;
    struct line_dialog *d = message->to.tag.size > 0 ? line_notifier_continue(n, request)
                                                     : line_notifier_begin(n, request);
    if (!d)
        return;
    const uint32_t expires = message->has_expires && message->expires < LINE_EXPIRES_MAX
                                 ? message->expires
                                 : LINE_EXPIRES_MAX;
    if (message->contact_count == 1) {
        free(d->contact);
        d->contact = im_command_text(message->contacts[0].uri.text);
    }
    d->flow = request->source;
    d->remote_cseq = message->cseq;
    d->expires_ms = loop_now_ms(n->context->loop) + expires * 1000ULL;
    d->end_reason = expires == 0 ? "timeout" : NULL;
    if (expires > 0)
        wheel_set(loop_wheel(n->context->loop), &d->expiry, d->expires_ms);
    sip_text_add_number(&headers, "Expires", expires);
    sip_incoming_reply(request,
                       &(struct sip_incoming_response){.status = 200,
                                                       .headers = strbuf_span(&headers),
                                                       .to_tag = span_text(d->tag),
                                                       .is_for_dialog = true});
    line_dialog_notify(d);
}

/* ---- The module ------------------------------------------------------------------------- */

static void *line_notifier_open(struct sip_context *context)
{
    struct line_notifier *n = mem_zeroed(1, sizeof(*n));
    n->context = context;
    n->dialog_count = metric_gauge("phone_line_subscriptions",
                                   "Subscriptions to the lines of this telephony node.");
    return n;
}

/* Ends the subscriptions of peers that are no longer trusted. */
static void line_notifier_tick(void *state)
{
    struct line_notifier *n = state;
    void *value = NULL;

    if (!sip_admission_poll_trust(n->context, &n->trust_version))
        return;
    for (size_t at = 0; hashmap_next(&n->by_tag, &at, NULL, &value);) {
        struct line_dialog *d = value;
        if (!d->end_reason && !sip_admission_still_trusts(n->context, &d->flow)) {
            d->end_reason = "deactivated";
            line_dialog_notify(d);
        }
    }
}

static void line_notifier_close(void *state)
{
    struct line_notifier *n = state;
    void *d = NULL;

    line_watch_free(n->watch);
    for (size_t at = 0; hashmap_next(&n->by_tag, &at, NULL, &d);)
        line_dialog_free(d);
    hashmap_done(&n->by_tag);
    hashmap_done(&n->by_key);
    free(n);
}

static const struct sip_context_route line_notifier_routes[] = {
    {SIP_MSG_SUBSCRIBE, "presence", NULL, SIP_ADMIT_TRUNK, line_notifier_subscribe},
    {SIP_MSG_SUBSCRIBE, "dialog", NULL, SIP_ADMIT_TRUNK, line_notifier_subscribe},
    {0},
};

const struct sip_module line_notifier_module = {.routes = line_notifier_routes,
                                                .is_telephony_only = true,
                                                .open = line_notifier_open,
                                                .tick = line_notifier_tick,
                                                .close = line_notifier_close};
