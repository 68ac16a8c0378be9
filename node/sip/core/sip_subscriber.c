/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/core/sip_subscriber.h"

#include "base/sys/metric.h"
#include "base/util/backoff.h"
#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "node/sip/core/sip_incoming.h"
#include "node/sip/core/sip_random.h"
#include "proto/auth/sip_digest.h"
#include "proto/sip/sip_text.h"
#include "proto/sip/sip_txn.h"

enum {
    SUBSCRIBER_EXPIRES_S = 3600,
    SUBSCRIBER_RETRY_MS = 1000,
    SUBSCRIBER_RETRY_MAX_MS = 300000,
    SUBSCRIBER_WAIT_MAX_S = 86400,
    SUBSCRIBER_STABLE_MS = 2000, /* a dialog that ends sooner is not replaced at once */
};

struct sip_subscribers {
    struct sip_context *context;
    struct hashmap tags; /* our tag to its subscription */
    struct metric *gauge;
};

struct sip_subscriber {
    struct sip_subscribers *all;
    struct sip_subscriber_config config;
    struct arena arena; /* the strings of config */
    struct sip_hop flow;
    struct sip_client_call *call;
    struct wheel_timer timer;
    uint32_t retry_ms;
    uint32_t sent_expires;
    bool has_credentials; /* the last request had */
    bool is_closed;       /* only waiting for its last NOTIFY */

    /* The dialog. */
    char tag[SIP_RANDOM_TAG_SIZE], call_id[SIP_RANDOM_TAG_SIZE];
    struct strbuf remote_tag, target, route;
    struct sip_hop peer;
    uint32_t cseq, remote_cseq;
    uint64_t started_ms, refresh_ms;
    bool is_started, is_notified, has_peer;
};

static void subscriber_answered(const struct sip_client_result *result, void *arg);

static uint64_t subscriber_now(const struct sip_subscriber *s)
{
    return loop_now_ms(s->all->context->loop);
}

static void subscriber_wake(struct sip_subscriber *s, uint64_t due_ms)
{
    wheel_set(loop_wheel(s->all->context->loop), &s->timer, due_ms);
}

/* credentials: a header line, or empty. */
static void subscriber_send_with(struct sip_subscriber *s, uint32_t expires,
                                 struct span credentials)
{
    CLEANUP(strbuf_done) struct strbuf headers = {0};
    struct sip_client_request request = s->config.request;
    sip_text_add_header(&headers, "Event", span_text(s->config.event));
    if (s->config.accept)
        sip_text_add_header(&headers, "Accept", span_text(s->config.accept));
    sip_text_add_number(&headers, "Expires", expires);
    strbuf_add(&headers, request.headers);
    strbuf_add(&headers, credentials);
    s->sent_expires = expires;
    s->has_credentials = credentials.size > 0;
    request.headers = strbuf_span(&headers);
    request.call_id = span_of(s->call_id, sizeof(s->call_id));
    request.from_tag = span_of(s->tag, sizeof(s->tag));
    request.cseq = ++s->cseq;
    if (s->target.size > 0) {
        request.uri = strbuf_span(&s->target);
        request.to_tag = strbuf_span(&s->remote_tag);
        request.route = strbuf_span(&s->route);
        request.next_hop = SPAN_NONE;
    }
    if (s->has_peer && !request.is_flow_only)
        request.flow = &s->peer;
    sip_client_cancel(s->call);
    s->call = sip_client_send(s->all->context, &request, subscriber_answered, s);
}

static void subscriber_send(struct sip_subscriber *s, uint32_t expires)
{
    subscriber_send_with(s, expires, SPAN(""));
}

/* Repeats the request with an answer to the first challenge that we support (RFC 8760, 2.4). */
static bool subscriber_authenticate(struct sip_subscriber *s, const struct sip_msg *response)
{
    CLEANUP(strbuf_done) struct strbuf header = {0};
    const bool is_proxy = response->status == 407;
    char cnonce[SIP_RANDOM_TAG_SIZE];
    if (s->has_credentials || s->config.username.size == 0)
        return false;
    const struct sip_digest_client client = {
        s->config.username, s->config.password, SPAN("SUBSCRIBE"),
        s->target.size > 0 ? strbuf_span(&s->target) : s->config.request.uri,
        sip_random_tag(s->all->context->random, cnonce)};
    strbuf_add_text(&header, is_proxy ? "Proxy-Authorization: " : "Authorization: ");
    for (size_t i = 0; i < response->header_count; i++) {
        const struct sip_msg_header *h = &response->headers[i];
        if (!sip_text_is(h->name, is_proxy ? "Proxy-Authenticate" : "WWW-Authenticate") ||
            sip_digest_answer(h->value, &client, &header) < 0)
            continue;
        strbuf_add_text(&header, "\r\n");
        subscriber_send_with(s, s->sent_expires, strbuf_span(&header));
        return true;
    }
    return false;
}

