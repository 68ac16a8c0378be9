/* SPDX-License-Identifier: Apache-2.0 */
#include "base/net/tls_context.h"

#include <errno.h>
#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/objects.h>
#include <openssl/rand.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/net/tls_sni.h"
#include "base/sys/entropy.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"

enum {
    TLS_CONTEXT_SNI = 3,
    TLS_CONTEXT_FILES = 4,
    TLS_CONTEXT_NAME_SIZE = 16,
    TLS_CONTEXT_KEY_SIZE = 32
};

/* Ticket keys change every 12 hours, and the previous one is still accepted. */
enum { TLS_CONTEXT_TICKET_LIFETIME_S = 24 * 3600 };

/* State shared by a context's SSL_CTX objects across reloads. Each connection references its
 * SSL_CTX, which references this. */
struct tls_shared {
    atomic_uint ref_count;
    enum tls_context_side side;
    char *alpn[TLS_CONTEXT_ALPN_MAX];
    bool is_alpn_required, is_tls13_only;
    pthread_mutex_t lock;                  /* guards the ticket keys */
    struct tls_context_ticket_key keys[2]; /* current, previous */
    unsigned key_count;
};

struct file_state {
    struct timespec changed;
    ino_t inode;
    off_t size;
};

struct tls_context {
    char *files[TLS_CONTEXT_FILES]; /* certificate, key, client CA, SNI directory; any may be
                                       NULL */
    char *session_id_context;
    struct tls_shared *shared;
    pthread_mutex_t lock; /* guards the fields below */
    SSL_CTX *current;
    int64_t not_after;
    struct file_state seen[TLS_CONTEXT_FILES];
};

static pthread_once_t shared_once = PTHREAD_ONCE_INIT;
static int shared_index; /* written once, before its first use */

static void shared_unref(struct tls_shared *s)
{
    if (atomic_fetch_sub_explicit(&s->ref_count, 1, memory_order_acq_rel) != 1)
        return;
    for (size_t i = 0; i < TLS_CONTEXT_ALPN_MAX; i++)
        free(s->alpn[i]);
    (void)pthread_mutex_destroy(&s->lock);
    OPENSSL_cleanse(s->keys, sizeof(s->keys));
    free(s);
}

static void shared_released(void *parent, void *ptr, CRYPTO_EX_DATA *data, int index, long argl,
                            void *argp)
{
    (void)parent, (void)data, (void)index, (void)argl, (void)argp;
    if (ptr)
        shared_unref(ptr);
}

static void shared_register(void)
{
    shared_index = SSL_CTX_get_ex_new_index(0, NULL, NULL, NULL, shared_released);
    if (shared_index < 0)
        abort();
}

void tls_context_errors(struct strbuf *out)
{
    const char *separator = "";
    for (unsigned long code = ERR_get_error(); code; code = ERR_get_error()) {
        const char *reason = ERR_reason_error_string(code);
        strbuf_printf(out, "%s%s", separator, reason ? reason : "unknown TLS error");
        separator = ", ";
    }
    if (separator[0] == '\0')
        strbuf_add_text(out, "no reason given");
}

static int ticket_cipher(const struct tls_context_ticket_key *key, const unsigned char *iv,
                         EVP_CIPHER_CTX *cipher, EVP_MAC_CTX *mac, int is_making)
{
    unsigned char mac_key[TLS_CONTEXT_KEY_SIZE];
    char digest[] = "SHA256";
    memcpy(mac_key, key->bytes + TLS_CONTEXT_NAME_SIZE, sizeof(mac_key));
    const unsigned char *aes = key->bytes + TLS_CONTEXT_NAME_SIZE + TLS_CONTEXT_KEY_SIZE;
    const OSSL_PARAM params[] = {
        OSSL_PARAM_construct_octet_string(OSSL_MAC_PARAM_KEY, mac_key, sizeof(mac_key)),
        OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, digest, 0),
        OSSL_PARAM_construct_end()};
    const int is_fine = EVP_MAC_CTX_set_params(mac, params) &&
                        EVP_CipherInit_ex(cipher, EVP_aes_256_cbc(), NULL, aes, iv, is_making);
    OPENSSL_cleanse(mac_key, sizeof(mac_key));
    return is_fine;
}

/* Callback for SSL_CTX_set_tlsext_ticket_key_evp_cb(3). Returns 1: success; 2: accept the
 * ticket and renew it; 0: unknown key, do a full handshake; < 0: error. */
