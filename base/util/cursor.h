/* SPDX-License-Identifier: Apache-2.0 */
/* Bounded reading of wire data.
 *
 * A cursor borrows its bytes. The first read past the end sets is_short; after that every read
 * returns zero and does not advance. A parser can thus read all its fields and check is_short
 * once at the end. */
#pragma once

#include <stddef.h>
#include <stdint.h>

struct cursor {
    const uint8_t *pos;
    const uint8_t *end;
    bool is_short; /* a read went past the end */
};

/* bytes may be NULL if size is 0; C does not define arithmetic on NULL, not even + 0. */
static inline struct cursor cursor_of(const void *bytes, size_t size)
{
    return (struct cursor){.pos = bytes, .end = size ? (const uint8_t *)bytes + size : bytes};
}

static inline size_t cursor_left(const struct cursor *c)
{
    return (size_t)(c->end - c->pos);
}

/* Skips size bytes and returns their start, or NULL if fewer remain. */
static inline const uint8_t *cursor_take(struct cursor *c, size_t size)
{
    if (c->is_short || cursor_left(c) < size) {
        c->is_short = true;
        return NULL;
    }
    const uint8_t *taken = c->pos;
    if (size)
        c->pos += size;
    return taken;
}

static inline uint8_t cursor_u8(struct cursor *c)
{
    const uint8_t *b = cursor_take(c, 1);
    return b ? b[0] : 0;
}

static inline uint32_t cursor_u32be(struct cursor *c)
{
    const uint8_t *b = cursor_take(c, 4);
    return b ? (uint32_t)b[0] << 24 | (uint32_t)b[1] << 16 | (uint32_t)b[2] << 8 | b[3] : 0;
}

static inline uint64_t cursor_u64be(struct cursor *c)
{
    const uint64_t high = cursor_u32be(c);
    return high << 32 | cursor_u32be(c);
}

/* Reads a protobuf varint: seven bits per byte, lowest first, at most ten bytes. */
static inline uint64_t cursor_varint(struct cursor *c)
{
    uint64_t value = 0;
    for (unsigned shift = 0; shift < 70; shift += 7) {
        const uint8_t byte = cursor_u8(c);
        if (shift < 64)
            value |= (uint64_t)(byte & 0x7fU) << shift;
        if (!(byte & 0x80U))
            return value;
    }
    c->is_short = true;
    return 0;
}
