/* SPDX-License-Identifier: Apache-2.0 */
#include "base/table/table_reader.h"

#include <assert.h>
#include <ctype.h>

#include "base/table/charset.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/utf8.h"

enum {
    TABLE_HEADER_RECORDS = 10, /* the header is among the first records */
    TABLE_SAMPLE_RECORDS = 100,
    TABLE_RECORD_MAX = 1 << 20, /* bytes, in a file that is read in pieces */
};

/* Headers of directory exports. They identify a header line even if no column uses them. */
static const char table_common_headers[] =
    "display name|first name|given name|middle name|last name|surname|full name|name|cn|sn|dn|"
    "distinguished name|email|email address|mail|department|title|telephone number|phone|"
    "description|enabled|object guid";

/* Headers that are also plausible as a user name or password in a file without a header. */
static const char table_plain_words[] =
    "user|password|pass|pwd|passwd|login|account|name|mail|email|phone|title|cn|sn|dn";

/* What spreadsheets, in several languages, write in front of a row of sums. Words that are also
 * people's names are left out. */
static const char table_sum_labels[] =
    "total|totals|grand total|subtotal|summe|gesamt|ergebnis|gesamtergebnis|totale|totaal|"
    "toplam|razem|Итого|ИТОГО|합계|총합계|合計|集計|合计|总计";

static struct span table_skip_punctuation(struct span text)
{
    while (text.size > 0 && (uint8_t)text.ptr[0] < 0x80 && !isalnum((uint8_t)text.ptr[0]))
        text = span_from(text, 1);
    return text;
}

static bool table_names_match(struct span a, struct span b)
{
    for (;; a = span_from(a, 1), b = span_from(b, 1)) {
        a = table_skip_punctuation(a);
        b = table_skip_punctuation(b);
        if (a.size == 0 || b.size == 0)
            return a.size == b.size;
        if (tolower((uint8_t)a.ptr[0]) != tolower((uint8_t)b.ptr[0]))
            return false;
    }
}

/* The position of a header in a '|'-separated list, from 1; or 0. */
static size_t table_list_rank(const char *list, struct span header)
{
    size_t rank = 1;
    for (struct span rest = span_text(list); rest.size > 0; rank++) {
        const size_t end = span_index(rest, '|');
        if (table_names_match(span_first(rest, end), header))
            return rank;
        rest = span_from(rest, end + 1);
    }
    return 0;
}

/* The column of a header, or -1. *ret_rank is 0 for its name and counts up with its aliases. */
static int table_find_column(const struct table_layout *layout, struct span header,
                             size_t *ret_rank)
{
    for (size_t i = 0; i < layout->column_count; i++) {
        *ret_rank = table_list_rank(layout->columns[i].aliases, header);
        if (*ret_rank > 0 || table_names_match(span_text(layout->columns[i].name), header))
            return (int)i;
    }
    return -1;
}

/* The number of fields up to the last one that is not empty. */
static size_t table_width(const struct csv_reader *csv)
{
    size_t width = csv->field_count;
    while (width > 0 && csv->fields[width - 1].size == 0)
        width--;
    return width;
}

/* How many fields of the current record are known headers; 0 if it is probably data. */
static size_t table_header_score(const struct table_reader *t, bool is_first)
{
    size_t known = 0, distinctive = 0, rank;
    const size_t width = table_width(&t->csv);
    for (size_t i = 0; i < width; i++) {
        const struct span field = t->csv.fields[i];
        if (table_find_column(t->layout, field, &rank) < 0 &&
            !table_list_rank(table_common_headers, field))
            continue;
        known++;
        distinctive += !table_list_rank(table_plain_words, field);
    }
    if (known >= 2)
        return known;
    const size_t positional = t->layout->positional_count;
    const bool may_be_data = width > 1 && width <= positional && (!distinctive || width > 2);
    return is_first && !may_be_data ? known : 0;
}

static void table_rewind(struct table_reader *t, char separator)
{
    csv_reader_done(&t->csv);
    csv_reader_init(&t->csv, strbuf_span(&t->text));
    t->csv.separator = separator;
    t->csv.has_vcards = t->layout->has_vcards;
}

