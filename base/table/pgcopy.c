/* SPDX-License-Identifier: Apache-2.0 */
#include "base/table/pgcopy.h"

#include <time.h>

#include "base/util/err.h"

/* ---- Records ---------------------------------------------------------------------------- */

static bool pgcopy_contains(struct span bytes, struct span part)
{
    return bytes.size > 0 && memmem(bytes.ptr, bytes.size, part.ptr, part.size);
}

struct pgcopy_format pgcopy_detect(struct span start)
{
    size_t at = 0;
    while (at < start.size && span_index(SPAN(",;|\t"), start.ptr[at]) == 4)
        at++;
    if (at < start.size && start.ptr[at] != '\t')
        return (struct pgcopy_format){true, start.ptr[at]};
    /* CSV with tabs shows in the quotes around its first value, an empty string or XML. */
    const size_t first = span_index(start, '\n') + 1;
    const struct span two =
        span_first(start, first + span_index(span_from(start, first), '\n'));
    const bool is_csv =
        span_has_prefix(two, SPAN("\"")) ||
        (!pgcopy_contains(two, SPAN("\\N")) &&
         (pgcopy_contains(two, SPAN("\t\"\"\t")) || pgcopy_contains(two, SPAN("\t\"<"))));
    return (struct pgcopy_format){is_csv, '\t'};
}

size_t pgcopy_record_size(struct pgcopy_format format, struct span bytes)
{
    bool is_quoted = false;
    for (size_t at = 0; at < bytes.size;) {
        const struct span rest = span_from(bytes, at);
        const size_t size = span_index(rest, '\n');
        if (size == rest.size)
            break;
        for (size_t i = 0; format.is_csv && i < size; i++)
            is_quoted ^= rest.ptr[i] == '"';
        at += size + 1;
        if (!is_quoted)
            return at;
    }
    return 0;
}

static int pgcopy_digit(char c, int base)
{
    const int lower = c | 0x20;
    const int value = c >= '0' && c <= '9'           ? c - '0'
                      : lower >= 'a' && lower <= 'f' ? lower - 'a' + 10
                                                     : base;
    return value < base ? value : -1;
}

/* Decodes what follows a backslash, and advances. */
static char pgcopy_unescape(const char **at, const char *end)
{
    static const char letters[] = "bfnrtv", controls[] = "\b\f\n\r\t\v";
    const bool is_hex = **at == 'x' && *at + 1 < end && pgcopy_digit((*at)[1], 16) >= 0;
    const int base = is_hex ? 16 : 8;
    int value = 0;

    if (!is_hex && pgcopy_digit(**at, 8) < 0) {
        const char *letter = memchr(letters, **at, sizeof(letters) - 1);
        const char *byte = letter ? &controls[letter - letters] : *at;
        ++*at;
        return *byte;
    }
    *at += is_hex;
    for (int left = is_hex ? 2 : 3; left > 0 && *at < end && pgcopy_digit(**at, base) >= 0;
         left--)
        value = value * base + pgcopy_digit(*(*at)++, base);
    return (char)(value & 0xff);
}

/* Each of the two copies one field to *out, and returns its end, or NULL if it is malformed. */
static const char *pgcopy_text_field(const char *at, const char *end, char **out)
{
    char *to = *out;
    if (end - at >= 2 && at[0] == '\\' && at[1] == 'N' && (at + 2 == end || at[2] == '\t'))
        return at + 2;
    while (at < end && *at != '\t') {
        if (*at != '\\')
            *to++ = *at++;
        else if (++at < end)
            *to++ = pgcopy_unescape(&at, end);
        else
            return NULL;
    }
    *out = to;
    return at;
}

static const char *pgcopy_csv_field(const char *at, const char *end, char separator, char **out)
{
    char *to = *out;
    bool is_quoted = false;
    for (; at < end && (is_quoted || *at != separator); at++) {
        if (*at != '"')
            *to++ = *at;
        else if (is_quoted && at + 1 < end && at[1] == '"')
            *to++ = *at++;
        else
            is_quoted = !is_quoted;
    }
    *out = to;
    return is_quoted ? NULL : at;
}

