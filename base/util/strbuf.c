/* SPDX-License-Identifier: Apache-2.0 */
#include "base/util/strbuf.h"

#include <assert.h>
#include <endian.h>
#include <stdarg.h>
#include <stdio.h>

#include "base/util/decimal.h"
#include "base/util/mem.h"

enum { STRBUF_SMALLEST = 64 };

void strbuf_done(struct strbuf *b)
{
    free(b->data);
    *b = (struct strbuf){0};
}

void strbuf_wipe(struct strbuf *b)
{
    if (b->data)
        explicit_bzero(b->data, b->capacity);
    strbuf_done(b);
}

void strbuf_clear(struct strbuf *b)
{
    b->size = 0;
    if (b->data)
        b->data[0] = '\0';
}

void strbuf_grow(struct strbuf *b, size_t more)
{
    const size_t wanted = b->size + more + 1;
    assert(wanted > more); /* no overflow: callers limit untrusted sizes */

    size_t capacity = b->capacity ? b->capacity : STRBUF_SMALLEST;
    while (capacity < wanted)
        capacity *= 2;
    b->data = mem_resized(b->data, capacity, 1);
    b->capacity = capacity;
}

void strbuf_add(struct strbuf *b, struct span bytes)
{
    char *buffer = strbuf_reserve(b, bytes.size);
    if (bytes.size)
        memcpy(buffer, bytes.ptr, bytes.size);
    b->size += bytes.size;
    b->data[b->size] = '\0';
}

void strbuf_add_text(struct strbuf *b, const char *text)
{
    strbuf_add(b, span_text(text));
}

void strbuf_add_u32be(struct strbuf *b, uint32_t number)
{
    const uint32_t bytes = htobe32(number);
    strbuf_add(b, span_of(&bytes, sizeof(bytes)));
}

void strbuf_add_u64be(struct strbuf *b, uint64_t number)
{
    const uint64_t bytes = htobe64(number);
    strbuf_add(b, span_of(&bytes, sizeof(bytes)));
}

void strbuf_add_number(struct strbuf *b, uint64_t number)
{
    char digits[DECIMAL_SIZE];
    strbuf_add(b, decimal_write(number, digits));
}

void strbuf_vprintf(struct strbuf *b, const char *format, va_list args)
{
    va_list copy;
    va_copy(copy, args);
    const int size = vsnprintf(NULL, 0, format, copy);
    va_end(copy);
    if (size < 0)
        abort(); /* an invalid format string is a bug */

    char *buffer = strbuf_reserve(b, (size_t)size);
    (void)vsnprintf(buffer, (size_t)size + 1, format, args);
    b->size += (size_t)size;
}

void strbuf_printf(struct strbuf *b, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    strbuf_vprintf(b, format, args);
    va_end(args);
}

void strbuf_consume(struct strbuf *b, size_t size)
{
    if (size >= b->size) {
        strbuf_clear(b);
        return;
    }
    memmove(b->data, b->data + size, b->size - size);
    b->size -= size;
    b->data[b->size] = '\0';
}

char *strbuf_steal(struct strbuf *b)
{
    char *data = b->data ? b->data : mem_zeroed(1, 1);
    *b = (struct strbuf){0};
    return data;
}

void strbuf_add_varint(struct strbuf *out, uint64_t number)
{
    for (; number >= 0x80; number >>= 7)
        strbuf_add_byte(out, (char)(number | 0x80));
    strbuf_add_byte(out, (char)number);
}
