/* SPDX-License-Identifier: Apache-2.0 */
#include "node/ticket_keys.h"

#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/kdf.h>

#include "base/event/loop.h"
#include "base/net/tls_context.h"
#include "base/sys/entropy.h"
#include "base/sys/log.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/commit_send.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/replica.h"

enum {
    TICKET_KEYS_LOOK_MS = 1000,
    TICKET_KEYS_SECRET_SIZE = 32,
};

struct ticket_keys {
    struct ticket_keys_config config;
    struct wheel_timer timer;
    uint64_t index; /* log index of the current secret; 0: none */
    bool is_proposed;
    bool is_closing;
    void (*closed)(void *arg);
    void *arg;
};

/* HKDF-Expand (RFC 5869, 2.3); the secret is random, so it needs no extraction. */
static void ticket_keys_derive(ProtobufCBinaryData secret,
                               struct tls_context_ticket_key *ret_key)
{
    char digest[] = "SHA256", purpose[] = "TLS session tickets";
    int mode = EVP_KDF_HKDF_MODE_EXPAND_ONLY;
    const OSSL_PARAM params[] = {
        OSSL_PARAM_construct_int(OSSL_KDF_PARAM_MODE, &mode),
        OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, digest, 0),
        OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_KEY, secret.data, secret.len),
        OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_INFO, purpose, sizeof(purpose) - 1),
        OSSL_PARAM_construct_end()};
    EVP_KDF *kdf = EVP_KDF_fetch(NULL, OSSL_KDF_NAME_HKDF, NULL);
    EVP_KDF_CTX *context = kdf ? EVP_KDF_CTX_new(kdf) : NULL;
    /* If the derivation fails, use a random key: tickets then work only on this node. */
    if (!context ||
        EVP_KDF_derive(context, ret_key->bytes, sizeof(ret_key->bytes), params) != 1)
        entropy_fill(ret_key->bytes, sizeof(ret_key->bytes));
    EVP_KDF_CTX_free(context);
    EVP_KDF_free(kdf);
}

static void ticket_keys_take(struct ticket_keys *t, const Store__TicketKeyRow *row)
{
    struct tls_context_ticket_key current, previous;
    ticket_keys_derive(row->secret, &current);
    if (row->former.len)
        ticket_keys_derive(row->former, &previous);
    t->index = row->index;
    t->config.changed(&current, row->former.len ? &previous : NULL, t->config.arg);
    OPENSSL_cleanse(&current, sizeof(current));
    OPENSSL_cleanse(&previous, sizeof(previous));
}

/* ---- Rotation --------------------------------------------------------------------------- */

static void ticket_keys_finish(struct ticket_keys *t)
{
    t->closed(t->arg);
    free(t);
}

static void ticket_keys_answered(int rc, const Store__Result *result, void *arg)
{
    struct ticket_keys *t = arg;
    (void)rc;
    (void)result;
    t->is_proposed = false;
    if (t->is_closing)
        ticket_keys_finish(t);
}

static void ticket_keys_propose(struct ticket_keys *t, uint64_t replaces)
{
    uint8_t secret[TICKET_KEYS_SECRET_SIZE];
    Store__TicketKeyPut put = STORE__TICKET_KEY_PUT__INIT;

    entropy_fill(secret, sizeof(secret));
    put.secret = (ProtobufCBinaryData){.len = sizeof(secret), .data = secret};
    put.replaces = replaces;
    commit_send(t->config.replica, t->config.loop,
                STORE_COMMAND(TICKET_KEY_PUT, ticket_key_put, &put), ticket_keys_answered, t);
    OPENSSL_cleanse(secret, sizeof(secret));
    t->is_proposed = true;
}

/* Any node may replace the secret. The leader is due first, so that the nodes do not all
 * propose at once. */
static bool ticket_keys_is_due(const struct ticket_keys *t, const Store__TicketKeyRow *row)
{
    struct replica_status status;
    replica_status(t->config.replica, &status);
    if (!row)
        return status.is_ready;
    const uint64_t now_us = t->config.now_us();
    const uint64_t age_s = now_us > row->created_us ? (now_us - row->created_us) / 1000000 : 0;
    return status.is_ready &&
           age_s >= TICKET_KEYS_LIFE_S + (status.is_leader ? 0U : TICKET_KEYS_TIMEOUT_S);
}

static void ticket_keys_look(struct wheel_timer *timer, void *arg)
{
    struct ticket_keys *t = arg;
    READ_OWNED Store__TicketKeyRow *row = NULL;
    (void)timer;

    const int rc = read_ticket_key(replica_view(t->config.replica), &row);
    if (rc < 0)
        log_error("tls: session ticket keys cannot be read", LOG_RC(rc));
    if (row && row->index != t->index)
        ticket_keys_take(t, row);
    if (rc >= 0 && !t->is_proposed && ticket_keys_is_due(t, row))
        ticket_keys_propose(t, row ? row->index : 0);
    loop_timer_next(t->config.loop, &t->timer, TICKET_KEYS_LOOK_MS);
}

/* ---- Lifecycle -------------------------------------------------------------------------- */

struct ticket_keys *ticket_keys_open(const struct ticket_keys_config *config)
{
    struct ticket_keys *t = mem_zeroed(1, sizeof(*t));
    t->config = *config;
    t->timer = (struct wheel_timer){.expired = ticket_keys_look, .arg = t};
    loop_timer_after(t->config.loop, &t->timer, 0);
    return t;
}

void ticket_keys_close(struct ticket_keys *t, void (*closed)(void *arg), void *arg)
{
    if (!t) {
        closed(arg);
        return;
    }
    wheel_cancel(loop_wheel(t->config.loop), &t->timer);
    t->is_closing = true;
    t->closed = closed;
    t->arg = arg;
    if (!t->is_proposed)
        ticket_keys_finish(t);
}
