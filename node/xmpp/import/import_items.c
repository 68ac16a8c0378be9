/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/import/import_items.h"

#include "base/util/cleanup.h"
#include "node/xmpp/import/import_merge.h"
#include "node/xmpp/pep/iq_pubsub.h"
#include "node/xmpp/pep/pep_batch.h"
#include "proto/auth/address.h"
#include "proto/rpc/rpc_message.h"
#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/ext/bookmarks.h"
#include "proto/xmpp/ext/pubsub_stanza.h"
#include "proto/xmpp/ext/vcard4.h"
#include "replication/read/read_item.h"

static void import_add_steps(struct xep0227_import *in, const struct pep_batch *steps)
{
    Store__ItemsChange *change = RPC_MESSAGE_NEW(in->arena, store__items_change);
    /* no quota: the source server accepted the data */
    change->user = import_output_user(in);
    change->steps = steps->steps;
    change->n_steps = steps->count;
    change->person = steps->person;
    for (size_t i = 0; i < steps->count; i++)
        steps->steps[i]->is_silent = true;
    import_output_add(in, STORE__COMMAND__BODY_ITEMS_CHANGE)->items_change = change;
}

static struct span import_payload(const struct xep0227_import *in,
                                  const struct xml_node *element)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    pubsub_stanza_format_payload(&bytes, element);
    return arena_copy(in->arena, strbuf_span(&bytes));
}

/* ---- Nodes and items -------------------------------------------------------------------- */

static bool import_has_node(struct xep0227_import *in, struct span node)
{
    READ_OWNED Store__ItemNodeRow *row = NULL;
    if (*import_output_slot(in, "node", node))
        return true;
    if (!in->view || read_item_node(in->view, span_text(in->user), node, &row) != 1)
        return false;
    return true;
}

/* Whether the item is stored, or would displace the only item of its node. */
static bool import_is_occupied(const struct xep0227_import *in, struct span node,
                               struct span id)
{
    const struct span user = span_text(in->user);
    READ_OWNED Store__ItemNodeRow *row = NULL;
    uint64_t number = 0;
    if (!in->view || read_item_node(in->view, user, node, &row) != 1)
        return false;
    const bool is_full = row->count > 0 && (!row->options || row->options->items_max == 0);
    return is_full || read_item_number(in->view, user, node, id, &number) == 1;
}

/* Whether to import an item. A converted one never replaces an original. */
static bool import_wants_item(struct xep0227_import *in, struct span node, struct span id,
                              bool is_converted)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    strbuf_printf(&key, "%.*s %.*s", SPAN_ARG(node), SPAN_ARG(id));
    void **slot = import_output_slot(in, "item", strbuf_span(&key));
    if (is_converted && *slot)
        return false;
    const bool is_present = (in->is_merge || is_converted) && import_is_occupied(in, node, id);
    if ((is_present && !in->is_merge) ||
        !import_merge_wants(in, "item", strbuf_span(&key), is_present))
        return false;
    *slot = in;
    return true;
}

static void import_create_node(struct xep0227_import *in, struct span node,
                               const struct pubsub_stanza_options *options)
{
    struct pep_batch steps = {.arena = in->arena};
    pep_batch_add(&steps, STORE__ITEM_STEP__KIND__CREATE, node, SPAN_NONE)->options =
        iq_pubsub_options_row(in->arena, options);
    import_add_steps(in, &steps);
    *import_output_slot(in, "node", node) = in;
}

static void import_create_unconfigured(struct xep0227_import *in, struct span node)
{
    static const char *const public[] = {"urn:xmpp:avatar:", VCARD4_NODE,
                                         "http://jabber.org/protocol/",
                                         "urn:xmpp:omemo:", "eu.siacs.conversations.axolotl"};
    struct pubsub_stanza_options options = {.fields = PUBSUB_STANZA_HAS_ACCESS |
                                                      PUBSUB_STANZA_HAS_ITEMS_MAX |
                                                      PUBSUB_STANZA_HAS_LAST,
                                            .access = PUBSUB_STANZA_WHITELIST,
                                            .last = PUBSUB_STANZA_LAST_NEVER,
                                            .items_max = UINT32_MAX};
    for (size_t i = 0; i < COUNT_OF(public); i++)
        if (span_has_prefix(node, span_text(public[i])))
            options = (struct pubsub_stanza_options){0};
    if (span_has_prefix(node, SPAN("urn:xmpp:omemo:2:bundles")))
        options = (struct pubsub_stanza_options){.fields = PUBSUB_STANZA_HAS_ITEMS_MAX,
                                                 .items_max = UINT32_MAX};
    if (options.access == PUBSUB_STANZA_WHITELIST && !span_is(node, BOOKMARKS_NODE) &&
        (!in->is_dry_run || in->is_new))
        import_output_warn(in, "the PEP node %.*s has no configuration, and is now private",
                           SPAN_ARG(node));
    import_create_node(in, node, &options);
}

