/* SPDX-License-Identifier: Apache-2.0 */
/* The process's external pre-shared key (RFC 8446, 2.2), derived from the formation secret.
 * With it, nodes that have no certificate yet authenticate each other. The key exchange is
 * (EC)DHE.
 *
 * Threads: any. */
#pragma once

#include <openssl/ssl.h>

#include "base/util/strbuf.h"

/* Characters of the secret. An eavesdropper can test guesses offline, so it must be long. */
enum { TLS_PSK_SECRET_MIN = 32, TLS_PSK_SECRET_MAX = 1024 };

/* Reads the secret, without a byte order mark and surrounding white space; blocks. Returns 1 if
 * the key has changed, otherwise 0. After an error, with why, there is no key. */
int tls_psk_load(const char *file, struct strbuf *why);

/* A client offers the key, and a server accepts it besides certificates. TLS 1.3 only. */
void tls_psk_enable(SSL_CTX *ctx, bool is_client);

/* Whether the peer of such a context has proved that it has the key. */
bool tls_psk_is_proven(const SSL *ssl);
