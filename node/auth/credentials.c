/* SPDX-License-Identifier: Apache-2.0 */
#include "node/auth/credentials.h"

#include <assert.h>
#include <openssl/crypto.h>

#include "base/event/loop.h"
#include "base/sys/entropy.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/credential/credential_policy.h"
#include "cluster/services/directory/directory_domain.h"
#include "cluster/services/directory/directory_home.h"
#include "cluster/services/directory/directory_index.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/oauth/oauth_keys.h"
#include "node/auth/auth_device.h"
#include "node/auth/auth_penalty.h"
#include "node/auth/auth_state.h"
#include "node/auth/fake_verifier.h"
#include "node/auth/single_use.h"
#include "proto/auth/verifier_record.h"
#include "replication/read/read.h"
#include "replication/read/read_device_password.h"
#include "replication/replica.h"

struct credentials_context {
    struct credentials *shared;
    struct loop *loop;
    struct auth_service *auth;
    struct hashmap checks; /* number -> struct credentials_check that is not answered yet */
    uint64_t number;
    const struct login_event *refusal; /* credentials_refusal() */
    const struct jwt_claims *claims;   /* credentials_claims() */
};

/* One request of a SASL exchange; owned by the loop until answered or cancelled. */
struct credentials_check {
    struct credentials_context *context;
    struct sasl_exchange *exchange; /* borrowed */
    credentials_answered_fn answered;
    void *arg;
    struct wheel_timer timer; /* the throttle's delay */
    struct auth_check *auth;
    uint64_t number;
    uint64_t request_id;
    enum sasl_exchange_action need;
    struct address_text user_text;
    struct span user; /* bare; empty if a token came without a name */
};

/* Defers the start of a check. It refers to the check by number, because that may be
 * cancelled. */
struct credentials_start {
    struct message message;
    struct credentials_context *context;
    uint64_t number;
};

int credentials_new(struct replica *replica, struct pool *pool,
                    struct credentials **ret_credentials)
{
    struct ldap_auth *ldap = NULL;
    const int rc = ldap_auth_new(&ldap);
    if (rc < 0)
        return rc;
    struct credentials *c = mem_zeroed(1, sizeof(*c));
    *c = (struct credentials){.replica = replica,
                              .pool = pool,
                              .penalty = auth_penalty_new(),
                              .ldap = ldap,
                              .used = single_use_table_new()};
    entropy_fill(c->plain_key, sizeof(c->plain_key));
    *ret_credentials = c;
    return 0;
}

void credentials_halt(struct credentials *c)
{
    if (c)
        ldap_auth_free(STEAL(c->ldap));
}

void credentials_free(struct credentials *c)
{
    if (!c)
        return;
    credentials_halt(c);
    auth_penalty_free(c->penalty);
    single_use_table_free(c->used);
    OPENSSL_cleanse(c, sizeof(*c));
    free(c);
}

bool credentials_may_refer(struct auth_penalty *throttle, const struct statedb_view *view,
                           const struct sockaddr_storage *peer, uint64_t now_ms)
{
    struct cluster_settings settings;

    cluster_settings_get(&settings, view);
    return settings.auth_home_lookups_max == 0 ||
           auth_penalty_may_refer(throttle, peer, settings.auth_home_lookups_max, now_ms);
}

void credentials_count_unknown(struct auth_penalty *throttle, const struct statedb_view *view,
                               struct span name, const struct sockaddr_storage *peer,
                               uint64_t now_ms)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct cluster_settings settings;
    struct directory_home home;

    cluster_settings_get(&settings, view);
    if (settings.auth_home_lookups_max > 0 && name.size > 0 &&
        directory_home_find(view, name, &arena, &home) == DIRECTORY_HOME_NOBODY)
        auth_penalty_count_unknown(throttle, name, peer, settings.auth_home_lookups_max,
                                   now_ms);
}

struct ldap_auth *credentials_ldap(struct credentials *c)
{
    return c->ldap;
}

struct auth_penalty *credentials_throttle(struct credentials *c)
{
    return c->penalty;
}

struct credentials_context *credentials_context_new(struct credentials *c, struct loop *loop)
{
    struct credentials_context *context = mem_zeroed(1, sizeof(*context));
    context->shared = c;
    context->loop = loop;
    context->auth = auth_service_new(c, loop);
    return context;
}

struct auth_service *credentials_auth(struct credentials_context *context)
{
    return context->auth;
}

void credentials_context_free(struct credentials_context *context)
{
    if (!context)
        return;
    void *check = NULL;
    for (size_t position = 0; hashmap_next(&context->checks, &position, NULL, &check);)
        free(check);
    hashmap_done(&context->checks);
    auth_service_free(context->auth);
    free(context);
}

