/* SPDX-License-Identifier: Apache-2.0 */
#include "base/util/utf8.h"

#include "base/util/arena.h"

char *utf8_printable(const char *text, struct arena *arena)
{
    char *copy = arena_text(arena, span_first(span_text(text), UTF8_PRINTABLE_MAX));
    for (char *c = copy; *c; c++) {
        const bool is_c1 =
            (uint8_t)c[0] == 0xc2 && (uint8_t)c[1] >= 0x80 && (uint8_t)c[1] < 0xa0;
        if (is_c1)
            c[1] = ' ';
        if (is_c1 || (uint8_t)*c < ' ' || *c == 0x7f)
            *c = ' ';
    }
    utf8_repair(copy);
    return copy;
}