struct table_guess {
    char separator;
    size_t header_line, header_score;
    size_t rows, fitting_rows; /* all, and those that fit the layout without a header */
};

static struct table_guess table_try_separator(struct table_reader *t, char separator)
{
    struct table_guess guess = {.separator = separator};
    table_rewind(t, separator);
    int rc;
    for (size_t n = 0; n < TABLE_SAMPLE_RECORDS && (rc = csv_reader_next(&t->csv)) != 0; n++) {
        guess.rows++;
        if (rc < 0)
            continue;
        const size_t width = table_width(&t->csv);
        guess.fitting_rows += width >= 2 && width <= t->layout->positional_count;
        const bool is_open = n < TABLE_HEADER_RECORDS && guess.header_score < 2;
        const size_t score = is_open ? table_header_score(t, n == 0) : 0;
        if (score > guess.header_score) {
            guess.header_score = score;
            guess.header_line = t->csv.line;
        }
    }
    return guess;
}

static struct table_guess table_guess_format(struct table_reader *t)
{
    /* Excel's first line "sep=;" names the separator. Blanking it keeps the line numbers. */
    char *text = t->text.data;
    if (t->text.size > 5 && memcmp(text, "sep=", 4) == 0 &&
        (text[5] == '\r' || text[5] == '\n') &&
        (ispunct((uint8_t)text[4]) || text[4] == '\t') && text[4] != '"') {
        const char separator = text[4];
        memset(text, ' ', 5);
        return table_try_separator(t, separator);
    }
    struct table_guess best = table_try_separator(t, ',');
    for (const char *separator = ";\t|"; *separator; separator++) {
        const struct table_guess other = table_try_separator(t, *separator);
        /* With the wrong separator, the lines of a quoted cell count as rows. */
        const bool fits_better =
            best.fitting_rows < best.rows &&
            (other.fitting_rows > best.fitting_rows || other.fitting_rows == other.rows);
        if (other.header_score > best.header_score ||
            (other.header_score == best.header_score && fits_better))
            best = other;
    }
    return best;
}

static void table_ignore_field(struct table_reader *t, size_t field)
{
    const struct span header = t->csv.fields[field];
    t->column_of[field] = -1;
    if (header.size == 0 || header.size > 200 || !utf8_is_valid(header)) {
        strbuf_printf(&t->ignored, "column %zu\n", field + 1);
        return;
    }
    for (size_t i = 0; i < header.size; i++)
        strbuf_add_byte(&t->ignored, iscntrl((uint8_t)header.ptr[i]) ? ' ' : header.ptr[i]);
    strbuf_add_byte(&t->ignored, '\n');
}

/* Maps the fields of the current record to columns. Of two aliases the earlier listed wins. */
static int table_map_header(struct table_reader *t)
{
    size_t fields[TABLE_READER_COLUMNS_MAX] = {0}, ranks[TABLE_READER_COLUMNS_MAX] = {0}, rank;
    t->field_count = table_width(&t->csv);
    for (size_t i = 0; i < t->field_count; i++) {
        const int column = table_find_column(t->layout, t->csv.fields[i], &rank);
        t->column_of[i] = column;
        if (column < 0 || (t->has_column[column] && rank > ranks[column]))
            continue;
        if (t->has_column[column] && rank == ranks[column]) {
            strbuf_printf(&t->error, "the header has two %s columns",
                          t->layout->columns[column].name);
            return ERR_INVALID;
        }
        t->has_column[column] = true;
        fields[column] = i;
        ranks[column] = rank;
    }
    for (size_t i = 0; i < t->field_count; i++)
        if (t->column_of[i] < 0 || fields[t->column_of[i]] != i)
            table_ignore_field(t, i);
    for (size_t i = 0; i < t->layout->column_count; i++) {
        if (t->layout->columns[i].is_required && !t->has_column[i]) {
            strbuf_printf(&t->error, "the header in line %zu has no %s column", t->header_line,
                          t->layout->columns[i].name);
            return ERR_INVALID;
        }
    }
    return 0;
}