static void subscriber_end_dialog(struct sip_subscriber *s)
{
    if (s->is_started)
        hashmap_remove(&s->all->tags, span_of(s->tag, sizeof(s->tag)));
    s->is_started = s->is_notified = s->has_peer = false;
    s->cseq = s->remote_cseq = 0;
    s->refresh_ms = 0;
    strbuf_clear(&s->remote_tag);
    strbuf_clear(&s->target);
    strbuf_clear(&s->route);
    sip_client_cancel(STEAL(s->call));
    wheel_cancel(loop_wheel(s->all->context->loop), &s->timer);
}

static void subscriber_free(struct sip_subscriber *s)
{
    subscriber_end_dialog(s);
    strbuf_done(&s->remote_tag);
    strbuf_done(&s->target);
    strbuf_done(&s->route);
    arena_wipe(&s->arena);
    free(s);
}

static void subscriber_start_dialog(struct sip_subscriber *s)
{
    struct sip_random *random = s->all->context->random;
    sip_random_tag(random, s->call_id);
    hashmap_set(&s->all->tags, sip_random_tag(random, s->tag), s);
    s->is_started = true;
    s->started_ms = subscriber_now(s);
    subscriber_send(s, s->config.expires);
}

/* Ends the dialog and reports why. wait_s: the delay that the peer requests, or -1 for our own.
 * The subscription may be freed afterwards. */
static void subscriber_lose(struct sip_subscriber *s, struct sip_subscriber_news news,
                            int64_t wait_s)
{
    if (s->is_closed) {
        subscriber_free(s);
        return;
    }
    const bool was_stable =
        s->is_notified && subscriber_now(s) - s->started_ms >= SUBSCRIBER_STABLE_MS;
    subscriber_end_dialog(s);
    if (was_stable)
        s->retry_ms = 0;
    uint64_t delay_ms = wait_s < 0 && s->retry_ms == 0 ? SUBSCRIBER_RETRY_MS : s->retry_ms;
    s->retry_ms =
        (uint32_t)backoff_next(delay_ms, SUBSCRIBER_RETRY_MS, SUBSCRIBER_RETRY_MAX_MS);
    if (wait_s > 0)
        delay_ms = (uint64_t)MIN(wait_s, SUBSCRIBER_WAIT_MAX_S) * 1000;
    if (news.state == SIP_SUBSCRIBER_RETRYING)
        subscriber_wake(s, subscriber_now(s) + delay_ms);
    s->config.changed(&news, s->config.arg);
}

static void subscriber_timer_expired(struct wheel_timer *timer, void *arg)
{
    struct sip_subscriber *s = arg;
    (void)timer;
    if (s->is_closed || (s->is_started && !s->is_notified))
        subscriber_lose(
            s, (struct sip_subscriber_news){SIP_SUBSCRIBER_RETRYING, NULL, "no NOTIFY arrived"},
            -1);
    else if (!s->is_started)
        subscriber_start_dialog(s);
    else if (!s->call)
        subscriber_send(s, s->config.expires);
}

/* Refreshes 32 s or a tenth before the end, but not before half of the time has passed. A
 * NOTIFY can only bring the refresh forward. */
static void subscriber_plan_refresh(struct sip_subscriber *s, uint32_t expires_s,
                                    bool is_granted)
{
    const uint64_t left_ms = MIN(expires_s, s->config.expires) * 1000ULL;
    const uint64_t margin_ms = MAX(left_ms / 10, SIP_TXN_TIMEOUT_MS);
    uint64_t wait_ms = margin_ms < left_ms / 2 ? left_ms - margin_ms : left_ms / 2;
    if (wait_ms < SIP_TXN_T1_MS)
        wait_ms = SIP_TXN_T1_MS;
    if (is_granted || !s->refresh_ms || subscriber_now(s) + wait_ms < s->refresh_ms)
        s->refresh_ms = subscriber_now(s) + wait_ms;
    subscriber_wake(s, s->is_notified ? s->refresh_ms : subscriber_now(s) + SIP_TXN_TIMEOUT_MS);
}

