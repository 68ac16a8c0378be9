/* SPDX-License-Identifier: Apache-2.0 */
/* Identifies the caller of a request on the admin port, by a bearer token, a session cookie or
 * a client certificate, in that order. Every request is checked against the local replica, so a
 * revocation reaches open connections, and no quorum is needed. A witness uses its
 * credential_copy.
 *
 * An API token is "pat_", its ID and its secret in hexadecimal; the store has the secret's
 * hash. A session token is signed with a key derived from the cluster CA's, and is not stored.
 * It ends with its lifetime, a logout, or its grant (grant.h).
 *
 * Threads: the admin loop. */
#pragma once

#include <openssl/ssl.h>
#include <sys/socket.h>

#include "admin/access/access_trust.h"
#include "cluster/services/grant/grant.h"
#include "proto/rpc/rpc_call.h"

struct services_context;
struct statedb_view;

#define ACCESS_CALLER_COOKIE       "presenced_session"
#define ACCESS_CALLER_TOKEN_PREFIX "pat_"

enum {
    ACCESS_CALLER_ID_SIZE = 16,     /* hex digits of a token's ID */
    ACCESS_CALLER_SECRET_SIZE = 64, /* hex digits of a token's secret */
    ACCESS_CALLER_HASH_SIZE = 32,
};

/* Sets the caller's role, name and refusal. Does not change its address. */
void access_caller_identify(const struct services_context *services, struct access_trust *trust,
                            const SSL *ssl, const struct http_msg *request,
                            struct rpc_caller *caller);

/* The caller's IP address; 127.0.0.1 for the admin socket. */
struct sockaddr_storage access_caller_peer(const struct rpc_caller *caller);

struct access_caller_login {
    struct span user;
    uint64_t expires_us;
    uint64_t factor_index; /* of the second factor that was checked; 0: none */
    bool is_sso;
    struct grant_login sso; /* a logout at the provider ends the session */
};

/* Appends a session token. False if the cluster has no CA yet, or the user is gone. */
bool access_caller_new_session(const struct statedb_view *view,
                               const struct access_caller_login *login, struct strbuf *out);

/* The SHA-256 of the public key in hexadecimal. Unlike a hash of the whole certificate, its
 * holder cannot change it. */
char *access_caller_key_id(const X509 *certificate, struct arena *arena);

/* The common name, as valid UTF-8. */
char *access_caller_common_name(const X509 *certificate, struct arena *arena);