static int ticket_key_wanted(SSL *ssl, unsigned char *name, unsigned char *iv,
                             EVP_CIPHER_CTX *cipher, EVP_MAC_CTX *mac, int is_making)
{
    struct tls_shared *s = SSL_CTX_get_ex_data(SSL_get_SSL_CTX(ssl), shared_index);
    struct tls_context_ticket_key keys[2];
    (void)pthread_mutex_lock(&s->lock);
    memcpy(keys, s->keys, sizeof(keys));
    const unsigned key_count = s->key_count;
    (void)pthread_mutex_unlock(&s->lock);

    int result = 0;
    if (is_making) {
        memcpy(name, keys[0].bytes, TLS_CONTEXT_NAME_SIZE);
        result = RAND_bytes(iv, EVP_CIPHER_get_iv_length(EVP_aes_256_cbc())) == 1 &&
                         ticket_cipher(&keys[0], iv, cipher, mac, 1)
                     ? 1
                     : -1;
    }
    for (unsigned i = 0; !is_making && i < key_count && result == 0; i++)
        if (memcmp(name, keys[i].bytes, TLS_CONTEXT_NAME_SIZE) == 0)
            result = ticket_cipher(&keys[i], iv, cipher, mac, 0) ? 1 + (int)i : -1;
    OPENSSL_cleanse(keys, sizeof(keys));
    return result;
}

/* The hash of the certificate that this connection presents. */
static int endpoint_hash_of_own(const SSL *ssl, uint8_t *out)
{
    X509 *own = SSL_get_certificate(ssl);
    int digest_nid = NID_undef;
    /* RSA-PSS names its hash in the signature's parameters, not in the algorithm's OID. */
    if (!own || !X509_get_signature_info(own, &digest_nid, NULL, NULL, NULL))
        return ERR_TLS;
    if (digest_nid == NID_md5 || digest_nid == NID_sha1)
        digest_nid = NID_sha256; /* RFC 5929, 4.1 */
    const EVP_MD *digest = EVP_get_digestbynid(digest_nid);
    unsigned size = 0;
    if (!digest || X509_digest(own, digest, out, &size) != 1)
        return ERR_TLS; /* undefined for signatures without a hash (Ed25519) */
    return (int)size;
}

int tls_context_endpoint_hash(const SSL *ssl, uint8_t *out)
{
    void *stored = NULL;
    size_t size = 0;
    if (SSL_session_reused(ssl) &&
        SSL_SESSION_get0_ticket_appdata(SSL_get_session(ssl), &stored, &size) == 1 &&
        size > 0 && size <= TLS_CONTEXT_ENDPOINT_HASH_MAX) {
        memcpy(out, stored, size);
        return (int)size;
    }
    return endpoint_hash_of_own(ssl, out);
}

/* A resumed handshake presents no certificate, so the ticket stores the original certificate's
 * hash for tls-server-end-point. A resumed session already has it. */
static int ticket_made(SSL *ssl, void *arg)
{
    uint8_t hash[TLS_CONTEXT_ENDPOINT_HASH_MAX];
    (void)arg;
    const int size = SSL_session_reused(ssl) ? 0 : endpoint_hash_of_own(ssl, hash);
    return size <= 0 ||
           SSL_SESSION_set1_ticket_appdata(SSL_get_session(ssl), hash, (size_t)size) == 1;
}

/* A TLS 1.3 client uses a ticket only once (RFC 8446, C.4), so it gets a new one. A session
 * with a client certificate is not extended, so that the certificate is verified again. */
static SSL_TICKET_RETURN ticket_read(SSL *ssl, SSL_SESSION *session, const unsigned char *name,
                                     size_t name_size, SSL_TICKET_STATUS status, void *arg)
{
    (void)name, (void)name_size, (void)arg;
    if (status != SSL_TICKET_SUCCESS && status != SSL_TICKET_SUCCESS_RENEW)
        return SSL_TICKET_RETURN_IGNORE_RENEW;
    if (SSL_SESSION_get0_peer(session))
        return SSL_TICKET_RETURN_USE;
    return status == SSL_TICKET_SUCCESS_RENEW || SSL_version(ssl) == TLS1_3_VERSION
               ? SSL_TICKET_RETURN_USE_RENEW
               : SSL_TICKET_RETURN_USE;
}

void tls_context_renew_ticket(SSL *ssl)
{
    if (SSL_is_server(ssl) && SSL_version(ssl) == TLS1_3_VERSION &&
        SSL_get_num_tickets(ssl) > 0 && !SSL_get0_peer_certificate(ssl))
        (void)SSL_new_session_ticket(ssl);
}

