/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/c2s/c2s_sasl.h"

#include "base/event/loop.h"
#include "base/net/bytestream.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "cluster/services/credential/credential_policy.h"
#include "cluster/services/directory/directory_home.h"
#include "cluster/services/edge/edge_policy.h"
#include "cluster/services/oauth/oauth_keys.h"
#include "node/auth/auth_account.h"
#include "node/auth/auth_penalty.h"
#include "node/auth/credentials.h"
#include "node/auth/fast_token.h"
#include "node/xmpp/core/xmpp_metrics.h"
#include "proto/auth/jwt/jwt_token.h"
#include "proto/auth/sasl_exchange.h"
#include "proto/auth/user_agent.h"
#include "proto/xmpp/stream/xmpp_stream.h"
#include "replication/read/read.h"
#include "replication/replica.h"

/* The steps of one authentication attempt. After each, c2s_sasl_follow() starts the next.
 *
 *     start, next -> follow -> challenged()                     wait for the client
 *                           -> serve -> answered -> follow      check the credentials
 *                           -> grant -> granted                 issue a FAST token, if due
 *                           -> succeeded() or refused()
 */
static void c2s_sasl_follow(struct c2s_sasl *s, enum sasl_exchange_action action);
static void c2s_sasl_serve(struct c2s_sasl *s, enum sasl_exchange_action need);
static void c2s_sasl_answered(enum sasl_exchange_action action, void *arg);
static bool c2s_sasl_grant(struct c2s_sasl *s);
static void c2s_sasl_granted(const struct fast_token_grant *grant, void *arg);

struct c2s_sasl {
    const struct c2s_sasl_service *service;
    const struct bytestream *stream;
    struct sockaddr_storage peer;
    enum login_event_protocol protocol;
    const struct c2s_sasl_events *events;
    void *arg;
    struct sasl_exchange exchange;
    struct credentials_check *check;  /* pending credentials check, or NULL */
    struct token_call *call;          /* pending FAST token call, or NULL */
    struct message later;             /* defers an event to the loop */
    enum sasl_exchange_action action; /* the deferred event */
    bool is_later_queued;
    bool is_freed; /* freed while the event was queued */

    /* Parameters of the latest attempt. */
    struct strbuf agent;
    struct strbuf referred; /* the peer's user whom the authentication service has found */
    enum hashed_token_kind wanted; /* kind of token requested; 0: none */
    uint64_t count;
    bool is_invalidated;
    uint64_t credentials; /* version of the credentials at the time of the check */
    uint64_t login_index;
    struct fast_token_grant grant;
    bool has_grant;
    bool is_sso, is_limited;
    struct grant_login token;
    bool is_reported;     /* its failure */
    uint64_t web_login_s; /* of an access token of the web client */

    X509 *certificate;
    struct arena identity_arena;
    struct certificate_identity identity;
};

/* ---- Lifecycle --------------------------------------------------------------------------- */

