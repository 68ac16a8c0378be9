/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the active readers of an object, so that its owner knows when to free it.
 *
 * Readers enter under the owner's lock, which also guards their access to the object, and leave
 * from any thread. Plain data; zeroed means none. */
#pragma once

#include <stdatomic.h>

struct reader_count {
    atomic_uint count;
};

static inline void reader_count_enter(struct reader_count *r)
{
    atomic_fetch_add_explicit(&r->count, 1, memory_order_relaxed);
}

static inline void reader_count_leave(struct reader_count *r)
{
    atomic_fetch_sub_explicit(&r->count, 1, memory_order_release);
}

/* Once true it stays true if no reader can enter; all their accesses happened before. */
static inline bool reader_count_are_gone(struct reader_count *r)
{
    return atomic_load_explicit(&r->count, memory_order_acquire) == 0;
}
