/* SPDX-License-Identifier: Apache-2.0 */
/* A growable byte buffer that owns its bytes. They are always NUL-terminated, for logs and
 * printf; size does not count that NUL.
 *
 * Plain data: init with {0}, release with strbuf_done() or CLEANUP(strbuf_done). Growth aborts
 * if memory runs out, so check untrusted sizes against a limit first. */
#pragma once

#include <stdarg.h>
#include <stdint.h>

#include "base/util/span.h"

struct strbuf {
    char *data; /* NULL until the first append */
    size_t size;
    size_t capacity;
};

void strbuf_done(struct strbuf *b);

/* The same, and overwrites the contents; for passwords. */
void strbuf_wipe(struct strbuf *b);

/* Empties the buffer but keeps its memory. */
void strbuf_clear(struct strbuf *b);

void strbuf_grow(struct strbuf *b, size_t more); /* for strbuf_reserve() */

/* Reserves at least `more` bytes after the contents, and returns their start. */
static inline char *strbuf_reserve(struct strbuf *b, size_t more)
{
    if (more >= b->capacity - b->size) /* one byte is for the NUL */
        strbuf_grow(b, more);
    return b->data + b->size;
}

void strbuf_add(struct strbuf *b, struct span bytes);
void strbuf_add_text(struct strbuf *b, const char *text);
static inline void strbuf_add_byte(struct strbuf *b, char byte)
{
    char *buffer = strbuf_reserve(b, 1);
    buffer[0] = byte;
    buffer[1] = '\0';
    b->size++;
}
void strbuf_add_u32be(struct strbuf *b, uint32_t number);
void strbuf_add_u64be(struct strbuf *b, uint64_t number);
void strbuf_add_number(struct strbuf *b, uint64_t number); /* decimal */
void strbuf_printf(struct strbuf *b, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
void strbuf_vprintf(struct strbuf *b, const char *format, va_list args)
    __attribute__((format(printf, 2, 0)));

/* Removes the first `size` bytes (at most all). */
void strbuf_consume(struct strbuf *b, size_t size);

/* Hands the bytes to the caller, who frees them, and leaves the buffer empty. Never NULL. */
char *strbuf_steal(struct strbuf *b);

/* Borrowed until the buffer changes. */
static inline struct span strbuf_span(const struct strbuf *b)
{
    return span_of(b->data ? b->data : "", b->size);
}

/* Appends a protobuf varint, which cursor_varint() reads. */
void strbuf_add_varint(struct strbuf *out, uint64_t number);