static struct channel_binding_set c2s_sasl_bindings(const struct bytestream *stream)
{
    struct channel_binding_set set = {0};
    uint8_t bytes[TLS_CONTEXT_ENDPOINT_HASH_MAX];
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

static void c2s_sasl_release(struct c2s_sasl *s)
{
    sasl_exchange_done(&s->exchange);
    strbuf_done(&s->agent);
    strbuf_done(&s->referred);
    OPENSSL_cleanse(&s->grant, sizeof(s->grant));
    X509_free(s->certificate);
    arena_done(&s->identity_arena);
    free(s);
}

static void c2s_sasl_later_ran(struct message *message, void *owner);
static void c2s_sasl_later_dropped(struct message *message);

struct c2s_sasl *c2s_sasl_new(const struct c2s_sasl_service *service, struct bytestream *stream,
                              struct span domain, const struct sockaddr_storage *peer,
                              enum login_event_protocol protocol,
                              const struct c2s_sasl_events *events, void *arg)
{
    const bool is_page = protocol != LOGIN_EVENT_XMPP;
    struct c2s_sasl *s = mem_zeroed(1, sizeof(*s));
    *s = (struct c2s_sasl){
        .service = service,
        .stream = stream,
        .peer = *peer,
        .protocol = protocol,
        .events = events,
        .arg = arg,
        .later = {.deliver = c2s_sasl_later_ran, .discard = c2s_sasl_later_dropped},
        .certificate = bytestream_peer_certificate(stream)};
    if (s->certificate)
        certificate_identity_read(s->certificate, &s->identity_arena, &s->identity);

    struct sasl_exchange_offer offer = {.domain = domain,
                                        .peer = &s->peer,
                                        .is_tls =
                                            is_page || bytestream_tls_version(stream) != NULL,
                                        .certificate = s->identity.count ? &s->identity : NULL};
    if (!is_page)
        offer.bindings = c2s_sasl_bindings(stream);
    credentials_offer(service->credentials, &offer);
    if (edge_policy_has(peer, EDGE_DISABLED)) /* then no mechanism is offered */
        offer.is_tls = false;
    sasl_exchange_init(&s->exchange, &offer);
    return s;
}

/* Cancels pending credential and token requests. */
static void c2s_sasl_cancel_requests(struct c2s_sasl *s)
{
    credentials_cancel(s->check);
    fast_token_cancel(s->call);
    s->check = NULL;
    s->call = NULL;
}

void c2s_sasl_free(struct c2s_sasl *s)
{
    if (!s)
        return;
    c2s_sasl_cancel_requests(s);
    s->is_freed = true;
    if (!s->is_later_queued)
        c2s_sasl_release(s);
}

/* A FAST token replaces a password, so it is offered only where passwords are allowed. */
static bool c2s_sasl_has_fast(const struct c2s_sasl *s)
{
    return s->service->tokens && credentials_takes_passwords(s->service->credentials, &s->peer);
}

void c2s_sasl_offer(struct c2s_sasl *s, struct xmpp_stream_offer *ret_offer)
{
    *ret_offer = (struct xmpp_stream_offer){.mechanisms = s->exchange.mechanisms,
                                            .mechanism_count = s->exchange.mechanism_count,
                                            .bindings = s->exchange.bindings,
                                            .binding_count = s->exchange.binding_count};
    if (c2s_sasl_has_fast(s) && fast_token_is_open(s->service->tokens)) {
        ret_offer->tokens = s->exchange.tokens;
        ret_offer->token_count = s->exchange.token_count;
    }
}

/* ---- Credential checks ------------------------------------------------------------------- */

/* Appends the bare JID that the client named in the exchange. It is not yet verified. */
static void c2s_sasl_account(const struct c2s_sasl *s, struct strbuf *out)
{
    strbuf_add(out, s->exchange.user);
    strbuf_add_byte(out, '@');
    strbuf_add(out, s->exchange.user_domain);
}

uint64_t c2s_sasl_login_index(const struct c2s_sasl *s)
{
    return s->login_index;
}

bool c2s_sasl_is_sso(const struct c2s_sasl *s)
{
    return s->is_sso;
}

struct xmpp_login c2s_sasl_login(const struct c2s_sasl *s, struct span user)
{
    const enum sasl_exchange_action asked = s->exchange.asked;
    struct xmpp_login login = {.kind = XMPP_LOGIN_OTHER,
                               .device_password = s->exchange.device_password,
                               .web_login_s = s->web_login_s};

