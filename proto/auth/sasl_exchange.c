/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/auth/sasl_exchange.h"

#include <assert.h>
#include <openssl/crypto.h>
#include <stdlib.h>

#include "base/util/base64.h"
#include "base/util/cleanup.h"
#include "base/util/utf8.h"
#include "proto/auth/sasl_bearer.h"
#include "proto/auth/sasl_identity.h"
#include "proto/auth/saslprep.h"

enum mechanism_family { FAMILY_EXTERNAL, FAMILY_SCRAM, FAMILY_PLAIN, FAMILY_OAUTH, FAMILY_VTG };

struct sasl_mechanism {
    const char *name;
    enum mechanism_family family;
    enum scram_verifier_kind kind;
    bool is_plus;
};

/* Strongest first: many clients choose the first mechanism that they support. */
static const struct sasl_mechanism sasl_mechanisms[] = {
    {"EXTERNAL", FAMILY_EXTERNAL, 0, false},
    {"SCRAM-SHA-512-PLUS", FAMILY_SCRAM, SCRAM_VERIFIER_SHA_512, true},
    {"SCRAM-SHA-256-PLUS", FAMILY_SCRAM, SCRAM_VERIFIER_SHA_256, true},
    {"SCRAM-SHA-1-PLUS", FAMILY_SCRAM, SCRAM_VERIFIER_SHA_1, true},
    {"SCRAM-SHA-512", FAMILY_SCRAM, SCRAM_VERIFIER_SHA_512, false},
    {"SCRAM-SHA-256", FAMILY_SCRAM, SCRAM_VERIFIER_SHA_256, false},
    {"SCRAM-SHA-1", FAMILY_SCRAM, SCRAM_VERIFIER_SHA_1, false},
    {"PLAIN", FAMILY_PLAIN, 0, false},
    {"OAUTHBEARER", FAMILY_OAUTH, 0, false},
    {"CISCO-VTG-TOKEN", FAMILY_VTG, 0, false},
};
enum { SASL_MECHANISMS = COUNT_OF(sasl_mechanisms) };

/* Token mechanisms, also strongest first. */
static const enum hashed_token_kind sasl_tokens[HASHED_TOKEN_KINDS] = {
    HASHED_TOKEN_EXPORTER, HASHED_TOKEN_END_POINT, HASHED_TOKEN_UNBOUND};

/* Returns NULL for a token mechanism. */
static const struct sasl_mechanism *find_mechanism(const char *name)
{
    for (size_t i = 0; i < SASL_MECHANISMS; i++)
        if (strcmp(sasl_mechanisms[i].name, name) == 0)
            return &sasl_mechanisms[i];
    return NULL;
}

static bool exchange_has_identity(const struct sasl_exchange *x)
{
    const struct certificate_identity *c = x->offer.certificate;
    for (size_t i = 0; c && i < c->count; i++)
        if (span_equal(address_domain_of(c->users[i]), x->offer.domain))
            return true;
    return false;
}

static bool is_mechanism_offered(const struct sasl_exchange *x, const struct sasl_mechanism *m)
{
    if (!x->offer.is_tls)
        return false;
    switch (m->family) {
    case FAMILY_EXTERNAL:
        return exchange_has_identity(x);
    case FAMILY_PLAIN:
        return x->offer.has_plain;
    case FAMILY_OAUTH:
        return x->offer.has_oauth;
    case FAMILY_VTG:
        return x->offer.has_vtg;
    case FAMILY_SCRAM:
        break;
    }
    return (x->offer.kinds & SCRAM_VERIFIER_BIT(m->kind)) &&
           (!m->is_plus || !channel_binding_is_empty(&x->offer.bindings));
}

static void exchange_offer_tokens(struct sasl_exchange *x)
{
    for (size_t i = 0; x->offer.is_tls && i < HASHED_TOKEN_KINDS; i++) {
        const enum channel_binding_type type = hashed_token_binding(sasl_tokens[i]);
        if (type == CHANNEL_BINDING_NONE || x->offer.bindings.of[type].size)
            x->tokens[x->token_count++] = hashed_token_name(sasl_tokens[i]);
    }
}

