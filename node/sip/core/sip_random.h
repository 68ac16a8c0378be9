/* SPDX-License-Identifier: Apache-2.0 */
/* Unguessable tags, branches and Call-IDs, with one system call for hundreds of them. */
#pragma once

#include <stdint.h>

#include "base/sys/entropy.h"
#include "base/util/hex.h"

enum { SIP_RANDOM_TAG_SIZE = 24, SIP_RANDOM_POOL_SIZE = 4096 };

/* A zeroed struct is valid. */
struct sip_random {
    uint8_t bytes[SIP_RANDOM_POOL_SIZE];
    size_t left;
};

static inline const uint8_t *sip_random_take(struct sip_random *random, size_t size)
{
    if (random->left < size) {
        entropy_fill(random->bytes, sizeof(random->bytes));
        random->left = sizeof(random->bytes);
    }
    random->left -= size;
    return random->bytes + random->left;
}

static inline uint64_t sip_random_number(struct sip_random *random)
{
    uint64_t number = 0;
    memcpy(&number, sip_random_take(random, sizeof(number)), sizeof(number));
    return number;
}

/* 96 bits as hexadecimal digits, without a NUL. */
static inline struct span sip_random_tag(struct sip_random *random,
                                         char ret_tag[SIP_RANDOM_TAG_SIZE])
{
    const size_t size = SIP_RANDOM_TAG_SIZE / 2;
    return hex_write(span_of(sip_random_take(random, size), size), ret_tag);
}