    if (login.device_password)
        return login;
    if (asked == SASL_EXCHANGE_NEED_CREDENTIALS || asked == SASL_EXCHANGE_NEED_PLAIN_CHECK) {
        login.kind = XMPP_LOGIN_PASSWORD;
        if (s->protocol != LOGIN_EVENT_XMPP) /* as the web client does without OAuth */
            login.web_login_s = monoclock_wall_us() / 1000000;
    } else if (asked == SASL_EXCHANGE_NEED_TOKEN) {
        login.kind = XMPP_LOGIN_FAST;
        user_agent_key(user, strbuf_span(&s->agent), login.agent);
    } else if (asked == SASL_EXCHANGE_NEED_BEARER) {
        login.token = s->token;
        login.is_limited = s->is_limited;
    }
    return login;
}

/* Reports the attempt's outcome, once. account: NULL if the name is nobody's. */
static void c2s_sasl_report(struct c2s_sasl *s, enum login_reason reason, const char *account,
                            const char *why)
{
    const struct sasl_exchange *x = &s->exchange;
    const char *tls = bytestream_tls_version(s->stream);
    if (reason && s->is_reported)
        return;
    s->is_reported = true;
    login_event_report(&(struct login_event){
        .protocol = s->protocol,
        .reason = reason,
        .peer = &s->peer,
        .name = strbuf_span(&x->name),
        .account = account,
        .mechanism = x->mechanism,
        .why = why,
        .condition = x->condition ? sasl_condition_name(x->condition) : NULL,
        .tls = tls || s->protocol == LOGIN_EVENT_XMPP ? tls : "HTTPS"});
}

/* The reason of a failure that the authentication service has not seen. */
static enum login_reason c2s_sasl_reason(const struct sasl_exchange *x,
                                         const struct auth_account *account)
{
    if (x->is_guess)
        return auth_account_password_failure(account, x->kind);
    if (x->condition == SASL_CONDITION_TEMPORARY_AUTH_FAILURE)
        return LOGIN_REASON_UNAVAILABLE;
    if (x->condition == SASL_CONDITION_INVALID_MECHANISM)
        return LOGIN_REASON_MECHANISM;
    if (x->condition == SASL_CONDITION_CREDENTIALS_EXPIRED)
        return LOGIN_REASON_TOKEN_EXPIRED;
    if (x->why) /* the exchange explains only what is wrong with a message */
        return LOGIN_REASON_BAD_REQUEST;
    if (!account)
        return LOGIN_REASON_UNKNOWN_USER;
    return account->blocker ? account->blocker : LOGIN_REASON_TOKEN_INVALID;
}

/* reason: LOGIN_REASON_NONE to derive it from the exchange. */
static void c2s_sasl_report_failure(struct c2s_sasl *s, enum login_reason reason)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf address = {0};
    struct auth_account account = {0};

    if (s->is_reported)
        return;
    c2s_sasl_account(s, &address);
    const bool is_known =
        auth_account_find(replica_view(s->service->replica), AUTH_ACCOUNT_ADDRESS,
                          strbuf_span(&address), &arena, &account) == 1;
    if (!reason && is_known && s->exchange.is_guess) { /* SCRAM cannot tell what was tried */
        const struct credential_policy_use use = {CREDENTIAL_PASSWORD, CREDENTIAL_AT_CHAT,
                                                  &s->peer, account.name};
        reason = credential_policy_check(replica_view(s->service->replica), use).reason;
    }
    c2s_sasl_report(s,
                    reason ? reason : c2s_sasl_reason(&s->exchange, is_known ? &account : NULL),
                    account.name, s->exchange.why);
}

static void c2s_sasl_token_checked(enum sasl_exchange_action next, bool is_old, void *arg)
{
    struct c2s_sasl *s = arg;
    s->call = NULL;
    if (is_old && !s->is_invalidated && s->wanted == 0) /* XEP-0484, 3.5 */
        s->wanted = s->exchange.token;
    c2s_sasl_follow(s, next);
}

