/* SPDX-License-Identifier: Apache-2.0 */
/* Token bucket, for example for the bytes that a client sends or the recipients that it
 * addresses. Pure. */
#pragma once

#include <assert.h>
#include <stddef.h>
#include <stdint.h>

struct token_bucket {
    int64_t left; /* negative: over the rate limit */
    uint64_t at_ms;
};

/* Charges size tokens. rate: tokens per second, > 0; burst: the bucket's size. Returns the time
 * to wait in ms, usually 0. */
static inline uint64_t token_bucket_charge(struct token_bucket *a, uint32_t rate,
                                           uint32_t burst, size_t size, uint64_t now_ms)
{
    a->left += (int64_t)((now_ms - a->at_ms) * rate / 1000);
    if (a->left > (int64_t)burst)
        a->left = (int64_t)burst;
    a->at_ms = now_ms;
    a->left -= (int64_t)size;
    if (a->left >= 0)
        return 0;
    assert(rate > 0);
    return (uint64_t)-a->left * 1000 / rate + 1;
}
