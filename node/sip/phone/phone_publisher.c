/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/phone/phone_publisher.h"

#include <stdio.h>

#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/util/backoff.h"
#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "base/util/utf8.h"
#include "cluster/services/telephony/phone/phone_state.h"
#include "node/sip/core/sip_client.h"
#include "node/sip/phone/phone_document.h"
#include "proto/sip/body/pidf.h"
#include "proto/sip/sip_text.h"

enum {
    PUBLISHER_WINDOW = 64, /* requests in flight; one while no destination works */
    PUBLISHER_TICK_MS = 250,
    PUBLISHER_SILENCE_MS = 4000,
    PUBLISHER_PROBE_MS = 3000,
    PUBLISHER_PAUSE_MS = 500,      /* after every destination has failed */
    PUBLISHER_RETRY_MIN_MS = 1000, /* for one user; doubles */
    PUBLISHER_RETRY_MAX_MS = 120000,
};

struct published_user {
    struct phone_publisher *publisher;
    struct published_user *next; /* in the queue */
    struct wheel_timer timer;    /* refresh or retry */
    struct sip_client_call *call;
    char *etag;
    struct presence_state *calls; /* NULL: none */
    uint32_t calls_version, sent_calls_version, accepted_calls_version;
    uint32_t flags, sent_flags, accepted_flags;
    uint32_t etag_epoch, sent_epoch, sent_attempt, sweep, retry_ms;
    bool is_queued, is_deferred, is_final, is_forgotten;
    char id[];
};

struct phone_publisher {
    struct sip_context *context;
    struct arena arena; /* holds the configuration */
    struct phone_publisher_config config;
    struct hashmap users;
    struct published_user *queue, **queue_end, *in_flight[PUBLISHER_WINDOW];
    size_t in_flight_count, probe_position;
    struct wheel_timer tick;
    uint64_t active_ms; /* time of the last response, or of the first request after idling */
    uint64_t paused_until_ms;
    uint32_t attempt;  /* counts changes of destination, and selects it */
    uint32_t failures; /* destinations that failed in a row */
    uint32_t epoch;    /* entity tags of earlier epochs are invalid */
    uint32_t sweep;
    bool is_up, has_deferred;
    char status[400];
    struct metric *accepted, *failed;
};

static void publisher_pump(struct phone_publisher *p);

static uint64_t publisher_now(const struct phone_publisher *p)
{
    return loop_now_ms(p->context->loop);
}

static const struct phone_publisher_destination *
publisher_destination(const struct phone_publisher *p)
{
    return &p->config.destinations[p->attempt % p->config.destination_count];
}

/* ---- Users ------------------------------------------------------------------------------ */

static void published_user_free(struct published_user *user)
{
    wheel_cancel(loop_wheel(user->publisher->context->loop), &user->timer);
    sip_client_cancel(user->call);
    presence_state_unref(user->calls);
    free(user->etag);
    free(user);
}

static void published_user_remove(struct published_user *user)
{
    (void)hashmap_remove(&user->publisher->users, span_text(user->id));
    published_user_free(user);
}

/* A user with a request in flight is not queued; it is checked again after the response. */
static void published_user_queue(struct published_user *user)
{
    struct phone_publisher *p = user->publisher;

    if (user->is_queued || user->call)
        return;
    wheel_cancel(loop_wheel(p->context->loop), &user->timer);
    user->is_queued = true;
    user->next = NULL;
    *p->queue_end = user;
    p->queue_end = &user->next;
}

static void published_user_due(struct wheel_timer *timer, void *arg)
{
    struct published_user *user = arg;
    (void)timer;
    published_user_queue(user);
    publisher_pump(user->publisher);
}

static void published_user_wait(struct published_user *user, uint64_t ms)
{
    wheel_set(loop_wheel(user->publisher->context->loop), &user->timer,
              publisher_now(user->publisher) + ms);
}

static void published_user_back_off(struct published_user *user)
{
    user->retry_ms =
        (uint32_t)backoff_next(user->retry_ms, PUBLISHER_RETRY_MIN_MS, PUBLISHER_RETRY_MAX_MS);
    published_user_wait(user, user->retry_ms);
}

static bool published_user_has_etag(const struct published_user *user)
{
    return user->etag && user->etag_epoch == user->publisher->epoch;
}

static void publisher_republish(struct phone_publisher *p)
{
    void *user = NULL;
    p->epoch++;
    for (size_t at = 0; hashmap_next(&p->users, &at, NULL, &user);)
        published_user_queue(user);
}

/* ---- Destinations ----------------------------------------------------------------------- */

