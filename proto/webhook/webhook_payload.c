/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/webhook/webhook_payload.h"

#include <jansson.h>

#include "base/util/cleanup.h"
#include "base/util/macros.h"
#include "base/util/utf8.h"

static const char *payload_string(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text ? text : "";
}

static void payload_new_line(struct strbuf *out)
{
    if (out->size && out->data[out->size - 1] != '\n')
        strbuf_add_byte(out, '\n');
}

/* ---- Slack ------------------------------------------------------------------------------ */

static void slack_unescape(struct span text, struct strbuf *out)
{
    static const char *const entities[] = {"&amp;", "&lt;", "&gt;"};

    while (text.size) {
        size_t i = 0;
        while (i < COUNT_OF(entities) && !span_has_prefix(text, span_text(entities[i])))
            i++;
        const bool is_entity = i < COUNT_OF(entities);
        strbuf_add(out, span_of(is_entity ? &"&<>"[i] : text.ptr, 1));
        text = span_from(text, is_entity ? strlen(entities[i]) : 1);
    }
}

/* <URL|LABEL> becomes "LABEL (URL)", so that no label hides its target. */
static void slack_link(struct span link, struct strbuf *out)
{
    const size_t bar = span_index(link, '|');

    if (bar < link.size) {
        slack_unescape(span_from(link, bar + 1), out);
        strbuf_add_text(out, " (");
    }
    slack_unescape(span_first(link, bar), out);
    strbuf_add_text(out, bar < link.size ? ")" : "");
}

static void slack_text(const char *text, struct strbuf *out)
{
    for (;;) {
        const char *start = strstr(text, "<http"), *end = start ? strchr(start, '>') : NULL;
        if (!end)
            break;
        slack_unescape(span_of(text, (size_t)(start - text)), out);
        slack_link(span_of(start + 1, (size_t)(end - start - 1)), out);
        text = end + 1;
    }
    slack_unescape(span_text(text), out);
}

static void slack_line(const json_t *object, const char *key, struct strbuf *out)
{
    slack_text(payload_string(object, key), out);
    payload_new_line(out);
}

/* The fields of an attachment, or the text objects of a block. */
static void slack_fields(const json_t *fields, struct strbuf *out)
{
    for (size_t i = 0; i < json_array_size(fields); i++) {
        const json_t *field = json_array_get(fields, i);
        const char *title = payload_string(field, "title");
        slack_text(title, out);
        strbuf_add_text(out, title[0] ? ": " : "");
        slack_line(field, "value", out);
        slack_line(field, "text", out);
    }
}

static void slack_blocks(const json_t *parent, struct strbuf *out)
{
    const json_t *blocks = json_object_get(parent, "blocks");

    for (size_t i = 0; i < json_array_size(blocks); i++) {
        const json_t *block = json_array_get(blocks, i);
        slack_line(json_object_get(block, "text"), "text", out);
        slack_fields(json_object_get(block, "fields"), out);
        slack_fields(json_object_get(block, "elements"), out);
    }
}

static void slack_message(const json_t *root, struct strbuf *out)
{
    static const char *const keys[] = {"pretext", "title", "title_link", "text"};
    const json_t *attachments = json_object_get(root, "attachments");

    slack_blocks(root, out);
    if (out->size == 0) /* beside blocks, the text is only their fallback */
        slack_line(root, "text", out);
    for (size_t i = 0; i < json_array_size(attachments); i++) {
        const json_t *attachment = json_array_get(attachments, i);
        const size_t before = out->size;
        for (size_t k = 0; k < COUNT_OF(keys); k++)
            slack_line(attachment, keys[k], out);
        slack_fields(json_object_get(attachment, "fields"), out);
        slack_blocks(attachment, out);
        slack_line(attachment, out->size == before ? "fallback" : "footer", out);
    }
}

/* ---- Alertmanager ----------------------------------------------------------------------- */

static void alertmanager_alert(const json_t *alert, struct strbuf *out)
{
    static const char *const notes[] = {"summary", "description", "runbook_url"};
    json_t *labels = json_object_get(alert, "labels");
    const bool is_resolved = strcmp(payload_string(alert, "status"), "resolved") == 0;

    if (!json_is_object(labels))
        return;
    strbuf_printf(out, "[%s] %s", is_resolved ? "RESOLVED" : "FIRING",
                  payload_string(labels, "alertname"));
    for (void *at = json_object_iter(labels); at; at = json_object_iter_next(labels, at)) {
        const char *key = json_object_iter_key(at);
        if (strcmp(key, "alertname") != 0)
            strbuf_printf(out, " %s=%s", key, payload_string(labels, key));
    }
    payload_new_line(out);
    for (size_t i = 0; i < COUNT_OF(notes); i++) {
        strbuf_add_text(out, payload_string(json_object_get(alert, "annotations"), notes[i]));
        payload_new_line(out);
    }
}

/* An escaped NUL, which would end its string, becomes U+FFFD. */
static json_t *payload_load(struct span body)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};

    while (body.size > 0) {
        const bool is_nul = span_has_prefix(body, SPAN("\\u0000"));
        const size_t size = body.ptr[0] == '\\' ? MIN(body.size, 2) : span_index(body, '\\');
        const struct span part = is_nul ? SPAN("\\ufffd") : span_first(body, size);
        strbuf_add(&text, part);
        body = span_from(body, part.size);
    }
    return json_loadb(text.data, text.size, JSON_DECODE_INT_AS_REAL, NULL);
}

const char *webhook_payload_text(struct span body, struct strbuf *out)
{
    json_t *root = body.size ? payload_load(body) : NULL;
    const json_t *alerts = json_object_get(root, "alerts");

    if (!root)
        return "the body is not valid JSON";
    slack_message(root, out);
    for (size_t i = 0; i < json_array_size(alerts); i++)
        alertmanager_alert(json_array_get(alerts, i), out);
    json_decref(root);
    while (out->size && out->data[out->size - 1] == '\n')
        out->data[--out->size] = '\0';
    if (out->size > WEBHOOK_PAYLOAD_TEXT_MAX) {
        out->size = utf8_cut(strbuf_span(out), WEBHOOK_PAYLOAD_TEXT_MAX - strlen("...")).size;
        strbuf_add_text(out, "...");
    }
    return out->size ? NULL : "the body has no text, blocks, attachments or alerts";
}