static void c2s_sasl_serve(struct c2s_sasl *s, enum sasl_exchange_action need)
{
    CLEANUP(strbuf_done) struct strbuf account = {0};
    uint64_t delay_ms = 0;

    c2s_sasl_account(s, &account);
    c2s_sasl_cancel_requests(s); /* left over from an abandoned attempt */
    s->login_index = replica_applied(s->service->replica);
    if (s->wanted || need == SASL_EXCHANGE_NEED_TOKEN)
        s->credentials = fast_token_credentials(s->service->tokens, strbuf_span(&account));
    /* A FAST token would outlive the OAuth token's revocation. */
    if (need == SASL_EXCHANGE_NEED_BEARER)
        s->wanted = 0;
    if (need == SASL_EXCHANGE_NEED_BEARER &&
        !credential_policy_allows_chat(replica_view(s->service->replica),
                                       CREDENTIAL_ACCESS_TOKEN, &s->peer, NULL) &&
        jwt_token_is_signed(strbuf_span(&s->exchange.password))) { /* in CISCO-VTG-TOKEN */
        c2s_sasl_report_failure(s, LOGIN_REASON_NOT_ALLOWED);
        c2s_sasl_follow(s, sasl_exchange_bearer(&s->exchange, s->exchange.request_id,
                                                SASL_EXCHANGE_WRONG, SPAN_NONE,
                                                "OAuth tokens are not accepted from outside"));
        return;
    }
    if (need == SASL_EXCHANGE_NEED_TOKEN) { /* not throttled: tokens are unguessable */
        const struct fast_token_use use = {.user = strbuf_span(&account),
                                           .agent = strbuf_span(&s->agent),
                                           .count = s->count,
                                           .login_index = &s->login_index,
                                           .is_invalidated = s->is_invalidated};
        s->call =
            fast_token_check(s->service->tokens, &s->exchange, &use, c2s_sasl_token_checked, s);
        return;
    }
    const int rc = need == SASL_EXCHANGE_NEED_BEARER
                       ? 0
                       : auth_penalty_ask(s->service->penalty, strbuf_span(&account), &s->peer,
                                          loop_now_ms(s->service->loop), &delay_ms);
    if (rc == 0) {
        s->check = credentials_serve(s->service->credentials, &s->exchange, need, delay_ms,
                                     c2s_sasl_answered, s);
        return;
    }
    /* Too many throttled attempts are already waiting: fail temporarily. */
    c2s_sasl_report_failure(s, LOGIN_REASON_THROTTLED);
    const uint8_t nonce[SASL_EXCHANGE_NONCE_SIZE] = {0};
    const uint64_t request_id = s->exchange.request_id;
    c2s_sasl_follow(
        s, need == SASL_EXCHANGE_NEED_CREDENTIALS
               ? sasl_exchange_credentials(&s->exchange, request_id, SASL_EXCHANGE_UNAVAILABLE,
                                           NULL, nonce)
               : sasl_exchange_verdict(&s->exchange, request_id, SASL_EXCHANGE_UNAVAILABLE));
}

static void c2s_sasl_note_token(struct c2s_sasl *s, const struct jwt_claims *claims)
{
    const bool is_access_token = claims && span_text(claims->parent_id).size == 0;
    s->is_sso = is_access_token && span_text(claims->provider).size > 0;
    s->is_limited = claims && span_text(claims->limit).size > 0;
    if (is_access_token && !s->is_limited &&
        span_is(span_text(claims->client_id), OAUTH_KEYS_WEB_CLIENT))
        s->web_login_s = claims->login.time_s;
    s->token =
        claims && span_text(claims->source_key).size > 0
            ? grant_login_of(claims->login.session, claims->login.subject, claims->login_ms)
            : (struct grant_login){0};
}

static void c2s_sasl_answered(enum sasl_exchange_action action, void *arg)
{
    struct c2s_sasl *s = arg;
    const struct login_event *refusal = credentials_refusal(s->service->credentials);
    s->check = NULL;
    c2s_sasl_note_token(s, credentials_claims(s->service->credentials));
    if (refusal && refusal->reason == LOGIN_REASON_NOT_HOME && refusal->account)
        strbuf_add_text(&s->referred, refusal->account);
    if (refusal) /* now, because a client may leave before OAUTHBEARER's last step */
        c2s_sasl_report(s, refusal->reason, refusal->account, refusal->why);
    c2s_sasl_follow(s, action);
}

/* ---- Outcome of the exchange ------------------------------------------------------------- */

/* Any stream header reveals the home of an IM address. Another name needs valid credentials, or
 * a password attempt that has passed the throttle and would have counted for an unknown name.
 */