static int table_map_positions(struct table_reader *t)
{
    t->field_count = t->layout->positional_count;
    for (size_t i = 0; i < t->field_count; i++) {
        t->column_of[i] = (int)i;
        t->has_column[i] = true;
    }
    if (t->field_count > 0)
        return 0;
    strbuf_printf(&t->error, "the file has no header line with a %s column",
                  t->layout->columns[0].name);
    return ERR_INVALID;
}

/* Appends to the text. */
static int table_decode(struct table_reader *t, struct span bytes)
{
    const int rc = charset_to_utf8(bytes, t->encoding, &t->text, &t->error);
    if (rc < 0) {
        strbuf_add_text(&t->error,
                        "; save the file as CSV UTF-8, or name its encoding, such as CP1252 "
                        "(in presencectl: --encoding)");
        return rc;
    }
    if (span_has_prefix(bytes, SPAN("\xef\xbb\xbf"))) /* for the later pieces */
        t->encoding = "UTF-8";
    if (t->text.size > 0 && t->text.data[t->text.size - 1] == '\x1a') /* DOS end of file */
        t->text.size--;
    return 0;
}

bool table_reader_is_empty(const struct table_reader *t)
{
    return strspn(strbuf_span(&t->text).ptr, " \t\r\n") >= t->text.size;
}

bool table_reader_wants_more(const struct table_reader *t)
{
    return t->csv.rest.size < TABLE_RECORD_MAX;
}

int table_reader_append(struct table_reader *t, struct span bytes)
{
    CLEANUP(strbuf_done) struct strbuf cause = {0};
    size_t lines = t->csv.next_line - 1;
    for (size_t i = 0; i < t->csv.rest.size; i++)
        lines += t->csv.rest.ptr[i] == '\n';
    strbuf_consume(&t->text, t->text.size - t->csv.rest.size);
    strbuf_clear(&t->error);
    const int rc = table_decode(t, bytes);
    t->csv.rest = rc < 0 ? SPAN("") : strbuf_span(&t->text);
    if (rc == 0)
        return 0;
    strbuf_add(&cause, strbuf_span(&t->error));
    strbuf_clear(&t->error);
    strbuf_printf(&t->error, "after the first %zu lines, %s", lines, cause.data);
    return rc;
}

int table_reader_open(struct table_reader *t, const struct table_layout *layout,
                      struct span bytes, const char *encoding)
{
    assert(layout->column_count <= TABLE_READER_COLUMNS_MAX);
    *t = (struct table_reader){.layout = layout, .encoding = encoding};
    int rc = table_decode(t, bytes);
    if (rc < 0)
        return rc;

    const struct table_guess guess = table_guess_format(t);
    table_rewind(t, guess.separator);
    t->header_line = guess.header_line;
    while (t->csv.line < t->header_line)
        (void)csv_reader_next(&t->csv);
    rc = t->header_line ? table_map_header(t) : table_map_positions(t);
    table_rewind(t, guess.separator);
    return rc;
}

static bool table_repeats_header(const struct table_reader *t)
{
    size_t rank;
    for (size_t i = 0; i < t->field_count; i++)
        if (t->column_of[i] >= 0 &&
            (i >= t->csv.field_count ||
             table_find_column(t->layout, t->csv.fields[i], &rank) != t->column_of[i]))
            return false;
    return t->header_line > 0 && t->field_count > 1;
}

/* A long number that a spreadsheet rounded, such as 4.91512E+11. */
static bool table_is_rounded_number(struct span cell)
{
    const size_t exponent = span_index(cell, 'E');
    if (exponent < 3 || exponent + 4 != cell.size || cell.ptr[exponent + 1] != '+' ||
        (cell.ptr[1] != '.' && cell.ptr[1] != ','))
        return false;
    for (size_t i = 0; i < cell.size; i++)
        if (i != 1 && i != exponent && i != exponent + 1 && !isdigit((uint8_t)cell.ptr[i]))
            return false;
    return true;
}

static const char *table_cell_fault(const struct table_column *column, struct span cell)
{
    if (cell.size == 0)
        return column->is_required ? "is empty" : NULL;
    if (cell.size > TABLE_READER_CELL_MAX)
        return "is longer than 8192 bytes";
    if (!utf8_is_valid(cell))
        return "is not UTF-8";
    if (memchr(cell.ptr, '\0', cell.size))
        return "contains a NUL byte";
    if (!column->is_verbatim && table_is_rounded_number(cell))
        return "is a number that a spreadsheet has rounded; format the column as text";
    return NULL;
}

