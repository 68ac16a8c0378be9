/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/webhook/webhook_slack.h"

#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "proto/webhook/webhook_markup.h"
#include "proto/webhook/webhook_text.h"

enum { SLACK_DEPTH_MAX = 16, SLACK_INDENT_MAX = 8 };

struct slack_output {
    struct strbuf *text;
    size_t unknown_count;
    unsigned depth;
};

struct slack_type {
    const char *name;
    void (*add)(struct slack_output *out, const json_t *element, const struct slack_type *type);
    const char *key; /* the member that has its content */
    const char *before, *after;
};

/* NOLINTBEGIN(misc-no-recursion): SLACK_DEPTH_MAX bounds the depth */

static void slack_add(struct slack_output *out, const json_t *value);

static void slack_add_member(struct slack_output *out, const json_t *object, const char *key)
{
    slack_add(out, json_object_get(object, key));
}

/* A member on a line of its own; each item of an array too. */
static void slack_add_lines(struct slack_output *out, const json_t *object, const char *key)
{
    const json_t *value = json_object_get(object, key);

    for (size_t i = 0; i < (json_is_array(value) ? json_array_size(value) : 1); i++) {
        slack_add(out, json_is_array(value) ? json_array_get(value, i) : value);
        webhook_text_line(out->text, "");
    }
}

/* label_at: where the link's label, which may be empty, begins in the output. */
static void slack_add_url(struct slack_output *out, size_t label_at, const char *url)
{
    const struct span label = span_from(strbuf_span(out->text), label_at);

    if (url[0] && !span_is(label, url))
        strbuf_printf(out->text, label.size ? " (%s)" : "%s", url);
}

static void slack_add_link_line(struct slack_output *out, const json_t *object,
                                const char *label, const char *url)
{
    const size_t start = out->text->size;

    slack_add_member(out, object, label);
    slack_add_url(out, start, webhook_text_of(object, url));
    webhook_text_line(out->text, "");
}

/* ---- Blocks and their elements ---------------------------------------------------------- */

static void slack_container(struct slack_output *out, const json_t *element,
                            const struct slack_type *type)
{
    static const char *const keys[] = {"title",  "label",    "text",
                                       "fields", "elements", "accessory"};
    (void)type;

    for (size_t i = 0; i < COUNT_OF(keys); i++)
        slack_add_lines(out, element, keys[i]);
}

static void slack_markup(struct slack_output *out, const json_t *element,
                         const struct slack_type *type)
{
    strbuf_add_text(out->text, type->before ? type->before : "");
    slack_add_member(out, element, type->key);
    strbuf_add_text(out->text, type->after ? type->after : "");
}

static void slack_literal(struct slack_output *out, const json_t *element,
                          const struct slack_type *type)
{
    const size_t start = out->text->size;

    strbuf_add_text(out->text, type->before ? type->before : "");
    webhook_text_add_value(out->text, json_object_get(element, type->key));
    strbuf_add_text(out->text, type->after ? type->after : "");
    slack_add_url(out, start, webhook_text_of(element, "url"));
}

static void slack_date(struct slack_output *out, const json_t *element,
                       const struct slack_type *type)
{
    if (!webhook_text_of(element, type->key)[0]) {
        webhook_markup_add_date(out->text, span_text(webhook_text_of(element, "timestamp")));
        strbuf_add_text(out->text, webhook_text_of(element, "url")[0] ? " " : "");
    }
    slack_literal(out, element, type);
}

static void slack_button(struct slack_output *out, const json_t *element,
                         const struct slack_type *type)
{
    slack_add_link_line(out, element, "text", type->key);
}

static void slack_media(struct slack_output *out, const json_t *element,
                        const struct slack_type *type)
{
    slack_add_link_line(out, element, "title", "title_url");
    slack_add_lines(out, element, "description");
    slack_add_link_line(out, element, "alt_text", type->key);
    out->unknown_count += !webhook_text_of(element, type->key)[0]; /* a file at Slack */
}

static void slack_list(struct slack_output *out, const json_t *element,
                       const struct slack_type *type)
{
    const json_t *items = json_object_get(element, type->key);
    uint32_t indent = 0, offset = 0;

    (void)decimal_u32(span_text(webhook_text_of(element, "indent")), &indent);
    (void)decimal_u32(span_text(webhook_text_of(element, "offset")), &offset);
    for (size_t i = 0; i < json_array_size(items); i++) {
        strbuf_printf(out->text, "%*s", 2 * (int)MIN(indent, SLACK_INDENT_MAX), "");
        if (strcmp(webhook_text_of(element, "style"), "ordered") == 0)
            strbuf_printf(out->text, "%zu. ", offset + i + 1);
        else
            strbuf_add_text(out->text, "- ");
        slack_add(out, json_array_get(items, i));
        webhook_text_line(out->text, "");
    }
}

static void slack_table(struct slack_output *out, const json_t *element,
                        const struct slack_type *type)
{
    const json_t *rows = json_object_get(element, type->key);

    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        out->unknown_count += !json_is_array(row);
        for (size_t k = 0; k < json_array_size(row); k++) {
            CLEANUP(strbuf_done) struct strbuf text = {0};
            struct slack_output cell = {.text = &text, .depth = out->depth};
            slack_add(&cell, json_array_get(row, k));
            webhook_text_trim(&text);
            strbuf_printf(out->text, "%s%s", k ? " | " : "", strbuf_span(&text).ptr);
            out->unknown_count += cell.unknown_count;
        }
        webhook_text_line(out->text, "");
    }
}

