/* SPDX-License-Identifier: Apache-2.0 */
/* TLS credentials as PEM text in memory: those of a cluster of nodes, which no administrator
 * keeps in files. For base/net/tlsctx.c.
 *
 * Threads: any. */
#pragma once

#include <openssl/ssl.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/util/strbuf.h"

enum { TLSPEM_FINGERPRINT_SIZE = 32 }; /* SHA-256 of a certificate's DER form */

/* Borrowed. SPAN_NONE is "none". */
struct tlspem {
    struct span cert; /* leaf first, then its chain; a client may have none */
    struct span key;
    struct span ca; /* CAs trusted for the peer's certificate */
    /* A client that has no CA yet: the CA in the server's chain has this fingerprint, and the
     * server's certificate comes from it. NULL: ca counts. */
    const uint8_t *ca_fingerprint;
};

/* Loads the credentials into a context. A server with a ca requests a client certificate but
 * accepts clients without a valid one; bytestream_peer_certificate() then returns NULL. It
 * sends its CA in the chain, so that the fingerprint can be checked. Returns 0, or ERR_TLS and
 * why. */
int tlspem_load(const struct tlspem *pem, bool is_client, SSL_CTX *ctx, struct strbuf *ret_why);

/* Callback for SSL_CTX_set_verify() that accepts any client. An invalid certificate is later
 * reported as absent, so password login still works. */
int tlspem_client_checked(int is_good, X509_STORE_CTX *store);

/* Loads a certificate chain and its key from files. Returns 0, or ERR_TLS and a sentence that
 * names the file. */
int tlspem_load_files(const char *cert_file, const char *key_file, SSL_CTX *ctx,
                      struct strbuf *ret_why);

/* Before a server's handshake: asks for a client certificate and accepts any, for a caller that
 * verifies it at each request. It issues no ticket, because a resumed session lacks the chain.
 */
void tlspem_ask_any_certificate(SSL *ssl);
