/* SPDX-License-Identifier: Apache-2.0 */
/* Additional server certificates, chosen by the name that a client asks for (SNI, RFC 6066, 3).
 *
 * They come from a directory in which each NAME.pem (leaf first, then the chain) has a
 * NAME.key. A client gets the main certificate when that covers the name, when it sends no
 * name and none is assumed, or when no other certificate covers it. Used by tls_context.c.
 * Threads: any. */
#pragma once

#include <openssl/ssl.h>
#include <stdint.h>

#include "base/util/strbuf.h"

enum { TLS_SNI_CERTIFICATES_MAX = 256 };

/* Loads the directory into a context, which owns the certificates from then on. Returns 0, or
 * ERR_TLS and an error message that names the file. */
int tls_sni_load(const char *directory, SSL_CTX *ctx, struct strbuf *ret_why);

/* Before a server's handshake: the name to assume if the client sends none. */
void tls_sni_prefer(SSL *ssl, const char *host);

/* For a client connection: presents the certificate that covers our own host name. */
void tls_sni_present(SSL *ssl, const char *host);

/* A value that changes when a file in the directory is added, changed or removed. */
uint64_t tls_sni_fingerprint(const char *directory);

/* Calls `each` with the file name and the leaf of every certificate; both are borrowed. Returns
 * as tls_sni_load(). Blocks on the disk. */
int tls_sni_walk(const char *directory, void (*each)(const char *file, X509 *leaf, void *arg),
                 void *arg, struct strbuf *ret_why);