/* The resolve function of a SASL offer. A client splits what the user typed at an '@', or
 * appends the stream's domain, so the name is tried with and without that. The stream of the
 * default domain serves users of all domains. An unknown name gets the address that it spells,
 * and so fails like a wrong password. */
static void credentials_resolve(struct span name, struct span domain, struct strbuf *out,
                                const void *arg)
{
    const struct credentials_context *context = arg;
    const struct statedb_view *view = replica_view(context->shared->replica);
    CLEANUP(arena_wipe) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf long_name = {0};
    Admin__EndUser *user = NULL;

    const char *address = directory_user_fold_address(name, &arena);
    const bool has_domain =
        address && span_equal(address_domain_of(span_text(address)), domain);
    const struct span short_name = has_domain ? directory_user_local_part(name) : name;
    strbuf_add(&long_name, short_name);
    strbuf_printf(&long_name, "@%.*s", SPAN_ARG(domain));
    const char *spelled = directory_user_fold_address(strbuf_span(&long_name), &arena);
    if (!spelled)
        return;
    if (directory_user_by_address(view, span_text(spelled), &arena, &user) != 0) {
        strbuf_add_text(out, spelled);
        return;
    }
    const char *default_domain = directory_domain_default(view, &arena);
    const bool is_default = default_domain && span_is(domain, default_domain);
    const struct span names[] = {name, has_domain ? short_name : strbuf_span(&long_name)};
    struct directory_home home;
    for (size_t i = 0; i < (is_default ? 1U : 2U); i++)
        if (directory_home_find(view, names[i], &arena, &home) > 0 &&
            (is_default || span_equal(address_domain_of(span_text(home.address)), domain))) {
            strbuf_add_text(out, home.address);
            return;
        }
    address = is_default ? directory_user_fold_address(short_name, &arena) : NULL;
    if (!address || directory_user_by_address(view, span_text(address), &arena, &user) != 0)
        address = spelled;
    strbuf_add_text(out, address);
}

bool credentials_is_alias(const struct sasl_exchange *x)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf account = {0}, long_name = {0};
    const struct span name = strbuf_span(&x->name);

    if (name.size == 0 || x->user.size == 0)
        return false;
    strbuf_printf(&account, "%.*s@%.*s", SPAN_ARG(x->user), SPAN_ARG(x->user_domain));
    strbuf_printf(&long_name, "%.*s@%.*s", SPAN_ARG(name), SPAN_ARG(x->offer.domain));
    const struct span spellings[] = {name, strbuf_span(&long_name)};
    for (size_t i = 0; i < COUNT_OF(spellings); i++) {
        const char *address = directory_user_fold_address(spellings[i], &arena);
        if (address && span_is(strbuf_span(&account), address))
            return false;
    }
    return true;
}

bool credentials_takes_passwords(const struct credentials_context *context,
                                 const struct sockaddr_storage *peer)
{
    const struct statedb_view *view = replica_view(context->shared->replica);
    return credential_policy_allows_chat(view, CREDENTIAL_PASSWORD, peer, NULL) ||
           credential_policy_allows_chat(view, CREDENTIAL_DEVICE_PASSWORD, peer, NULL);
}

/* Clients choose the strongest mechanism, so this leaves out those that would refuse the right
 * password of any account. The offer precedes the user's name, and so reveals no account. */
static unsigned credentials_usable_kinds(const struct statedb_view *view,
                                         const struct sasl_exchange_offer *offer)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct directory_census_result census = directory_index_census(view, SPAN(""));

    if ((census.kinds == SCRAM_VERIFIER_ALL && !census.has_synced) ||
        !credential_policy_allows_chat(view, CREDENTIAL_PASSWORD, offer->peer, NULL))
        return offer->kinds;
    /* The stream of the default domain serves the users of all domains. */
    const char *default_domain = directory_domain_default(view, &arena);
    if (default_domain && !span_is(offer->domain, default_domain))
        census = directory_index_census(view, offer->domain);
    const unsigned common = offer->kinds & census.kinds;
    if (!offer->has_plain) /* then nobody gains from an empty offer */
        return common ? common : offer->kinds;
    return census.has_synced && ldap_auth_is_enabled(view, NULL) ? 0 : common;
}

void credentials_offer(const struct credentials_context *context,
                       struct sasl_exchange_offer *offer)
{
    const struct statedb_view *view = replica_view(context->shared->replica);
    struct cluster_settings settings;
    cluster_settings_get(&settings, view);
    offer->kinds = directory_domain_uses_ldap(view, offer->domain) ? 0 : SCRAM_VERIFIER_ALL;
    offer->kinds &= verifier_record_named(span_text(settings.auth_scram_mechanisms));
    offer->has_plain = settings.auth_plain;
    offer->kinds = credentials_usable_kinds(view, offer);
    offer->has_oauth = settings.oauth_enabled || oauth_keys_has_sources(view);
    offer->has_vtg = true;
    offer->has_oauth &=
        credential_policy_allows_chat(view, CREDENTIAL_ACCESS_TOKEN, offer->peer, NULL);
    if (!credentials_takes_passwords(context, offer->peer)) {
        offer->kinds = 0;
        offer->has_plain = false;
    }
    offer->resolve = credentials_resolve;
    offer->resolve_arg = context;
}

