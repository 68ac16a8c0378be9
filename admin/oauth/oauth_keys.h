/* SPDX-License-Identifier: Apache-2.0 */
/* The replicated token keys: this cluster's own, and those synced from telephony clusters.
 *
 * Key sync transfers one JSON document, a JWK set (RFC 7517) with the public signing keys and
 * the encryption keys. The encryption keys are secret: send the document only over TLS to an
 * authenticated application user, and never log it.
 *
 * Threads: any, with a view of that thread. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/span.h"
#include "base/strbuf.h"

struct object_batch;
struct statedb_view;

enum {
    OAUTH_KEYS_DOCUMENT_MAX = 256 * 1024, /* bytes */
    OAUTH_KEYS_MAX = 32,                  /* per cluster */
};

/* Appends this cluster's key document. Returns the number of keys in it, which is 0 while
 * oauth.enabled is false, or a store error. */
int oauth_keys_export(const struct statedb_view *view, struct strbuf *out);

/* Stages the operations that make the stored keys of a telephony cluster equal to those in
 * document; none if they are equal already. cluster: the UUID of the telephony cluster object.
 * Returns the number of keys in the document, or ERR_INVALID or ERR_TOO_BIG with a sentence in
 * why, or a store error. */
int oauth_keys_stage_replace(const struct statedb_view *view, struct span cluster,
                             struct span document, struct object_batch *batch,
                             struct strbuf *why);

/* Stages the deletion of all keys of a telephony cluster. Returns 0 or a store error. */
int oauth_keys_stage_drop(const struct statedb_view *view, struct span cluster,
                          struct object_batch *batch);

/* Returns the number of stored keys of a telephony cluster, or a store error. */
int oauth_keys_count(const struct statedb_view *view, struct span cluster);
