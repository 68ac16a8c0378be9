/* SPDX-License-Identifier: Apache-2.0 */
/* Comma-separated values (RFC 4180): quoted fields, doubled quotes, line breaks inside quotes.
 * Also reads what spreadsheets write: other separators, LF or CR line ends, a byte order mark,
 * blanks around fields, and ="text". Pure. Files are read through base/table/table_reader.h. */
#pragma once

#include "base/util/strbuf.h"

enum { CSV_FIELDS_MAX = 4096 }; /* Unified CM exports four columns for each device of a user */

struct csv_reader {
    struct span rest;
    char separator;  /* ',' after init */
    bool has_vcards; /* an unquoted field runs from BEGIN:VCARD to END:VCARD, as Cisco writes it
                      */
    size_t line;     /* of the record last read, from 1 */
    size_t next_line;
    struct strbuf text; /* of the record's fields */
    struct span fields[CSV_FIELDS_MAX];
    size_t field_count;
};

/* Borrows the bytes. */
void csv_reader_init(struct csv_reader *r, struct span bytes);
void csv_reader_done(struct csv_reader *r);

/* The next record that is not an empty line. Blanks outside quotes are trimmed. Returns 1 with
 * fields set (borrowed until the next call); 0 at the end; ERR_INVALID for a misplaced or
 * unclosed quote, or ERR_TOO_BIG for more than CSV_FIELDS_MAX fields: `line` says where, and
 * reading continues with the next line. */
int csv_reader_next(struct csv_reader *r);

/* Appends a record and CRLF. A field that a spreadsheet would evaluate as a formula gets a
 * leading apostrophe, which csv_unguard() removes. */
void csv_write_record(struct strbuf *out, const struct span *fields, size_t count);
struct span csv_unguard(struct span field);