void sasl_exchange_init(struct sasl_exchange *x, const struct sasl_exchange_offer *offer)
{
    assert(offer->domain.size > 0 && offer->domain.size <= ADDRESS_PART_MAX);
    *x = (struct sasl_exchange){.offer = *offer};
    memcpy(x->domain.bytes, offer->domain.ptr, offer->domain.size);
    x->offer.domain = span_of(x->domain.bytes, offer->domain.size);
    x->user_domain = x->offer.domain;
    bool is_plus_offered = false;
    for (size_t i = 0; i < SASL_MECHANISMS; i++) {
        if (!is_mechanism_offered(x, &sasl_mechanisms[i]))
            continue;
        x->mechanisms[x->mechanism_count++] = sasl_mechanisms[i].name;
        is_plus_offered = is_plus_offered || sasl_mechanisms[i].is_plus;
    }
    for (int type = CHANNEL_BINDING_NONE + 1; is_plus_offered && type < CHANNEL_BINDING_TYPES;
         type++)
        if (x->offer.bindings.of[type].size)
            x->bindings[x->binding_count++] =
                channel_binding_name((enum channel_binding_type)type);
    exchange_offer_tokens(x);
}

/* Discards the current attempt and wipes its secrets. */
static void exchange_reset(struct sasl_exchange *x)
{
    scram_done(&x->scram);
    if (x->password.data)
        OPENSSL_cleanse(x->password.data, x->password.capacity);
    strbuf_done(&x->password);
    x->state = SASL_EXCHANGE_IDLE;
    x->is_account_disabled = false;
    x->request_id++;
}

void sasl_exchange_done(struct sasl_exchange *x)
{
    exchange_reset(x);
    strbuf_done(&x->output);
    strbuf_done(&x->from);
    strbuf_done(&x->name);
    *x = (struct sasl_exchange){0};
}

/* Clears the results of the previous call. */
static void exchange_clear(struct sasl_exchange *x)
{
    strbuf_clear(&x->output);
    x->condition = SASL_CONDITION_NONE;
    x->why = NULL;
    x->is_guess = false;
    x->is_exhausted = false;
}

static enum sasl_exchange_action exchange_failed(struct sasl_exchange *x,
                                                 enum sasl_condition condition, const char *why)
{
    exchange_reset(x);
    strbuf_clear(&x->output);
    x->condition = condition;
    x->why = why;
    x->is_exhausted = x->tries >= SASL_EXCHANGE_TRIES_MAX;
    return SASL_EXCHANGE_FAILURE;
}

/* Refuses any SASL element after success: an authenticated stream never changes its user. */
static enum sasl_exchange_action exchange_is_over(struct sasl_exchange *x)
{
    x->condition = SASL_CONDITION_MALFORMED_REQUEST;
    x->why = "Already authenticated";
    x->is_exhausted = true;
    return SASL_EXCHANGE_FAILURE;
}

static enum sasl_exchange_action exchange_guessed(struct sasl_exchange *x)
{
    const enum sasl_exchange_action action =
        exchange_failed(x, SASL_CONDITION_NOT_AUTHORIZED, NULL);
    x->is_guess = true;
    return action;
}

static enum sasl_exchange_action exchange_succeeded(struct sasl_exchange *x)
{
    exchange_reset(x);
    x->state = SASL_EXCHANGE_DONE;
    return SASL_EXCHANGE_SUCCESS;
}

static enum sasl_exchange_action exchange_asks(struct sasl_exchange *x,
                                               enum sasl_exchange_action action)
{
    x->state = SASL_EXCHANGE_AWAITS_ANSWER;
    x->request_id++;
    x->asked = action;
    return action;
}

/* Validates the authcid and authzid. is_address: the name is from a certificate or a token, not
 * from the client. On failure sets *ret_failure and returns false. */
