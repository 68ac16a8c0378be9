/* SPDX-License-Identifier: Apache-2.0 */
#include "node/auth/decoy.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "base/util/cursor.h"
#include "replication/read/read.h"

enum { DECOY_KEY_SIZE = 32, DECOY_SHARES_MAX = 16 };

static void decoy_hash(struct span key, struct span text, uint8_t hash[DECOY_KEY_SIZE])
{
    HMAC(EVP_sha256(), key.ptr, (int)key.size, (const uint8_t *)text.ptr, text.size, hash,
         NULL);
}

/* The key of all decoys: the same on every node, known to none but them. */
static int decoy_key(const struct statedb_view *view, uint8_t key[DECOY_KEY_SIZE])
{
    Store__ClusterRow *row = NULL;
    const int rc = read_cluster(view, &row);
    if (rc < 0)
        return rc;
    decoy_hash(rc ? span_of(row->cluster_id.data, row->cluster_id.len) : SPAN(""),
               SPAN("verifiers of unknown users"), key);
    if (rc)
        store__cluster_row__free_unpacked(row, NULL);
    return 0;
}

struct decoy_shares {
    uint64_t iterations[DECOY_SHARES_MAX], users[DECOY_SHARES_MAX], sum;
    size_t count;
};

static bool decoy_share(uint64_t iterations, uint64_t users, void *arg)
{
    struct decoy_shares *shares = arg;
    shares->iterations[shares->count] = iterations;
    shares->users[shares->count++] = users;
    shares->sum += users;
    return shares->count < DECOY_SHARES_MAX;
}

/* Of as many decoys as there are users about as many have each number. Where users move on to
 * another one, decoys follow, each once. */
static int decoy_iterations(const struct statedb_view *view, uint32_t dice,
                            uint32_t *ret_iterations)
{
    struct decoy_shares shares = {.count = 0};
    const int rc = read_iterations(view, decoy_share, &shares);
    uint64_t left = dice * shares.sum >> 32;
    *ret_iterations = SCRAM_VERIFIER_ITERATIONS; /* there is nobody at all */
    for (size_t i = 0; i < shares.count; i++) {
        *ret_iterations = (uint32_t)shares.iterations[i];
        if (left < shares.users[i])
            break;
        left -= shares.users[i];
    }
    return rc;
}

int decoy_make(const struct statedb_view *view, struct span user, enum scram_verifier_kind kind,
               struct scram_verifier *ret_verifier)
{
    uint8_t key[DECOY_KEY_SIZE], hash[DECOY_KEY_SIZE];
    uint32_t iterations = 0;
    int rc = decoy_key(view, key);
    if (rc < 0)
        return rc;
    decoy_hash(span_of(key, sizeof(key)), user, hash);
    struct cursor dice = cursor_of(hash, sizeof(hash));
    rc = decoy_iterations(view, cursor_u32be(&dice), &iterations);
    if (rc == 0)
        scram_verifier_fake(kind, span_of(key, sizeof(key)), user, iterations, ret_verifier);
    OPENSSL_cleanse(key, sizeof(key));
    return rc;
}