static int64_t subscriber_wait_of(struct span seconds)
{
    const uint32_t wait_s = sip_text_seconds(seconds, 0);
    return wait_s ? (int64_t)wait_s : -1;
}

static void subscriber_answered(const struct sip_client_result *result, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    struct sip_subscriber *s = arg;
    const struct sip_msg *m = result->response;
    const unsigned status = result->status;
    s->call = NULL;
    if (m && status < 300) {
        s->peer = result->hop;
        s->has_peer = true;
        if (!s->is_closed)
            subscriber_plan_refresh(s, m->has_expires ? m->expires : s->config.expires, true);
        return;
    }
    if (m && (status == 401 || status == 407) && subscriber_authenticate(s, m))
        return;
    const uint32_t least = m ? sip_text_seconds(sip_msg_header(m, "Min-Expires"), 0) : 0;
    if (status == 423 && least > s->config.expires && !s->is_closed) {
        s->config.expires = least;
        subscriber_send(s, least);
        return;
    }
    const bool is_refusal =
        !s->is_notified && (status == 403 || status == 404 || status == 405 || status == 410 ||
                            status == 489 || status == 603 || status == 604);
    if (m)
        strbuf_printf(&why, "%u %.*s", status, SPAN_ARG(m->reason));
    const struct sip_subscriber_news news = {is_refusal ? SIP_SUBSCRIBER_REFUSED
                                                        : SIP_SUBSCRIBER_RETRYING,
                                             NULL, m ? why.data : result->error};
    subscriber_lose(s, news,
                    status == 481
                        ? 0
                        : subscriber_wait_of(m ? sip_msg_header(m, "Retry-After") : SPAN_NONE));
}

static void subscriber_terminated(struct sip_subscriber *s, const struct sip_msg *notify,
                                  struct span state)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    const struct span reason = sip_text_param(state, "reason");
    const bool is_final = sip_text_is(reason, "rejected") ||
                          sip_text_is(reason, "noresource") || sip_text_is(reason, "invariant");
    const bool is_at_once =
        sip_text_is(reason, "deactivated") || sip_text_is(reason, "timeout");
    strbuf_add(&why, reason.size ? reason : SPAN("terminated"));
    const struct sip_subscriber_news news = {
        is_final ? SIP_SUBSCRIBER_REFUSED : SIP_SUBSCRIBER_RETRYING, notify, why.data};
    subscriber_lose(s, news,
                    is_at_once ? 0 : subscriber_wait_of(sip_text_param(state, "retry-after")));
}

/* The first NOTIFY establishes the dialog (RFC 6665, 4.4.1), and each may change its target. */
static void subscriber_take_notify(struct sip_subscriber *s, const struct sip_msg *m,
                                   struct span state)
{
    const bool is_first = !s->is_notified;
    if (is_first) {
        strbuf_add(&s->remote_tag, m->from.tag);
        strbuf_add(&s->route, m->record_route);
    }
    if (m->contact_count > 0) {
        if (!is_first && !span_equal(m->contacts[0].uri.text, strbuf_span(&s->target)))
            s->has_peer = false;
        strbuf_clear(&s->target);
        strbuf_add(&s->target, m->contacts[0].uri.text);
    } else if (is_first) {
        strbuf_add(&s->target, s->config.request.uri);
    }
    s->is_notified = true;
    s->remote_cseq = m->cseq;
    if (sip_text_is(sip_text_value(state), "terminated")) {
        subscriber_terminated(s, m, state);
    } else if (s->is_closed && is_first) {
        subscriber_send(s, 0);
    } else if (!s->is_closed) {
        const bool is_active = sip_text_is(sip_text_value(state), "active");
        subscriber_plan_refresh(
            s, sip_text_seconds(sip_text_param(state, "expires"), s->config.expires), false);
        s->config.changed(&(struct sip_subscriber_news){is_active ? SIP_SUBSCRIBER_ACTIVE
                                                                  : SIP_SUBSCRIBER_PENDING,
                                                        m, NULL},
                          s->config.arg);
    }
}

