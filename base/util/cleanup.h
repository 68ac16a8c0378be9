/* SPDX-License-Identifier: Apache-2.0 */
/* Scope-bound release of locals (GCC and Clang `cleanup` attribute). */
#pragma once

#include <unistd.h>

/* Declares a local that FN releases whenever it goes out of scope. FN takes the local's
 * address, and must accept a local that still has its initial value. */
#define CLEANUP(fn) __attribute__((cleanup(fn), unused))

/* Transfers ownership: yields the pointer and sets the variable to NULL, so that its cleanup
 * does nothing. */
#define STEAL(ptr)                                                                             \
    __extension__({                                                                            \
        typeof(ptr) stolen_ = (ptr);                                                           \
        (ptr) = NULL;                                                                          \
        stolen_;                                                                               \
    })

/* For CLEANUP() of a file descriptor; a negative one is not open. */
static inline void cleanup_close(const int *fd)
{
    if (*fd >= 0)
        (void)close(*fd);
}