static bool c2s_sasl_may_name_home(const struct c2s_sasl *s)
{
    const struct sasl_exchange *x = &s->exchange;
    return s->referred.size || x->is_guess || x->condition == SASL_CONDITION_ACCOUNT_DISABLED ||
           !credentials_is_alias(x);
}

static void c2s_sasl_refuse(struct c2s_sasl *s)
{
    const struct sasl_exchange *x = &s->exchange;
    CLEANUP(strbuf_done) struct strbuf account = {0};
    CLEANUP(arena_done) struct arena arena = {0};
    struct directory_home home = {0};

    c2s_sasl_account(s, &account);
    /* The answer for a peer's user does not depend on the secret, so it is no guess. */
    const bool is_referred =
        c2s_sasl_may_name_home(s) &&
        directory_home_of_address(replica_view(s->service->replica),
                                  strbuf_span(s->referred.size ? &s->referred : &account),
                                  &arena, &home) == DIRECTORY_HOME_PEER &&
        credentials_may_refer(s->service->penalty, replica_view(s->service->replica), &s->peer,
                              loop_now_ms(s->service->loop));
    if (!home.address)
        credentials_count_unknown(s->service->penalty, replica_view(s->service->replica),
                                  strbuf_span(&account), &s->peer,
                                  loop_now_ms(s->service->loop));
    if (is_referred)
        c2s_sasl_report(s, LOGIN_REASON_NOT_HOME, home.address, NULL);
    else if (x->is_guess)
        auth_penalty_failed(s->service->penalty, strbuf_span(&account), &s->peer,
                            loop_now_ms(s->service->loop));
    metric_add(s->service->metrics->refused, 1);
    c2s_sasl_report_failure(s, LOGIN_REASON_NONE);
    if (is_referred)
        s->events->referred(s->arg, &home, x->is_exhausted);
    else
        s->events->refused(s->arg, x->condition, x->why, x->is_exhausted);
}

static void c2s_sasl_succeed(struct c2s_sasl *s)
{
    const struct sasl_exchange *x = &s->exchange;
    CLEANUP(strbuf_done) struct strbuf account = {0};

    c2s_sasl_account(s, &account);
    /* A token must not reset the password throttle, or its holder could guess without limit. */
    if (x->asked != SASL_EXCHANGE_NEED_BEARER && x->asked != SASL_EXCHANGE_NEED_TOKEN)
        (x->device_password ? auth_penalty_recognize : auth_penalty_succeeded)(
            s->service->penalty, strbuf_span(&account), &s->peer,
            loop_now_ms(s->service->loop));
    metric_add(s->service->metrics->signed_in, 1);
    c2s_sasl_report(s, LOGIN_REASON_NONE, account.data, NULL);
    s->events->succeeded(s->arg, strbuf_span(&account),
                         x->output.size ? strbuf_span(&x->output) : SPAN_NONE,
                         s->has_grant ? &s->grant : NULL);
}

/* Starts issuing a FAST token if one is due. Returns true if the success must wait for it. */
static bool c2s_sasl_grant(struct c2s_sasl *s)
{
    CLEANUP(strbuf_done) struct strbuf account = {0};

    if (s->wanted == 0 || s->agent.size == 0 || !s->service->tokens ||
        !fast_token_is_open(s->service->tokens))
        return false;
    c2s_sasl_account(s, &account);
    if (s->exchange.asked == SASL_EXCHANGE_NEED_TOKEN &&
        !fast_token_is_renewable(s->service->tokens, strbuf_span(&account)))
        return false;
    /* After a login by certificate, the token would count as a password. */
    if (s->exchange.asked == SASL_EXCHANGE_NEED_EXTERNAL &&
        !credential_policy_allows_chat(replica_view(s->service->replica), CREDENTIAL_PASSWORD,
                                       &s->peer, account.data))
        return false;
    s->call = fast_token_issue(s->service->tokens, strbuf_span(&account),
                               strbuf_span(&s->agent), s->wanted, s->credentials,
                               s->exchange.device_password, c2s_sasl_granted, s);
    return true;
}