static bool take_identities(struct sasl_exchange *x, struct span name, bool is_address,
                            struct span authzid, enum sasl_exchange_action *ret_failure)
{
    if (!is_address)
        strbuf_add(&x->name, name);
    if (!(is_address ? sasl_identity_take_address : sasl_identity_take_name)(x, name)) {
        *ret_failure = exchange_failed(x, SASL_CONDITION_NOT_AUTHORIZED, "Invalid user name");
        return false;
    }
    if (!sasl_identity_is_own(x, authzid)) {
        *ret_failure = exchange_failed(x, SASL_CONDITION_INVALID_AUTHZID,
                                       "The authorization identity must be your own");
        return false;
    }
    if (!sasl_identity_is_own(x, address_bare_of(strbuf_span(&x->from)))) {
        *ret_failure = exchange_failed(x, SASL_CONDITION_INVALID_AUTHZID,
                                       "The stream's from address names another user");
        return false;
    }
    return true;
}

static enum sasl_exchange_action
begin_scram(struct sasl_exchange *x, const struct sasl_mechanism *m, struct span client_first)
{
    const struct scram_terms terms = {.kind = m->kind,
                                      .is_plus = m->is_plus,
                                      .was_plus_offered = x->binding_count > 0,
                                      .bindings = &x->offer.bindings};
    const int rc = scram_begin(&x->scram, &terms, client_first);
    if (rc > 0)
        return exchange_failed(x, (enum sasl_condition)rc, x->scram.why);
    enum sasl_exchange_action failure = SASL_EXCHANGE_FAILURE;
    if (!take_identities(x, strbuf_span(&x->scram.user), false, strbuf_span(&x->scram.authzid),
                         &failure))
        return failure;
    x->kind = m->kind;
    return exchange_asks(x, SASL_EXCHANGE_NEED_CREDENTIALS);
}

/* RFC 4616, 2: [authzid] NUL authcid NUL passwd */
static enum sasl_exchange_action begin_plain(struct sasl_exchange *x, struct span message)
{
    const size_t first = span_index(message, '\0');
    const struct span rest = span_from(message, first + 1);
    const size_t second = span_index(rest, '\0');
    const struct span name = span_first(rest, second);
    const struct span password = span_from(rest, second + 1);
    if (first == message.size || second == rest.size || name.size == 0 || password.size == 0 ||
        memchr(password.ptr, 0, password.size) || !utf8_is_valid(message))
        return exchange_failed(x, SASL_CONDITION_MALFORMED_REQUEST, "Malformed PLAIN message");
    if (password.size > SASLPREP_MAX)
        return exchange_failed(x, SASL_CONDITION_MALFORMED_REQUEST, "Password too long");
    enum sasl_exchange_action failure = SASL_EXCHANGE_FAILURE;
    if (!take_identities(x, name, false, span_first(message, first), &failure))
        return failure;
    strbuf_add(&x->password, password);
    return exchange_asks(x, SASL_EXCHANGE_NEED_PLAIN_CHECK);
}

/* XEP-0178, 2: an empty authzid stands for the one name in the certificate. */
static enum sasl_exchange_action begin_external(struct sasl_exchange *x, struct span authzid)
{
    struct address_text storage;
    struct address wanted = {SPAN_NONE, SPAN_NONE, SPAN_NONE};
    if (authzid.size && (address_parse(authzid, &storage, &wanted) < 0 ||
                         !address_is_bare(&wanted) || span_is_none(wanted.local)))
        return exchange_failed(x, SASL_CONDITION_INVALID_AUTHZID,
                               "The authorization identity must be a bare address");
    const struct certificate_identity *c = x->offer.certificate;
    struct span found = SPAN_NONE;
    for (size_t i = 0; i < c->count; i++) {
        if (!span_equal(address_domain_of(c->users[i]), x->offer.domain))
            continue;
        if (authzid.size ? !span_equal(c->users[i], address_bare(&wanted))
                         : span_equal(c->users[i], found))
            continue;
        if (!span_is_none(found) && authzid.size == 0)
            return exchange_failed(
                x, SASL_CONDITION_INVALID_AUTHZID,
                "The certificate has several names: give an authorization identity");
        found = c->users[i];
    }
    if (span_is_none(found))
        return exchange_failed(x, SASL_CONDITION_INVALID_AUTHZID,
                               "The certificate does not have this name");
    enum sasl_exchange_action failure = SASL_EXCHANGE_FAILURE;
    if (!take_identities(x, found, true, authzid, &failure))
        return failure;
    return exchange_asks(x, SASL_EXCHANGE_NEED_EXTERNAL);
}

