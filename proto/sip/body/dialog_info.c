/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/sip/body/dialog_info.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "proto/xml/xml_builder.h"

/* RFC 4235, 3.7.1. False for an unknown state. */
static bool dialog_info_add(const struct xml_node *dialog, uint32_t *activities)
{
    const struct span state = body_xml_text(xml_node_child(dialog, "state", DIALOG_INFO_NS));
    const bool is_outgoing = span_is(xml_node_attr(dialog, "direction"), "initiator");

    if (span_is(state, "confirmed"))
        *activities |= PRESENCE_STATE_ON_THE_PHONE;
    else if (span_is(state, "trying") || span_is(state, "proceeding") ||
             span_is(state, "early") || span_is(state, "Trying")) /* Kamailio's spelling */
        *activities |= is_outgoing ? PRESENCE_STATE_ON_THE_PHONE : PRESENCE_STATE_ALERTING;
    else
        return span_is(state, "terminated");
    return true;
}

int dialog_info_parse(struct xml_document_parser *parser, struct span body, struct arena *arena,
                      struct dialog_info *ret_info)
{
    CLEANUP(strbuf_done) struct strbuf id = {0};
    struct xml_node *root = NULL;

    *ret_info = (struct dialog_info){.entity = SPAN("")};
    const int rc = body_xml_root(parser, body, "dialog-info", DIALOG_INFO_NS, arena, &root,
                                 &ret_info->error);
    if (rc < 0)
        return rc;
    const struct xml_node *first = xml_node_child(root, "dialog", DIALOG_INFO_NS);
    for (const struct xml_node *dialog = first; dialog;
         dialog = xml_node_next(dialog, "dialog", DIALOG_INFO_NS)) {
        if (xml_node_attr(dialog, "id").size == 0)
            ret_info->error = "a dialog has no id";
        else if (!dialog_info_add(dialog, &ret_info->activities))
            ret_info->error = "a dialog has no valid state";
        if (ret_info->error)
            return ERR_PROTOCOL;
    }
    if (!span_is_none(xml_node_attr(root, "entity")))
        ret_info->entity = xml_node_attr(root, "entity");
    /* A hash (FNV-1a): a dialog id is often the Call-ID, which watchers must not learn. */
    const struct span name = first ? xml_node_attr(first, "id") : SPAN("");
    uint32_t hash = 2166136261U;
    for (size_t i = 0; i < name.size; i++)
        hash = (hash ^ (uint8_t)name.ptr[i]) * 16777619U;
    strbuf_printf(&id, "dialog-%08x", hash);
    struct presence_state_tuple *tuple = arena_zeroed(arena, sizeof(*tuple));
    *tuple = (struct presence_state_tuple){.id = arena_copy(arena, strbuf_span(&id)),
                                           .activities = ret_info->activities,
                                           .capabilities = PRESENCE_STATE_AUDIO,
                                           .is_open = true};
    ret_info->fields = (struct presence_state){
        .activities = ret_info->activities, .tuples = tuple, .tuple_count = 1};
    return 0;
}

void dialog_info_render(struct strbuf *out, struct span entity, uint32_t version,
                        uint32_t activities)
{
    const bool is_in_call = activities & PRESENCE_STATE_ON_THE_PHONE;
    struct xml_builder b = {.out = *out};

    xml_builder_declaration(&b);
    xml_builder_open(&b, "dialog-info");
    xml_builder_attr(&b, "xmlns", SPAN(DIALOG_INFO_NS));
    xml_builder_attr_number(&b, "version", version);
    xml_builder_attr(&b, "state", SPAN("full"));
    xml_builder_attr(&b, "entity", entity);
    if (is_in_call || (activities & PRESENCE_STATE_ALERTING)) {
        xml_builder_open(&b, "dialog");
        xml_builder_attr(&b, "id", SPAN("call"));
        xml_builder_attr(&b, "direction", is_in_call ? SPAN_NONE : SPAN("recipient"));
        xml_builder_leaf(&b, "state", is_in_call ? "confirmed" : "early");
    }
    (void)xml_builder_finish(&b);
    *out = b.out;
}
