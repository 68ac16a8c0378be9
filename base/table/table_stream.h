/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a table file of any size in pieces. A file in UTF-16 or UTF-32 is read at once, and may
 * have 64 MiB. */
#pragma once

#include <stdio.h>

#include "base/table/table_reader.h"

struct table_stream {
    struct table_reader reader;

    /* Private. */
    FILE *file;
    struct strbuf bytes; /* read, but not yet given to the reader */
    size_t first_size;   /* of the first piece, until a row is read */
    bool is_at_end;
};

/* Takes a zeroed struct and borrows the file. Until the first row is read, it may be called
 * again to try another layout. Returns false with reader.error set. */
bool table_stream_open(struct table_stream *s, FILE *file, const struct table_layout *layout,
                       const char *encoding);

/* As table_reader_next(); or ERR_STORAGE with reader.error set if the rest cannot be read. */
int table_stream_next(struct table_stream *s);

void table_stream_done(struct table_stream *s);