static void c2s_sasl_granted(const struct fast_token_grant *grant, void *arg)
{
    struct c2s_sasl *s = arg;
    CLEANUP(strbuf_done) struct strbuf account = {0};

    c2s_sasl_account(s, &account);
    s->call = NULL;
    /* A token that was stored after a revocation stays secret. */
    s->has_grant = grant && !read_is_login_outdated(replica_view(s->service->replica),
                                                    strbuf_span(&account), s->login_index);
    if (s->has_grant)
        s->grant = *grant;
    c2s_sasl_succeed(s);
}

/* Delivers a deferred event, so that callbacks never run inside a call from the connection. */
static void c2s_sasl_later_ran(struct message *message, void *owner)
{
    struct c2s_sasl *s = CONTAINER_OF(message, struct c2s_sasl, later);
    (void)owner;

    s->is_later_queued = false;
    if (s->is_freed) {
        c2s_sasl_release(s);
        return;
    }
    if (s->action == SASL_EXCHANGE_CHALLENGE)
        s->events->challenged(s->arg, strbuf_span(&s->exchange.output));
    else if (s->action != SASL_EXCHANGE_SUCCESS)
        c2s_sasl_refuse(s);
    else if (!c2s_sasl_grant(s))
        c2s_sasl_succeed(s);
}

static void c2s_sasl_later_dropped(struct message *message)
{
    struct c2s_sasl *s = CONTAINER_OF(message, struct c2s_sasl, later);
    s->is_later_queued = false;
    if (s->is_freed)
        c2s_sasl_release(s);
}

static void c2s_sasl_follow(struct c2s_sasl *s, enum sasl_exchange_action action)
{
    switch (action) {
    case SASL_EXCHANGE_WAIT:
        return;
    case SASL_EXCHANGE_NEED_CREDENTIALS:
    case SASL_EXCHANGE_NEED_PLAIN_CHECK:
    case SASL_EXCHANGE_NEED_EXTERNAL:
    case SASL_EXCHANGE_NEED_TOKEN:
    case SASL_EXCHANGE_NEED_BEARER:
        c2s_sasl_serve(s, action);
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

/* The kind of the requested token; 0 unless its mechanism was offered on this stream. */
static enum hashed_token_kind c2s_sasl_wanted(const struct c2s_sasl *s, struct span mechanism)
{
    for (size_t i = 0; c2s_sasl_has_fast(s) && i < s->exchange.token_count; i++)
        if (span_is(mechanism, s->exchange.tokens[i]))
            return hashed_token_find(mechanism);
    return 0;
}

void c2s_sasl_start(struct c2s_sasl *s, struct span mechanism, struct span payload,
                    const struct c2s_sasl_options *options)
{
    static const struct c2s_sasl_options none = {0};
    const struct c2s_sasl_options *w = options ? options : &none;

    strbuf_clear(&s->referred);
    strbuf_clear(&s->agent);
    strbuf_add(&s->agent, span_first(w->agent, USER_AGENT_ID_MAX));
    s->wanted = c2s_sasl_wanted(s, w->request);
    s->count = w->count;
    s->is_reported = s->is_sso = false;
    s->web_login_s = 0;
    s->is_invalidated = w->is_invalidated;
    sasl_exchange_expect(&s->exchange, w->from);
    const bool is_token = options && c2s_sasl_has_fast(s) && hashed_token_find(mechanism);
    c2s_sasl_follow(s, (is_token ? sasl_exchange_begin_token
                                 : sasl_exchange_begin)(&s->exchange, mechanism, payload));
}

void c2s_sasl_next(struct c2s_sasl *s, struct span payload)
{
    c2s_sasl_follow(s, sasl_exchange_respond(&s->exchange, payload));
}

void c2s_sasl_abort(struct c2s_sasl *s)
{
    c2s_sasl_cancel_requests(s);
    (void)sasl_exchange_abort(&s->exchange); /* the stream has already sent the failure */
}