/* RFC 7301: offered is a list of length-prefixed names, which OpenSSL has checked. */
static int alpn_offered(SSL *ssl, const unsigned char **ret_name, unsigned char *ret_size,
                        const unsigned char *offered, unsigned offered_size, void *arg)
{
    const struct tls_shared *s = arg;
    (void)ssl;
    for (size_t i = 0; i < TLS_CONTEXT_ALPN_MAX && s->alpn[i]; i++)
        for (unsigned at = 0; at < offered_size; at += 1U + offered[at])
            if (span_is(span_of(offered + at + 1, offered[at]), s->alpn[i])) {
                *ret_name = offered + at + 1;
                *ret_size = offered[at];
                return SSL_TLSEXT_ERR_OK;
            }
    return s->is_alpn_required ? SSL_TLSEXT_ERR_ALERT_FATAL : SSL_TLSEXT_ERR_NOACK;
}

/* Sets a client's ALPN list, as length-prefixed names. */
static void alpn_offer(const struct tls_shared *s, SSL_CTX *ctx)
{
    CLEANUP(strbuf_done) struct strbuf names = {0};
    for (size_t i = 0; i < TLS_CONTEXT_ALPN_MAX && s->alpn[i]; i++) {
        strbuf_add_byte(&names, (char)strlen(s->alpn[i]));
        strbuf_add_text(&names, s->alpn[i]);
    }
    if (SSL_CTX_set_alpn_protos(ctx, (const unsigned char *)names.data, (unsigned)names.size))
        abort(); /* out of memory */
}

