/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/sip/sip_text.h"

#include <strings.h>

#include "base/util/utf8.h"

enum { SIP_TEXT_VALUE_MAX = 1024 };

bool sip_text_is(struct span text, const char *other)
{
    return text.ptr && text.size == strlen(other) &&
           strncasecmp(text.ptr, other, text.size) == 0;
}

struct span sip_text_trim(struct span text)
{
    while (text.size > 0 && (text.ptr[0] == ' ' || text.ptr[0] == '\t'))
        text = span_from(text, 1);
    while (text.size > 0 && (text.ptr[text.size - 1] == ' ' || text.ptr[text.size - 1] == '\t'))
        text.size--;
    return text;
}

bool sip_text_is_token(struct span text)
{
    for (size_t i = 0; i < text.size; i++) {
        const char c = text.ptr[i];
        const bool is_alphanumeric =
            (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
        if (!is_alphanumeric && (c == '\0' || !strchr("-.!%*_+`'~", c)))
            return false;
    }
    return text.size > 0;
}

struct span sip_text_next(struct span *list, char separator)
{
    char closer = '\0';
    size_t at = 0;
    if (list->size == 0)
        return SPAN_NONE;
    for (; at < list->size && (closer || list->ptr[at] != separator); at++) {
        const char c = list->ptr[at];
        if (closer == '"' && c == '\\')
            at++;
        else if (closer && c == closer)
            closer = '\0';
        else if (!closer && (c == '"' || c == '<'))
            closer = c == '<' ? '>' : '"';
    }
    const struct span item = sip_text_trim(span_first(*list, at));
    *list = span_from(*list, at + 1);
    return item;
}

struct span sip_text_value(struct span text)
{
    return text.size ? sip_text_next(&text, ';') : text;
}

struct span sip_text_param(struct span text, const char *name)
{
    for (struct span item; (item = sip_text_next(&text, ';')).ptr;) {
        const size_t equals = span_index(item, '=');
        if (!sip_text_is(sip_text_trim(span_first(item, equals)), name))
            continue;
        const struct span value = sip_text_trim(span_from(item, equals + 1));
        if (value.size >= 2 && value.ptr[0] == '"' && value.ptr[value.size - 1] == '"')
            return span_of(value.ptr + 1, value.size - 2);
        return value;
    }
    return SPAN_NONE;
}

uint32_t sip_text_seconds(struct span text, uint32_t fallback)
{
    uint64_t seconds = 0;
    size_t at = 0;
    for (; at < text.size && text.ptr[at] >= '0' && text.ptr[at] <= '9'; at++) {
        seconds = seconds * 10 + (uint64_t)(text.ptr[at] - '0');
        if (seconds > INT32_MAX)
            return INT32_MAX;
    }
    return at ? (uint32_t)seconds : fallback;
}

static void sip_text_add_clean(struct strbuf *out, struct span text, bool is_quoted)
{
    for (text = utf8_cut(text, SIP_TEXT_VALUE_MAX); text.size > 0;) {
        uint32_t character = 0;
        const size_t size = utf8_char_size(text, &character);
        if (is_quoted && size == 1 && (character == '"' || character == '\\'))
            strbuf_add_byte(out, '\\');
        if (size == 0 || character < ' ' || character == 0x7f)
            strbuf_add_byte(out, ' ');
        else
            strbuf_add(out, span_first(text, size));
        text = span_from(text, size ? size : 1);
    }
}

void sip_text_add_header(struct strbuf *out, const char *name, struct span value)
{
    strbuf_add_text(out, name);
    strbuf_add(out, SPAN(": "));
    sip_text_add_clean(out, value, false);
    strbuf_add(out, SPAN("\r\n"));
}

void sip_text_add_number(struct strbuf *out, const char *name, uint64_t number)
{
    strbuf_add_text(out, name);
    strbuf_add(out, SPAN(": "));
    strbuf_add_number(out, number);
    strbuf_add(out, SPAN("\r\n"));
}

void sip_text_add_quoted(struct strbuf *out, struct span text)
{
    strbuf_add_byte(out, '"');
    sip_text_add_clean(out, text, true);
    strbuf_add_byte(out, '"');
}