static struct span check_key(const uint64_t *number)
{
    return span_of(number, sizeof(*number));
}

void credentials_cancel(struct credentials_check *check)
{
    if (!check)
        return;
    (void)hashmap_remove(&check->context->checks, check_key(&check->number));
    wheel_cancel(loop_wheel(check->context->loop), &check->timer);
    auth_service_cancel(check->auth);
    free(check);
}

static void check_deliver(struct credentials_check *check, enum sasl_exchange_action next)
{
    const credentials_answered_fn answered = check->answered;
    void *const arg = check->arg;
    credentials_cancel(check);
    answered(next, arg);
}

static void check_authenticated(const struct auth_result *result, void *arg)
{
    static const enum sasl_exchange_verdict verdicts[] = {
        [AUTH_ACCEPTED] = SASL_EXCHANGE_RIGHT,
        [AUTH_REFUSED] = SASL_EXCHANGE_WRONG,
        [AUTH_EXPIRED] = SASL_EXCHANGE_EXPIRED,
        [AUTH_DISABLED] = SASL_EXCHANGE_DISABLED,
        [AUTH_THROTTLED] = SASL_EXCHANGE_UNAVAILABLE,
        [AUTH_UNAVAILABLE] = SASL_EXCHANGE_UNAVAILABLE,
    };
    struct credentials_check *check = arg;
    struct sasl_exchange *x = check->exchange;
    /* For a peer's user, the exchange ends at once, and the caller names the home. */
    const enum sasl_exchange_verdict verdict =
        verdicts[result->home ? AUTH_UNAVAILABLE : result->verdict];
    const char *reason = result->home ? "This is not the user's home cluster" : result->reason;
    x->device_password = result->device_password;
    const enum sasl_exchange_action next =
        check->need == SASL_EXCHANGE_NEED_BEARER
            ? sasl_exchange_bearer(x, check->request_id, verdict, span_text(result->user),
                                   reason)
            : sasl_exchange_verdict(x, check->request_id, verdict);
    if (next == SASL_EXCHANGE_FAILURE && !x->why && result->verdict >= AUTH_DISABLED)
        x->why = reason;
    struct credentials_context *context = check->context;
    check->auth = NULL;
    context->refusal = result->event.reason ? &result->event : NULL;
    context->claims = result->claims;
    check_deliver(check, next);
    context->refusal = NULL;
    context->claims = NULL;
}

const struct jwt_claims *credentials_claims(const struct credentials_context *context)
{
    return context->claims;
}

const struct login_event *credentials_refusal(const struct credentials_context *context)
{
    return context->refusal;
}

static void check_secret(struct credentials_check *check)
{
    static const struct sockaddr_storage inside;
    const struct sasl_exchange *x = check->exchange;
    struct auth_request request = {.method = AUTH_PASSWORD,
                                   .name = check->user,
                                   .secret = strbuf_span(&x->password),
                                   .xmpp_peer = x->offer.peer ? x->offer.peer : &inside,
                                   .needs_im = true,
                                   .is_address = true};
    if (check->need == SASL_EXCHANGE_NEED_BEARER)
        request.method =
            x->is_vtg && !jwt_token_is_signed(request.secret) ? AUTH_ONE_TIME : AUTH_BEARER;
    request.hides_home = request.method != AUTH_PASSWORD && credentials_is_alias(x);
    check->auth =
        auth_service_check(check->context->auth, &request, check_authenticated, check);
}

static void check_accept_devices(struct sasl_exchange *x, const Store__DevicePasswords *list)
{
    CLEANUP(scram_verifier_wipe) struct scram_verifier verifier = {0};
    const uint64_t now_us = monoclock_wall_us();

    for (size_t i = 0; i < list->n_items; i++) {
        const Store__DevicePassword *d = list->items[i];
        if (read_device_password_is_active(d, now_us) &&
            verifier_record_find(d->verifiers, d->n_verifiers, x->kind, &verifier) == 1)
            scram_accept(&x->scram, &verifier, d->id);
    }
}

/* The fake verifier is computed for every user, so that an unknown user takes the same time. A
 * forbidden password keeps its salt, and gets the fake's keys. */