static enum sasl_exchange_action begin_hashed(struct sasl_exchange *x, struct span message)
{
    struct span name, proof;
    if (hashed_token_parse(message, &name, &proof) < 0)
        return exchange_failed(x, SASL_CONDITION_MALFORMED_REQUEST, "Malformed HT message");
    enum sasl_exchange_action failure = SASL_EXCHANGE_FAILURE;
    if (!take_identities(x, name, false, SPAN(""), &failure))
        return failure;
    x->token = hashed_token_find(span_text(x->mechanism));
    memcpy(x->proof, proof.ptr, sizeof(x->proof));
    return exchange_asks(x, SASL_EXCHANGE_NEED_TOKEN);
}

static enum sasl_exchange_action begin_bearer(struct sasl_exchange *x, bool is_vtg,
                                              struct span message)
{
    CLEANUP(strbuf_done) struct strbuf name = {0};
    struct span token = SPAN_NONE;
    if ((is_vtg ? sasl_bearer_vtg_parse : sasl_bearer_oauth_parse)(message, &name, &token) < 0)
        return exchange_failed(x, SASL_CONDITION_MALFORMED_REQUEST, "Malformed token message");
    enum sasl_exchange_action failure = SASL_EXCHANGE_FAILURE;
    if (name.size > 0 && !take_identities(x, strbuf_span(&name), false, SPAN(""), &failure))
        return failure;
    x->is_vtg = is_vtg;
    strbuf_add(&x->password, token);
    return exchange_asks(x, SASL_EXCHANGE_NEED_BEARER);
}

/* Handles the client's initial response, whether it came in <auth/> or in <response/>. */
static enum sasl_exchange_action begin_with(struct sasl_exchange *x, struct span text)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    if (!span_is(text, "=") && base64_decode(&bytes, text) < 0)
        return exchange_failed(x, SASL_CONDITION_INCORRECT_ENCODING, "Invalid base64");
    const struct sasl_mechanism *m = find_mechanism(x->mechanism);
    enum sasl_exchange_action action = SASL_EXCHANGE_FAILURE;
    if (!m)
        action = begin_hashed(x, strbuf_span(&bytes));
    else if (m->family == FAMILY_EXTERNAL)
        action = begin_external(x, strbuf_span(&bytes));
    else if (m->family == FAMILY_PLAIN)
        action = begin_plain(x, strbuf_span(&bytes));
    else if (m->family == FAMILY_OAUTH || m->family == FAMILY_VTG)
        action = begin_bearer(x, m->family == FAMILY_VTG, strbuf_span(&bytes));
    else
        action = begin_scram(x, m, strbuf_span(&bytes));
    if (bytes.data)
        OPENSSL_cleanse(bytes.data, bytes.capacity);
    return action;
}

