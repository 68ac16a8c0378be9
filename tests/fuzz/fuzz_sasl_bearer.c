/* SPDX-License-Identifier: Apache-2.0 */
/* Any initial response: a token that is found lies inside the message. */
#include <assert.h>

#include "proto/auth/sasl_bearer.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    const struct span message = span_of(bytes, size);
    struct strbuf name = {0};
    struct span token = SPAN_NONE;
    if (sasl_bearer_oauth_parse(message, &name, &token) == 0 ||
        sasl_bearer_vtg_parse(message, &name, &token) == 0)
        assert(token.ptr >= message.ptr && token.ptr + token.size <= message.ptr + size);
    strbuf_done(&name);
    return 0;
}
