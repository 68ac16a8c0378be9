/* SPDX-License-Identifier: Apache-2.0 */
/* TLS context: certificate, key and options for one kind of listener or outgoing connection,
 * replaceable while in use.
 *
 * TLS 1.2 and later, no compression, no renegotiation. A reload affects only new connections,
 * and a failed reload changes nothing. Session tickets are stateless and encrypted with keys
 * shared by all nodes. A ticket is accepted only with the same key and session id context, so
 * each kind of listener needs its own context string, or its tickets would be valid on another.
 * A random key is used until tls_context_tickets_set().
 *
 * Threads: any, for every function. Connections hold what they need, so the context need not
 * outlive them. */
#pragma once

#include <openssl/ssl.h>
#include <stdint.h>

#include "base/net/tls_pem.h"
#include "base/util/strbuf.h"

enum {
    TLS_CONTEXT_ALPN_MAX = 4,
    TLS_CONTEXT_TICKET_KEY_SIZE = 80,
    TLS_CONTEXT_ENDPOINT_HASH_MAX = 64
};

enum tls_context_side { TLS_CONTEXT_SERVER, TLS_CONTEXT_CLIENT };

struct tls_context; /* opaque */

/* Strings are borrowed for the call only. Credentials come from files or from memory. */
struct tls_context_config {
    const char *cert_file;                  /* PEM: the leaf and its chain */
    const char *key_file;                   /* PEM */
    const char *client_ca_file;             /* NULL: no client certificate is requested */
    const char *sni_directory;              /* tls_sni.h; NULL or empty: none */
    const struct tls_pem *pem;              /* in place of the files */
    const char *alpn[TLS_CONTEXT_ALPN_MAX]; /* in order of preference; NULL-terminated */
    const char *session_id_context;         /* 1..32 bytes, unique per kind of listener */
    bool is_alpn_required;                  /* refuse a client whose ALPN list has no match */
    /* For connections between our own programs. Also disables tickets, which would outlive a
     * certificate or a CA. */
    bool is_tls13_only;
    /* A client (pem only) refuses a server whose chain does not lead to pem's CA. Host names
     * are not checked: the certificate identifies the peer. */
    enum tls_context_side side;
};

struct tls_context_ticket_key {
    uint8_t bytes[TLS_CONTEXT_TICKET_KEY_SIZE]; /* name 16, HMAC key 32, AES key 32 */
};

/* Returns 0 and a context that the caller frees, or ERR_TLS and an error message. */
int tls_context_new(const struct tls_context_config *config, struct tls_context **ret_ctx,
                    struct strbuf *ret_why);
void tls_context_free(struct tls_context *t); /* NULL is fine */

/* Reads the files again. On ERR_TLS the old certificate stays in use. */
int tls_context_reload(struct tls_context *t, struct strbuf *ret_why);

/* The same for an in-memory context, with the new credentials. */
int tls_context_replace(struct tls_context *t, const struct tls_pem *pem,
                        struct strbuf *ret_why);

/* Whether a file has changed (mtime, inode, size) since the last load attempt, successful or
 * not. A broken file is thus reported only once. */
bool tls_context_files_changed(struct tls_context *t);

/* Tickets are issued with current and accepted with either; previous may be NULL. */
void tls_context_tickets_set(struct tls_context *t,
                             const struct tls_context_ticket_key *current,
                             const struct tls_context_ticket_key *previous);

/* The start and the expiry of the current certificate in seconds since 1970; 0 for a client
 * without one. */
int64_t tls_context_not_before(struct tls_context *t);
int64_t tls_context_not_after(struct tls_context *t);

/* Creates an SSL object, which the caller owns. NULL only if out of memory. */
SSL *tls_context_ssl(struct tls_context *t);

/* tls-server-end-point (RFC 5929, 4.1): the hash of the server certificate that the client saw.
 * For a resumed session the ticket supplies that of the original handshake, possibly on another
 * node. Returns its size in bytes, or ERR_TLS. out has room for TLS_CONTEXT_ENDPOINT_HASH_MAX.
 */
int tls_context_endpoint_hash(const SSL *ssl, uint8_t *out);

/* Sends a new session ticket with the next write, where the connection allows that. A long
 * connection needs one every TLS_CONTEXT_TICKET_RENEW_MS to stay resumable. */
enum { TLS_CONTEXT_TICKET_RENEW_MS = 6 * 3600 * 1000 };
void tls_context_renew_ticket(SSL *ssl);

/* Appends this thread's OpenSSL error queue as text, and clears the queue. */
void tls_context_errors(struct strbuf *out);

/* Appends `what` and OpenSSL's errors to ret_why. Returns ERR_TLS. */
int tls_context_refuse(const char *what, struct strbuf *ret_why);
