/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a compressed body: it is refused, or its size is within the limit. */
#include <stdint.h>
#include <stdlib.h>

#include "base/util/cleanup.h"
#include "proto/sip/body/body_coding.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct span body;

    if (body_coding_decode(SPAN("deflate"), span_of(data, size), &arena, &body) == 0 &&
        body.size > BODY_CODING_SIZE_MAX)
        abort();
    return 0;
}