static enum sasl_exchange_action check_challenge(const struct credentials_check *check,
                                                 const struct auth_account *account,
                                                 enum sasl_exchange_verdict verdict)
{
    const struct statedb_view *view = replica_view(check->context->shared->replica);
    struct sasl_exchange *x = check->exchange;
    const struct scram_verifier *stored = auth_account_verifier(account, x->kind);
    CLEANUP(arena_wipe) struct arena arena = {0};
    CLEANUP(scram_verifier_wipe) struct scram_verifier fake = {0}, own = {0};
    Store__DevicePasswords *devices = NULL;
    uint8_t nonce[SASL_EXCHANGE_NONCE_SIZE];

    entropy_fill(nonce, sizeof(nonce));
    if (fake_verifier_make(view, check->user, x->kind, &fake) < 0)
        verdict = SASL_EXCHANGE_UNAVAILABLE;
    own = stored ? *stored : fake;
    if (!credential_policy_allows_chat(view, CREDENTIAL_PASSWORD, x->offer.peer, account->name))
        memcpy(own.stored_key, fake.stored_key, sizeof(own.stored_key));
    if (account->has_device_passwords &&
        credential_policy_allows_chat(view, CREDENTIAL_DEVICE_PASSWORD, x->offer.peer,
                                      account->name)) {
        if (read_device_password_load(view, check->user, &arena, &devices) < 0)
            verdict = SASL_EXCHANGE_UNAVAILABLE;
        auth_device_take_salt(devices, &own);
    }
    const enum sasl_exchange_action next =
        sasl_exchange_credentials(x, check->request_id, verdict, &own, nonce);
    if (devices && next == SASL_EXCHANGE_CHALLENGE)
        check_accept_devices(x, devices);
    return next;
}

/* SCRAM and EXTERNAL need only the account. */
static enum sasl_exchange_action check_account(const struct credentials_check *check)
{
    const struct statedb_view *view = replica_view(check->context->shared->replica);
    struct sasl_exchange *x = check->exchange;
    CLEANUP(arena_wipe) struct arena arena = {0};
    struct auth_account account = {0};
    const int rc = auth_account_find(view, AUTH_ACCOUNT_ADDRESS, check->user, &arena, &account);
    enum sasl_exchange_verdict verdict =
        rc < 0 ? SASL_EXCHANGE_UNAVAILABLE : SASL_EXCHANGE_RIGHT;
    if (rc == 1 && (account.is_disabled || !account.is_im_enabled))
        verdict = SASL_EXCHANGE_DISABLED;
    if (check->need == SASL_EXCHANGE_NEED_EXTERNAL)
        return sasl_exchange_verdict(x, check->request_id,
                                     rc == 0 ? SASL_EXCHANGE_WRONG : verdict);

    return check_challenge(check, &account, verdict);
}

static void check_due(struct wheel_timer *timer, void *arg)
{
    struct credentials_check *check = arg;
    (void)timer;
    if (check->need == SASL_EXCHANGE_NEED_PLAIN_CHECK ||
        check->need == SASL_EXCHANGE_NEED_BEARER)
        check_secret(check);
    else
        check_deliver(check, check_account(check));
}

static void check_start_free(struct message *message)
{
    free(CONTAINER_OF(message, struct credentials_start, message));
}

static void check_start(struct message *message, void *owner)
{
    struct credentials_start *start = CONTAINER_OF(message, struct credentials_start, message);
    struct credentials_check *check =
        hashmap_find(&start->context->checks, check_key(&start->number));
    (void)owner;
    free(start);
    if (check)
        check_due(&check->timer, check);
}

struct credentials_check *credentials_serve(struct credentials_context *context,
                                            struct sasl_exchange *x,
                                            enum sasl_exchange_action need, uint64_t delay_ms,
                                            credentials_answered_fn answered, void *arg)
{
    assert(x->state == SASL_EXCHANGE_AWAITS_ANSWER && x->asked == need);
    struct credentials_check *check = mem_zeroed(1, sizeof(*check));
    struct address user;
    *check = (struct credentials_check){.context = context,
                                        .exchange = x,
                                        .need = need,
                                        .request_id = x->request_id,
                                        .number = ++context->number,
                                        .answered = answered,
                                        .arg = arg,
                                        .timer = {.expired = check_due, .arg = check}};
    if (x->user.size > 0) {
        address_join(x->user, x->user_domain, SPAN_NONE, &check->user_text, &user);
        check->user = address_bare(&user);
    }
    (void)hashmap_set(&context->checks, check_key(&check->number), check);
    if (delay_ms) {
        loop_timer_after(context->loop, &check->timer, delay_ms);
        return check;
    }
    struct credentials_start *start = mem_zeroed(1, sizeof(*start));
    *start = (struct credentials_start){
        {.deliver = check_start, .discard = check_start_free}, context, check->number};
    loop_later(context->loop, &start->message);
    return check;
}
