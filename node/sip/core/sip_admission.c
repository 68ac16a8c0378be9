/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/core/sip_admission.h"

#include <openssl/x509v3.h>

#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/credential/credential_policy.h"
#include "cluster/services/directory/directory_domain.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/login/login_event.h"
#include "cluster/services/telephony/phone/phone_admission.h"
#include "cluster/services/telephony/phone/phone_users.h"
#include "node/auth/auth_penalty.h"
#include "node/auth/credentials.h"
#include "node/sip/core/sip_device_password.h"
#include "node/sip/core/sip_home.h"
#include "node/sip/core/sip_random.h"
#include "node/sip/core/sip_target.h"
#include "node/sip/transport/sip_connection.h"
#include "proto/auth/address.h"
#include "proto/auth/certificate_identity.h"
#include "proto/auth/sip_digest.h"
#include "proto/sip/sip_address.h"
#include "proto/sip/sip_text.h"
#include "replication/read/read.h"
#include "replication/read/read_peer.h"
#include "replication/replica.h"

enum {
    ADMISSION_NONCE_S = 300,
    ADMISSION_SKEW_S = 60,         /* allowed clock skew between nodes */
    ADMISSION_NONCES_MAX = 250000, /* per generation */
    ADMISSION_WINDOW = 32,         /* nonce counts that may arrive out of order */
    ADMISSION_LOG_MS = 10000,
};

struct nonce_use {
    uint32_t highest; /* nonce count */
    uint32_t seen;    /* bit n: highest - n */
};

struct sip_admission {
    struct sip_context *context;
    uint8_t key[SIP_DIGEST_KEY_SIZE];
    bool has_key;
    struct hashmap used[2]; /* struct nonce_use: this generation and the one before */
    uint64_t generation_s, logged_ms;
    struct metric *failures, *throttled, *refused_peers;
};

static uint64_t admission_now_s(void)
{
    return monoclock_wall_us() / 1000000;
}

/* ---- Nonces ----------------------------------------------------------------------------- */

static const uint8_t *admission_key(struct sip_admission *a)
{
    char hex[SIP_DIGEST_HEX_MAX];
    READ_OWNED Store__ClusterRow *row = NULL;
    if (a->has_key || read_cluster(replica_view(a->context->replica), &row) != 1)
        return a->key;
    sip_digest_ha1(SIP_DIGEST_SHA256, SPAN("SIP"), SPAN("nonces"),
                   span_of(row->cluster_id.data, row->cluster_id.len), hex);
    memcpy(a->key, hex, sizeof(a->key));
    a->has_key = true;
    return a->key;
}

static struct span admission_client(const struct sip_incoming *request)
{
    return span_of(request->source.address, sizeof(request->source.address));
}

static void admission_forget(struct hashmap *used)
{
    void *use = NULL;
    for (size_t at = 0; hashmap_next(used, &at, NULL, &use);)
        free(use);
    hashmap_done(used);
}

/* Records the nonce count; false if it was used before. */
static bool admission_use_nonce(struct sip_admission *a, const struct sip_digest *digest)
{
    const uint64_t hash = hashmap_hash(digest->nonce);
    const struct span key = span_of(&hash, sizeof(hash));
    if (admission_now_s() - a->generation_s > ADMISSION_NONCE_S + ADMISSION_SKEW_S ||
        hashmap_count(&a->used[0]) >= ADMISSION_NONCES_MAX) {
        admission_forget(&a->used[1]);
        a->used[1] = a->used[0];
        a->used[0] = (struct hashmap){0};
        a->generation_s = admission_now_s();
    }
    struct nonce_use *use = hashmap_find(&a->used[0], key);
    if (!use)
        use = hashmap_find(&a->used[1], key);
    if (!use)
        hashmap_set(&a->used[0], key, use = mem_zeroed(1, sizeof(*use)));
    if (digest->count > use->highest) {
        const uint32_t step = digest->count - use->highest;
        use->seen = step < ADMISSION_WINDOW ? use->seen << step : 0;
        use->highest = digest->count;
    }
    const uint32_t age = use->highest - digest->count;
    if (age >= ADMISSION_WINDOW || (use->seen & 1U << age))
        return false;
    use->seen |= 1U << age;
    return true;
}

/* ---- Digest ----------------------------------------------------------------------------- */

static bool admission_offers(const struct sip_admission *a, enum sip_digest_algorithm algorithm)
{
    return a->context->settings->sip_digest != (algorithm == SIP_DIGEST_MD5
                                                    ? CLUSTER_SETTINGS_DIGEST_SHA256
                                                    : CLUSTER_SETTINGS_DIGEST_MD5);
}

