/* SPDX-License-Identifier: Apache-2.0 */
#include "node/federation/federation_tls.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/net/bytestream.h"
#include "base/net/tls_sni.h"
#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "cluster/services/config/node_config.h"
#include "proto/auth/address.h"

static void federation_tls_load(struct federation_tls *t, const struct node_config *node,
                                enum tls_context_side side)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    struct tls_context **context = side == TLS_CONTEXT_CLIENT ? &t->client : &t->server;
    const struct tls_context_config config = {.cert_file = node->tls.cert,
                                              .key_file = node->tls.key,
                                              .sni_directory = node->tls.sni_dir,
                                              .alpn = {"xmpp-server"},
                                              .session_id_context = "presenced-federation",
                                              .side = side};

    if (*context && !tls_context_files_changed(*context))
        return;
    const int rc =
        *context ? tls_context_reload(*context, &why) : tls_context_new(&config, context, &why);
    if (rc < 0 && !t->has_warned)
        log_warn("federation: cannot load the certificate", LOG_STR("why", why.data));
    t->has_warned = rc < 0;
}

/* Reloads the trusted CAs if the file has changed. If it cannot be read, no CA is trusted. */
static void federation_tls_trust(struct federation_tls *t, const char *ca_file)
{
    CLEANUP(strbuf_done) struct strbuf state = {0};
    struct stat file = {0};

    (void)stat(ca_file, &file);
    strbuf_printf(&state, "%s %lld.%ld %lld", ca_file, (long long)file.st_mtim.tv_sec,
                  file.st_mtim.tv_nsec, (long long)file.st_size);
    if (span_equal(strbuf_span(&state), strbuf_span(&t->ca_state)))
        return;
    strbuf_clear(&t->ca_state);
    strbuf_add(&t->ca_state, strbuf_span(&state));
    X509_STORE_free(t->authorities);
    t->authorities = X509_STORE_new();
    if (!t->authorities)
        abort(); /* out of memory */
    if (!(ca_file[0] ? X509_STORE_load_file(t->authorities, ca_file)
                     : X509_STORE_set_default_paths(t->authorities)))
        log_warn("federation: cannot read the CA certificates", LOG_STR("file", ca_file));
    ERR_clear_error();
}

bool federation_tls_refresh(struct federation_tls *t, const struct node_config *node,
                            const char *ca_file)
{
    federation_tls_load(t, node, TLS_CONTEXT_SERVER);
    federation_tls_load(t, node, TLS_CONTEXT_CLIENT);
    federation_tls_trust(t, ca_file);
    return t->server && t->client;
}

void federation_tls_done(struct federation_tls *t)
{
    tls_context_free(t->server);
    tls_context_free(t->client);
    X509_STORE_free(t->authorities);
    strbuf_done(&t->ca_state);
}

static int federation_tls_defer(int is_valid, X509_STORE_CTX *chain)
{
    (void)is_valid, (void)chain;
    return 1;
}

/* A resumed session has no chain to verify, so no tickets are issued. */
static SSL *federation_tls_start(struct tls_context *context, struct bytestream *socket)
{
    if (bytestream_start_tls(socket, context) < 0)
        return NULL;
    SSL *ssl = bytestream_tls(socket);
    SSL_set_verify(ssl, SSL_VERIFY_PEER, federation_tls_defer);
    (void)SSL_set_options(ssl, SSL_OP_NO_TICKET);
    (void)SSL_set_num_tickets(ssl, 0);
    return ssl;
}

void federation_tls_accept(const struct federation_tls *t, struct bytestream *socket,
                           struct span local)
{
    CLEANUP(strbuf_done) struct strbuf own = {0};
    SSL *ssl = federation_tls_start(t->server, socket);

    if (!ssl || local.size == 0)
        return;
    address_add_ascii_domain(&own, local);
    tls_sni_prefer(ssl, strbuf_span(&own).ptr);
}

void federation_tls_connect(const struct federation_tls *t, struct bytestream *socket,
                            struct span local, struct span remote)
{
    CLEANUP(strbuf_done) struct strbuf own = {0}, other = {0};
    SSL *ssl = federation_tls_start(t->client, socket);

    if (!ssl)
        return;
    address_add_ascii_domain(&own, local);
    address_add_ascii_domain(&other, remote);
    tls_sni_present(ssl, strbuf_span(&own).ptr);
    (void)SSL_set_tlsext_host_name(ssl, other.data);
}

static int federation_tls_verify(const struct federation_tls *t, const SSL *ssl, int purpose)
{
    X509_STORE_CTX *chain = X509_STORE_CTX_new();
    int error = X509_V_ERR_UNSPECIFIED;

    if (chain &&
        X509_STORE_CTX_init(chain, t->authorities, SSL_get0_peer_certificate(ssl),
                            SSL_get_peer_cert_chain(ssl)) == 1 &&
        X509_STORE_CTX_set_purpose(chain, purpose) == 1) {
        X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(chain),
                                         SSL_get_security_level(ssl));
        if (X509_verify_cert(chain) == 1)
            error = X509_V_OK;
        else if (X509_STORE_CTX_get_error(chain) != X509_V_OK)
            error = X509_STORE_CTX_get_error(chain);
    }
    X509_STORE_CTX_free(chain);
    ERR_clear_error();
    return error;
}

const char *federation_tls_fault(const struct federation_tls *t, struct bytestream *socket,
                                 struct span domain)
{
    CLEANUP(strbuf_done) struct strbuf host = {0};
    const SSL *ssl = bytestream_tls(socket);
    X509 *certificate = ssl ? SSL_get0_peer_certificate(ssl) : NULL;

    if (!certificate || domain.size == 0)
        return "no certificate was presented";
    /* Public CAs issue certificates for the server purpose only, whichever side uses them. */
    int error = federation_tls_verify(t, ssl, X509_PURPOSE_SSL_SERVER);
    if (error == X509_V_ERR_INVALID_PURPOSE && SSL_is_server(ssl))
        error = federation_tls_verify(t, ssl, X509_PURPOSE_SSL_CLIENT);
    if (error != X509_V_OK)
        return X509_verify_cert_error_string(error);
    address_add_ascii_domain(&host, domain);
    return host.size && X509_check_host(certificate, host.data, host.size,
                                        X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS, NULL) == 1
               ? NULL
               : "the certificate does not cover the domain";
}