static void tls_set_rules(const struct tls_context *t, SSL_CTX *ctx)
{
    (void)SSL_CTX_set_min_proto_version(ctx, t->shared->is_tls13_only ? TLS1_3_VERSION
                                                                      : TLS1_2_VERSION);
    /* No SSL_OP_CIPHER_SERVER_PREFERENCE: it would also impose the system's first group on
     * every TLS 1.2 client, and P-384 costs 25 times as much as X25519. */
    (void)SSL_CTX_set_options(ctx, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION);
    (void)SSL_CTX_set_mode(ctx, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    (void)SSL_CTX_set_cipher_list(ctx, "ECDHE+AESGCM:ECDHE+CHACHA20");
    (void)SSL_CTX_set_session_cache_mode(ctx, SSL_SESS_CACHE_OFF);
    (void)SSL_CTX_set_session_id_context(ctx, (const unsigned char *)t->session_id_context,
                                         (unsigned)strlen(t->session_id_context));
    (void)SSL_CTX_set_timeout(ctx, TLS_CONTEXT_TICKET_LIFETIME_S);
    (void)SSL_CTX_set_num_tickets(ctx, t->shared->is_tls13_only ? 0 : 1);
    if (t->shared->alpn[0] && t->shared->side == TLS_CONTEXT_CLIENT)
        alpn_offer(t->shared, ctx);
    else if (t->shared->alpn[0])
        SSL_CTX_set_alpn_select_cb(ctx, alpn_offered, t->shared);
    (void)SSL_CTX_set_tlsext_ticket_key_evp_cb(ctx, ticket_key_wanted);
    if (t->shared->side == TLS_CONTEXT_SERVER)
        (void)SSL_CTX_set_session_ticket_cb(ctx, ticket_made, ticket_read, NULL);
    atomic_fetch_add_explicit(&t->shared->ref_count, 1, memory_order_relaxed);
    if (!SSL_CTX_set_ex_data(ctx, shared_index, t->shared))
        abort(); /* out of memory */
}

static int tls_load_files(const struct tls_context *t, SSL_CTX *ctx, struct strbuf *ret_why)
{
    int rc = tls_pem_load_files(t->files[0], t->files[1], ctx, ret_why);
    if (rc == 0 && t->files[TLS_CONTEXT_SNI])
        rc = tls_sni_load(t->files[TLS_CONTEXT_SNI], ctx, ret_why);
    if (rc < 0 || !t->files[2])
        return rc;
    if (access(t->files[2], R_OK) != 0) {
        strbuf_printf(ret_why, "%s: %s", t->files[2], strerrordesc_np(errno));
        return ERR_TLS;
    }
    STACK_OF(X509_NAME) *names = SSL_load_client_CA_file(t->files[2]);
    if (!names || SSL_CTX_load_verify_file(ctx, t->files[2]) != 1) {
        sk_X509_NAME_pop_free(names, X509_NAME_free);
        return tls_context_refuse(t->files[2], ret_why);
    }
    SSL_CTX_set_client_CA_list(ctx, names);
    SSL_CTX_set_verify(ctx, SSL_VERIFY_PEER, tls_pem_client_checked);
    return 0;
}

static int64_t certificate_end(const SSL_CTX *ctx)
{
    struct tm end;
    const X509 *own = SSL_CTX_get0_certificate(ctx);
    if (!own || ASN1_TIME_to_tm(X509_get0_notAfter(own), &end) != 1)
        return 0;
    return timegm(&end);
}

static void tls_release_ctx(SSL_CTX **ctx)
{
    SSL_CTX_free(*ctx);
}

/* Loads the credentials from pem or, if that is NULL, from the files. */
static int tls_build_ctx(const struct tls_context *t, const struct tls_pem *pem,
                         SSL_CTX **ret_ctx, struct strbuf *ret_why)
{
    const bool is_client = t->shared->side == TLS_CONTEXT_CLIENT;
    CLEANUP(tls_release_ctx)
    SSL_CTX *ctx = SSL_CTX_new(is_client ? TLS_client_method() : TLS_server_method());
    if (!ctx)
        abort(); /* out of memory */
    tls_set_rules(t, ctx);
    const int rc =
        pem ? tls_pem_load(pem, is_client, ctx, ret_why) : tls_load_files(t, ctx, ret_why);
    if (rc < 0)
        return rc;
    *ret_ctx = STEAL(ctx);
    return 0;
}

static void tls_look_at_files(const struct tls_context *t, struct file_state *ret_states)
{
    for (size_t i = 0; i < TLS_CONTEXT_FILES; i++) {
        struct stat st;
        ret_states[i] = (struct file_state){.inode = 0};
        if (t->files[i] && stat(t->files[i], &st) == 0)
            ret_states[i] = (struct file_state){
                .changed = st.st_mtim, .inode = st.st_ino, .size = st.st_size};
    }
    if (t->files[TLS_CONTEXT_SNI])
        ret_states[TLS_CONTEXT_SNI].inode = tls_sni_fingerprint(t->files[TLS_CONTEXT_SNI]);
}

static char *tls_text_copy(const char *text)
{
    return text ? mem_text(text, strlen(text)) : NULL;
}

static void tls_free_half_made(struct tls_context **t)
{
    tls_context_free(*t);
}

int tls_context_new(const struct tls_context_config *config, struct tls_context **ret_ctx,
                    struct strbuf *ret_why)
{
    (void)pthread_once(&shared_once, shared_register);
    CLEANUP(tls_free_half_made) struct tls_context *t = mem_zeroed(1, sizeof(*t));
    t->files[0] = tls_text_copy(config->cert_file);
    t->files[1] = tls_text_copy(config->key_file);
    t->files[2] = tls_text_copy(config->client_ca_file);
    if (config->sni_directory && config->sni_directory[0])
        t->files[TLS_CONTEXT_SNI] = tls_text_copy(config->sni_directory);
    t->session_id_context = tls_text_copy(config->session_id_context);
    (void)pthread_mutex_init(&t->lock, NULL);
    t->shared = mem_zeroed(1, sizeof(*t->shared));
    atomic_init(&t->shared->ref_count, 1);
    (void)pthread_mutex_init(&t->shared->lock, NULL);
    for (size_t i = 0; i < TLS_CONTEXT_ALPN_MAX && config->alpn[i]; i++)
        t->shared->alpn[i] = tls_text_copy(config->alpn[i]);
    t->shared->is_alpn_required = config->is_alpn_required;
    t->shared->is_tls13_only = config->is_tls13_only;
    t->shared->side = config->side;
    entropy_fill(&t->shared->keys[0], sizeof(t->shared->keys[0]));
    t->shared->key_count = 1;
    if ((!config->pem && (!t->files[0] || !t->files[1])) || !t->session_id_context ||
        strlen(t->session_id_context) > SSL_MAX_SID_CTX_LENGTH) {
        strbuf_add_text(ret_why, "the certificate, key or session id context is missing");
        return ERR_TLS;
    }

    tls_look_at_files(t, t->seen);
    const int rc = tls_build_ctx(t, config->pem, &t->current, ret_why);
    if (rc < 0)
        return rc;
    t->not_after = certificate_end(t->current);
    *ret_ctx = STEAL(t);
    return 0;
}

void tls_context_free(struct tls_context *t)
{
    if (!t)
        return;
    SSL_CTX_free(t->current);
    shared_unref(t->shared);
    (void)pthread_mutex_destroy(&t->lock);
    for (size_t i = 0; i < TLS_CONTEXT_FILES; i++)
        free(t->files[i]);
    free(t->session_id_context);
    free(t);
}

/* Builds a new SSL_CTX and, if it is valid, makes it the current one. */
static int tls_renew(struct tls_context *t, const struct tls_pem *pem, struct strbuf *ret_why)
{
    struct file_state states[TLS_CONTEXT_FILES];
    tls_look_at_files(t, states); /* stat first, so no change is missed */
    CLEANUP(tls_release_ctx) SSL_CTX *fresh = NULL;
    int rc = tls_build_ctx(t, pem, &fresh, ret_why);
    const int64_t not_after = rc == 0 ? certificate_end(fresh) : 0;
    if (rc == 0 && SSL_CTX_get0_certificate(fresh) && not_after < (int64_t)time(NULL)) {
        strbuf_printf(ret_why, "%s%sthe certificate has expired", pem ? "" : t->files[0],
                      pem ? "" : ": ");
        rc = ERR_TLS;
    }

    (void)pthread_mutex_lock(&t->lock);
    memcpy(t->seen, states, sizeof(states));
    if (rc == 0) {
        SSL_CTX *former = t->current;
        t->current = fresh;
        t->not_after = not_after;
        fresh = former; /* CLEANUP releases the old context */
    }
    (void)pthread_mutex_unlock(&t->lock);
    return rc;
}

int tls_context_reload(struct tls_context *t, struct strbuf *ret_why)
{
    return tls_renew(t, NULL, ret_why);
}

int tls_context_replace(struct tls_context *t, const struct tls_pem *pem,
                        struct strbuf *ret_why)
{
    return tls_renew(t, pem, ret_why);
}

static bool tls_is_same_file(const struct file_state *a, const struct file_state *b)
{
    return a->changed.tv_sec == b->changed.tv_sec && a->changed.tv_nsec == b->changed.tv_nsec &&
           a->inode == b->inode && a->size == b->size;
}

bool tls_context_files_changed(struct tls_context *t)
{
    struct file_state states[TLS_CONTEXT_FILES];
    tls_look_at_files(t, states);

    bool has_changed = false;
    (void)pthread_mutex_lock(&t->lock);
    for (size_t i = 0; i < TLS_CONTEXT_FILES; i++)
        has_changed = has_changed || !tls_is_same_file(&states[i], &t->seen[i]);
    (void)pthread_mutex_unlock(&t->lock);
    return has_changed;
}

void tls_context_tickets_set(struct tls_context *t,
                             const struct tls_context_ticket_key *current,
                             const struct tls_context_ticket_key *previous)
{
    struct tls_shared *s = t->shared;
    (void)pthread_mutex_lock(&s->lock);
    s->keys[0] = *current;
    if (previous)
        s->keys[1] = *previous;
    else
        OPENSSL_cleanse(&s->keys[1], sizeof(s->keys[1]));
    s->key_count = previous ? 2 : 1;
    (void)pthread_mutex_unlock(&s->lock);
}

int64_t tls_context_not_before(struct tls_context *t)
{
    struct tm start;

    (void)pthread_mutex_lock(&t->lock);
    const X509 *own = SSL_CTX_get0_certificate(t->current);
    const bool is_known = own && ASN1_TIME_to_tm(X509_get0_notBefore(own), &start) == 1;
    (void)pthread_mutex_unlock(&t->lock);
    return is_known ? timegm(&start) : 0;
}

int64_t tls_context_not_after(struct tls_context *t)
{
    (void)pthread_mutex_lock(&t->lock);
    const int64_t not_after = t->not_after;
    (void)pthread_mutex_unlock(&t->lock);
    return not_after;
}

SSL *tls_context_ssl(struct tls_context *t)
{
    (void)pthread_mutex_lock(&t->lock);
    SSL *ssl = SSL_new(t->current);
    (void)pthread_mutex_unlock(&t->lock);
    if (ssl && t->shared->side == TLS_CONTEXT_CLIENT)
        SSL_set_connect_state(ssl);
    else if (ssl)
        SSL_set_accept_state(ssl);
    return ssl;
}

int tls_context_refuse(const char *what, struct strbuf *ret_why)
{
    strbuf_printf(ret_why, "%s: ", what);
    tls_context_errors(ret_why);
    return ERR_TLS;
}
