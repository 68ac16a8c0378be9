/* SPDX-License-Identifier: Apache-2.0 */
/* Exponential backoff: a delay that doubles after each failure, up to a limit. The caller keeps
 * either the last delay or the number of failures, chooses the unit, and adds any jitter. */
#pragma once

#include <stdint.h>

/* The limit for a caller that bounds the number of doublings instead. */
#define BACKOFF_NO_MAX UINT64_MAX

/* first * 2^doublings, but at most max. It never overflows. */
static inline uint64_t backoff_delay(unsigned doublings, uint64_t first, uint64_t max)
{
    return doublings >= 64 || first > max >> doublings ? max : first << doublings;
}

/* The delay that follows last: first if last is 0, else twice last; at most max. */
static inline uint64_t backoff_next(uint64_t last, uint64_t first, uint64_t max)
{
    return last ? backoff_delay(1, last, max) : backoff_delay(0, first, max);
}