int pgcopy_split(struct pgcopy_format format, struct span line, struct pgcopy_record *record)
{
    line.size -= line.size > 0 && line.ptr[line.size - 1] == '\n';
    line.size -= line.size > 0 && line.ptr[line.size - 1] == '\r';
    record->count = 0;
    if (line.size == 0 || span_is(line, "\\."))
        return 0;
    strbuf_clear(&record->text);
    char *out = strbuf_reserve(&record->text, line.size + 1);
    const char *end = line.ptr + line.size;
    for (const char *at = line.ptr; record->count < PGCOPY_FIELDS_MAX; at++) {
        const char *start = out;
        at = format.is_csv ? pgcopy_csv_field(at, end, format.separator, &out)
                           : pgcopy_text_field(at, end, &out);
        if (!at)
            return ERR_INVALID;
        record->fields[record->count++] = span_of(start, (size_t)(out - start));
        *out++ = '\0';
        if (at == end)
            return 0;
    }
    return ERR_TOO_BIG;
}

/* ---- Times ------------------------------------------------------------------------------ */

static bool pgcopy_take_byte(struct span *text, const char *choices)
{
    if (text->size == 0 || !text->ptr[0] || !strchr(choices, text->ptr[0]))
        return false;
    *text = span_from(*text, 1);
    return true;
}

static bool pgcopy_take_number(struct span *text, size_t digits, int max, int *ret_number)
{
    int number = 0;
    for (size_t i = 0; i < digits; i++) {
        if (i == text->size || pgcopy_digit(text->ptr[i], 10) < 0)
            return false;
        number = number * 10 + pgcopy_digit(text->ptr[i], 10);
    }
    *text = span_from(*text, digits);
    *ret_number = number;
    return number <= max;
}

/* "", "Z", "+09", "+0530" or "-03:30", and nothing after it. */
static bool pgcopy_offset(struct span text, int *ret_seconds)
{
    int hours = 0, minutes = 0;
    (void)pgcopy_take_byte(&text, " ");
    const int sign = span_has_prefix(text, SPAN("-")) ? -1 : 1;
    if (text.size == 0 || span_is(text, "Z") || span_is(text, "UTC"))
        return true;
    if (!pgcopy_take_byte(&text, "+-") || !pgcopy_take_number(&text, 2, 15, &hours))
        return false;
    if ((pgcopy_take_byte(&text, ":") || text.size > 0) &&
        !pgcopy_take_number(&text, 2, 59, &minutes))
        return false;
    *ret_seconds = sign * (hours * 3600 + minutes * 60);
    return text.size == 0;
}

int pgcopy_time(struct span text, uint64_t *ret_us)
{
    struct tm t = {0};
    int fraction_us = 0, offset_s = 0;

    if (!pgcopy_take_number(&text, 4, 9999, &t.tm_year) || !pgcopy_take_byte(&text, "-") ||
        !pgcopy_take_number(&text, 2, 12, &t.tm_mon) || !pgcopy_take_byte(&text, "-") ||
        !pgcopy_take_number(&text, 2, 31, &t.tm_mday) || !pgcopy_take_byte(&text, " T") ||
        !pgcopy_take_number(&text, 2, 23, &t.tm_hour) || !pgcopy_take_byte(&text, ":") ||
        !pgcopy_take_number(&text, 2, 59, &t.tm_min) || !pgcopy_take_byte(&text, ":") ||
        !pgcopy_take_number(&text, 2, 59, &t.tm_sec))
        return ERR_INVALID;
    if (pgcopy_take_byte(&text, "."))
        for (int unit = 100000, digit = 0; pgcopy_take_number(&text, 1, 9, &digit); unit /= 10)
            fraction_us += digit * unit;
    t.tm_year -= 1900;
    const int month = --t.tm_mon;
    const time_t seconds = timegm(&t); /* moves 30 February to March */
    if (!pgcopy_offset(text, &offset_s) || t.tm_mon != month || seconds < offset_s)
        return ERR_INVALID;
    *ret_us = (uint64_t)(seconds - offset_s) * 1000000 + (uint64_t)fraction_us;
    return 0;
}
