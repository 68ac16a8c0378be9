/* SPDX-License-Identifier: Apache-2.0 */
#include "base/table/charset.h"

#include <errno.h>
#include <iconv.h>
#include <strings.h>

#include "base/util/err.h"
#include "base/util/utf8.h"

static const struct charset_signature {
    struct span prefix;
    const char *encoding; /* of a byte order mark */
    const char *format;   /* or what kind of binary file it is */
} charset_signatures[] = {
    {{"\xef\xbb\xbf", 3}, "UTF-8", NULL},
    {{"\xff\xfe\0\0", 4}, "UTF-32LE", NULL},
    {{"\0\0\xfe\xff", 4}, "UTF-32BE", NULL},
    {{"\xff\xfe", 2}, "UTF-16LE", NULL},
    {{"\xfe\xff", 2}, "UTF-16BE", NULL},
    {{"PK\3\4", 4}, NULL, "a workbook or ZIP archive"},
    {{"\xd0\xcf\x11\xe0", 4}, NULL, "an Excel 97 workbook"},
    {{"\x1f\x8b", 2}, NULL, "compressed with gzip"},
};

/* Returns 0; ERR_NOT_FOUND for an unknown encoding; ERR_INVALID with the valid start in out. */
static int charset_convert(struct span bytes, const char *encoding, struct strbuf *out)
{
    iconv_t converter = iconv_open("UTF-8", encoding);
    if ((intptr_t)converter == -1)
        return ERR_NOT_FOUND;
    char *in = UNCONST(bytes.ptr);
    size_t in_left = bytes.size;
    int rc = 0;
    for (bool is_flushed = false; rc == 0 && !is_flushed;) {
        const size_t capacity = in_left * 2 + 16;
        char *to = strbuf_reserve(out, capacity);
        size_t to_left = capacity;
        is_flushed = in_left == 0;
        if (iconv(converter, is_flushed ? NULL : &in, &in_left, &to, &to_left) == (size_t)-1 &&
            errno != E2BIG)
            rc = ERR_INVALID;
        out->size += capacity - to_left;
        *to = '\0';
    }
    (void)iconv_close(converter);
    return rc;
}

static size_t charset_line_at(struct span text, size_t offset)
{
    size_t line = 1;
    for (size_t i = 0; i < offset; i++)
        line +=
            text.ptr[i] == '\r' || (text.ptr[i] == '\n' && (i == 0 || text.ptr[i - 1] != '\r'));
    return line;
}

static int charset_decode(struct span bytes, const char *encoding, struct strbuf *out,
                          struct strbuf *why)
{
    if (strcasecmp(encoding, "UTF-8") == 0 || strcasecmp(encoding, "UTF8") == 0) {
        strbuf_add(out, bytes);
        return 0;
    }
    const int rc = charset_convert(bytes, encoding, out);
    if (rc == ERR_NOT_FOUND)
        strbuf_printf(why, "unknown encoding \"%.40s\" (`iconv -l` lists the names)", encoding);
    else if (rc < 0)
        strbuf_printf(why, "line %zu is not valid %.40s",
                      charset_line_at(strbuf_span(out), out->size), encoding);
    return rc < 0 ? ERR_INVALID : 0;
}

/* The number of the first line that is not UTF-8 text, or 0. A NUL in the first character is
 * valid UTF-8, but it is what UTF-16 without a byte order mark has. */
static size_t charset_first_bad_line(struct span bytes)
{
    const struct span start = span_first(bytes, 2);
    if (span_index(start, '\0') < start.size)
        return 1;
    uint32_t character = 0;
    for (size_t at = 0, size = 0; at < bytes.size; at += size) {
        size = utf8_char_size(span_from(bytes, at), &character);
        if (size == 0)
            return charset_line_at(bytes, at);
    }
    return 0;
}

int charset_to_utf8(struct span bytes, const char *encoding, struct strbuf *out,
                    struct strbuf *why)
{
    for (size_t i = 0; i < COUNT_OF(charset_signatures); i++) {
        const struct charset_signature *s = &charset_signatures[i];
        if (!span_has_prefix(bytes, s->prefix))
            continue;
        if (s->encoding)
            return charset_decode(span_from(bytes, s->prefix.size), s->encoding, out, why);
        strbuf_printf(why, "it is %s, not text", s->format);
        return ERR_INVALID;
    }
    const size_t bad_line = encoding ? 0 : charset_first_bad_line(bytes);
    if (bad_line == 0)
        return charset_decode(bytes, encoding ? encoding : "UTF-8", out, why);
    strbuf_printf(why, "line %zu is not UTF-8", bad_line);
    return ERR_INVALID;
}
