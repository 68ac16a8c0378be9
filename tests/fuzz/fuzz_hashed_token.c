/* SPDX-License-Identifier: Apache-2.0 */
/* hashed_token_parse: what it takes apart is all there was, and makes the same message again.
 */
#include <assert.h>

#include "base/util/strbuf.h"
#include "proto/auth/hashed_token.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    const struct span message = span_of(bytes, size);
    struct span user, proof;
    if (hashed_token_parse(message, &user, &proof) < 0)
        return 0;
    struct strbuf again = {0};
    assert(user.size > 0 && proof.size == HASHED_TOKEN_KEY_SIZE);
    strbuf_add(&again, user);
    strbuf_add_byte(&again, '\0');
    strbuf_add(&again, proof);
    assert(span_equal(strbuf_span(&again), message));
    strbuf_done(&again);
    return 0;
}
