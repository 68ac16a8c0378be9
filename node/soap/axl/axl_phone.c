/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/axl/axl_phone.h"

#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "cluster/services/telephony/phone/phone_host.h"
#include "node/soap/axl/axl_record.h"
#include "proto/rpc/object/object_value.h"

void axl_phone_write_destinations(const struct axl_output *out, const struct axl_tag *tag)
{
    struct arena *arena = out->arena;
    struct xml_node *list = axl_record_add(arena, out->record, tag->name, NULL);

    for (size_t n = 0; n < object_value_count(out->object, tag->field); n++) {
        uint16_t port = 0;
        const char *host = phone_host_split(
            object_value_text(out->object, tag->field, n, arena), arena, &port);
        struct xml_node *item = axl_record_add(arena, list, "destination", NULL);
        (void)axl_record_add(arena, item, strchr(host, ':') ? "addressIpv6" : "addressIpv4",
                             host);
        if (port)
            (void)axl_record_add(arena, item, "port", decimal_text(arena, port).ptr);
        (void)axl_record_add(arena, item, "sortOrder", decimal_text(arena, n + 1).ptr);
    }
}

static bool axl_read_destination(struct axl_input *in, const struct axl_tag *tag,
                                 const struct xml_node *item)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    const char *ipv4 = axl_call_child_text(item, "addressIpv4");
    const char *host = ipv4[0] ? ipv4 : axl_call_child_text(item, "addressIpv6");
    const char *port = axl_call_child_text(item, "port");

    strbuf_printf(&text, strchr(host, ':') && port[0] ? "[%s]" : "%s", host);
    if (port[0] && strcmp(port, "0") != 0) /* Unified CM has port 0 for an SRV name */
        strbuf_printf(&text, ":%s", port);
    return axl_entity_set(in, tag->name, tag->field, strbuf_span(&text).ptr);
}

bool axl_phone_read_destinations(struct axl_input *in, const struct axl_tag *tag,
                                 const struct xml_node *element)
{
    /* Destinations without a valid sortOrder come last. */
    for (uint32_t rank = 0; rank <= OBJECT_LIST_MAX + 1; rank++) {
        for (const struct xml_node *item = xml_node_child(element, "destination", NULL); item;
             item = xml_node_next(item, "destination", NULL)) {
            uint32_t order = 0;
            if (decimal_u32(span_text(axl_call_child_text(item, "sortOrder")), &order) < 0 ||
                order > OBJECT_LIST_MAX)
                order = OBJECT_LIST_MAX + 1;
            if (order == rank && !axl_read_destination(in, tag, item))
                return false;
        }
    }
    return true;
}

static const char *axl_member_name(const struct axl_tag *tag)
{
    return strcmp(tag->field, "devices") == 0 ? "device" : "user";
}

void axl_phone_write_members(const struct axl_output *out, const struct axl_tag *tag)
{
    struct xml_node *list = axl_record_add(out->arena, out->record, tag->name, NULL);
    for (size_t n = 0; n < object_value_count(out->object, tag->field); n++)
        (void)axl_record_add(out->arena, list, axl_member_name(tag),
                             object_value_text(out->object, tag->field, n, out->arena));
}

bool axl_phone_read_members(struct axl_input *in, const struct axl_tag *tag,
                            const struct xml_node *element)
{
    const char *name = axl_member_name(tag);
    bool is_good = axl_entity_set(in, tag->name, tag->field, "");

    for (const struct xml_node *item = xml_node_child(element, name, NULL); item && is_good;
         item = xml_node_next(item, name, NULL))
        is_good = axl_entity_set(in, tag->name, tag->field, axl_call_text(item));
    return is_good;
}
