/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/sip/body/resource_lists.h"

#include "base/util/err.h"

static int resource_lists_add(struct resource_lists *lists, const struct xml_node *entry)
{
    const struct span uri = xml_node_attr(entry, "uri");

    if (uri.size == 0)
        return 0;
    for (size_t i = 0; i < lists->count; i++)
        if (span_equal(lists->entries[i].uri, uri))
            return 0;
    if (lists->count == RESOURCE_LISTS_ENTRIES_MAX) {
        lists->error = "the list has more than 500 entries";
        return ERR_TOO_BIG;
    }
    lists->entries[lists->count++] = (struct resource_lists_entry){
        uri, body_xml_text(xml_node_child(entry, "display-name", RESOURCE_LISTS_NS))};
    return 0;
}

int resource_lists_parse(struct xml_document_parser *parser, struct span body,
                         struct arena *arena, struct resource_lists *ret_lists)
{
    const struct xml_node *next[BODY_XML_DEPTH_MAX]; /* the next element at each depth */
    struct xml_node *root = NULL;
    size_t depth = 0;

    *ret_lists = (struct resource_lists){0};
    int rc = body_xml_root(parser, body, "resource-lists", RESOURCE_LISTS_NS, arena, &root,
                           &ret_lists->error);
    if (rc < 0)
        return rc;
    ret_lists->entries =
        arena_zeroed(arena, RESOURCE_LISTS_ENTRIES_MAX * sizeof(*ret_lists->entries));
    next[depth++] = xml_node_child(root, NULL, RESOURCE_LISTS_NS);
    while (rc == 0 && depth > 0) {
        const struct xml_node *element = next[depth - 1];
        if (!element) {
            depth--;
            continue;
        }
        next[depth - 1] = xml_node_next(element, NULL, RESOURCE_LISTS_NS);
        if (span_is(element->name, "list")) {
            next[depth++] = xml_node_child(element, NULL, RESOURCE_LISTS_NS);
        } else if (span_is(element->name, "entry")) {
            rc = resource_lists_add(ret_lists, element);
        }
    }
    return rc;
}