static void import_publish(struct xep0227_import *in, struct span node, struct span id,
                           const struct xml_node *payload, bool is_converted)
{
    struct pep_batch steps = {.arena = in->arena};
    if (!import_wants_item(in, node, id, is_converted))
        return;
    Store__SourceRow *digest = STEAL(in->digest);
    if (!import_has_node(in, node))
        import_create_unconfigured(in, node);
    in->digest = digest;
    (void)pep_batch_publish(&steps, node, id, payload);
    import_add_steps(in, &steps);
}

/* ---- vCard and private XML -------------------------------------------------------------- */

static void import_vcard(struct xep0227_import *in, const struct xml_node *vcard,
                         bool is_converted)
{
    struct pep_batch steps = {.arena = in->arena};
    if (!import_wants_item(in, SPAN(PEP_BATCH_VCARD), SPAN(PEP_BATCH_VCARD_ID), is_converted))
        return;
    pep_batch_hide(&steps, SPAN(PEP_BATCH_VCARD), SPAN(PEP_BATCH_VCARD_ID),
                   import_payload(in, vcard));
    pep_batch_introduce(&steps, vcard);
    import_add_steps(in, &steps);
}

void import_items_vcard(struct xep0227_import *in, const struct xml_node *element)
{
    import_vcard(in, element, false);
}

/* Moves the rooms of a legacy `<storage/>` to their own items. */
static void import_bookmarks(struct xep0227_import *in, struct xml_node *storage)
{
    const struct xml_node *room = xml_node_child(storage, "conference", BOOKMARKS_STORAGE);
    for (; room; room = xml_node_next(room, "conference", BOOKMARKS_STORAGE)) {
        const char *jid = import_output_address(in, xml_node_attr(room, "jid"));
        if (jid)
            import_publish(in, SPAN(BOOKMARKS_NODE), span_text(jid),
                           bookmarks_item(in->arena, room, NULL), true);
        else
            import_output_refuse(in, room, "invalid address");
    }
    (void)xml_node_remove_all(storage, "conference", BOOKMARKS_STORAGE);
}

void import_items_move_bookmark(struct xep0227_import *in, struct span former, struct span room,
                                const struct xml_node *otherwise)
{
    const struct span node = SPAN(BOOKMARKS_NODE);
    struct pep_batch steps = {.arena = in->arena};
    void **moved = import_output_slot(in, "moved", former);
    if (*moved)
        return;
    const struct xml_node *old =
        span_equal(former, room)
            ? NULL
            : pep_batch_stored(in->view, span_text(in->user), node, former, in->arena);
    if (!old && !otherwise)
        return;
    *moved = in->arena;
    import_publish(in, node, room, old ? old : otherwise, true);
    if (!old)
        return;
    (void)pep_batch_add(&steps, STORE__ITEM_STEP__KIND__RETRACT, node, former);
    import_add_steps(in, &steps);
}

static void import_private(struct xep0227_import *in, const struct xml_node *original,
                           bool is_converted)
{
    struct pep_batch steps = {.arena = in->arena};
    struct xml_node *element = xml_node_copy(in->arena, original);
    const struct span id = pep_batch_private_id(in->arena, element);
    if (xml_node_is(element, "storage", BOOKMARKS_STORAGE))
        import_bookmarks(in, element);
    if (!import_wants_item(in, SPAN(PEP_BATCH_PRIVATE), id, is_converted))
        return;
    pep_batch_hide(&steps, SPAN(PEP_BATCH_PRIVATE), id, import_payload(in, element));
    import_add_steps(in, &steps);
}

