/* SPDX-License-Identifier: Apache-2.0 */
/* TLS credentials as PEM text in memory: those of a cluster of nodes, which no administrator
 * keeps in files. For base/tlsctx.c.
 *
 * Threads: any. */
#pragma once

#include <openssl/ssl.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/strbuf.h"

enum { TLSPEM_FINGERPRINT_SIZE = 32 }; /* SHA-256 of a certificate's DER form */

/* Borrowed. SPAN_NONE is "none". */
struct tlspem {
    struct span cert; /* leaf first, then its chain; a client may have none */
    struct span key;
    struct span ca; /* whom the peer's certificate must come from; several are fine */
    /* A client that has no CA yet: the CA in the server's chain has this fingerprint, and the
     * server's certificate comes from it. NULL: ca counts. */
    const uint8_t *ca_fingerprint;
};

/* Puts them into a context. A server with a ca asks for a certificate; it lets clients in
 * that have none, or a bad one, and bytestream_peer_certificate() has none to show then. It
 * sends its CA along, so that the fingerprint can be checked. Returns 0 or ERR_TLS and why. */
int tlspem_load(const struct tlspem *pem, bool is_client, SSL_CTX *ctx, struct strbuf *ret_why);

/* For SSL_CTX_set_verify(): lets a client in whatever its certificate is worth; who asks for
 * the certificate later gets none, and a password still works. */
int tlspem_client_checked(int is_good, X509_STORE_CTX *store);

/* Loads a certificate chain and its key from files. Returns 0, or ERR_TLS and a sentence that
 * names the file. */
int tlspem_load_files(const char *cert_file, const char *key_file, SSL_CTX *ctx,
                      struct strbuf *ret_why);