static bool admission_serves(const struct sip_admission *a, struct span domain)
{
    return span_is(domain, a->context->domain) ||
           directory_domain_is_served(replica_view(a->context->replica), domain);
}

/* The realm is the domain of From if that is ours, so the challenge does not reveal which users
 * exist. With another host, such as a node's, it must be the domain for which the user's
 * password was hashed. */
static struct span admission_realm(const struct sip_admission *a, struct sip_incoming *request)
{
    struct address_part part;
    struct span domain, user;
    if (address_domain(request->message->from.uri.host, &part, &domain) == 0 &&
        admission_serves(a, domain))
        return arena_copy(&request->arena, domain);
    if (sip_target_find(request, &request->message->from.uri, &user) == SIP_TARGET_USER)
        return address_domain_of(user);
    return span_text(a->context->domain);
}

/* Replies with a challenge, and returns false. */
static bool admission_challenge(struct sip_admission *a, struct sip_incoming *request,
                                bool is_stale)
{
    static const enum sip_digest_algorithm order[] = {SIP_DIGEST_SHA256, SIP_DIGEST_MD5};
    CLEANUP(strbuf_done) struct strbuf headers = {0};
    char text[SIP_DIGEST_NONCE_SIZE];
    const struct span nonce =
        sip_digest_nonce(admission_key(a), admission_client(request), admission_now_s(),
                         sip_random_number(a->context->random), text);
    for (size_t i = 0; i < SIP_DIGEST_ALGORITHMS; i++) {
        if (!admission_offers(a, order[i]))
            continue;
        strbuf_add(&headers, SPAN("WWW-Authenticate: Digest realm="));
        sip_text_add_quoted(&headers, admission_realm(a, request));
        strbuf_printf(&headers, ", nonce=\"%.*s\", qop=\"auth\", algorithm=%s%s\r\n",
                      SPAN_ARG(nonce), sip_digest_name(order[i]),
                      is_stale ? ", stale=true" : "");
    }
    sip_incoming_reply(request, &(struct sip_incoming_response){
                                    .status = 401, .headers = strbuf_span(&headers)});
    return false;
}

static bool admission_refuse(struct sip_incoming *request, unsigned status, const char *why)
{
    sip_incoming_reply_status(request, status, why);
    return false;
}

/* Not 503, which a proxy takes for the failure of this node (RFC 3261, 21.5.4), and not 403,
 * after which phones stop registering. */
static bool admission_throttle(struct sip_incoming *request)
{
    sip_incoming_reply(request, &(struct sip_incoming_response){
                                    .status = 500,
                                    .warning = "Too many failed logins from this address",
                                    .headers = SPAN("Retry-After: 5\r\n")});
    return false;
}

/* The first Authorization for one of our realms. Returns 0, ERR_NOT_FOUND or ERR_PROTOCOL. */
static int admission_find_digest(const struct sip_admission *a, struct sip_incoming *request,
                                 struct sip_digest *ret_digest)
{
    const struct sip_msg *m = request->message;
    for (size_t i = 0; i < m->header_count; i++) {
        if (!sip_text_is(m->headers[i].name, "Authorization"))
            continue;
        const int rc = sip_digest_parse(m->headers[i].value, &request->arena, ret_digest);
        if (rc == ERR_PROTOCOL || (rc == 0 && admission_offers(a, ret_digest->algorithm) &&
                                   admission_serves(a, ret_digest->realm)))
            return rc;
    }
    return ERR_NOT_FOUND;
}

/* The user whom a digest names, in the order of phone_users_credential(); or NULL. */
static const Admin__EndUser *admission_find_user(struct sip_incoming *request,
                                                 const struct sip_digest *digest)
{
    CLEANUP(strbuf_done) struct strbuf address = {0};
    const struct statedb_view *view = replica_view(request->context->replica);
    Admin__EndUser *user = NULL;

    strbuf_printf(&address, "%.*s@%.*s", SPAN_ARG(digest->username), SPAN_ARG(digest->realm));
    if (span_index(digest->username, '@') == digest->username.size)
        (void)directory_user_find(view, strbuf_span(&address), &request->arena, &user);
    if (!user)
        (void)directory_user_find(view, digest->username, &request->arena, &user);
    return user;
}

