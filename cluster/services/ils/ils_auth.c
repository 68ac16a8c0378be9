/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ils/ils_auth.h"

#include <openssl/err.h>
#include <openssl/hmac.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "base/net/bytestream.h"
#include "base/net/name_lookup.h"
#include "base/util/hex.h"
#include "cluster/services/config/node_config.h"
#include "proto/rpc/rpc_message.h"

enum { ILS_KEY_SIZE = 32, ILS_ITERATIONS = 100000 };

struct tls_context *ils_auth_tls(const struct node_config *node, enum ils_auth_side side,
                                 struct strbuf *why)
{
    const struct tls_context_config config = {
        .cert_file = node->tls.cert,
        .key_file = node->tls.key,
        .alpn = {"h2"},
        .session_id_context = "presenced-ils",
        .is_tls13_only = true,
        .side = side == ILS_AUTH_CALLER ? TLS_CONTEXT_CLIENT : TLS_CONTEXT_SERVER};
    struct tls_context *tls = NULL;

    return tls_context_new(&config, &tls, why) < 0 ? NULL : tls;
}

/* ---- Certificates ----------------------------------------------------------------------- */

static X509_STORE *ils_auth_trust(const char *pem)
{
    X509_STORE *store = X509_STORE_new();
    BIO *text = BIO_new_mem_buf(pem, -1);

    if (!store || !text)
        abort(); /* out of memory */
    for (X509 *next; (next = PEM_read_bio_X509(text, NULL, NULL, NULL)) != NULL;) {
        (void)X509_STORE_add_cert(store, next);
        X509_free(next);
    }
    BIO_free(text);
    return store;
}

static bool ils_auth_is_named(X509 *leaf, const char *host)
{
    return name_lookup_is_literal(host)
               ? X509_check_ip_asc(leaf, host, 0) == 1
               : host[0] && host[0] != '.' && X509_check_host(leaf, host, 0, 0, NULL) == 1;
}

/* No key usage is required: public CAs no longer issue server certificates for client use. */
bool ils_auth_check_certificate(const Admin__IlsConfig *config, struct bytestream *stream,
                                const Peering__Endpoint *callee, struct strbuf *why)
{
    const SSL *ssl = bytestream_tls(stream);
    X509 *leaf = SSL_get0_peer_certificate(ssl);

    if (!config->use_tls)
        return true;
    if (!leaf) {
        strbuf_add_text(why, "none was presented");
        return false;
    }
    X509_STORE *store = ils_auth_trust(config->ca_certificate);
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    if (!check || X509_STORE_CTX_init(check, store, leaf, SSL_get_peer_cert_chain(ssl)) != 1)
        abort(); /* out of memory */
    X509_VERIFY_PARAM *rules = X509_STORE_CTX_get0_param(check);
    (void)X509_VERIFY_PARAM_set_flags(rules, X509_V_FLAG_PARTIAL_CHAIN);
    const bool is_trusted = X509_verify_cert(check) == 1;
    const bool is_named = !callee || ils_auth_is_named(leaf, callee->host) ||
                          ils_auth_is_named(leaf, callee->client_host);
    if (!is_trusted)
        strbuf_add_text(why, X509_verify_cert_error_string(X509_STORE_CTX_get_error(check)));
    else if (!is_named)
        strbuf_printf(why, "name mismatch: it is not for %s",
                      callee->client_host[0] ? callee->client_host : callee->host);
    X509_STORE_CTX_free(check);
    X509_STORE_free(store);
    ERR_clear_error();
    return is_trusted && is_named;
}

/* ---- Passwords -------------------------------------------------------------------------- */

char *ils_auth_derive(const char *password, struct arena *arena)
{
    static const uint8_t salt[] = "presenced ILS";
    uint8_t key[ILS_KEY_SIZE];
    char *digits = arena_zeroed(arena, 2 * sizeof(key) + 1);

    if (PKCS5_PBKDF2_HMAC(password, -1, salt, sizeof(salt) - 1, ILS_ITERATIONS, EVP_sha256(),
                          sizeof(key), key) != 1)
        abort(); /* out of memory */
    (void)hex_write(span_of(key, sizeof(key)), digits);
    explicit_bzero(key, sizeof(key));
    return digits;
}

static bool ils_auth_prove(const char *key, const struct bytestream *stream,
                           enum ils_auth_side side, uint8_t ret_proof[ILS_KEY_SIZE])
{
    uint8_t message[1 + BYTESTREAM_EXPORTER_SIZE] = {(uint8_t)side};

    return bytestream_exporter(stream, "EXPORTER-Channel-Binding", message + 1,
                               BYTESTREAM_EXPORTER_SIZE) == 0 &&
           HMAC(EVP_sha256(), key, (int)strlen(key), message, sizeof(message), ret_proof, NULL);
}

Peering__IlsHello *ils_auth_hello(const Admin__IlsConfig *config, const Peering__IlsMember *own,
                                  const struct bytestream *stream, enum ils_auth_side side,
                                  struct arena *arena)
{
    Peering__IlsHello *hello = RPC_MESSAGE_NEW(arena, peering__ils_hello);
    uint8_t *proof = arena_zeroed(arena, ILS_KEY_SIZE);

    hello->version = ILS_STORE_VERSION;
    hello->member = ils_store_identity(own, arena);
    hello->uses_tls = config->use_tls;
    if (config->use_password && ils_auth_prove(config->password_key, stream, side, proof))
        hello->proof = (ProtobufCBinaryData){ILS_KEY_SIZE, proof};
    return hello;
}

static const char *ils_auth_methods(bool uses_tls, bool uses_password)
{
    static const char *const names[] = {"no", "TLS", "password", "TLS and password"};
    return names[(uses_tls ? 1 : 0) + (uses_password ? 2 : 0)];
}

bool ils_auth_check_hello(const Admin__IlsConfig *config, const Peering__IlsHello *hello,
                          const struct bytestream *stream, enum ils_auth_side side,
                          struct strbuf *why)
{
    const char *ours = ils_auth_methods(config->use_tls, config->use_password);
    const char *theirs = ils_auth_methods(hello->uses_tls, hello->proof.len > 0);
    uint8_t proof[ILS_KEY_SIZE];

    if (strcmp(ours, theirs) != 0 || (!config->use_tls && !config->use_password)) {
        strbuf_printf(why, "%s authentication is required, but %s authentication was used",
                      ours, theirs);
        return false;
    }
    if (!config->use_password || (hello->proof.len == sizeof(proof) &&
                                  ils_auth_prove(config->password_key, stream, side, proof) &&
                                  CRYPTO_memcmp(proof, hello->proof.data, sizeof(proof)) == 0))
        return true;
    strbuf_add_text(why, "the ILS password is wrong");
    return false;
}
