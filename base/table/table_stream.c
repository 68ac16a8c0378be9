/* SPDX-License-Identifier: Apache-2.0 */
#include "base/table/table_stream.h"

#include <errno.h>

#include "base/util/err.h"

enum { STREAM_PIECE = 8 << 20, STREAM_WIDE_MAX = 64 << 20 }; /* bytes */

/* Reads until the buffer has `size` bytes or the file ends. */
static bool stream_fill(struct table_stream *s, size_t size)
{
    while (!s->is_at_end && s->bytes.size < size) {
        char *buffer = strbuf_reserve(&s->bytes, 65536);
        const size_t got = fread(buffer, 1, 65536, s->file);
        s->bytes.size += got;
        s->is_at_end = got < 65536;
    }
    if (!ferror(s->file))
        return true;
    const char *cause = strerror(errno);
    strbuf_clear(&s->reader.error);
    strbuf_add_text(&s->reader.error, cause);
    return false;
}

/* The size of the whole lines in the buffer. */
static size_t stream_piece_size(const struct table_stream *s)
{
    size_t size = s->bytes.size;
    while (!s->is_at_end && size > 0 && s->bytes.data[size - 1] != '\n' &&
           s->bytes.data[size - 1] != '\r')
        size--;
    return size > 0 ? size : s->bytes.size;
}

bool table_stream_open(struct table_stream *s, FILE *file, const struct table_layout *layout,
                       const char *encoding)
{
    s->file = file;
    table_reader_done(&s->reader);
    if (!stream_fill(s, STREAM_PIECE))
        return false;
    const struct span start = span_first(strbuf_span(&s->bytes), 256);
    if (span_index(start, '\0') < start.size) {
        if (!stream_fill(s, STREAM_WIDE_MAX + 1))
            return false;
        if (s->bytes.size > STREAM_WIDE_MAX) {
            strbuf_add_text(&s->reader.error, "larger than 64 MiB and not UTF-8");
            return false;
        }
    }
    s->first_size = stream_piece_size(s);
    return table_reader_open(&s->reader, layout,
                             span_first(strbuf_span(&s->bytes), s->first_size), encoding) == 0;
}

int table_stream_next(struct table_stream *s)
{
    if (s->first_size > 0)
        strbuf_consume(&s->bytes, s->first_size);
    s->first_size = 0;
    while (!s->is_at_end && table_reader_wants_more(&s->reader)) {
        if (!stream_fill(s, STREAM_PIECE))
            return ERR_STORAGE;
        const size_t size = stream_piece_size(s);
        if (table_reader_append(&s->reader, span_first(strbuf_span(&s->bytes), size)) < 0)
            return ERR_STORAGE;
        strbuf_consume(&s->bytes, size);
    }
    return table_reader_next(&s->reader);
}

void table_stream_done(struct table_stream *s)
{
    table_reader_done(&s->reader);
    strbuf_wipe(&s->bytes);
}