static void publisher_destination_works(struct phone_publisher *p)
{
    void *value = NULL;

    /* Users who were refused while no destination worked need not wait any longer. */
    for (size_t at = 0; p->has_deferred && hashmap_next(&p->users, &at, NULL, &value);)
        if (((struct published_user *)value)->is_deferred)
            published_user_queue(value);
    p->has_deferred = false;
    p->failures = 0;
    if (p->is_up)
        return;
    p->is_up = true;
    (void)snprintf(p->status, sizeof(p->status), "%s", publisher_destination(p)->next_hop);
    log_info("phone: publishing", LOG_STR("peer", p->config.name), LOG_STR("to", p->status));
}

static void publisher_destination_failed(struct phone_publisher *p, const char *why)
{
    const char *hop = publisher_destination(p)->next_hop;

    if (p->failures < p->config.destination_count) {
        (void)snprintf(p->status, sizeof(p->status), "%s: %s", hop, why);
        log_warn("phone: a destination does not accept PUBLISH",
                 LOG_STR("peer", p->config.name), LOG_STR("why", p->status));
    } else if (p->attempt % p->config.destination_count == 0) {
        (void)snprintf(p->status, sizeof(p->status), "%s: %s", hop, why);
    }
    p->is_up = false;
    p->attempt++;
    if (++p->failures >= p->config.destination_count)
        p->paused_until_ms = publisher_now(p) + PUBLISHER_PAUSE_MS;
}

static void publisher_end_call(struct published_user *user)
{
    struct phone_publisher *p = user->publisher;
    size_t i = 0;

    while (p->in_flight[i] != user)
        i++;
    p->in_flight[i] = p->in_flight[--p->in_flight_count];
    user->call = NULL;
}

/* The peer may have applied a request that it did not answer, so its entity tag is invalid. */
static void publisher_abandon_calls(struct phone_publisher *p)
{
    while (p->in_flight_count > 0) {
        struct published_user *user = p->in_flight[0];
        sip_client_cancel(user->call);
        publisher_end_call(user);
        free(STEAL(user->etag));
        published_user_queue(user);
    }
}

/* ---- Requests --------------------------------------------------------------------------- */

static void publisher_accepted(struct published_user *user, const struct sip_msg *response)
{
    const uint32_t asked = user->publisher->config.expires;
    const uint64_t granted =
        response->has_expires && response->expires > 0 && response->expires < asked
            ? response->expires
            : asked;

    free(user->etag);
    user->etag = response->etag.size ? mem_text(response->etag.ptr, response->etag.size) : NULL;
    if (user->sent_flags == PHONE_PUBLISHER_REMOVE)
        free(STEAL(user->etag));
    user->etag_epoch = user->sent_epoch;
    user->accepted_flags = user->sent_flags;
    user->accepted_calls_version = user->sent_calls_version;
    user->retry_ms = 0;
    if (user->flags != user->sent_flags || user->calls_version != user->sent_calls_version ||
        user->sent_epoch != user->publisher->epoch)
        published_user_queue(user);
    else if (user->is_final)
        published_user_remove(user);
    else /* at 50 to 75 % of the lifetime, so that refreshes spread out */
        published_user_wait(user, granted * (500 + hashmap_hash(span_text(user->id)) % 250));
}

/* The destination works, but it refuses this request. */
static void publisher_refused(struct published_user *user, const struct sip_msg *response)
{
    struct phone_publisher *p = user->publisher;
    const uint32_t minimum = sip_text_seconds(sip_msg_header(response, "Min-Expires"), 0);

    if (response->status == 412 && user->etag) {
        if (published_user_has_etag(user)) {
            log_info("phone: the peer has lost its state; publishing everything again",
                     LOG_STR("peer", p->config.name));
            publisher_republish(p);
        }
        free(STEAL(user->etag));
        published_user_queue(user);
    } else if (response->status == 423 && minimum > 0 && user->retry_ms == 0) {
        p->config.expires = MAX(minimum, p->config.expires);
        user->retry_ms = PUBLISHER_RETRY_MIN_MS;
        published_user_queue(user);
    } else if (user->is_final) {
        published_user_remove(user);
    } else {
        published_user_back_off(user);
    }
}

static void publisher_failed(struct published_user *user,
                             const struct sip_client_result *result)
{
    struct phone_publisher *p = user->publisher;
    const struct sip_msg *response = result->response;
    char why[200];

    if (response)
        (void)snprintf(why, sizeof(why), "%u %.*s", result->status,
                       SPAN_ARG(utf8_cut(response->reason, 60)));
    if (user->sent_attempt == p->attempt)
        publisher_destination_failed(p, response ? why : result->error);
    /* An error that concerns only this user must not keep the publisher paused. */
    user->is_deferred = response && p->failures >= p->config.destination_count;
    p->has_deferred |= user->is_deferred;
    if (user->is_deferred)
        published_user_back_off(user);
    else
        published_user_queue(user);
}

