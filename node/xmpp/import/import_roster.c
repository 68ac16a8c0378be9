/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/import/import_roster.h"

#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "node/xmpp/core/privacy_xml.h"
#include "node/xmpp/import/import_merge.h"
#include "proto/auth/address.h"
#include "proto/rpc/rpc_message.h"
#include "proto/xml/xml_writer.h"
#include "replication/read/read.h"
#include "replication/read/read_privacy.h"
#include "replication/read/read_source.h"

static bool import_has_part(const Store__RosterRow *row, bool is_request)
{
    return is_request ? row->is_pending_in || row->is_from : row->is_listed;
}

/* The row that will be stored for a contact. It starts as the stored one, because a roster item
 * and a request from the same contact share a row. NULL if there is nothing to import. */
static Store__RosterRow *import_contact(struct xep0227_import *in, const struct xml_node *n,
                                        bool is_request)
{
    struct address address;
    if (address_parse_in(xml_node_attr(n, is_request ? "from" : "jid"), in->arena, &address) <
        0) {
        import_output_refuse(in, n, "invalid address");
        return NULL;
    }
    const struct span contact = address_bare(&address);
    if (span_is(contact, in->user)) {
        import_output_warn(in, "the user's own address is left out of the roster");
        return NULL;
    }
    void **slot = import_output_slot(in, "contact", contact);
    const char *kind = is_request ? "request" : "contact";
    Store__Command *command = *slot;
    if (command) {
        if (!import_merge_wants(in, kind, contact,
                                import_has_part(command->roster_put->row, is_request)))
            return NULL;
        if (in->digest)
            read_source_attach(command, STEAL(in->digest), in->arena);
        return command->roster_put->row;
    }
    Store__RosterRow *row = arena_zeroed(in->arena, sizeof(*row)), *stored = NULL;
    store__roster_row__init(row);
    if (in->view && !in->is_new &&
        read_roster_item(in->view, span_text(in->user), contact, &stored) == 1) {
        *row = *stored;
        row->base.n_unknown_fields = 0;
        row->name = import_output_text(in, span_text(stored->name));
        row->groups = arena_zeroed(in->arena, (stored->n_groups + 1) * sizeof(char *));
        for (size_t i = 0; i < stored->n_groups; i++)
            row->groups[i] = import_output_text(in, span_text(stored->groups[i]));
        const struct span body = span_of(row->pending_body.data, row->pending_body.len);
        row->pending_body.data = (uint8_t *)import_output_text(in, body);
        store__roster_row__free_unpacked(stored, NULL);
    }
    if (!import_merge_wants(in, kind, contact, import_has_part(row, is_request)))
        return NULL;
    Store__RosterPut *put = RPC_MESSAGE_NEW(in->arena, store__roster_put);
    put->user = import_output_user(in);
    put->contact = import_output_text(in, contact);
    put->row = row;
    *slot = command = import_output_add(in, STORE__COMMAND__BODY_ROSTER_PUT);
    command->roster_put = put;
    return row;
}

void import_roster_items(struct xep0227_import *in, const struct xml_node *element)
{
    const struct xml_node *item = xml_node_child(element, "item", NULL);
    for (; item; item = xml_node_next(item, "item", NULL)) {
        const struct span subscription = xml_node_attr(item, "subscription");
        const bool is_both = span_is(subscription, "both");
        Store__RosterRow *row = import_contact(in, item, false);
        if (!row)
            continue;
        row->is_listed = true;
        row->name = import_output_text(in, xml_node_attr(item, "name"));
        row->is_to = is_both || span_is(subscription, "to");
        row->is_from = is_both || span_is(subscription, "from");
        row->is_pending_in = row->is_pending_in && !row->is_from;
        row->is_pending_out = !row->is_to && span_is(xml_node_attr(item, "ask"), "subscribe");
        row->is_approved = !row->is_from && span_is(xml_node_attr(item, "approved"), "true");
        row->groups = arena_zeroed(in->arena, xml_node_child_count(item) * sizeof(char *) + 1);
        row->n_groups = 0;
        for (const struct xml_node *g = xml_node_child(item, "group", NULL); g;
             g = xml_node_next(g, "group", NULL))
            if (xml_node_text(g, in->arena).size)
                row->groups[row->n_groups++] =
                    import_output_text(in, xml_node_text(g, in->arena));
    }
}

void import_roster_request(struct xep0227_import *in, const struct xml_node *element)
{
    CLEANUP(strbuf_done) struct strbuf body = {0};
    if (!span_is(xml_node_attr(element, "type"), "subscribe")) {
        import_output_refuse(in, element, "only subscription requests are imported");
        return;
    }
    Store__RosterRow *row = import_contact(in, element, true);
    if (!row || row->is_from)
        return;
    xml_writer_children(&body, element, element->ns);
    row->is_pending_in = true;
    row->pending_body =
        (ProtobufCBinaryData){body.size, (uint8_t *)import_output_text(in, strbuf_span(&body))};
}