/* address: NULL if the name has no usable SIP password; the event then says why. */
static void admission_report(struct sip_incoming *request, const struct sip_digest *digest,
                             const struct sockaddr_storage *peer, const char *address,
                             enum login_reason reason)
{
    const Admin__EndUser *user = address ? NULL : admission_find_user(request, digest);
    if (!address && reason == LOGIN_REASON_WRONG_PASSWORD)
        reason = !user                         ? LOGIN_REASON_UNKNOWN_USER
                 : directory_user_has_im(user) ? LOGIN_REASON_NO_SIP_PASSWORD
                                               : login_reason_of_entry(user);
    login_event_report(&(struct login_event){.protocol = LOGIN_EVENT_SIP,
                                             .reason = reason,
                                             .peer = peer,
                                             .name = digest->username,
                                             .account = user ? user->address : address,
                                             .mechanism = "digest"});
}

/* Answers the request and returns true if it is from a peer's user, within the limit. */
static bool admission_refer_home(struct sip_admission *a, struct sip_incoming *request,
                                 const struct sockaddr_storage *peer)
{
    const struct sip_msg_uri *from = &request->message->from.uri;
    struct directory_home home;
    return sip_home_find(request, from, &home) &&
           credentials_may_refer(credentials_throttle(a->context->credentials),
                                 replica_view(a->context->replica), peer,
                                 loop_now_ms(a->context->loop)) &&
           sip_home_redirect(request, from);
}

struct admission_proof {
    const char *user;          /* the address, if the name has a SIP or device password */
    enum login_reason failure; /* LOGIN_REASON_NONE: the digest proves one */
    uint64_t device_password;
};

static struct admission_proof admission_prove(struct sip_admission *a,
                                              struct sip_incoming *request,
                                              const struct sip_digest *digest)
{
    const struct statedb_view *view = replica_view(a->context->replica);
    struct phone_credential credential = {.md5 = ""};
    struct admission_proof proof = {
        phone_users_credential(a->context->users, digest->username, digest->realm, &credential),
        .failure = LOGIN_REASON_WRONG_PASSWORD};
    const char *ha1 = digest->algorithm == SIP_DIGEST_MD5 ? credential.md5 : credential.sha256;
    bool has_devices = false;

    if (sip_digest_verify(digest, request->message->method_name, span_text(ha1)) &&
        proof.user) {
        const struct credential_policy_use use = {CREDENTIAL_SIP_PASSWORD, CREDENTIAL_AT_CHAT,
                                                  .account = proof.user};
        proof.failure = credential_policy_check(view, use).reason;
        return proof;
    }
    const Admin__EndUser *owner =
        credential_policy_allows_chat(view, CREDENTIAL_DEVICE_PASSWORD, NULL, NULL)
            ? admission_find_user(request, digest)
            : NULL;
    if (owner)
        proof.device_password = sip_device_password_match(request, owner, digest, &has_devices);
    if (proof.device_password || (has_devices && !proof.user)) {
        proof.user = owner->address;
        proof.failure =
            proof.device_password ? LOGIN_REASON_NONE : LOGIN_REASON_DEVICE_PASSWORD;
    }
    return proof;
}

static bool admission_check_password(struct sip_admission *a, struct sip_incoming *request,
                                     const struct sip_digest *digest,
                                     const struct sockaddr_storage *peer)
{
    struct auth_penalty *throttle = credentials_throttle(a->context->credentials);
    const uint64_t now_ms = loop_now_ms(a->context->loop);
    uint64_t delay_ms = 0;
    const struct admission_proof proof = admission_prove(a, request, digest);
    const struct span account = proof.user ? span_text(proof.user) : digest->username;
    if (auth_penalty_ask_within(throttle, account, peer, now_ms, 0, &delay_ms) < 0) {
        metric_add(a->throttled, 1);
        admission_report(request, digest, peer, proof.user, LOGIN_REASON_THROTTLED);
        return admission_throttle(request);
    }
    if (!proof.user && admission_refer_home(a, request, peer))
        return false;
    admission_report(request, digest, peer, proof.user, proof.failure);
    if (proof.failure) {
        auth_penalty_failed(throttle, account, peer, now_ms);
        metric_add(a->failures, 1);
        return admission_challenge(a, request, false);
    }
    request->sender = arena_copy(&request->arena, account);
    request->device_password = proof.device_password;
    (proof.device_password ? auth_penalty_recognize : auth_penalty_succeeded)(throttle, account,
                                                                              peer, now_ms);
    if (proof.device_password)
        sip_device_password_note_use(request);
    return true;
}