void import_items_private(struct xep0227_import *in, const struct xml_node *element)
{
    for (const struct xml_node *n = xml_node_child(element, NULL, NULL); n;
         n = xml_node_next(n, NULL, NULL))
        import_private(in, n, false);
}

/* ---- PEP -------------------------------------------------------------------------------- */

/* Prosody writes a field without a value for each option that has its default. */
static bool import_parse_options(struct xep0227_import *in, const struct xml_node *configure,
                                 struct pubsub_stanza *ret_request)
{
    struct pubsub_stanza_refusal refusal;
    struct xml_node *pubsub = xml_node_new(in->arena, "pubsub", XMPP_NS_PUBSUB_OWNER);
    xml_node_add(pubsub, xml_node_copy(in->arena, configure));
    struct xml_node *form = dataform_find(pubsub->first_child);
    if (!form)
        return false;
    xml_node_set(in->arena, form, "type", SPAN("submit"));
    for (struct xml_node *next, *field = xml_node_child(form, "field", NULL); field;
         field = next) {
        next = xml_node_next(field, "field", NULL);
        if (dataform_value(field, in->arena).size == 0)
            xml_node_remove(form, field);
    }
    return pubsub_stanza_parse(pubsub, true, in->arena, ret_request, &refusal) == 0 &&
           ret_request->kind == PUBSUB_STANZA_CONFIGURE;
}

static void import_configure(struct xep0227_import *in, const struct xml_node *configure)
{
    struct pubsub_stanza request;
    const struct span node = xml_node_attr(configure, "node");
    if (span_is(node, BOOKMARKS_STORAGE) || pep_batch_is_hidden(node))
        return; /* these nodes are virtual or internal here */
    if (import_has_node(in, node))
        in->skipped += in->is_merge;
    else if (!import_parse_options(in, configure, &request))
        import_output_refuse(in, configure, "unsupported node options");
    else if (import_merge_wants(in, "node", node, false))
        import_create_node(in, node, &request.options);
}

/* PEP access follows the roster here, so nodes have no members or explicit subscribers. */
static void import_refuse_members(struct xep0227_import *in, const struct xml_node *list)
{
    for (const struct xml_node *n = xml_node_child(list, NULL, NULL); n;
         n = xml_node_next(n, NULL, NULL)) {
        const struct span jid = xml_node_attr(n, "jid");
        if (span_is(address_bare_of(jid), in->user))
            continue;
        if (xml_node_is(n, "subscription", NULL))
            import_output_warn(in, "explicit PEP subscriptions are not imported");
        else
            import_output_refuse(in, n, "PEP nodes have no affiliations besides the owner");
    }
}

void import_items_nodes(struct xep0227_import *in, const struct xml_node *element)
{
    for (const struct xml_node *n = xml_node_child(element, NULL, NULL); n;
         n = xml_node_next(n, NULL, NULL)) {
        if (xml_node_is(n, "configure", NULL))
            import_configure(in, n);
        else if (xml_node_is(n, "affiliations", NULL) || xml_node_is(n, "subscriptions", NULL))
            import_refuse_members(in, n);
        else
            import_output_refuse(in, n, "unknown element");
    }
}

static void import_item(struct xep0227_import *in, struct span node,
                        const struct xml_node *item)
{
    const struct xml_node *payload = xml_node_child(item, NULL, NULL);
    const struct span id = xml_node_attr(item, "id");
    if (!payload || node.size == 0 || pep_batch_is_hidden(node))
        import_output_refuse(in, item, payload ? "invalid node name" : "no payload");
    else if (span_is(node, BOOKMARKS_STORAGE))
        import_private(in, payload, true);
    else
        import_publish(in, node, id.size ? id : SPAN("current"), payload, false);
    if (payload && span_is(node, VCARD4_NODE) && xml_node_is(payload, "vcard", VCARD4_NS))
        import_vcard(in, vcard4_to_legacy(in->arena, payload), true);
}

void import_items_published(struct xep0227_import *in, const struct xml_node *element)
{
    const struct xml_node *items = xml_node_child(element, "items", NULL);
    for (; items; items = xml_node_next(items, "items", NULL))
        for (const struct xml_node *item = xml_node_child(items, "item", NULL); item;
             item = xml_node_next(item, "item", NULL))
            import_item(in, xml_node_attr(items, "node"), item);
}
