/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/bulk/bulk_vcard.h"

#include <strings.h>

#include "base/util/cleanup.h"
#include "base/util/utf8.h"

/* Takes one content line off the text, and joins its folded parts. */
static void vcard_next_line(struct span *rest, struct strbuf *line)
{
    strbuf_clear(line);
    for (;;) {
        const size_t end = span_index(*rest, '\n');
        const bool has_return = end > 0 && rest->ptr[end - 1] == '\r';
        strbuf_add(line, span_first(*rest, end - has_return));
        *rest = span_from(*rest, end + 1);
        if (!span_has_prefix(*rest, SPAN(" ")) && !span_has_prefix(*rest, SPAN("\t")))
            return;
        *rest = span_from(*rest, 1);
    }
}

/* Appends the nth component of a value without its escapes, after a space if needed. */
static void vcard_add_component(struct span value, size_t n, struct strbuf *out)
{
    bool needs_space = out->size > 0;
    value = utf8_cut(value, BULK_VCARD_VALUE_MAX);
    for (size_t i = 0, at = 0; i < value.size; i++) {
        char c = value.ptr[i];
        if (c == ';') {
            at++;
            continue;
        }
        if (c == '\\' && i + 1 < value.size) {
            c = value.ptr[++i];
            if (c == 'n' || c == 'N')
                c = ' ';
        }
        if (at != n || (uint8_t)c < ' ')
            continue;
        if (needs_space)
            strbuf_add_byte(out, ' ');
        needs_space = false;
        strbuf_add_byte(out, c);
    }
}

/* Fills an empty buffer from the first such property that has a value. */
static void vcard_find(struct span vcard, const char *property, struct strbuf *out)
{
    CLEANUP(strbuf_done) struct strbuf buffer = {0};
    while (vcard.size > 0 && out->size == 0) {
        vcard_next_line(&vcard, &buffer);
        const struct span line = strbuf_span(&buffer);
        const struct span head = span_first(line, span_index(line, ':'));
        const struct span name = span_first(head, span_index(head, ';'));
        const struct span value = span_from(line, head.size + 1);
        if (name.size != strlen(property) || strncasecmp(name.ptr, property, name.size) != 0)
            continue;
        if (strcmp(property, "N") == 0) /* the given name comes second */
            vcard_add_component(value, 1, out);
        vcard_add_component(value, 0, out);
    }
}

void bulk_vcard_nickname(struct span vcard, struct strbuf *out)
{
    static const char *const names[] = {"FN", "N", "NICKNAME", "ORG"};
    CLEANUP(strbuf_done) struct strbuf name = {0}, number = {0};
    for (size_t i = 0; i < COUNT_OF(names); i++)
        vcard_find(vcard, names[i], &name);
    vcard_find(vcard, "TEL", &number);
    vcard_find(vcard, "EMAIL", &number);
    if (name.size > 0 && number.size > 0)
        strbuf_printf(out, "%s (%s)", name.data, number.data);
    else
        strbuf_add(out, strbuf_span(name.size > 0 ? &name : &number));
}