/* It has digits and no letters, as "-20" or "$16,410.00". */
static bool table_is_amount(struct span cell)
{
    bool has_digit = false;
    for (size_t i = 0; i < cell.size; i++) {
        if (isalpha((uint8_t)cell.ptr[i]))
            return false;
        has_digit |= isdigit((uint8_t)cell.ptr[i]) != 0;
    }
    return has_digit;
}

/* A label such as "Total", and otherwise only amounts. */
static bool table_is_sum_row(const struct csv_reader *csv)
{
    size_t label_count = 0, amount_count = 0;
    for (size_t i = 0; i < csv->field_count; i++) {
        const struct span field = csv->fields[i];
        if (table_is_amount(field))
            amount_count++;
        else if (table_list_rank(table_sum_labels, field))
            label_count++;
        else if (field.size > 0)
            return false;
    }
    return label_count == 1 && amount_count > 0;
}

static int table_take_row(struct table_reader *t)
{
    const size_t width = table_width(&t->csv);
    if (t->line < t->header_line) {
        strbuf_printf(&t->error, "the line is above the header in line %zu", t->header_line);
        return ERR_INVALID;
    }
    if (width > t->field_count) {
        strbuf_printf(&t->error,
                      "the line has %zu cells instead of %zu; quote cells that contain the "
                      "separator",
                      width, t->field_count);
        return ERR_INVALID;
    }
    if (t->csv.field_count == 1 && t->field_count > 1) { /* a footer, or another separator */
        strbuf_printf(&t->error, "the line has one cell instead of %zu", t->field_count);
        return ERR_INVALID;
    }
    if (table_is_sum_row(&t->csv)) {
        strbuf_add_text(&t->error,
                        "the line is a row of sums; delete it, or for a user of this name, "
                        "use presencectl user");
        return ERR_INVALID;
    }
    for (size_t i = t->csv.field_count; t->layout->needs_every_cell && i < t->field_count; i++)
        if (t->column_of[i] >= 0) {
            strbuf_printf(&t->error, "the line ends before its %s cell",
                          t->layout->columns[t->column_of[i]].name);
            return ERR_INVALID;
        }
    for (size_t i = 0; i < t->layout->column_count; i++)
        t->cells[i] = SPAN("");
    for (size_t i = 0; i < width; i++)
        if (t->column_of[i] >= 0)
            t->cells[t->column_of[i]] = t->csv.fields[i];
    for (size_t i = 0; i < t->layout->column_count; i++) {
        const struct table_column *column = &t->layout->columns[i];
        if (!column->is_verbatim)
            t->cells[i] = csv_unguard(t->cells[i]);
        const char *fault = table_cell_fault(column, t->cells[i]);
        if (fault) {
            strbuf_printf(&t->error, "the %s cell %s", column->name, fault);
            return ERR_INVALID;
        }
    }
    return 1;
}

int table_reader_next(struct table_reader *t)
{
    strbuf_clear(&t->error);
    for (int rc; (rc = csv_reader_next(&t->csv)) != 0;) {
        t->line = t->csv.line;
        if (rc < 0) {
            strbuf_add_text(&t->error,
                            rc == ERR_TOO_BIG ? "the line has more than 4096 cells"
                            : t->layout->has_vcards
                                ? "the line has a misplaced quote or an unfinished vCard"
                                : "the line has a misplaced or unclosed quote");
            return ERR_INVALID;
        }
        const size_t width = table_width(&t->csv);
        const bool is_title = t->line < t->header_line && width == 1;
        if (width > 0 && !is_title && t->line != t->header_line && !table_repeats_header(t))
            return table_take_row(t);
    }
    return 0;
}

void table_reader_done(struct table_reader *t)
{
    csv_reader_done(&t->csv);
    strbuf_wipe(&t->text);
    strbuf_done(&t->ignored);
    strbuf_done(&t->error);
}
