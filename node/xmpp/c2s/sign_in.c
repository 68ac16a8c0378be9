/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/c2s/sign_in.h"

#include "base/event/loop.h"
#include "base/net/bytestream.h"
#include "base/sys/entropy.h"
#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "node/auth/credentials.h"
#include "node/auth/guessing.h"
#include "node/auth/token_desk.h"
#include "node/xmpp/core/xmpp_metrics.h"
#include "proto/auth/sasl_exchange.h"
#include "proto/auth/user_agent.h"
#include "proto/xmpp/stream/xmpp_stream.h"

/* The steps of one try. Whatever ends a step, sign_in_follow() starts the next.
 *
 *     start, next -> follow -> challenged()                     the client's turn
 *                           -> serve -> answered -> follow      the store's turn
 *                           -> grant -> granted                 a token, if one is due
 *                           -> succeeded() or refused()
 */
static void sign_in_follow(struct sign_in *s, enum sasl_exchange_action action);
static void sign_in_serve(struct sign_in *s, enum sasl_exchange_action need);
static void sign_in_answered(enum sasl_exchange_action action, void *arg);
static bool sign_in_grant(struct sign_in *s);
static void sign_in_granted(const struct token_desk_grant *grant, void *arg);

struct sign_in {
    const struct sign_in_service *service;
    const struct bytestream *stream;
    struct sockaddr_storage peer;
    const struct sign_in_events *events;
    void *arg;
    struct sasl_exchange exchange;
    struct credentials_check *check;  /* what the store is asked just now */
    struct token_call *call;          /* the same, about tokens */
    struct message later;             /* an event that waits for its turn */
    enum sasl_exchange_action action; /* which it is */
    bool is_later_queued;
    bool is_freed; /* while the event was queued */

    /* Of the last try. */
    struct strbuf agent;
    enum hashed_token_kind wanted; /* a token of this kind is asked for; 0: none */
    uint64_t count;
    bool is_invalidated;
    uint64_t credentials; /* what they were when the store was asked */
    struct token_desk_grant grant;
    bool has_grant;

    X509 *certificate;
    struct arena identity_arena;
    struct certificate_identity identity;
};

/* ---- Life ---------------------------------------------------------------------------------
 */

static struct channel_binding_set sign_in_bindings(const struct bytestream *stream)
{
    struct channel_binding_set set = {0};
    uint8_t bytes[TLSCTX_ENDPOINT_HASH_MAX];
    const char *version = bytestream_tls_version(stream);

    if (version && strcmp(version, "TLSv1.3") == 0 &&
        bytestream_exporter(stream, CHANNEL_BINDING_EXPORTER_LABEL, bytes,
                            CHANNEL_BINDING_EXPORTER_SIZE) == 0)
        (void)channel_binding_put(&set, CHANNEL_BINDING_TLS_EXPORTER,
                                  span_of(bytes, CHANNEL_BINDING_EXPORTER_SIZE));
    const int size = bytestream_endpoint_hash(stream, bytes);
    if (size > 0)
        (void)channel_binding_put(&set, CHANNEL_BINDING_TLS_SERVER_END_POINT,
                                  span_of(bytes, (size_t)size));
    return set;
}

static void sign_in_release(struct sign_in *s)
{
    sasl_exchange_done(&s->exchange);
    strbuf_done(&s->agent);
    OPENSSL_cleanse(&s->grant, sizeof(s->grant));
    X509_free(s->certificate);
    arena_done(&s->identity_arena);
    free(s);
}

static void sign_in_later_ran(struct message *message, void *owner);
static void sign_in_later_dropped(struct message *message);

struct sign_in *sign_in_new(const struct sign_in_service *service, struct bytestream *stream,
                            struct span domain, const struct sockaddr_storage *peer,
                            bool is_page, const struct sign_in_events *events, void *arg)
{
    struct sign_in *s = mem_zeroed(1, sizeof(*s));
    *s = (struct sign_in){
        .service = service,
        .stream = stream,
        .peer = *peer,
        .events = events,
        .arg = arg,
        .later = {.deliver = sign_in_later_ran, .discard = sign_in_later_dropped},
        .certificate = bytestream_peer_certificate(stream)};
    if (s->certificate)
        certificate_identity_read(s->certificate, &s->identity_arena, &s->identity);

    struct sasl_exchange_offer offer = {.domain = domain,
                                        .is_tls =
                                            is_page || bytestream_tls_version(stream) != NULL,
                                        .certificate = s->identity.count ? &s->identity : NULL};
    if (!is_page)
        offer.bindings = sign_in_bindings(stream);
    credentials_offer(service->desk, &offer);
    sasl_exchange_init(&s->exchange, &offer);
    return s;
}

/* Nobody waits for them any more. */
static void sign_in_forget_questions(struct sign_in *s)
{
    credentials_cancel(s->check);
    token_desk_cancel(s->call);
    s->check = NULL;
    s->call = NULL;
}