/* Begins an attempt with a mechanism, which must be one of `names`. */
static enum sasl_exchange_action exchange_begin(struct sasl_exchange *x,
                                                const char *const *names, size_t count,
                                                struct span mechanism, struct span initial)
{
    exchange_clear(x);
    if (x->state == SASL_EXCHANGE_DONE)
        return exchange_is_over(x);
    const bool was_idle = x->state == SASL_EXCHANGE_IDLE;
    exchange_reset(x);
    x->mechanism = NULL;
    x->device_password = 0;
    strbuf_clear(&x->name);
    x->user = SPAN_NONE;
    x->user_domain = x->offer.domain;
    if (x->tries < SASL_EXCHANGE_TRIES_MAX)
        x->tries++;
    if (!was_idle)
        return exchange_failed(x, SASL_CONDITION_MALFORMED_REQUEST,
                               "Another exchange was in progress");
    for (size_t i = 0; i < count; i++)
        if (span_is(mechanism, names[i]))
            x->mechanism = names[i];
    if (!x->mechanism && !x->offer.is_tls)
        return exchange_failed(x, SASL_CONDITION_ENCRYPTION_REQUIRED, "Start TLS first");
    if (!x->mechanism)
        return exchange_failed(x, SASL_CONDITION_INVALID_MECHANISM,
                               "This mechanism was not offered");
    if (initial.size)
        return begin_with(x, initial);
    x->state = SASL_EXCHANGE_AWAITS_INITIAL;
    return SASL_EXCHANGE_CHALLENGE; /* RFC 4422, 5.1: an empty challenge */
}

enum sasl_exchange_action sasl_exchange_begin(struct sasl_exchange *x, struct span mechanism,
                                              struct span initial)
{
    return exchange_begin(x, x->mechanisms, x->mechanism_count, mechanism, initial);
}

enum sasl_exchange_action sasl_exchange_begin_token(struct sasl_exchange *x,
                                                    struct span mechanism, struct span initial)
{
    return exchange_begin(x, x->tokens, x->token_count, mechanism, initial);
}

void sasl_exchange_expect(struct sasl_exchange *x, struct span from)
{
    strbuf_clear(&x->from);
    strbuf_add(&x->from, from);
}

static enum sasl_exchange_action finish_scram(struct sasl_exchange *x, struct span text)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    CLEANUP(strbuf_done) struct strbuf answer = {0};
    if (!span_is(text, "=") && base64_decode(&bytes, text) < 0)
        return exchange_failed(x, SASL_CONDITION_INCORRECT_ENCODING, "Invalid base64");
    const int rc = scram_finish(&x->scram, strbuf_span(&bytes), &answer);
    if (rc > 0 && x->scram.is_wrong_proof)
        return exchange_guessed(x);
    if (rc > 0)
        return exchange_failed(x, (enum sasl_condition)rc, x->scram.why);
    if (x->is_account_disabled) /* revealed only after a correct proof */
        return exchange_failed(x, SASL_CONDITION_ACCOUNT_DISABLED, NULL);
    x->device_password = x->scram.matched;
    base64_encode(&x->output, strbuf_span(&answer));
    return exchange_succeeded(x);
}

/* Converts the caller's verdict into an action. */
static enum sasl_exchange_action exchange_judged(struct sasl_exchange *x,
                                                 enum sasl_exchange_verdict verdict)
{
    const bool is_plain = x->asked == SASL_EXCHANGE_NEED_PLAIN_CHECK;
    switch (verdict) {
    case SASL_EXCHANGE_RIGHT:
        return exchange_succeeded(x);
    case SASL_EXCHANGE_DISABLED:
        return exchange_failed(x, SASL_CONDITION_ACCOUNT_DISABLED, NULL);
    case SASL_EXCHANGE_UNAVAILABLE:
        return exchange_failed(x, SASL_CONDITION_TEMPORARY_AUTH_FAILURE, NULL);
    case SASL_EXCHANGE_EXPIRED:
        return exchange_failed(x, SASL_CONDITION_CREDENTIALS_EXPIRED, NULL);
    case SASL_EXCHANGE_WRONG:
        break;
    }
    /* Only a wrong password counts as a failed login: nothing else can be guessed. */
    return is_plain ? exchange_guessed(x)
                    : exchange_failed(x, SASL_CONDITION_NOT_AUTHORIZED, NULL);
}

static enum sasl_exchange_action exchange_refuse_bearer(struct sasl_exchange *x)
{
    const enum sasl_exchange_action action = exchange_judged(x, x->refusal);
    x->why = x->refusal_reason;
    return action;
}

