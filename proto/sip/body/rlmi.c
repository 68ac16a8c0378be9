/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/sip/body/rlmi.h"

#include <stdio.h>

#include "proto/xml/xml_builder.h"

enum { RLMI_CID_SIZE = 96 };

/* Part 0 is the RLMI document. */
static const char *rlmi_cid(const struct rlmi_list *list, size_t part, char cid[RLMI_CID_SIZE])
{
    (void)snprintf(cid, RLMI_CID_SIZE, "%zu.%.40s@rls.invalid", part, list->token);
    return cid;
}

static void rlmi_begin_part(struct strbuf *out, const struct rlmi_list *list, size_t part,
                            const char *type)
{
    char cid[RLMI_CID_SIZE];
    strbuf_printf(out,
                  "%s--%s\r\nContent-Transfer-Encoding: binary\r\n%s%s%s\r\n"
                  "Content-Type: %s;charset=\"UTF-8\"\r\n\r\n",
                  part > 0 ? "\r\n" : "", list->token,
                  list->has_bare_ids ? "Content-Id: " : "Content-ID: <",
                  rlmi_cid(list, part, cid), list->has_bare_ids ? "" : ">", type);
}

static void rlmi_add_resource(struct xml_builder *b, const struct rlmi_list *list, size_t n)
{
    const struct rlmi_resource *resource = &list->resources[n];
    char cid[RLMI_CID_SIZE];

    xml_builder_open(b, "resource");
    xml_builder_attr(b, "uri", resource->uri);
    if (resource->name.size > 0)
        xml_builder_leaf_span(b, "name", resource->name);
    if (resource->state) {
        xml_builder_open(b, "instance");
        xml_builder_attr(b, "id", SPAN("1")); /* unique within its resource (5.5) */
        xml_builder_attr(b, "state", span_text(resource->state));
        xml_builder_attr(b, "reason", span_text(resource->reason));
        if (resource->body.size > 0)
            xml_builder_attr(b, "cid", span_text(rlmi_cid(list, n + 1, cid)));
        xml_builder_close(b);
    }
    xml_builder_close(b);
}

void rlmi_render(struct strbuf *out, struct strbuf *content_type, const struct rlmi_list *list)
{
    char cid[RLMI_CID_SIZE];

    strbuf_printf(content_type,
                  RLMI_MULTIPART_TYPE ";type=\"" RLMI_TYPE "\";start=\"<%s>\";boundary=%s",
                  rlmi_cid(list, 0, cid), list->token);
    rlmi_begin_part(out, list, 0, RLMI_TYPE);
    struct xml_builder b = {.out = *out};
    xml_builder_declaration(&b);
    xml_builder_open(&b, "list");
    xml_builder_attr(&b, "xmlns", SPAN(RLMI_NS));
    xml_builder_attr(&b, "uri", list->uri);
    xml_builder_attr_number(&b, "version", list->version);
    xml_builder_attr(&b, "fullState", list->is_full ? SPAN("true") : SPAN("false"));
    for (size_t i = 0; i < list->count; i++)
        rlmi_add_resource(&b, list, i);
    (void)xml_builder_finish(&b);
    *out = b.out;
    for (size_t i = 0; i < list->count; i++) {
        if (!list->resources[i].state || list->resources[i].body.size == 0)
            continue;
        rlmi_begin_part(out, list, i + 1, list->part_type);
        strbuf_add(out, list->resources[i].body);
    }
    strbuf_printf(out, "\r\n--%s--\r\n", list->token);
}
