/* SPDX-License-Identifier: Apache-2.0 */
#include "base/util/csv.h"

#include "base/util/err.h"

#define CSV_NO_BREAK_SPACE "\xc2\xa0"

void csv_reader_init(struct csv_reader *r, struct span bytes)
{
    *r = (struct csv_reader){.rest = bytes, .separator = ',', .next_line = 1};
    if (span_has_prefix(bytes, SPAN("\xef\xbb\xbf")))
        r->rest = span_from(bytes, 3);
}

void csv_reader_done(struct csv_reader *r)
{
    strbuf_wipe(&r->text);
}

static bool csv_skip(struct csv_reader *r, struct span prefix)
{
    if (!span_has_prefix(r->rest, prefix))
        return false;
    r->rest = span_from(r->rest, prefix.size);
    return true;
}

static bool csv_skip_line_end(struct csv_reader *r)
{
    if (!csv_skip(r, SPAN("\r\r\n")) && !csv_skip(r, SPAN("\r\n")) &&
        !csv_skip(r, SPAN("\n")) && !csv_skip(r, SPAN("\r")))
        return false;
    r->next_line++;
    return true;
}

static void csv_skip_line(struct csv_reader *r)
{
    while (r->rest.size > 0 && !csv_skip_line_end(r))
        r->rest = span_from(r->rest, 1);
}

static void csv_skip_blanks(struct csv_reader *r)
{
    while (csv_skip(r, SPAN(" ")) || csv_skip(r, SPAN(CSV_NO_BREAK_SPACE)) ||
           (r->separator != '\t' && csv_skip(r, SPAN("\t"))))
        ;
}

/* Reads up to and including the closing quote; false if there is none. */
static bool csv_read_quoted(struct csv_reader *r)
{
    while (r->rest.size > 0) {
        const struct span before = r->rest;
        if (csv_skip(r, SPAN("\"\""))) {
            strbuf_add_byte(&r->text, '"');
            continue;
        }
        if (csv_skip(r, SPAN("\"")))
            return true;
        if (!csv_skip_line_end(r))
            r->rest = span_from(r->rest, 1);
        strbuf_add(&r->text, span_first(before, before.size - r->rest.size));
    }
    return false;
}

static void csv_read_plain(struct csv_reader *r)
{
    const char stops[] = {r->separator, '\n', '\r', '"'};
    const char *text = r->rest.ptr;
    size_t size = 0;
    while (size < r->rest.size && !memchr(stops, text[size], sizeof(stops)))
        size++;
    r->rest = span_from(r->rest, size);
    for (;;) {
        if (size >= 1 && (text[size - 1] == ' ' || text[size - 1] == '\t'))
            size -= 1;
        else if (size >= 2 && memcmp(text + size - 2, CSV_NO_BREAK_SPACE, 2) == 0)
            size -= 2;
        else
            break;
    }
    strbuf_add(&r->text, span_of(text, size));
}

/* Reads up to and including END:VCARD; false if the next vCard or the end comes first. */
static bool csv_read_vcard(struct csv_reader *r)
{
    const struct span begin = SPAN("BEGIN:VCARD"), end = SPAN("END:VCARD");
    const struct span start = r->rest;
    const size_t first_line = r->next_line;
    r->rest = span_from(r->rest, begin.size);
    while (r->rest.size > 0 && !span_has_prefix(r->rest, begin)) {
        if (csv_skip(r, end)) {
            strbuf_add(&r->text, span_first(start, start.size - r->rest.size));
            return true;
        }
        if (!csv_skip_line_end(r))
            r->rest = span_from(r->rest, 1);
    }
    r->rest = start;
    r->next_line = first_line;
    csv_skip_line(r);
    return false;
}

enum csv_end { CSV_FIELD, CSV_RECORD, CSV_BROKEN };

/* Appends one field to the text; returns what ended it. */
static enum csv_end csv_field(struct csv_reader *r)
{
    csv_skip_blanks(r);
    if (csv_skip(r, SPAN("\"")) || csv_skip(r, SPAN("=\""))) {
        if (!csv_read_quoted(r))
            return CSV_BROKEN;
        csv_skip_blanks(r);
    } else if (r->has_vcards && span_has_prefix(r->rest, SPAN("BEGIN:VCARD"))) {
        if (!csv_read_vcard(r))
            return CSV_BROKEN;
        csv_skip_blanks(r);
    } else {
        csv_read_plain(r);
    }
    if (csv_skip(r, span_of(&r->separator, 1)))
        return CSV_FIELD;
    if (r->rest.size == 0 || csv_skip_line_end(r))
        return CSV_RECORD;
    csv_skip_line(r);
    return CSV_BROKEN;
}

/* Reads a record. The fields get their pointers last, because the text may move. */
static int csv_record(struct csv_reader *r)
{
    strbuf_clear(&r->text);
    r->field_count = 0;
    r->line = r->next_line;
    for (enum csv_end end = CSV_FIELD; end == CSV_FIELD;) {
        if (r->field_count == CSV_FIELDS_MAX) {
            csv_skip_line(r);
            return ERR_TOO_BIG;
        }
        const size_t start = r->text.size;
        end = csv_field(r);
        if (end == CSV_BROKEN)
            return ERR_INVALID;
        r->fields[r->field_count++].size = r->text.size - start;
    }
    const char *next = strbuf_span(&r->text).ptr;
    for (size_t i = 0; i < r->field_count; i++) {
        r->fields[i].ptr = next;
        next += r->fields[i].size;
    }
    return 1;
}

int csv_reader_next(struct csv_reader *r)
{
    while (r->rest.size > 0) {
        const int rc = csv_record(r);
        if (rc < 0 || r->field_count > 1 || r->fields[0].size > 0)
            return rc;
    }
    return 0;
}

/* Apostrophes before a formula count too, so that the guard can be removed unambiguously. */
static bool csv_needs_guard(struct span field)
{
    size_t i = 0;
    while (i < field.size && (field.ptr[i] == '\'' || field.ptr[i] == ' '))
        i++;
    return i < field.size && field.ptr[i] && strchr("=+-@\t\r\n", field.ptr[i]);
}

struct span csv_unguard(struct span field)
{
    const bool is_guarded = span_has_prefix(field, SPAN("'")) && csv_needs_guard(field);
    return is_guarded ? span_from(field, 1) : field;
}

static bool csv_needs_quotes(struct span field)
{
    for (size_t i = 0; i < field.size; i++)
        if (field.ptr[i] && strchr(",;|\t\r\n\" \xa0", field.ptr[i]))
            return true;
    return false;
}

void csv_write_record(struct strbuf *out, const struct span *fields, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const char *quote = csv_needs_quotes(fields[i]) ? "\"" : "";
        strbuf_printf(out, "%s%s%s", i ? "," : "", quote,
                      csv_needs_guard(fields[i]) ? "'" : "");
        for (size_t k = 0; k < fields[i].size; k++) {
            if (fields[i].ptr[k] == '"')
                strbuf_add_byte(out, '"');
            strbuf_add_byte(out, fields[i].ptr[k]);
        }
        strbuf_add_text(out, quote);
    }
    strbuf_add_text(out, "\r\n");
}