static void publisher_answered(const struct sip_client_result *result, void *arg)
{
    struct published_user *user = arg;
    struct phone_publisher *p = user->publisher;
    const unsigned status = result->status;
    const bool is_failure = !result->response || status == 401 || status == 403 ||
                            status == 405 || status == 407 || status == 408 || status == 489 ||
                            status / 100 == 5;

    publisher_end_call(user);
    p->active_ms = publisher_now(p);
    metric_add(status / 100 == 2 ? p->accepted : p->failed, 1);
    if (!is_failure && user->sent_attempt == p->attempt)
        publisher_destination_works(p);
    if (user->is_forgotten)
        published_user_remove(user);
    else if (is_failure)
        publisher_failed(user, result);
    else if (status / 100 == 2)
        publisher_accepted(user, result->response);
    else
        publisher_refused(user, result->response);
    publisher_pump(p);
}

static void publisher_send(struct phone_publisher *p, struct published_user *user)
{
    CLEANUP(strbuf_done) struct strbuf uri = {0}, headers = {0}, body = {0};
    const struct phone_publisher_destination *destination = publisher_destination(p);
    const bool has_etag = published_user_has_etag(user);
    const bool is_removal = user->flags == PHONE_PUBLISHER_REMOVE;

    phone_document_user_uri(&uri, user->id, destination->host);
    sip_text_add_header(&headers, "Event", SPAN("presence"));
    sip_text_add_header(&headers, PHONE_STATE_SCOPE_HEADER, SPAN("user"));
    sip_text_add_number(&headers, "Expires", is_removal ? 0 : p->config.expires);
    if (has_etag)
        sip_text_add_header(&headers, "SIP-If-Match", span_text(user->etag));
    if (!is_removal && (!has_etag || user->flags != user->accepted_flags ||
                        user->calls_version != user->accepted_calls_version))
        phone_document_pidf(&body, strbuf_span(&uri), user->flags, user->calls);
    const struct sip_client_request request = {.method = SIP_MSG_PUBLISH,
                                               .uri = strbuf_span(&uri),
                                               .from = strbuf_span(&uri),
                                               .headers = strbuf_span(&headers),
                                               .content_type =
                                                   body.size ? SPAN(PIDF_TYPE) : SPAN_NONE,
                                               .body = strbuf_span(&body),
                                               .next_hop = span_text(destination->next_hop)};
    user->is_deferred = false;
    user->sent_flags = user->flags;
    user->sent_calls_version = user->calls_version;
    user->sent_epoch = p->epoch;
    user->sent_attempt = p->attempt;
    if (p->in_flight_count == 0)
        p->active_ms = publisher_now(p);
    p->in_flight[p->in_flight_count++] = user;
    user->call = sip_client_send(p->context, &request, publisher_answered, user);
}

static void publisher_pump(struct phone_publisher *p)
{
    while (p->queue && p->in_flight_count < (p->is_up ? PUBLISHER_WINDOW : 1) &&
           publisher_now(p) >= p->paused_until_ms) {
        struct published_user *user = p->queue;
        p->queue = user->next;
        if (!p->queue)
            p->queue_end = &p->queue;
        user->is_queued = false;
        if (user->is_forgotten ||
            (user->flags == PHONE_PUBLISHER_REMOVE && !published_user_has_etag(user)))
            published_user_remove(user);
        else
            publisher_send(p, user);
    }
}

/* Refreshes the next user with an entity tag, or any user while no destination works. */
static void publisher_probe(struct phone_publisher *p)
{
    void *user = NULL;

    for (size_t i = 0; i <= hashmap_count(&p->users); i++) {
        if (!hashmap_next(&p->users, &p->probe_position, NULL, &user)) {
            p->probe_position = 0;
        } else if (!p->is_up || published_user_has_etag(user)) {
            published_user_queue(user);
            break;
        }
    }
    p->active_ms = publisher_now(p);
}

static void publisher_tick(struct wheel_timer *timer, void *arg)
{
    struct phone_publisher *p = arg;
    const uint64_t quiet_ms = publisher_now(p) - p->active_ms;

    if (p->in_flight_count > 0 && quiet_ms >= PUBLISHER_SILENCE_MS) {
        publisher_abandon_calls(p);
        publisher_destination_failed(p, "no answer");
    } else if (p->in_flight_count == 0 && !p->queue && quiet_ms >= PUBLISHER_PROBE_MS) {
        publisher_probe(p);
    }
    publisher_pump(p);
    wheel_set(loop_wheel(p->context->loop), timer, publisher_now(p) + PUBLISHER_TICK_MS);
}