static bool admission_by_digest(struct sip_admission *a, struct sip_incoming *request,
                                const struct sockaddr_storage *peer)
{
    struct sip_digest digest;
    uint64_t issued_s = 0;
    const uint64_t now_s = admission_now_s();
    const int rc = admission_find_digest(a, request, &digest);
    if (rc == ERR_PROTOCOL)
        return admission_refuse(request, 400, "Bad Authorization");
    if (rc < 0)
        return admission_challenge(a, request, false);
    if (!sip_digest_nonce_check(admission_key(a), admission_client(request), digest.nonce,
                                &issued_s) ||
        issued_s > now_s + ADMISSION_SKEW_S || issued_s + ADMISSION_NONCE_S < now_s)
        return admission_challenge(a, request, true);
    if (!admission_check_password(a, request, &digest, peer))
        return false;
    return admission_use_nonce(a, &digest) || admission_challenge(a, request, true);
}

/* ---- Certificates and trunks ------------------------------------------------------------ */

/* Whether the certificate has the user as an XMPP address or a sip URI (RFC 5922, 7.1). */
static bool admission_certifies(X509 *certificate, struct span user, struct arena *arena)
{
    struct certificate_identity identity;
    bool is_named = false;
    certificate_identity_read(certificate, arena, &identity);
    for (size_t i = 0; i < identity.count; i++)
        is_named = is_named || span_equal(identity.users[i], user);
    GENERAL_NAMES *names = X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
    for (int i = 0; i < sk_GENERAL_NAME_num(names) && !is_named; i++) {
        const GENERAL_NAME *name = sk_GENERAL_NAME_value(names, i);
        struct span address;
        if (name->type != GEN_URI)
            continue;
        const ASN1_STRING *uri = name->d.uniformResourceIdentifier;
        const struct span text =
            span_of(ASN1_STRING_get0_data(uri), (size_t)ASN1_STRING_length(uri));
        is_named =
            sip_address_from_text(text, arena, &address) == 0 && span_equal(address, user);
    }
    GENERAL_NAMES_free(names);
    return is_named;
}

static bool admission_by_certificate(struct sip_incoming *request, SSL *ssl,
                                     const struct sockaddr_storage *peer)
{
    struct span user;
    X509 *certificate = ssl ? SSL_get0_peer_certificate(ssl) : NULL;
    if (!certificate || !SSL_is_server(ssl) || !request->context->node->tls.client_ca[0] ||
        SSL_get_verify_result(ssl) != X509_V_OK ||
        sip_target_find(request, &request->message->from.uri, &user) != SIP_TARGET_USER ||
        !admission_certifies(certificate, user, &request->arena))
        return false;
    login_event_report(&(struct login_event){.protocol = LOGIN_EVENT_SIP,
                                             .peer = peer,
                                             .name = user,
                                             .account = arena_text(&request->arena, user),
                                             .mechanism = "certificate"});
    request->sender = user;
    return true;
}

static void admission_take_trunk(struct sip_incoming *request,
                                 const struct phone_admission_verdict *verdict)
{
    CLEANUP(strbuf_done) struct strbuf address = {0};
    const char *name = verdict->gateway ? verdict->gateway : verdict->trunk;
    if (!name)
        sip_hop_add_address(&address, &request->source);
    request->admitted = SIP_ADMIT_TRUNK;
    request->trunk = arena_copy(&request->arena, span_text(name ? name : address.data));
    request->is_gateway = verdict->gateway != NULL;
    request->is_destination = verdict->trunk != NULL;
    request->is_sender_foreign = sip_target_find(request, &request->message->from.uri,
                                                 &request->sender) == SIP_TARGET_FOREIGN;
}

/* The reason is for the administrator, so it goes to the log. */
static bool admission_refuse_peer(struct sip_admission *a, struct sip_incoming *request,
                                  const char *reason)
{
    CLEANUP(strbuf_done) struct strbuf source = {0};
    const uint64_t now_ms = loop_now_ms(a->context->loop);
    metric_add(a->refused_peers, 1);
    if (!a->logged_ms || now_ms - a->logged_ms >= ADMISSION_LOG_MS) {
        a->logged_ms = now_ms;
        sip_hop_format(&source, &request->source);
        log_warn("sip: peer is not trusted", LOG_STR("source", source.data),
                 LOG_STR("why", reason));
    }
    return admission_refuse(request, 403, "This peer is not trusted");
}

