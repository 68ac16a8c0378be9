/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/core/privacy_xml.h"

#include <stdlib.h>

#include "base/util/arena.h"
#include "base/util/decimal.h"
#include "proto/auth/address.h"
#include "proto/rpc/rpc_message.h"
#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "replication/read/read_privacy.h"

/* By PrivacyItem.Type, and by the bits of PrivacyItem.kinds. */
static const char *const privacy_xml_types[] = {"", "jid", "group", "subscription"};
static const char *const privacy_xml_kinds[] = {"message", "iq", "presence-in", "presence-out"};

static bool privacy_xml_read_value(const struct xml_node *n, struct arena *arena,
                                   Store__PrivacyItem *item,
                                   enum stanza_error_condition *ret_condition)
{
    static const char *const states[] = {"both", "to", "from", "none"};
    const struct span type = xml_node_attr(n, "type");
    struct span value = xml_node_attr(n, "value");
    struct address address;

    if (span_is_none(type))
        return true;
    const unsigned choice =
        dataform_choice(type, privacy_xml_types, COUNT_OF(privacy_xml_types));
    if (choice == 0 || choice == COUNT_OF(privacy_xml_types) || value.size == 0)
        return false;
    item->type = (Store__PrivacyItem__Type)choice;
    if (item->type == STORE__PRIVACY_ITEM__TYPE__JID) {
        if (address_parse_in(value, arena, &address) < 0) {
            *ret_condition = STANZA_ERROR_JID_MALFORMED;
            return false;
        }
        value = address_full(&address);
    }
    item->value = arena_text(arena, value);
    return item->type != STORE__PRIVACY_ITEM__TYPE__SUBSCRIPTION ||
           dataform_choice(value, states, COUNT_OF(states)) < COUNT_OF(states);
}

static bool privacy_xml_read_item(const struct xml_node *n, struct arena *arena,
                                  Store__PrivacyItem *item,
                                  enum stanza_error_condition *ret_condition)
{
    const struct span action = xml_node_attr(n, "action");

    store__privacy_item__init(item);
    item->is_allowed = span_is(action, "allow");
    for (const struct xml_node *child = xml_node_child(n, NULL, NULL); child;
         child = xml_node_next(child, NULL, NULL)) {
        const unsigned bit =
            dataform_choice(child->name, privacy_xml_kinds, COUNT_OF(privacy_xml_kinds));
        if (bit == COUNT_OF(privacy_xml_kinds))
            return false;
        item->kinds |= 1U << bit;
    }
    return xml_node_is(n, "item", XMPP_NS_PRIVACY) &&
           (item->is_allowed || span_is(action, "deny")) &&
           decimal_u32(xml_node_attr(n, "order"), &item->order) == 0 &&
           privacy_xml_read_value(n, arena, item, ret_condition);
}

static int privacy_xml_compare(const void *left, const void *right)
{
    const Store__PrivacyItem *const *a = left, *const *b = right;
    return ((*a)->order > (*b)->order) - ((*a)->order < (*b)->order);
}

Store__PrivacyList *privacy_xml_read(const struct xml_node *element, struct arena *arena,
                                     enum stanza_error_condition *ret_condition)
{
    const struct span name = xml_node_attr(element, "name");
    Store__PrivacyList *list = RPC_MESSAGE_NEW(arena, store__privacy_list);

    *ret_condition = STANZA_ERROR_BAD_REQUEST;
    if (name.size > READ_PRIVACY_NAME_MAX)
        return NULL;
    if (name.size > 0)
        list->name = arena_text(arena, name);
    list->items = arena_zeroed(arena, (xml_node_child_count(element) + 1) * sizeof(void *));
    for (const struct xml_node *n = xml_node_child(element, NULL, NULL); n;
         n = xml_node_next(n, NULL, NULL)) {
        list->items[list->n_items] = arena_zeroed(arena, sizeof(Store__PrivacyItem));
        if (!privacy_xml_read_item(n, arena, list->items[list->n_items++], ret_condition))
            return NULL;
    }
    qsort((void *)list->items, list->n_items, sizeof(void *), privacy_xml_compare);
    for (size_t i = 1; i < list->n_items; i++)
        if (list->items[i - 1]->order == list->items[i]->order)
            return NULL;
    return list;
}

struct xml_node *privacy_xml_add_name(struct arena *arena, struct xml_node *query,
                                      const char *element, const char *name)
{
    struct xml_node *n = xml_node_add_new(arena, query, element, XMPP_NS_PRIVACY);
    xml_node_set(arena, n, "name", span_text(name));
    return n;
}

void privacy_xml_add_list(struct arena *arena, struct xml_node *query,
                          const Store__PrivacyList *list)
{
    struct xml_node *parent = privacy_xml_add_name(arena, query, "list", list->name);

    for (size_t i = 0; i < list->n_items; i++) {
        const Store__PrivacyItem *item = list->items[i];
        struct xml_node *n = xml_node_add_new(arena, parent, "item", XMPP_NS_PRIVACY);
        if (item->type > 0 && (size_t)item->type < COUNT_OF(privacy_xml_types)) {
            xml_node_set(arena, n, "type", span_text(privacy_xml_types[item->type]));
            xml_node_set(arena, n, "value", span_text(item->value));
        }
        xml_node_set(arena, n, "action", item->is_allowed ? SPAN("allow") : SPAN("deny"));
        xml_node_set_number(arena, n, "order", item->order);
        for (size_t bit = 0; bit < COUNT_OF(privacy_xml_kinds); bit++)
            if (item->kinds & 1U << bit)
                xml_node_add_new(arena, n, privacy_xml_kinds[bit], XMPP_NS_PRIVACY);
    }
}
