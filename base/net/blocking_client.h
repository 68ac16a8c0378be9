/* SPDX-License-Identifier: Apache-2.0 */
/* Connects with a time limit, and starts TLS with a check of the server's name. Every call may
 * block, so never make one on a loop; dial.h is for loops. In a node, the caller asks the gate
 * of egress.h. Threads: any. */
#pragma once

#include <openssl/ssl.h>

#include "base/event/atomic_cell.h"

struct blocking_client_target {
    const char *host; /* a name or an IP literal */
    uint16_t port;
    uint32_t wait_ms;                 /* for each of its addresses */
    const struct atomic_cell *cancel; /* ends the wait once it is not 0; may be NULL */
    const char *lookup_error;         /* set with the result ERR_NOT_FOUND */
};

/* Connects to the first address that answers. Returns a non-blocking socket; or ERR_NOT_FOUND
 * if the host has no address, -ECANCELED, or the -errno of the last address. */
int blocking_client_connect(struct blocking_client_target *target);

/* For TLS 1.2 or later with a verified server. ca_file NULL: the system's CAs. Returns NULL if
 * they cannot be loaded, with the cause in OpenSSL's error queue. */
SSL_CTX *blocking_client_context(const char *ca_file);

/* A client that expects this name or IP literal in the certificate, if the context verifies
 * servers. It also sends a name as SNI. The caller frees it. */
SSL *blocking_client_tls(SSL_CTX *context, const char *host);

/* Returns 0, -ETIMEDOUT, or ERR_TLS with the cause in OpenSSL's error queue, in errno or in
 * SSL_get_verify_result(). The deadline is by monoclock_ms(), and needs a non-blocking socket.
 */
int blocking_client_handshake(SSL *ssl, int fd, uint64_t deadline_ms);

/* Waits until a call of OpenSSL that gave this result may be repeated. Returns as above. */
int blocking_client_await_tls(const SSL *ssl, int result, uint64_t deadline_ms);

/* Waits for events of poll(). Returns 0 or -ETIMEDOUT. */
int blocking_client_await(int fd, short events, uint64_t deadline_ms);
