/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/sip/body/iscomposing.h"

#include "base/util/err.h"

int iscomposing_parse(struct xml_document_parser *parser, struct span body, struct arena *arena,
                      const char **ret_error)
{
    struct xml_node *root = NULL;
    const int rc =
        body_xml_root(parser, body, "isComposing", ISCOMPOSING_NS, arena, &root, ret_error);
    if (rc < 0)
        return rc;
    const struct xml_node *state = xml_node_child(root, "state", ISCOMPOSING_NS);
    if (!state) {
        *ret_error = "isComposing has no state";
        return ERR_PROTOCOL;
    }
    return span_is(body_xml_text(state), "active");
}

void iscomposing_render(struct strbuf *out, bool is_active)
{
    strbuf_printf(out,
                  "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
                  "<isComposing xmlns=\"" ISCOMPOSING_NS "\"><state>%s</state>"
                  "<contenttype>text/plain</contenttype></isComposing>\n",
                  is_active ? "active" : "idle");
}