static bool admission_take_user(struct sip_admission *a, struct sip_incoming *request, SSL *ssl,
                                const struct sockaddr_storage *peer)
{
    struct span from;
    const struct sip_msg_uri *uri = &request->message->from.uri;
    const bool is_local = sip_target_find(request, uri, &from) == SIP_TARGET_USER;
    /* An IM address is referred at once. Other names wait for the digest's throttle. */
    if (!is_local && !sip_home_find(request, uri, &(struct directory_home){0}))
        credentials_count_unknown(credentials_throttle(a->context->credentials),
                                  replica_view(a->context->replica), from, peer,
                                  loop_now_ms(a->context->loop));
    if (!is_local && from.size && read_peer_home(replica_view(a->context->replica), from) &&
        admission_refer_home(a, request, peer))
        return false;
    if (!admission_by_certificate(request, ssl, peer) && !admission_by_digest(a, request, peer))
        return false;
    if (!is_local || !span_equal(from, request->sender))
        return admission_refuse(request, 403, "From is not the authenticated user");
    request->admitted = SIP_ADMIT_USER;
    return true;
}

/* ssl: of the source's connection, or NULL. */
static struct phone_admission_source admission_source_of(const struct sip_hop *hop, SSL *ssl,
                                                         struct sockaddr_storage *ret_address)
{
    sip_hop_to_socket(hop, ret_address);
    return (struct phone_admission_source){
        .address = ret_address,
        .is_tls = hop->transport == SIP_HOP_TLS || hop->transport == SIP_HOP_WSS,
        .certificate = ssl ? SSL_get0_peer_certificate(ssl) : NULL,
        .chain = ssl ? SSL_get_peer_cert_chain(ssl) : NULL};
}

bool sip_admission_still_trusts(const struct sip_context *context, const struct sip_hop *source)
{
    struct sockaddr_storage peer;
    struct sip_connection *connection = sip_connection_find(context->transport, source);
    const struct phone_admission_source known =
        admission_source_of(source, connection ? sip_connection_tls(connection) : NULL, &peer);

    return known.is_tls && !known.certificate
               ? phone_admission_lists(context->transport->admission, &peer)
               : phone_admission_check(context->transport->admission, &known).is_trusted;
}

bool sip_admission_poll_trust(const struct sip_context *context, uint64_t *version)
{
    const uint64_t former = *version;

    *version = phone_admission_version(context->transport->admission);
    return *version != former;
}

bool sip_admission_check(struct sip_admission *admission, struct sip_incoming *request,
                         unsigned admit)
{
    struct sockaddr_storage peer;
    struct sip_transport *transport = admission->context->transport;
    struct sip_connection *connection = sip_connection_find(transport, &request->source);
    SSL *ssl = connection ? sip_connection_tls(connection) : NULL;
    const bool is_websocket = request->source.transport == SIP_HOP_WSS;
    const struct phone_admission_source source =
        admission_source_of(&request->source, ssl, &peer);
    /* Any web page can open a WebSocket from the address of a trusted peer. */
    const struct phone_admission_verdict verdict =
        is_websocket ? (struct phone_admission_verdict){.reason = "it uses WebSocket"}
                     : phone_admission_check(transport->admission, &source);
    const bool may_be_user =
        (admit & SIP_ADMIT_USER) && (!verdict.is_known || verdict.is_trusted ||
                                     sip_msg_header(request->message, "Authorization").ptr);

    if (verdict.is_trusted && (admit & (SIP_ADMIT_TRUNK | SIP_ADMIT_ANYONE)))
        admission_take_trunk(request, &verdict);
    else if (admit & SIP_ADMIT_ANYONE)
        return true;
    else if (request->message->uri.scheme == SIP_MSG_SIPS && !source.is_tls)
        return admission_refuse(request, 403, "A sips URI needs TLS");
    else if (!may_be_user)
        return admission_refuse_peer(admission, request, verdict.reason);
    else if (!admission_take_user(admission, request, ssl, &peer))
        return false;
    if (connection)
        sip_connection_admit(connection, verdict.is_trusted);
    return true;
}

struct sip_admission *sip_admission_new(struct sip_context *context)
{
    static const char name[] = "sip_admission_failures_total";
    static const char help[] = "SIP requests whose sender was refused, by cause.";
    struct sip_admission *a = mem_zeroed(1, sizeof(*a));
    a->context = context;
    entropy_fill(a->key, sizeof(a->key)); /* until the store can be read */
    a->failures = metric_counter(name, help, "cause", "password");
    a->throttled = metric_counter(name, help, "cause", "throttled");
    a->refused_peers = metric_counter(name, help, "cause", "peer");
    return a;
}

void sip_admission_free(struct sip_admission *admission)
{
    admission_forget(&admission->used[0]);
    admission_forget(&admission->used[1]);
    free(admission);
}