enum sasl_exchange_action sasl_exchange_respond(struct sasl_exchange *x, struct span text)
{
    exchange_clear(x);
    switch (x->state) {
    case SASL_EXCHANGE_AWAITS_INITIAL:
        return begin_with(x, text);
    case SASL_EXCHANGE_AWAITS_FINAL:
        return finish_scram(x, text);
    case SASL_EXCHANGE_AWAITS_ACK:
        return exchange_refuse_bearer(x);
    case SASL_EXCHANGE_DONE:
        return exchange_is_over(x);
    case SASL_EXCHANGE_IDLE:
    case SASL_EXCHANGE_AWAITS_ANSWER:
        break;
    }
    return exchange_failed(x, SASL_CONDITION_MALFORMED_REQUEST, "Unexpected response");
}

enum sasl_exchange_action sasl_exchange_abort(struct sasl_exchange *x)
{
    exchange_clear(x);
    if (x->state == SASL_EXCHANGE_DONE)
        return exchange_is_over(x);
    return exchange_failed(x, SASL_CONDITION_ABORTED, NULL);
}

static bool is_request_open(const struct sasl_exchange *x, uint64_t request_id)
{
    return x->state == SASL_EXCHANGE_AWAITS_ANSWER && x->request_id == request_id;
}

enum sasl_exchange_action sasl_exchange_credentials(
    struct sasl_exchange *x, uint64_t request_id, enum sasl_exchange_verdict verdict,
    const struct scram_verifier *verifier, const uint8_t nonce[SASL_EXCHANGE_NONCE_SIZE])
{
    if (!is_request_open(x, request_id) || x->asked != SASL_EXCHANGE_NEED_CREDENTIALS)
        return SASL_EXCHANGE_WAIT;
    exchange_clear(x);
    if (verdict == SASL_EXCHANGE_UNAVAILABLE)
        return exchange_failed(x, SASL_CONDITION_TEMPORARY_AUTH_FAILURE, NULL);
    assert(verifier && verifier->kind == x->kind && verdict != SASL_EXCHANGE_WRONG);
    CLEANUP(strbuf_done) struct strbuf hash = {0};
    CLEANUP(strbuf_done) struct strbuf challenge = {0};
    CLEANUP(strbuf_done) struct strbuf nonce_text = {0};
    sasl_exchange_downgrade_hash(x, x->kind, &hash);
    /* A SCRAM nonce must not contain a comma, and base64 has none. */
    base64_encode(&nonce_text, span_of(nonce, SASL_EXCHANGE_NONCE_SIZE));
    scram_challenge(&x->scram, verifier, strbuf_span(&nonce_text), strbuf_span(&hash),
                    &challenge);
    base64_encode(&x->output, strbuf_span(&challenge));
    x->is_account_disabled = verdict == SASL_EXCHANGE_DISABLED;
    x->state = SASL_EXCHANGE_AWAITS_FINAL;
    return SASL_EXCHANGE_CHALLENGE;
}

enum sasl_exchange_action sasl_exchange_verdict(struct sasl_exchange *x, uint64_t request_id,
                                                enum sasl_exchange_verdict verdict)
{
    if (!is_request_open(x, request_id) || x->asked == SASL_EXCHANGE_NEED_CREDENTIALS ||
        x->asked == SASL_EXCHANGE_NEED_TOKEN || x->asked == SASL_EXCHANGE_NEED_BEARER)
        return SASL_EXCHANGE_WAIT;
    exchange_clear(x);
    return exchange_judged(x, verdict);
}

