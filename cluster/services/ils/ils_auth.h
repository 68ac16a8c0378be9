/* SPDX-License-Identifier: Apache-2.0 */
/* Mutual authentication of ILS clusters, after the TLS handshake.
 *
 * Both sides present their node's certificate. With TLS authentication it must be one of the
 * configured certificates or chain to one. With password authentication each side sends an HMAC
 * of the connection's channel binding (RFC 9266), so the password never crosses the network and
 * a proof is useless on another connection.
 *
 * Threads: the stream's loop. */
#pragma once

#include "cluster/services/ils/ils_store.h"

struct bytestream;
struct node_config;
struct tls_context;

enum ils_auth_side { ILS_AUTH_CALLER, ILS_AUTH_CALLEE };

/* A TLS context with the node's certificate, which does no verification by itself. The caller
 * frees it. On failure returns NULL and appends the reason to why. */
struct tls_context *ils_auth_tls(const struct node_config *node, enum ils_auth_side side,
                                 struct strbuf *why);

/* IlsConfig.password_key for a password. Takes tens of milliseconds. */
char *ils_auth_derive(const char *password, struct arena *arena);

/* Whether TLS authentication is off or accepts the other side. The certificate of a callee
 * must have the node's host name (RFC 9525), or else the address that is dialled. callee is
 * NULL for a caller, whose name is not checked. */
bool ils_auth_check_certificate(const Admin__IlsConfig *config, struct bytestream *stream,
                                const Peering__Endpoint *callee, struct strbuf *why);

/* Builds the Hello of the given side, in the arena. */
Peering__IlsHello *ils_auth_hello(const Admin__IlsConfig *config, const Peering__IlsMember *own,
                                  const struct bytestream *stream, enum ils_auth_side side,
                                  struct arena *arena);

/* Whether a Hello from the given side uses the same methods and password as this cluster. */
bool ils_auth_check_hello(const Admin__IlsConfig *config, const Peering__IlsHello *hello,
                          const struct bytestream *stream, enum ils_auth_side side,
                          struct strbuf *why);
