/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a challenge, or as credentials that pass no check without the secrets. */
#include <stdint.h>
#include <stdlib.h>

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "proto/auth/sip_digest.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const uint8_t key[SIP_DIGEST_KEY_SIZE] = {1};
    CLEANUP(arena_done) struct arena arena = {0};
    struct sip_digest digest;
    uint64_t issued = 0;
    CLEANUP(strbuf_done) struct strbuf answer = {0};
    const struct sip_digest_client client = {SPAN("u"), SPAN("p"), SPAN("SUBSCRIBE"),
                                             SPAN("sip:a@b"), SPAN("c")};
    if (sip_digest_answer(span_of(data, size), &client, &answer) == 0 &&
        strpbrk(answer.data, "\r\n"))
        abort();
    if (sip_digest_parse(span_of(data, size), &arena, &digest) < 0)
        return 0;
    if (digest.username.size > SIP_DIGEST_VALUE_MAX ||
        sip_digest_verify(&digest, SPAN("REGISTER"), SPAN("")))
        abort();
    (void)sip_digest_nonce_check(key, SPAN("client"), digest.nonce, &issued);
    return 0;
}
