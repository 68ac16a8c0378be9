/* SPDX-License-Identifier: Apache-2.0 */
/* The output of PostgreSQL's COPY and of psql's \copy: the text format and CSV. Unlike csv.h it
 * keeps every byte of a value, and takes a file in pieces. NULL reads as an empty value. Pure.
 */
#pragma once

#include "base/util/strbuf.h"

enum { PGCOPY_FIELDS_MAX = 64 };

struct pgcopy_format {
    bool is_csv;
    char separator;
};

/* From the first bytes of a file whose first column is an address or a number. */
struct pgcopy_format pgcopy_detect(struct span start);

/* The size of the first record with its line end; 0 if the bytes end before it does. */
size_t pgcopy_record_size(struct pgcopy_format format, struct span bytes);

struct pgcopy_record {
    struct span fields[PGCOPY_FIELDS_MAX]; /* NUL-terminated, in `text` */
    size_t count;                          /* 0: an empty line, or the end marker */
    struct strbuf text;                    /* the caller frees it */
};

/* Returns 0; ERR_INVALID for an unclosed quote or a final backslash; or ERR_TOO_BIG for too
 * many fields. */
int pgcopy_split(struct pgcopy_format format, struct span line, struct pgcopy_record *record);

/* A timestamp in the ISO date style, as microseconds since 1970. It is in UTC unless it has an
 * offset. Returns 0, or ERR_INVALID, also for a time before 1970. */
int pgcopy_time(struct span text, uint64_t *ret_us);
