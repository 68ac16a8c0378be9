/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as an Authorization header: they pass no check without the secrets. */
#include <stdint.h>
#include <stdlib.h>

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "proto/auth/sip_digest.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const uint8_t key[SIP_DIGEST_KEY_SIZE] = {1};
    CLEANUP(arena_done) struct arena arena = {0};
    struct sip_digest digest;
    uint64_t issued = 0;
    if (sip_digest_parse(span_of(data, size), &arena, &digest) < 0)
        return 0;
    if (digest.username.size > SIP_DIGEST_VALUE_MAX ||
        sip_digest_verify(&digest, SPAN("REGISTER"), SPAN("")))
        abort();
    (void)sip_digest_nonce_check(key, SPAN("client"), digest.nonce, &issued);
    return 0;
}