void sign_in_free(struct sign_in *s)
{
    if (!s)
        return;
    sign_in_forget_questions(s);
    s->is_freed = true;
    if (!s->is_later_queued)
        sign_in_release(s);
}

void sign_in_offer(struct sign_in *s, struct xmpp_stream_offer *ret_offer)
{
    *ret_offer = (struct xmpp_stream_offer){.mechanisms = s->exchange.mechanisms,
                                            .mechanism_count = s->exchange.mechanism_count,
                                            .bindings = s->exchange.bindings,
                                            .binding_count = s->exchange.binding_count};
    if (s->service->tokens && token_desk_is_open(s->service->tokens)) {
        ret_offer->tokens = s->exchange.tokens;
        ret_offer->token_count = s->exchange.token_count;
    }
}

/* ---- The store's turn -----------------------------------------------------------------------
 */

static void sign_in_account(const struct sign_in *s, struct strbuf *out)
{
    strbuf_add(out, s->exchange.user);
    strbuf_add_byte(out, '@');
    strbuf_add(out, s->exchange.offer.domain);
}

static void sign_in_token_checked(enum sasl_exchange_action next, bool is_old, void *arg)
{
    struct sign_in *s = arg;
    s->call = NULL;
    if (is_old && !s->is_invalidated && s->wanted == 0) /* XEP-0484, 3.5 */
        s->wanted = s->exchange.token;
    sign_in_follow(s, next);
}

static void sign_in_serve(struct sign_in *s, enum sasl_exchange_action need)
{
    CLEANUP(strbuf_done) struct strbuf account = {0};
    uint64_t delay_ms = 0;

    sign_in_account(s, &account);
    sign_in_forget_questions(s); /* of a try that the client left behind */
    if (s->wanted || need == SASL_EXCHANGE_NEED_TOKEN)
        s->credentials = token_desk_credentials(s->service->tokens, strbuf_span(&account));
    if (need == SASL_EXCHANGE_NEED_BEARER) /* a FAST token would outlive its revocation */
        s->wanted = 0;
    if (need == SASL_EXCHANGE_NEED_TOKEN) { /* no brake: nobody guesses one */
        const struct token_desk_use use = {.user = strbuf_span(&account),
                                           .agent = strbuf_span(&s->agent),
                                           .count = s->count,
                                           .is_invalidated = s->is_invalidated};
        s->call =
            token_desk_check(s->service->tokens, &s->exchange, &use, sign_in_token_checked, s);
        return;
    }
    const int rc = need == SASL_EXCHANGE_NEED_BEARER
                       ? 0
                       : guessing_ask(s->service->guessing, strbuf_span(&account), &s->peer,
                                      loop_now_ms(s->service->loop), &delay_ms);
    if (rc == 0) {
        s->check = credentials_serve(s->service->desk, &s->exchange, need, delay_ms,
                                     sign_in_answered, s);
        return;
    }
    /* Too many wrong tries wait before this one. */
    const uint8_t nonce[SASL_EXCHANGE_NONCE_SIZE] = {0};
    const uint64_t question = s->exchange.question;
    sign_in_follow(
        s, need == SASL_EXCHANGE_NEED_CREDENTIALS
               ? sasl_exchange_credentials(&s->exchange, question, SASL_EXCHANGE_UNAVAILABLE,
                                           NULL, nonce)
               : sasl_exchange_verdict(&s->exchange, question, SASL_EXCHANGE_UNAVAILABLE));
}

static void sign_in_answered(enum sasl_exchange_action action, void *arg)
{
    struct sign_in *s = arg;
    s->check = NULL;
    sign_in_follow(s, action);
}

/* ---- What the exchange decided
 * ---------------------------------------------------------------- */

static void sign_in_refuse(struct sign_in *s)
{
    const struct sasl_exchange *x = &s->exchange;
    CLEANUP(strbuf_done) struct strbuf account = {0};

    sign_in_account(s, &account);
    if (x->is_guess)
        guessing_failed(s->service->guessing, strbuf_span(&account), &s->peer,
                        loop_now_ms(s->service->loop));
    metric_add(s->service->metrics->refused, 1);
    log_info("sign_in: refused", LOG_SPAN("user", strbuf_span(&account)),
             LOG_STR("mechanism", x->mechanism),
             LOG_STR("condition", sasl_condition_name(x->condition)), LOG_STR("why", x->why));
    s->events->refused(s->arg, x->condition, x->why, x->is_exhausted);
}

