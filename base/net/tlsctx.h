/* SPDX-License-Identifier: Apache-2.0 */
/* TLS context: certificate, key and options for one kind of listener or outgoing connection,
 * replaceable while in use.
 *
 * TLS 1.2 and later, no compression, no renegotiation. A reload affects only new connections,
 * and a failed reload changes nothing. Session tickets are stateless and encrypted with keys
 * shared by all nodes. A ticket is accepted only with the same key and session id context, so
 * each kind of listener needs its own context string, or its tickets would be valid on another.
 * A random key is used until tlsctx_tickets_set().
 *
 * Threads: any, for every function. Connections hold what they need, so the context need not
 * outlive them. */
#pragma once

#include <openssl/ssl.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/net/tlspem.h"
#include "base/util/strbuf.h"

enum { TLSCTX_ALPN_MAX = 4, TLSCTX_TICKET_KEY_SIZE = 80, TLSCTX_ENDPOINT_HASH_MAX = 64 };

enum tlsctx_side { TLSCTX_SERVER, TLSCTX_CLIENT };

struct tlsctx; /* opaque */

/* Strings are borrowed for the call only. Credentials come from files or from memory. */
struct tlsctx_config {
    const char *cert_file;             /* PEM: the leaf and its chain */
    const char *key_file;              /* PEM */
    const char *client_ca_file;        /* NULL: no client certificate is requested */
    const char *sni_directory;         /* tlssni.h; NULL or empty: none */
    const struct tlspem *pem;          /* in place of the files */
    const char *alpn[TLSCTX_ALPN_MAX]; /* in order of preference; NULL-terminated */
    const char *session_id_context;    /* 1..32 bytes, unique per kind of listener */
    bool is_alpn_required;             /* refuse a client whose ALPN list has no match */
    /* For connections between our own programs. Also disables tickets, which would outlive a
     * certificate or a CA. */
    bool is_tls13_only;
    /* A client (pem only) refuses a server whose chain does not lead to pem's CA. Host names
     * are not checked: the certificate identifies the peer. */
    enum tlsctx_side side;
};

struct tlsctx_ticket_key {
    uint8_t bytes[TLSCTX_TICKET_KEY_SIZE]; /* name 16, HMAC key 32, AES key 32 */
};

/* Returns 0 and a context that the caller frees, or ERR_TLS and an error message. */
int tlsctx_new(const struct tlsctx_config *config, struct tlsctx **ret_ctx,
               struct strbuf *ret_why);
void tlsctx_free(struct tlsctx *t); /* NULL is fine */

/* Reads the files again. On ERR_TLS the old certificate stays in use. */
int tlsctx_reload(struct tlsctx *t, struct strbuf *ret_why);

/* The same for an in-memory context, with the new credentials. */
int tlsctx_replace(struct tlsctx *t, const struct tlspem *pem, struct strbuf *ret_why);

/* Whether a file has changed (mtime, inode, size) since the last load attempt, successful or
 * not. A broken file is thus reported only once. */
bool tlsctx_files_changed(struct tlsctx *t);

/* Tickets are issued with current and accepted with either; previous may be NULL. */
void tlsctx_tickets_set(struct tlsctx *t, const struct tlsctx_ticket_key *current,
                        const struct tlsctx_ticket_key *previous);

/* Expiry of the current certificate in seconds since 1970; 0 for a client without one. */
int64_t tlsctx_not_after(struct tlsctx *t);

/* Creates an SSL object, which the caller owns. NULL only if out of memory. */
SSL *tlsctx_ssl(struct tlsctx *t);

/* tls-server-end-point (RFC 5929, 4.1): the hash of the server certificate that the client saw.
 * For a resumed session the ticket supplies that of the original handshake, possibly on another
 * node. Returns its size in bytes, or ERR_TLS. out has room for TLSCTX_ENDPOINT_HASH_MAX. */
int tlsctx_endpoint_hash(const SSL *ssl, uint8_t *out);

/* Sends a new session ticket with the next write, where the connection allows that. A long
 * connection needs one every TLSCTX_TICKET_RENEW_MS to stay resumable. */
enum { TLSCTX_TICKET_RENEW_MS = 6 * 3600 * 1000 };
void tlsctx_renew_ticket(SSL *ssl);

/* Appends this thread's OpenSSL error queue as text, and clears the queue. */
void tlsctx_errors(struct strbuf *out);
