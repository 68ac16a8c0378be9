/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a key, a key set and a token. Every key ID finds a key, so the input reaches the
 * signature check and the decryption; with fresh random keys nothing may be accepted. */
#include <assert.h>

#include "proto/auth/jwt/jwt_token.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static const struct jwt_key *fuzz_any_key(const char *id, void *arg)
{
    (void)id;
    return arg;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    static struct jwt_key *signing, *encryption;
    const struct span input = span_of(bytes, size);
    if (!signing) {
        signing = jwt_key_generate(JWT_KEY_SIGNING, SPAN("a"));
        encryption = jwt_key_generate(JWT_KEY_ENCRYPTION, SPAN("a"));
    }
    struct jwt_key *set[4];
    jwt_key_free(jwt_key_parse(input));
    for (int count = jwt_key_set_parse(input, set, 4); count > 0;)
        jwt_key_free(set[--count]);

    struct arena arena = {0};
    struct jwt_claims claims;
    struct jwt_token_reader reader = {fuzz_any_key, signing, 0, &arena};
    assert(jwt_token_parse(input, JWT_TOKEN_REFRESH, &reader, &claims) < 0);
    reader.arg = encryption;
    assert(jwt_token_parse(input, JWT_TOKEN_SESSION, &reader, &claims) < 0);
    arena_done(&arena);
    return 0;
}
