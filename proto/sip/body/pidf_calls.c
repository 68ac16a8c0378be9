/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/sip/body/pidf_calls.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "proto/sip/body/dialog_info.h"

#define PIDF_CALLS_END    "</presence>"
#define PIDF_CALLS_SCHEME "tel:"

void pidf_calls_add(struct strbuf *out, const struct presence_dialog *dialogs, size_t count)
{
    if (count == 0)
        return;
    out->size -= strlen(PIDF_CALLS_END);
    for (size_t first = 0, end = 0; first < count; first = end) {
        CLEANUP(strbuf_done) struct strbuf entity = {0};
        while (end < count && span_equal(dialogs[end].line, dialogs[first].line))
            end++;
        strbuf_add_text(&entity, PIDF_CALLS_SCHEME);
        strbuf_add(&entity, dialogs[first].line);
        dialog_info_render_element(out, strbuf_span(&entity), 0,
                                   &(struct dialog_info_view){.dialogs = dialogs + first,
                                                              .count = end - first,
                                                              .has_details = true});
    }
    strbuf_add_text(out, PIDF_CALLS_END);
}

static void pidf_calls_read_note(struct presence_state *fields, struct arena *arena)
{
    static const char *const notes[] = {"Ringing", "Ready",       "On the phone",
                                        "On hold", "Unavailable", NULL};
    const uint32_t call = PRESENCE_STATE_ON_THE_PHONE | PRESENCE_STATE_BUSY;
    size_t i = 0;

    while (notes[i] && !span_is(fields->note, notes[i]))
        i++;
    if (!notes[i])
        return;
    fields->note = fields->lang = SPAN_NONE;
    if (i > 0)
        return;
    struct presence_state_tuple *tuples =
        arena_zeroed(arena, fields->tuple_count * sizeof(*tuples));
    for (size_t k = 0; k < fields->tuple_count; k++) {
        tuples[k] = fields->tuples[k];
        tuples[k].activities &= ~call;
    }
    fields->tuples = tuples;
    fields->activities = (fields->activities & ~call) | PRESENCE_STATE_ALERTING;
}

int pidf_calls_parse(struct xml_document_parser *parser, struct span body, struct arena *arena,
                     struct pidf_document *ret_document)
{
    struct presence_dialog *dialogs = NULL;
    struct xml_node *root = NULL;
    size_t count = 0;

    *ret_document = (struct pidf_document){.entity = SPAN("")};
    const int rc =
        body_xml_root(parser, body, "presence", PIDF_NS, arena, &root, &ret_document->error);
    if (rc < 0)
        return rc;
    for (const struct xml_node *line = xml_node_child(root, "dialog-info", DIALOG_INFO_NS);
         line; line = xml_node_next(line, "dialog-info", DIALOG_INFO_NS)) {
        const struct span entity = xml_node_attr(line, "entity");
        const struct span number = span_has_prefix(entity, SPAN(PIDF_CALLS_SCHEME))
                                       ? span_from(entity, strlen(PIDF_CALLS_SCHEME))
                                       : SPAN_NONE;
        struct dialog_info info;
        if (dialog_info_read_root(line, number, arena, &info) < 0) {
            ret_document->error = info.error;
            return ERR_PROTOCOL;
        }
        if (!dialogs)
            dialogs = arena_zeroed(arena, PRESENCE_DIALOG_MAX * sizeof(*dialogs));
        for (size_t i = 0; i < info.count && count < PRESENCE_DIALOG_MAX; i++)
            dialogs[count++] = info.dialogs[i];
    }
    if (dialogs) /* presence watchers must not get them as unknown content */
        (void)xml_node_remove_all(root, "dialog-info", DIALOG_INFO_NS);
    pidf_read_root(root, arena, ret_document);
    pidf_calls_read_note(&ret_document->fields, arena);
    ret_document->fields.dialogs = dialogs;
    ret_document->fields.dialog_count = count;
    return 0;
}
