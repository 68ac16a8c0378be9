/* SPDX-License-Identifier: Apache-2.0 */
/* An atomic 64-bit number: either set by one thread and read by others (release and acquire),
 * or a counter that several threads change. Plain data; zeroed is 0. */
#pragma once

#include <stdatomic.h>
#include <stdint.h>

#include "base/util/macros.h"

struct atomic_cell {
    atomic_uint_fast64_t value;
};

static inline uint64_t atomic_cell_get(const struct atomic_cell *c)
{
    return atomic_load_explicit(&((struct atomic_cell *)UNCONST(c))->value,
                                memory_order_acquire);
}

static inline void atomic_cell_set(struct atomic_cell *c, uint64_t value)
{
    atomic_store_explicit(&c->value, value, memory_order_release);
}

/* Returns the sum. */
static inline uint64_t atomic_cell_raise(struct atomic_cell *c, uint64_t number)
{
    return atomic_fetch_add_explicit(&c->value, number, memory_order_acq_rel) + number;
}

static inline void atomic_cell_lower(struct atomic_cell *c, uint64_t number)
{
    (void)atomic_fetch_sub_explicit(&c->value, number, memory_order_relaxed);
}