enum sasl_exchange_action sasl_exchange_bearer(struct sasl_exchange *x, uint64_t request_id,
                                               enum sasl_exchange_verdict verdict,
                                               struct span user, const char *why)
{
    if (!is_request_open(x, request_id) || x->asked != SASL_EXCHANGE_NEED_BEARER)
        return SASL_EXCHANGE_WAIT;
    exchange_clear(x);
    if (verdict == SASL_EXCHANGE_RIGHT) {
        enum sasl_exchange_action failure = SASL_EXCHANGE_FAILURE;
        if (x->user.size > 0 && sasl_identity_is_address(x, user))
            return exchange_succeeded(x);
        if (!span_equal(address_domain_of(user), x->offer.domain))
            return exchange_failed(x, SASL_CONDITION_NOT_AUTHORIZED,
                                   "The token's user is in another domain than the stream");
        if (x->user.size > 0)
            return exchange_failed(x, SASL_CONDITION_INVALID_AUTHZID,
                                   "The token belongs to another user");
        return take_identities(x, user, true, SPAN(""), &failure) ? exchange_succeeded(x)
                                                                  : failure;
    }
    x->refusal = verdict;
    x->refusal_reason = why;
    if (x->is_vtg || verdict == SASL_EXCHANGE_UNAVAILABLE)
        return exchange_refuse_bearer(x);
    /* RFC 7628, 3.2.2: the error goes out as a challenge, and the failure follows the reply. */
    exchange_reset(x);
    base64_encode(&x->output, SPAN("{\"status\":\"invalid_token\"}"));
    x->state = SASL_EXCHANGE_AWAITS_ACK;
    return SASL_EXCHANGE_CHALLENGE;
}

bool sasl_exchange_proves(const struct sasl_exchange *x,
                          const uint8_t key[HASHED_TOKEN_KEY_SIZE])
{
    const struct channel_binding *binding =
        &x->offer.bindings.of[hashed_token_binding(x->token)];
    return hashed_token_matches(key, span_of(binding->bytes, binding->size), x->proof);
}

enum sasl_exchange_action sasl_exchange_token(struct sasl_exchange *x, uint64_t request_id,
                                              enum sasl_exchange_verdict verdict,
                                              const uint8_t key[HASHED_TOKEN_KEY_SIZE])
{
    if (!is_request_open(x, request_id) || x->asked != SASL_EXCHANGE_NEED_TOKEN)
        return SASL_EXCHANGE_WAIT;
    exchange_clear(x);
    if (verdict != SASL_EXCHANGE_RIGHT)
        return exchange_judged(x, verdict);
    uint8_t answer[HASHED_TOKEN_KEY_SIZE];
    const struct channel_binding *binding =
        &x->offer.bindings.of[hashed_token_binding(x->token)];
    hashed_token_answer(key, span_of(binding->bytes, binding->size), answer);
    base64_encode(&x->output, span_of(answer, sizeof(answer)));
    return exchange_succeeded(x);
}

static int exchange_name_order(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Appends the names sorted by octet value and joined by %x1E. */
static void exchange_add_sorted(struct strbuf *out, const char *const *names, size_t count)
{
    const char *sorted[SASL_EXCHANGE_MECHANISMS_MAX];
    assert(count <= SASL_EXCHANGE_MECHANISMS_MAX);
    for (size_t i = 0; i < count; i++)
        sorted[i] = names[i];
    qsort(sorted, count, sizeof(sorted[0]), exchange_name_order);
    for (size_t i = 0; i < count; i++) {
        if (i > 0)
            strbuf_add_byte(out, '\x1e');
        strbuf_add_text(out, sorted[i]);
    }
}

void sasl_exchange_downgrade_hash(const struct sasl_exchange *x, enum scram_verifier_kind kind,
                                  struct strbuf *out)
{
    CLEANUP(strbuf_done) struct strbuf list = {0};
    exchange_add_sorted(&list, x->mechanisms, x->mechanism_count);
    if (x->binding_count > 0) {
        strbuf_add_byte(&list, '\x1f');
        exchange_add_sorted(&list, x->bindings, x->binding_count);
    }
    uint8_t hash[SCRAM_VERIFIER_KEY_MAX];
    scram_verifier_hash(kind, strbuf_span(&list), hash);
    base64_encode(out, span_of(hash, scram_verifier_key_size(kind)));
}
