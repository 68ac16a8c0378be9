/* SPDX-License-Identifier: Apache-2.0 */
/* Decimal numbers in text: digits only, no sign or whitespace. */
#pragma once

#include <stdckdint.h>
#include <stdint.h>

#include "base/util/arena.h"
#include "base/util/err.h"
#include "base/util/span.h"

/* Returns 0, or ERR_INVALID for other characters or overflow. */
static inline int decimal_u64(struct span text, uint64_t *ret_number)
{
    uint64_t number = 0;
    if (text.size == 0)
        return ERR_INVALID;
    for (size_t i = 0; i < text.size; i++) {
        if (text.ptr[i] < '0' || text.ptr[i] > '9')
            return ERR_INVALID;
        const unsigned digit = (unsigned)(text.ptr[i] - '0');
        if (ckd_mul(&number, number, 10) || ckd_add(&number, number, digit))
            return ERR_INVALID;
    }
    *ret_number = number;
    return 0;
}

static inline int decimal_u32(struct span text, uint32_t *ret_number)
{
    uint64_t number;
    int rc = decimal_u64(text, &number);
    if (rc < 0)
        return rc;
    if (number > UINT32_MAX)
        return ERR_INVALID;
    *ret_number = (uint32_t)number;
    return 0;
}

enum { DECIMAL_SIZE = 20 }; /* digits of the largest number */

/* Writes a number without a NUL; returns its span within digits. */
static inline struct span decimal_write(uint64_t number, char digits[DECIMAL_SIZE])
{
    size_t first = DECIMAL_SIZE;
    do {
        digits[--first] = (char)('0' + number % 10);
        number /= 10;
    } while (number);
    return span_of(digits + first, DECIMAL_SIZE - first);
}

/* The same, in the arena. */
static inline struct span decimal_text(struct arena *arena, uint64_t number)
{
    char digits[DECIMAL_SIZE];
    return arena_copy(arena, decimal_write(number, digits));
}