static void sign_in_succeed(struct sign_in *s)
{
    const struct sasl_exchange *x = &s->exchange;
    const char *tls = bytestream_tls_version(s->stream);
    CLEANUP(strbuf_done) struct strbuf account = {0};

    sign_in_account(s, &account);
    if (x->asked !=
        SASL_EXCHANGE_NEED_BEARER) /* a token must not reset the password throttle */
        guessing_succeeded(s->service->guessing, strbuf_span(&account), &s->peer,
                           loop_now_ms(s->service->loop));
    metric_add(s->service->metrics->signed_in, 1);
    log_info("sign_in: signed in", LOG_SPAN("user", strbuf_span(&account)),
             LOG_STR("mechanism", x->mechanism), LOG_STR("tls", tls ? tls : "HTTPS"));
    s->events->succeeded(s->arg, strbuf_span(&account),
                         x->output.size ? strbuf_span(&x->output) : SPAN_NONE,
                         s->has_grant ? &s->grant : NULL);
}

/* Whether a token has to be made before the client hears of its success. */
static bool sign_in_grant(struct sign_in *s)
{
    CLEANUP(strbuf_done) struct strbuf account = {0};

    if (s->wanted == 0 || s->agent.size == 0 || !s->service->tokens ||
        !token_desk_is_open(s->service->tokens))
        return false;
    sign_in_account(s, &account);
    if (s->exchange.asked == SASL_EXCHANGE_NEED_TOKEN &&
        !token_desk_is_renewable(s->service->tokens, strbuf_span(&account)))
        return false;
    s->call =
        token_desk_issue(s->service->tokens, strbuf_span(&account), strbuf_span(&s->agent),
                         s->wanted, s->credentials, sign_in_granted, s);
    return true;
}

static void sign_in_granted(const struct token_desk_grant *grant, void *arg)
{
    struct sign_in *s = arg;
    s->call = NULL;
    s->has_grant = grant != NULL;
    if (grant)
        s->grant = *grant;
    sign_in_succeed(s);
}

/* An event that was decided inside a call of the owner's. */
static void sign_in_later_ran(struct message *message, void *owner)
{
    struct sign_in *s = (struct sign_in *)((char *)message - offsetof(struct sign_in, later));
    (void)owner;

    s->is_later_queued = false;
    if (s->is_freed) {
        sign_in_release(s);
        return;
    }
    if (s->action == SASL_EXCHANGE_CHALLENGE)
        s->events->challenged(s->arg, strbuf_span(&s->exchange.output));
    else if (s->action != SASL_EXCHANGE_SUCCESS)
        sign_in_refuse(s);
    else if (!sign_in_grant(s))
        sign_in_succeed(s);
}

static void sign_in_later_dropped(struct message *message)
{
    struct sign_in *s = (struct sign_in *)((char *)message - offsetof(struct sign_in, later));
    s->is_later_queued = false;
    if (s->is_freed)
        sign_in_release(s);
}

static void sign_in_follow(struct sign_in *s, enum sasl_exchange_action action)
{
    switch (action) {
    case SASL_EXCHANGE_WAIT:
        return;
    case SASL_EXCHANGE_NEED_CREDENTIALS:
    case SASL_EXCHANGE_NEED_PLAIN_CHECK:
    case SASL_EXCHANGE_NEED_EXTERNAL:
    case SASL_EXCHANGE_NEED_TOKEN:
    case SASL_EXCHANGE_NEED_BEARER:
        sign_in_serve(s, action);
        return;
    case SASL_EXCHANGE_CHALLENGE:
    case SASL_EXCHANGE_SUCCESS:
    case SASL_EXCHANGE_FAILURE:
        break;
    }
    s->action = action;
    if (!s->is_later_queued) {
        s->is_later_queued = true;
        loop_later(s->service->loop, &s->later);
    }
}

/* A token is given for a mechanism that this stream was offered. */
static enum hashed_token_kind sign_in_wanted(const struct sign_in *s, struct span mechanism)
{
    for (size_t i = 0; s->service->tokens && i < s->exchange.token_count; i++)
        if (span_is(mechanism, s->exchange.tokens[i]))
            return hashed_token_find(mechanism);
    return 0;
}

void sign_in_start(struct sign_in *s, struct span mechanism, struct span payload,
                   const struct sign_in_wishes *wishes)
{
    static const struct sign_in_wishes none = {0};
    const struct sign_in_wishes *w = wishes ? wishes : &none;

    strbuf_clear(&s->agent);
    strbuf_add(&s->agent, span_first(w->agent, USER_AGENT_ID_MAX));
    s->wanted = sign_in_wanted(s, w->request);
    s->count = w->count;
    s->is_invalidated = w->is_invalidated;
    sasl_exchange_expect(&s->exchange, w->from);
    const bool is_token = wishes && s->service->tokens && hashed_token_find(mechanism);
    sign_in_follow(s, (is_token ? sasl_exchange_begin_token
                                : sasl_exchange_begin)(&s->exchange, mechanism, payload));
}

void sign_in_next(struct sign_in *s, struct span payload)
{
    sign_in_follow(s, sasl_exchange_respond(&s->exchange, payload));
}

void sign_in_abort(struct sign_in *s)
{
    sign_in_forget_questions(s);
    (void)sasl_exchange_abort(&s->exchange); /* the stream has answered it already */
}
