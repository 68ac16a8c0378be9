/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/sip/body/body_xml.h"

#include "base/util/err.h"
#include "base/util/strbuf.h"

int body_xml_root(struct xml_document_parser *parser, struct span body, const char *name,
                  const char *ns, struct arena *arena, struct xml_node **ret_root,
                  const char **ret_error)
{
    if (body.size > BODY_XML_SIZE_MAX) {
        *ret_error = "the body is larger than 64 KiB";
        return ERR_TOO_BIG;
    }
    const int rc =
        xml_document_parse_with(parser, body, BODY_XML_DEPTH_MAX, arena, ret_root, ret_error);
    if (rc < 0 || xml_node_is(*ret_root, name, ns))
        return rc;
    *ret_error = arena_printf(arena, "the root element is not %s of %s", name, ns);
    return ERR_PROTOCOL;
}

struct span body_xml_text(const struct xml_node *element)
{
    struct span text = element ? xml_node_first_text(element) : SPAN("");

    while (text.size > 0 && (unsigned char)text.ptr[0] <= ' ')
        text = span_from(text, 1);
    while (text.size > 0 && (unsigned char)text.ptr[text.size - 1] <= ' ')
        text.size--;
    return text;
}
