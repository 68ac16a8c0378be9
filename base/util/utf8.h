/* SPDX-License-Identifier: Apache-2.0 */
/* UTF-8 as RFC 3629 defines it: no overlong form, no surrogate, nothing above U+10FFFF. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "base/util/utf8_char.h"

struct arena;

/* Whether all of the text is valid UTF-8. NUL counts as a valid character. */
static inline bool utf8_is_valid(struct span text)
{
    static const uint32_t smallest[] = {0, 0x80, 0x800, 0x10000};
    for (size_t i = 0; i < text.size;) {
        const uint8_t lead = (uint8_t)text.ptr[i++];
        const size_t more = lead < 0x80 ? 0 : lead < 0xe0 ? 1 : lead < 0xf0 ? 2 : 3;
        if ((lead >= 0x80 && lead < 0xc2) || lead > 0xf4 || text.size - i < more)
            return false;
        uint32_t code = more ? lead & (0x3fU >> more) : lead;
        for (size_t k = 0; k < more; k++, i++) {
            if (((uint8_t)text.ptr[i] & 0xc0U) != 0x80)
                return false;
            code = code << 6 | ((uint8_t)text.ptr[i] & 0x3fU);
        }
        if (code < smallest[more] || code > 0x10ffff || (code >= 0xd800 && code < 0xe000))
            return false;
    }
    return true;
}

/* The longest prefix of valid UTF-8 text that has at most max bytes and splits no character. */
static inline struct span utf8_cut(struct span text, size_t max)
{
    if (text.size <= max)
        return text;
    while (max > 0 && ((uint8_t)text.ptr[max] & 0xc0U) == 0x80)
        max--;
    return span_first(text, max);
}

/* Replaces each invalid byte with '?', for example after "%.40s" has split a character. */
static inline void utf8_repair(char *text)
{
    for (struct span rest = span_text(text); rest.size > 0;) {
        uint32_t character = 0;
        const size_t size = utf8_char_size(rest, &character);
        if (size == 0)
            text[rest.ptr - text] = '?';
        rest = span_from(rest, size ? size : 1);
    }
}

enum { UTF8_PRINTABLE_MAX = 240 };

/* Copies the first UTF8_PRINTABLE_MAX bytes of another server's text so that they are safe to
 * store and print: control characters become spaces, and invalid bytes '?'. */
char *utf8_printable(const char *text, struct arena *arena);
