/* SPDX-License-Identifier: Apache-2.0 */
/* Borrowed bytes: a pointer and a size, with no guarantee of a terminating NUL.
 *
 * Protocol text is passed as spans. A span does not own its bytes; the function that returns
 * one documents their lifetime. An absent value is SPAN_NONE (ptr NULL); an empty one has a
 * non-NULL ptr. */
#pragma once

#include <stddef.h>
#include <string.h>

#include "base/util/macros.h"

struct span {
    const char *ptr;
    size_t size; /* bytes */
};

#define SPAN_NONE     ((struct span){NULL, 0})
#define SPAN(literal) ((struct span){("" literal ""), sizeof(literal) - 1})
/* printf("%.*s", SPAN_ARG(s)) */
#define SPAN_ARG(s) (int)(s).size, (s).ptr

static inline struct span span_of(const void *bytes, size_t size)
{
    return (struct span){bytes, size};
}

/* The span of a C string; SPAN_NONE for NULL. */
static inline struct span span_text(const char *text)
{
    return text ? (struct span){text, strlen(text)} : SPAN_NONE;
}

static inline bool span_is_none(struct span s)
{
    return s.ptr == NULL;
}

static inline bool span_equal(struct span a, struct span b)
{
    return a.size == b.size && (a.size == 0 || memcmp(a.ptr, b.ptr, a.size) == 0);
}

static inline bool span_is(struct span s, const char *text)
{
    return span_equal(s, span_text(text));
}

/* memcmp() order; a prefix sorts before the longer span. */
static inline int span_compare(struct span a, struct span b)
{
    const size_t size = MIN(a.size, b.size);
    const int order = size ? memcmp(a.ptr, b.ptr, size) : 0;
    return order ? order : (a.size > b.size) - (a.size < b.size);
}

static inline bool span_has_suffix(struct span s, struct span suffix)
{
    return suffix.size == 0 || (s.size >= suffix.size && memcmp(s.ptr + s.size - suffix.size,
                                                                suffix.ptr, suffix.size) == 0);
}

static inline bool span_has_prefix(struct span s, struct span prefix)
{
    return s.size >= prefix.size &&
           (!prefix.size || memcmp(s.ptr, prefix.ptr, prefix.size) == 0);
}

/* The part from `from` to the end; empty when from lies beyond it. */
static inline struct span span_from(struct span s, size_t from)
{
    if (from > s.size)
        from = s.size;
    return from ? span_of(s.ptr + from, s.size - from) : s; /* s.ptr may be NULL */
}

/* The first `size` bytes, or the whole span if it is shorter. */
static inline struct span span_first(struct span s, size_t size)
{
    return span_of(s.ptr, MIN(size, s.size));
}

/* Position of a byte, or s.size when it is not there. */
static inline size_t span_index(struct span s, char byte)
{
    const char *found = s.size ? memchr(s.ptr, byte, s.size) : NULL;
    return found ? (size_t)(found - s.ptr) : s.size;
}

/* Copies a span to zeroed memory at `at`, points the span at the copy, and returns the address
 * after its NUL. SPAN_NONE is unchanged. */
static inline char *span_place(char *at, struct span *s)
{
    if (span_is_none(*s))
        return at;
    if (s->size)
        memcpy(at, s->ptr, s->size);
    s->ptr = at;
    return at + s->size + 1;
}
