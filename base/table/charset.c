/* SPDX-License-Identifier: Apache-2.0 */
#include "base/table/charset.h"

#include <ctype.h>
#include <errno.h>
#include <iconv.h>
#include <strings.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/utf8.h"

enum {
    CHARSET_SAMPLE_MAX = 12,         /* bytes shown in an error message */
    CHARSET_WESTERN_LETTERS_MAX = 3, /* non-ASCII letters in a row */
};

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
        line += text.ptr[i] == '\n';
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
        strbuf_printf(why, "unknown encoding \"%.40s\"; `iconv -l` lists the names", encoding);
    else if (rc < 0)
        strbuf_printf(why, "line %zu is not valid %.40s",
                      charset_line_at(strbuf_span(out), out->size), encoding);
    return rc < 0 ? ERR_INVALID : 0;
}

/* UTF-16 without a byte order mark: the high bytes of ASCII characters are NUL. */
static const char *charset_guess_utf16(struct span bytes)
{
    const struct span start = span_first(bytes, 256);
    size_t nuls[2] = {0};
    for (size_t i = 0; i < start.size; i++)
        nuls[i % 2] += start.ptr[i] == '\0';
    if (bytes.size % 2 != 0 || (nuls[0] + nuls[1]) * 4 <= start.size)
        return NULL;
    return nuls[1] > nuls[0] ? "UTF-16LE" : "UTF-16BE";
}

/* The next run of non-ASCII bytes from *position on; empty at the end. */
static struct span charset_next_run(struct span bytes, size_t *position)
{
    while (*position < bytes.size && (uint8_t)bytes.ptr[*position] < 0x80)
        ++*position;
    const size_t start = *position;
    while (*position < bytes.size && (uint8_t)bytes.ptr[*position] >= 0x80)
        ++*position;
    return span_of(bytes.ptr + start, *position - start);
}

/* Whether every run is one or two Western letters or signs that touch an ASCII word. */
static bool charset_is_western(struct span bytes)
{
    static const char signs[] = "\x80\x8a\x8c\x8e\x92\x96\x9a\x9c\x9e\xa0\xa7\xb0";
    size_t end = 0;
    for (struct span run; (run = charset_next_run(bytes, &end)).size > 0;) {
        const size_t start = end - run.size;
        const bool is_in_word = (start > 0 && isalnum((uint8_t)bytes.ptr[start - 1])) ||
                                (end < bytes.size && isalpha((uint8_t)bytes.ptr[end]));
        if (run.size > 2 || utf8_is_valid(run) || (run.size == 2 && !is_in_word))
            return false;
        for (size_t i = 0; i < run.size; i++)
            if ((uint8_t)run.ptr[i] < 0xc0 && !strchr(signs, run.ptr[i]))
                return false;
    }
    return true;
}

bool charset_may_be_western(struct span bytes)
{
    size_t end = 0, valid_count = 0, invalid_count = 0;
    for (struct span run; (run = charset_next_run(bytes, &end)).size > 0;) {
        size_t letter_count = 0;
        for (size_t i = 0; i < run.size; i++)
            letter_count += (uint8_t)run.ptr[i] >= 0xc0;
        if (letter_count > CHARSET_WESTERN_LETTERS_MAX)
            return false;
        ++*(utf8_is_valid(run) ? &valid_count : &invalid_count);
    }
    return invalid_count > valid_count; /* a letter and a quotation mark can be valid UTF-8 */
}

static void charset_explain(struct span bytes, struct strbuf *why)
{
    static const char *const code_pages[] = {"CP949",  "CP932",  "GBK",   "BIG5",
                                             "CP1250", "CP1251", "CP1252"};
    size_t end = 0;
    struct span run;
    do
        run = charset_next_run(bytes, &end);
    while (run.size > 0 && utf8_is_valid(run));
    strbuf_printf(why,
                  "line %zu is not UTF-8 and the encoding cannot be determined; save the file "
                  "as UTF-8 or pass --encoding",
                  charset_line_at(bytes, end));
    const char *lead = ". The text reads as ";
    for (size_t i = 0; i < COUNT_OF(code_pages); i++) {
        CLEANUP(strbuf_wipe) struct strbuf text = {0};
        if (charset_convert(bytes, code_pages[i], &text) < 0)
            continue;
        strbuf_clear(&text);
        (void)charset_convert(span_first(run, CHARSET_SAMPLE_MAX), code_pages[i], &text);
        strbuf_printf(why, "%s\"%s\" in %s", lead, strbuf_span(&text).ptr, code_pages[i]);
        lead = ", ";
    }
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
        strbuf_printf(why, "the file is %s, not text; save it as CSV", s->format);
        return ERR_INVALID;
    }
    if (!encoding)
        encoding = charset_guess_utf16(bytes);
    if (!encoding && utf8_is_valid(bytes))
        encoding = "UTF-8";
    if (encoding)
        return charset_decode(bytes, encoding, out, why);
    if (charset_is_western(bytes))
        return charset_decode(bytes, "CP1252", out, why) < 0 ? ERR_INVALID : 1;
    charset_explain(bytes, why);
    return ERR_INVALID;
}
