/* SPDX-License-Identifier: Apache-2.0 */
#include "node/auth/fake_verifier.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "base/util/cursor.h"
#include "replication/read/read.h"

enum { FAKE_VERIFIER_KEY_SIZE = 32, FAKE_VERIFIER_SHARES_MAX = 16 };

static void fake_verifier_hash(struct span key, struct span text,
                               uint8_t hash[FAKE_VERIFIER_KEY_SIZE])
{
    HMAC(EVP_sha256(), key.ptr, (int)key.size, (const uint8_t *)text.ptr, text.size, hash,
         NULL);
}

/* The key for all fake verifiers: the same on every node, and known only to the cluster. */
static int fake_verifier_key(const struct statedb_view *view,
                             uint8_t key[FAKE_VERIFIER_KEY_SIZE])
{
    READ_OWNED Store__ClusterRow *row = NULL;
    const int rc = read_cluster(view, &row);
    if (rc < 0)
        return rc;
    fake_verifier_hash(rc ? span_of(row->cluster_id.data, row->cluster_id.len) : SPAN(""),
                       SPAN("verifiers of unknown users"), key);
    return 0;
}

struct fake_verifier_shares {
    uint64_t iterations[FAKE_VERIFIER_SHARES_MAX], users[FAKE_VERIFIER_SHARES_MAX], sum;
    size_t count;
};

/* Picks an iteration count, so that the counts of fake verifiers are distributed like those of
 * real users. As users move to a new count, fakes follow, and each changes only once. */
static int fake_verifier_iterations(const struct statedb_view *view, uint32_t draw,
                                    uint32_t *ret_iterations)
{
    struct fake_verifier_shares shares = {.count = 0};
    int rc = 0;
    READ_EACH (read_iterations, it, view, &rc) {
        shares.iterations[shares.count] = it.iterations;
        shares.users[shares.count++] = it.users;
        shares.sum += it.users;
        if (shares.count >= FAKE_VERIFIER_SHARES_MAX)
            break;
    }
    uint64_t left = draw * shares.sum >> 32;
    *ret_iterations = SCRAM_VERIFIER_ITERATIONS; /* if there are no users */
    for (size_t i = 0; i < shares.count; i++) {
        *ret_iterations = (uint32_t)shares.iterations[i];
        if (left < shares.users[i])
            break;
        left -= shares.users[i];
    }
    return rc;
}

int fake_verifier_make(const struct statedb_view *view, struct span user,
                       enum scram_verifier_kind kind, struct scram_verifier *ret_verifier)
{
    uint8_t key[FAKE_VERIFIER_KEY_SIZE], hash[FAKE_VERIFIER_KEY_SIZE];
    uint32_t iterations = 0;
    int rc = fake_verifier_key(view, key);
    if (rc < 0)
        return rc;
    fake_verifier_hash(span_of(key, sizeof(key)), user, hash);
    struct cursor draw = cursor_of(hash, sizeof(hash));
    rc = fake_verifier_iterations(view, cursor_u32be(&draw), &iterations);
    if (rc == 0)
        scram_verifier_fake(kind, span_of(key, sizeof(key)), user, iterations, ret_verifier);
    OPENSSL_cleanse(key, sizeof(key));
    return rc;
}