/* ---- The interface ---------------------------------------------------------------------- */

void phone_publisher_configure(struct phone_publisher *p,
                               const struct phone_publisher_config *config)
{
    arena_reset(&p->arena);
    struct phone_publisher_destination *copies =
        arena_zeroed(&p->arena, config->destination_count * sizeof(*copies));
    for (size_t i = 0; i < config->destination_count; i++)
        copies[i] = (struct phone_publisher_destination){
            arena_text(&p->arena, span_text(config->destinations[i].host)),
            arena_text(&p->arena, span_text(config->destinations[i].next_hop))};
    p->config = *config;
    p->config.name = arena_text(&p->arena, span_text(config->name));
    p->config.destinations = copies;
    p->attempt = p->failures = 0;
    p->is_up = false;
    p->status[0] = '\0';
    publisher_abandon_calls(p);
    publisher_republish(p);
}

struct phone_publisher *phone_publisher_new(struct sip_context *context,
                                            const struct phone_publisher_config *config)
{
    static const char name[] = "phone_publishes_total";
    static const char help[] = "PUBLISH requests sent over the publish trunk or to gateways.";
    struct phone_publisher *p = mem_zeroed(1, sizeof(*p));

    p->context = context;
    p->queue_end = &p->queue;
    p->tick = (struct wheel_timer){.expired = publisher_tick, .arg = p};
    p->accepted = metric_counter(name, help, "result", "accepted");
    p->failed = metric_counter(name, help, "result", "failed");
    phone_publisher_configure(p, config);
    wheel_set(loop_wheel(context->loop), &p->tick, publisher_now(p));
    return p;
}

void phone_publisher_free(struct phone_publisher *p)
{
    void *user = NULL;

    if (!p)
        return;
    for (size_t at = 0; hashmap_next(&p->users, &at, NULL, &user);)
        published_user_free(user);
    hashmap_done(&p->users);
    wheel_cancel(loop_wheel(p->context->loop), &p->tick);
    arena_done(&p->arena);
    free(p);
}

static void publisher_change(struct phone_publisher *p, const char *id, uint32_t flags,
                             struct presence_state *calls, bool is_final)
{
    struct published_user *user = hashmap_find(&p->users, span_text(id));
    const bool is_new = !user;

    if (is_new) {
        user = mem_zeroed(1, sizeof(*user) + strlen(id) + 1);
        user->publisher = p;
        user->timer = (struct wheel_timer){.expired = published_user_due, .arg = user};
        memcpy(user->id, id, strlen(id));
        (void)hashmap_set(&p->users, span_text(id), user);
    }
    const bool has_other_calls =
        calls && user->calls ? !presence_state_equal(calls, user->calls) : calls != user->calls;
    if (has_other_calls) {
        presence_state_unref(user->calls);
        user->calls = calls ? presence_state_ref(calls) : NULL;
        user->calls_version++;
    }
    if (is_new || has_other_calls || flags != user->flags || is_final != user->is_final)
        published_user_queue(user);
    user->flags = flags;
    user->is_final = is_final;
    user->is_forgotten = false;
    user->sweep = p->sweep;
}

void phone_publisher_set(struct phone_publisher *p, const char *user_id, uint32_t flags,
                         struct presence_state *calls)
{
    publisher_change(p, user_id, flags, calls, false);
    publisher_pump(p);
}

void phone_publisher_finish(struct phone_publisher *p, const char *user_id, uint32_t flags)
{
    publisher_change(p, user_id, flags, NULL, true);
    publisher_pump(p);
}

bool phone_publisher_has(const struct phone_publisher *p, const char *user_id)
{
    return hashmap_find(&p->users, span_text(user_id)) != NULL;
}

void phone_publisher_forget(struct phone_publisher *p, const char *user_id)
{
    struct published_user *user = hashmap_find(&p->users, span_text(user_id));

    if (user && (user->is_queued || user->call))
        user->is_forgotten = true;
    else if (user)
        published_user_remove(user);
}

void phone_publisher_begin_sweep(struct phone_publisher *p)
{
    p->sweep++;
}

void phone_publisher_sweep(struct phone_publisher *p, uint32_t flags)
{
    void *value = NULL;

    for (size_t at = 0; hashmap_next(&p->users, &at, NULL, &value);) {
        const struct published_user *user = value;
        if (user->sweep != p->sweep)
            publisher_change(p, user->id, flags, NULL, true);
    }
    publisher_pump(p);
}

struct phone_publisher_status phone_publisher_status(const struct phone_publisher *p)
{
    return (struct phone_publisher_status){p->is_up, p->status, hashmap_count(&p->users)};
}
