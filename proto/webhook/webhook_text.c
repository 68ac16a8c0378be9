/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/webhook/webhook_text.h"

#include <stdlib.h>

#include "base/util/utf8.h"

enum { TEXT_CUT_NOTE_MAX = 50 }; /* bytes */

const char *webhook_text_of(const json_t *object, const char *key)
{
    const json_t *value = json_object_get(object, key);

    if (json_is_boolean(value))
        return json_is_true(value) ? "true" : "false";
    return json_is_string(value) ? json_string_value(value) : "";
}

void webhook_text_add_value(struct strbuf *out, const json_t *value)
{
    if (json_is_string(value)) {
        strbuf_add_text(out, json_string_value(value));
    } else if (value && !json_is_null(value)) {
        char *text = json_dumps(value, JSON_ENCODE_ANY);
        strbuf_add_text(out, text ? text : "");
        free(text);
    }
}

void webhook_text_line(struct strbuf *out, const char *text)
{
    strbuf_add_text(out, text);
    if (out->size && out->data[out->size - 1] != '\n')
        strbuf_add_byte(out, '\n');
}

void webhook_text_trim(struct strbuf *out)
{
    while (out->size && out->data[out->size - 1] == '\n')
        out->data[--out->size] = '\0';
}

void webhook_text_add_within(struct strbuf *out, struct span text, size_t max)
{
    size_t missing = 0;

    while (text.size && text.ptr[text.size - 1] == '\n')
        text.size--;
    const struct span kept = text.size <= max ? text : utf8_cut(text, max - TEXT_CUT_NOTE_MAX);
    strbuf_add(out, kept);
    for (size_t i = kept.size; i < text.size; i++)
        missing += ((uint8_t)text.ptr[i] & 0xc0U) != 0x80;
    if (missing > 0)
        strbuf_printf(out, "... [%zu more characters are not shown]", missing);
}
