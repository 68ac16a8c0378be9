/* SPDX-License-Identifier: Apache-2.0 */
/* TLS for server-to-server streams. The node presents its XMPP certificate in both directions.
 * The handshake accepts any certificate, because the domain that it must cover is named only
 * afterwards; federation_tls_fault() then verifies it.
 *
 * Threads: one. */
#pragma once

#include <openssl/x509.h>

#include "base/util/strbuf.h"

struct bytestream;
struct node_config;
struct tls_context;

/* A zeroed struct is valid. */
struct federation_tls {
    struct tls_context *server, *client; /* NULL until they could be loaded */
    X509_STORE *authorities;
    struct strbuf ca_state; /* name, time and size of the loaded CA file */
    bool has_warned;
};

/* Loads the files that are new or have changed. ca_file: empty for the system's CAs. Returns
 * whether TLS can be used. */
bool federation_tls_refresh(struct federation_tls *t, const struct node_config *node,
                            const char *ca_file);
void federation_tls_done(struct federation_tls *t);

/* local: the domain in the stream header, or empty. It stands in for a missing SNI. */
void federation_tls_accept(const struct federation_tls *t, struct bytestream *socket,
                           struct span local);
void federation_tls_connect(const struct federation_tls *t, struct bytestream *socket,
                            struct span local, struct span remote);

/* Why the other side's certificate does not prove the domain (static), or NULL if it does. */
const char *federation_tls_fault(const struct federation_tls *t, struct bytestream *socket,
                                 struct span domain);
