/* SPDX-License-Identifier: Apache-2.0 */
/* The replicated token keys: this cluster's own, and those synced from telephony clusters.
 *
 * Key sync transfers one JSON document, a JWK set (RFC 7517) with the public signing keys and
 * the encryption keys, and with recent revocations (oauth_sharing.h). The encryption keys are
 * secret: send the document only over TLS to an authenticated application user, and never log
 * it.
 *
 * Threads: any, with a view of that thread. */
#pragma once

#include <stddef.h>

#include "base/util/arena.h"
#include "base/util/span.h"
#include "base/util/strbuf.h"
#include "presenced/admin/v1/oauth.pb-c.h"

#define OAUTH_KEYS_WEB_CLIENT "web-chat" /* the web client's ID in tokens */

struct jwt_key;
struct object_batch;
struct statedb_view;

enum {
    OAUTH_KEYS_DOCUMENT_MAX = 256 * 1024, /* bytes */
    OAUTH_KEYS_MAX = 32,                  /* per cluster */
};

enum oauth_key_role { /* stored */
                      OAUTH_KEY_SIGNING,
                      OAUTH_KEY_ENCRYPTION,
                      OAUTH_KEY_SESSION, /* encrypts codes, session keys and one-time passwords;
                                            never exported */
                      OAUTH_KEY_ROLES,
};

/* How users log in at an issuer. The key document has it as "login". */
enum oauth_keys_login {                           /* stored */
                        OAUTH_KEYS_LOGIN_UNKNOWN, /* its tokens do not say how the user logged
                                                     in */
                        OAUTH_KEYS_LOGIN_PASSWORD,
                        OAUTH_KEYS_LOGIN_PROVIDER,
};

struct oauth_key {
    const char *id;
    const char *jwk;
    const char *cluster; /* UUID of the telephony cluster object; "": this cluster's key */
    enum oauth_key_role role;
};

/* The setting oauth.enabled. */
bool oauth_keys_is_enabled(const struct statedb_view *view);

/* That of this cluster. */
enum oauth_keys_login oauth_keys_login(const struct statedb_view *view);

/* Whether a telephony cluster is configured, from which keys may come. */
bool oauth_keys_has_sources(const struct statedb_view *view);

/* Whether one of them has no stored keys, although its keys are fetched. */
bool oauth_keys_has_empty_source(const struct statedb_view *view);

/* Look up the key with an ID, any key of an issuer, or the key that this cluster uses for new
 * tokens. They return 1 and a key in the arena, 0, or a store error. */
int oauth_keys_find(const struct statedb_view *view, const char *id, struct arena *arena,
                    struct oauth_key *ret_key);
int oauth_keys_find_issuer(const struct statedb_view *view, struct span issuer,
                           struct arena *arena, struct oauth_key *ret_key);
int oauth_keys_current(const struct statedb_view *view, enum oauth_key_role role,
                       struct arena *arena, struct oauth_key *ret_key);

struct oauth_key_list {
    Admin__TokenKey **rows;
    size_t count;
};

/* The unexpired keys of a telephony cluster, of this cluster (""), or all (SPAN_NONE), in the
 * arena. Returns 0 or a store error. */
int oauth_keys_list(const struct statedb_view *view, struct span cluster, struct arena *arena,
                    struct oauth_key_list *ret_list);

/* Stages one new key. The private part of a signing key is stored only if cluster is "". */
void oauth_keys_stage_add(struct object_batch *batch, const struct jwt_key *key,
                          enum oauth_key_role role, struct span cluster);

/* Appends this cluster's key document. Returns the number of keys in it, which is 0 while
 * oauth.enabled is false, or a store error. */
int oauth_keys_export(const struct statedb_view *view, struct strbuf *out);

/* Stages the operations that make the stored keys of a telephony cluster equal to those in
 * document, and adopt its revocations; none if nothing is new. cluster: the UUID of the
 * telephony cluster object. Returns the number of keys in the document, or ERR_INVALID or
 * ERR_TOO_BIG with a sentence in why, or a store error. */
int oauth_keys_stage_replace(const struct statedb_view *view, struct span cluster,
                             struct span document, struct object_batch *batch,
                             struct strbuf *why);

/* Stages the deletion of all keys of a telephony cluster. Returns 0 or a store error. */
int oauth_keys_stage_drop(const struct statedb_view *view, struct span cluster,
                          struct object_batch *batch);

/* Returns the number of stored keys of a telephony cluster, or a store error. */
int oauth_keys_count(const struct statedb_view *view, struct span cluster);
