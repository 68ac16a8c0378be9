/* SPDX-License-Identifier: Apache-2.0 */
#include "base/util/lookalike.h"

#include <uchar.h>

#include "base/util/macros.h"
#include "base/util/utf8_char.h"

static const struct {
    char latin;
    const char32_t *others;
} lookalike_rows[] = {
    {'a', U"\u0430\u0410\u03b1\u0391\u0251"},
    {'b', U"\u042c\u044c\u0412\u0432\u0392"},
    {'c', U"\u0441\u0421\u03f2\u03f9"},
    {'d', U"\u0501"},
    {'e', U"\u0435\u0415\u0395"},
    {'g', U"\u0261"},
    {'h', U"\u04bb\u04ba\u041d\u043d\u0397"},
    {'j', U"\u0458\u0408\u03f3"},
    {'k', U"\u043a\u041a\u03ba\u039a"},
    {'l', U"\u0456\u0406\u03b9\u0399\u04c0\u04cf\u0131iI1|"},
    {'m', U"\u043c\u041c\u039c"},
    {'n', U"\u039d"},
    {'o', U"\u043e\u041e\u03bf\u039f\u05850"},
    {'p', U"\u0440\u0420\u03c1\u03a1"},
    {'q', U"\u051b\u051a"},
    {'s', U"\u0455\u0405"},
    {'t', U"\u0442\u0422\u03a4"},
    {'u', U"\u03c5\u057d"},
    {'v', U"\u03bd\u0475\u0474"},
    {'w', U"\u051d\u051c\u0461"},
    {'x', U"\u0445\u0425\u03c7\u03a7"},
    {'y', U"\u0443\u0423\u03b3\u03a5\u04af\u04ae"},
    {'z', U"\u0396"},
    {'(', U"\u2768\u276a\u27ee"},
    {')', U"\u2769\u276b\u27ef"},
};

/* The character's replacement, or 0. */
static char lookalike_find(uint32_t character)
{
    for (size_t i = 0; i < COUNT_OF(lookalike_rows); i++)
        for (const char32_t *other = lookalike_rows[i].others; *other; other++)
            if (*other == character)
                return lookalike_rows[i].latin;
    return (char)(character >= 'A' && character <= 'Z' ? character - 'A' + 'a' : 0);
}

void lookalike_fold(struct span text, struct strbuf *out)
{
    strbuf_add_text(out, "");
    while (text.size) {
        uint32_t character = 0;
        const size_t size = utf8_char_size(text, &character);
        const char latin = lookalike_find(character);
        if (latin)
            strbuf_add_byte(out, latin);
        else if (character != ' ')
            strbuf_add(out, span_first(text, size));
        text = span_from(text, MAX(size, 1));
    }
}
