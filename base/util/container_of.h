/* SPDX-License-Identifier: Apache-2.0 */
/* From a member of a struct to the struct that embeds it. Callbacks use this to get from a
 * message, job or timer to its owner, wherever the member stands in it. */
#pragma once

#include <stddef.h>

/* The TYPE whose MEMBER, which may be a path such as job.done, PTR points to. PTR must have the
 * member's pointer type, or the code does not compile. It is evaluated once and must not be
 * NULL. The result is const if *PTR is. */
/* NOLINTBEGIN(bugprone-macro-parentheses): types and members take none */
/* clang-format off */
#define CONTAINER_OF(ptr, type, member)                                                        \
    _Generic((ptr),                                                                            \
        typeof(((type *)0)->member) *:                                                         \
            (type *)(void *)((char *)(ptr) - offsetof(type, member)),                          \
        const typeof(((type *)0)->member) *:                                                   \
            (const type *)(const void *)((const char *)(ptr) - offsetof(type, member)))
/* clang-format on */

/* The same, but NULL for NULL. */
#define CONTAINER_OF_OR_NULL(ptr, type, member)                                                \
    __extension__({                                                                            \
        auto member_ = (ptr);                                                                  \
        member_ ? CONTAINER_OF(member_, type, member) : NULL;                                  \
    })
/* NOLINTEND(bugprone-macro-parentheses) */