static void import_block(struct xep0227_import *in, const struct xml_node *n,
                         struct span address)
{
    char *blocked = import_output_address(in, address);
    if (!blocked) {
        import_output_refuse(in, n, "invalid address");
        return;
    }
    const bool is_present =
        in->view && read_is_blocked(in->view, span_text(in->user), span_text(blocked)) == 1;
    if (!import_merge_wants(in, "block", span_text(blocked), is_present))
        return;
    Store__BlockSet *set = RPC_MESSAGE_NEW(in->arena, store__block_set);
    set->user = import_output_user(in);
    set->add = arena_zeroed(in->arena, sizeof(char *));
    set->add[set->n_add++] = blocked;
    import_output_add(in, STORE__COMMAND__BODY_BLOCK_SET)->block_set = set;
}

void import_roster_blocks(struct xep0227_import *in, const struct xml_node *element)
{
    const struct xml_node *item = xml_node_child(element, "item", NULL);
    for (; item; item = xml_node_next(item, "item", NULL))
        import_block(in, item, xml_node_attr(item, "jid"));
}

/* The lists count as one item. */
static void import_add_lists(struct xep0227_import *in, Store__PrivacyLists *lists)
{
    CLEANUP(strbuf_done) struct strbuf names = {0};
    Store__PrivacyLists *stored = NULL;
    bool is_present =
        in->view && read_privacy(in->view, span_text(in->user), in->arena, &stored) == 1;

    for (size_t i = 0; i < lists->n_lists; i++) {
        strbuf_printf(&names, "%s ", lists->lists[i]->name);
        is_present = is_present && read_privacy_find(stored, lists->lists[i]->name);
    }
    if (!import_merge_wants(in, "privacy", strbuf_span(&names), is_present))
        return;
    Store__BlockSet *set = RPC_MESSAGE_NEW(in->arena, store__block_set);
    set->user = import_output_user(in);
    set->privacy = RPC_MESSAGE_NEW(in->arena, store__privacy_change);
    set->privacy->kind = STORE__PRIVACY_CHANGE__KIND__MERGE;
    set->privacy->merged = lists;
    import_output_add(in, STORE__COMMAND__BODY_BLOCK_SET)->block_set = set;
}

/* Returns false if a list is invalid, or if the block list can express them all. */
static bool import_privacy_lists(struct xep0227_import *in, const struct xml_node *element,
                                 struct span standard)
{
    Store__PrivacyLists *lists = RPC_MESSAGE_NEW(in->arena, store__privacy_lists);
    enum stanza_error_condition condition;
    bool has_rules = false;

    lists->default_list = arena_text(in->arena, standard.size ? standard : SPAN(""));
    lists->lists = arena_zeroed(in->arena, xml_node_child_count(element) * sizeof(void *));
    for (const struct xml_node *n = xml_node_child(element, "list", NULL); n;
         n = xml_node_next(n, "list", NULL)) {
        Store__PrivacyList *list = privacy_xml_read(n, in->arena, &condition);
        if (!list || !list->name[0])
            return false;
        lists->lists[lists->n_lists++] = list;
        for (size_t i = 0; i < list->n_items; i++)
            has_rules = has_rules || !span_is(standard, list->name) ||
                        !read_privacy_is_block(list->items[i]);
    }
    if (!has_rules)
        return false;
    import_add_lists(in, lists);
    return true;
}

/* Of lists that cannot be stored whole, it takes what the default one blocks. */
void import_roster_privacy(struct xep0227_import *in, const struct xml_node *element)
{
    const struct xml_node *standard = xml_node_child(element, "default", NULL);
    const struct span name = standard ? xml_node_attr(standard, "name") : SPAN_NONE;
    const struct xml_node *list = xml_node_child(element, "list", NULL);
    if (import_privacy_lists(in, element, name))
        return;
    while (list && !span_equal(xml_node_attr(list, "name"), name))
        list = xml_node_next(list, "list", NULL);
    if (xml_node_child(element, "list", NULL) && (!list || xml_node_child_count(element) > 2))
        import_output_warn(in, "privacy lists other than the default one are not imported");
    const struct xml_node *item = list ? xml_node_child(list, "item", NULL) : NULL;
    for (; item; item = xml_node_next(item, "item", NULL)) {
        if (span_is(xml_node_attr(item, "type"), "jid") &&
            span_is(xml_node_attr(item, "action"), "deny") && !xml_node_child(item, NULL, NULL))
            import_block(in, item, xml_node_attr(item, "value"));
        else
            import_output_refuse(in, item,
                                 "only blocked addresses are imported from privacy lists");
    }
}