static void subscriber_notified(struct sip_incoming *request, void *arg)
{
    const struct sip_subscribers *all = arg;
    const struct sip_msg *m = request->message;
    const struct span state = sip_msg_header(m, "Subscription-State");
    struct sip_subscriber *s = m->to.tag.size ? hashmap_find(&all->tags, m->to.tag) : NULL;
    if (!s || !span_equal(m->call_id, span_of(s->call_id, sizeof(s->call_id))) ||
        (s->is_notified && !span_equal(m->from.tag, strbuf_span(&s->remote_tag)))) {
        sip_incoming_reply_status(request, 481, NULL);
    } else if (!span_is(m->event, s->config.event)) {
        sip_incoming_reply_status(request, 489, NULL);
    } else if (state.size == 0) {
        sip_incoming_reply_status(request, 400, "Subscription-State is missing");
    } else if (s->is_notified && m->cseq < s->remote_cseq) {
        sip_incoming_reply_status(request, 500, "CSeq is lower than the last one");
    } else {
        if (!s->is_notified || m->cseq > s->remote_cseq) /* else a retransmission */
            subscriber_take_notify(s, m, state);
        sip_incoming_reply(
            request, &(struct sip_incoming_response){.status = 200, .is_for_dialog = true});
    }
}

struct sip_subscriber *sip_subscriber_open(struct sip_context *context,
                                           const struct sip_subscriber_config *config)
{
    struct sip_subscriber *s = mem_zeroed(1, sizeof(*s));
    const struct sip_client_request *given = &config->request;
    s->all = context->subscribers;
    s->config = *config;
    s->config.expires = config->expires ? config->expires : SUBSCRIBER_EXPIRES_S;
    s->config.request = (struct sip_client_request){
        .method = SIP_MSG_SUBSCRIBE,
        .uri = arena_copy(&s->arena, given->uri),
        .from = arena_copy(&s->arena, given->from),
        .to = arena_copy(&s->arena, given->to.size ? given->to : given->uri),
        .headers = arena_copy(&s->arena, given->headers),
        .has_contact = true,
        .route = arena_copy(&s->arena, given->route),
        .next_hop = arena_copy(&s->arena, given->next_hop),
        .flow = given->flow ? &s->flow : NULL,
        .is_flow_only = given->is_flow_only,
        .tls_name = arena_text(&s->arena, span_text(given->tls_name)),
        .tls_ca = arena_text(&s->arena, span_text(given->tls_ca))};
    s->config.username = arena_copy(&s->arena, config->username);
    s->config.password = arena_copy(&s->arena, config->password);
    if (given->flow)
        s->flow = *given->flow;
    s->timer = (struct wheel_timer){.expired = subscriber_timer_expired, .arg = s};
    metric_add(s->all->gauge, 1);
    subscriber_start_dialog(s);
    return s;
}

void sip_subscriber_refresh(struct sip_subscriber *subscriber)
{
    if (!subscriber->is_started) {
        wheel_cancel(loop_wheel(subscriber->all->context->loop), &subscriber->timer);
        subscriber->retry_ms = 0;
        subscriber_start_dialog(subscriber);
    } else if (subscriber->is_notified && !subscriber->call) {
        subscriber_send(subscriber, subscriber->config.expires);
    }
}

void sip_subscriber_close(struct sip_subscriber *subscriber)
{
    if (!subscriber)
        return;
    metric_add(subscriber->all->gauge, -1);
    if (!subscriber->is_started) {
        subscriber_free(subscriber);
        return;
    }
    subscriber->is_closed = true;
    subscriber_wake(subscriber, subscriber_now(subscriber) + SIP_TXN_TIMEOUT_MS);
    if (subscriber->is_notified)
        subscriber_send(subscriber, 0);
}

static void *subscribers_open(struct sip_context *context)
{
    struct sip_subscribers *all = mem_zeroed(1, sizeof(*all));
    all->context = context;
    all->gauge = metric_gauge("sip_outgoing_subscriptions",
                              "Subscriptions of this node to gateways and SIP clients.");
    context->subscribers = all;
    return all;
}

static void subscribers_release(void *state)
{
    struct sip_subscribers *all = state;
    void *each = NULL;
    for (size_t at = 0; hashmap_next(&all->tags, &at, NULL, &each);) {
        struct sip_subscriber *s = each;
        s->is_started = false; /* do not modify the map while iterating */
        subscriber_free(s);
    }
    hashmap_done(&all->tags);
    free(all);
}

static const struct sip_context_route subscriber_routes[] = {
    {SIP_MSG_NOTIFY, NULL, NULL, SIP_ADMIT_ANYONE, subscriber_notified},
    {.handle = NULL},
};

const struct sip_module sip_subscriber_module = {
    .routes = subscriber_routes, .open = subscribers_open, .release = subscribers_release};