static const struct slack_type slack_types[] = {
    {"section", .add = slack_container},
    {"header", .add = slack_container},
    {"context", .add = slack_container},
    {"actions", .add = slack_container},
    {"divider", .add = slack_container},
    {"rich_text", .add = slack_container},
    {"mrkdwn", slack_markup, .key = "text"},
    {"plain_text", slack_markup, .key = "text"},
    {"rich_text_section", slack_markup, .key = "elements"},
    {"rich_text_quote", slack_markup, "elements", .before = "> "},
    {"rich_text_preformatted", slack_markup, "elements", "```\n", "\n```"},
    {"rich_text_list", slack_list, .key = "elements"},
    {"markdown", slack_literal, .key = "text"},
    {"text", slack_literal, .key = "text"},
    {"raw_text", slack_literal, .key = "text"},
    {"link", slack_literal, .key = "text"},
    {"color", slack_literal, .key = "value"},
    {"emoji", slack_literal, "name", ":", ":"},
    {"user", slack_literal, "user_id", .before = "@"},
    {"usergroup", slack_literal, "usergroup_id", .before = "@"},
    {"broadcast", slack_literal, "range", .before = "@"},
    {"channel", slack_literal, "channel_id", .before = "#"},
    {"date", slack_date, .key = "fallback"},
    {"button", slack_button, .key = "url"},
    {"image", slack_media, .key = "image_url"},
    {"video", slack_media, .key = "video_url"},
    {"table", slack_table, .key = "rows"},
};

/* Of an unknown type, it shows the members that usually have text. */
static void slack_add_element(struct slack_output *out, const json_t *element)
{
    const char *name = webhook_text_of(element, "type");
    const size_t start = out->text->size, unknown_count = out->unknown_count;

    for (size_t i = 0; i < COUNT_OF(slack_types); i++) {
        if (strcmp(slack_types[i].name, name) == 0) {
            slack_types[i].add(out, element, &slack_types[i]);
            return;
        }
    }
    slack_container(out, element, NULL);
    if (name[0] || out->text->size == start)
        out->unknown_count = unknown_count + 1;
}

static void slack_add(struct slack_output *out, const json_t *value)
{
    if (++out->depth > SLACK_DEPTH_MAX)
        out->unknown_count += value != NULL;
    else if (json_is_string(value))
        webhook_markup_add(out->text, json_string_value(value));
    else if (json_is_object(value))
        slack_add_element(out, value);
    else if (!json_is_array(value))
        webhook_text_add_value(out->text, value);
    else
        for (size_t i = 0; i < json_array_size(value); i++)
            slack_add(out, json_array_get(value, i));
    out->depth--;
}

/* NOLINTEND(misc-no-recursion) */

/* ---- Messages and attachments ----------------------------------------------------------- */

static void slack_add_fields(struct slack_output *out, const json_t *fields)
{
    out->unknown_count += json_is_object(fields) || json_is_string(fields);
    for (size_t i = 0; i < json_array_size(fields); i++) {
        CLEANUP(strbuf_done) struct strbuf value = {0};
        const json_t *field = json_array_get(fields, i);
        const size_t start = out->text->size;
        slack_add_member(out, field, "title");
        strbuf_add_text(out->text, out->text->size > start ? ": " : "");
        const json_t *content = json_object_get(field, "value");
        if (!content)
            content = json_object_get(field, "text"); /* as in a block */
        webhook_text_add_value(&value, content || out->text->size > start ? content : field);
        webhook_markup_add(out->text, strbuf_span(&value).ptr);
        webhook_text_line(out->text, "");
    }
}

static void slack_add_attachment(struct slack_output *out, const json_t *attachment)
{
    const size_t start = out->text->size, unknown_count = out->unknown_count;

    slack_add_lines(out, attachment, "pretext");
    slack_add_link_line(out, attachment, "author_name", "author_link");
    slack_add_link_line(out, attachment, "title", "title_link");
    slack_add_lines(out, attachment, "text");
    slack_add_fields(out, json_object_get(attachment, "fields"));
    slack_add_lines(out, attachment, "blocks");
    const bool needs_fallback = out->text->size == start;
    slack_add_lines(out, attachment, "actions");
    webhook_text_line(out->text, webhook_text_of(attachment, "image_url"));
    if (needs_fallback || out->unknown_count > unknown_count)
        slack_add_lines(out, attachment, "fallback");
    slack_add_lines(out, attachment, "footer");
    if (out->text->size == start && !json_is_null(attachment) &&
        !json_object_get(attachment, "color"))
        out->unknown_count = unknown_count + 1; /* a file, or another product's card */
}

size_t webhook_slack_text(const json_t *message, struct strbuf *out)
{
    const json_t *attachments = json_object_get(message, "attachments");
    struct slack_output output = {.text = out};
    const size_t start = out->size;

    slack_add_lines(&output, message, "blocks");
    if (out->size == start || output.unknown_count > 0 ||
        !json_is_array(json_object_get(message, "blocks")))
        slack_add_lines(&output, message, "text");
    if (attachments && !json_is_array(attachments))
        slack_add_attachment(&output, attachments);
    for (size_t i = 0; i < json_array_size(attachments); i++)
        slack_add_attachment(&output, json_array_get(attachments, i));
    return output.unknown_count;
}
