/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/pubsub/pubsub_disco.h"

#include "base/util/arena.h"
#include "base/util/decimal.h"
#include "node/xmpp/core/xmpp_iq.h"
#include "node/xmpp/pep/pubsub_change.h"
#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/core/disco.h"
#include "proto/xmpp/core/rsm.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/core/xmpp_time.h"
#include "replication/apply/refusal.h"
#include "replication/apply/user/pubsub_privilege.h"
#include "replication/read/read_item.h"
#include "replication/read/read_wall.h"

static const struct disco_identity pubsub_disco_identity = {"pubsub", "service",
                                                            "Publish-subscribe"};
static const char *const pubsub_disco_features[] = {
    XMPP_NS_DISCO_INFO,
    XMPP_NS_DISCO_ITEMS,
    XMPP_NS_PING,
    XMPP_NS_RSM,
    XMPP_NS_PUBSUB,
    XMPP_NS_PUBSUB "#access-open",
    XMPP_NS_PUBSUB "#access-whitelist",
    XMPP_NS_PUBSUB "#config-node",
    XMPP_NS_PUBSUB "#config-node-max",
    XMPP_NS_PUBSUB "#create-and-configure",
    XMPP_NS_PUBSUB "#create-nodes",
    XMPP_NS_PUBSUB "#delete-items",
    XMPP_NS_PUBSUB "#delete-nodes",
    XMPP_NS_PUBSUB "#instant-nodes",
    XMPP_NS_PUBSUB "#item-ids",
    XMPP_NS_PUBSUB "#last-published",
    XMPP_NS_PUBSUB "#manage-subscriptions",
    XMPP_NS_PUBSUB "#member-affiliation",
    XMPP_NS_PUBSUB "#meta-data",
    XMPP_NS_PUBSUB "#modify-affiliations",
    XMPP_NS_PUBSUB "#multi-items",
    XMPP_NS_PUBSUB "#outcast-affiliation",
    XMPP_NS_PUBSUB "#persistent-items",
    XMPP_NS_PUBSUB "#publish",
    XMPP_NS_PUBSUB "#publish-only-affiliation",
    XMPP_NS_PUBSUB "#publish-options",
    XMPP_NS_PUBSUB "#publisher-affiliation",
    XMPP_NS_PUBSUB "#purge-nodes",
    XMPP_NS_PUBSUB "#retract-items",
    XMPP_NS_PUBSUB "#retrieve-affiliations",
    XMPP_NS_PUBSUB "#retrieve-default",
    XMPP_NS_PUBSUB "#retrieve-items",
    XMPP_NS_PUBSUB "#retrieve-subscriptions",
    XMPP_NS_PUBSUB "#rsm",
    XMPP_NS_PUBSUB "#subscribe",
};
static const struct disco_entity pubsub_disco_service = {
    &pubsub_disco_identity, 1, pubsub_disco_features, COUNT_OF(pubsub_disco_features)};

struct pubsub_disco_page {
    const struct xmpp_iq *iq;
    struct xml_node *query;
    struct rsm rsm;
    struct rsm_page page;
    size_t left;
    bool is_cut;
};

static bool pubsub_disco_is_visible(const Store__ItemNodeRow *node, struct span user)
{
    return !pubsub_privilege_read_refusal(node, user) ||
           pubsub_privilege_may_publish(node, user);
}

/* Returns false to stop. */
static bool pubsub_disco_add_node(struct pubsub_disco_page *p, struct span name,
                                  const Store__ItemNodeRow *node)
{
    struct arena *arena = p->iq->arena;

    if ((p->rsm.after.size && span_compare(name, p->rsm.after) <= 0) ||
        !pubsub_disco_is_visible(node, p->iq->requester))
        return true;
    p->is_cut = p->left == 0;
    if (p->is_cut)
        return false;
    p->left--;
    p->page.last = arena_copy(arena, name);
    if (span_is_none(p->page.first))
        p->page.first = p->page.last;
    disco_add_node(arena, p->query, p->iq->to.domain, p->page.last);
    if (node->options->title[0])
        xml_node_set_copy(arena, p->query->last_child, "name", span_text(node->options->title));
    return true;
}

static void pubsub_disco_nodes(struct xmpp_iq *iq, const struct xml_node *payload)
{
    struct pubsub_disco_page p = {.iq = iq, .query = disco_items(iq->arena, SPAN_NONE)};

    if (rsm_parse(payload, iq->arena, &p.rsm) < 0) {
        xmpp_iq_fail(iq, STANZA_ERROR_BAD_REQUEST);
        return;
    }
    if (!span_is_none(p.rsm.before) || p.rsm.has_index) { /* XEP-0059, 2.4 */
        xmpp_iq_fail(iq, STANZA_ERROR_FEATURE_NOT_IMPLEMENTED);
        return;
    }
    p.left =
        p.rsm.has_max && p.rsm.max < PUBSUB_DISCO_PAGE_MAX ? p.rsm.max : PUBSUB_DISCO_PAGE_MAX;
    int rc = 0;
    READ_EACH (read_item_nodes, it, xmpp_iq_view(iq), iq->to.domain, &rc)
        if (!pubsub_disco_add_node(&p, it.node, it.row))
            break;
    if (rc < 0) {
        xmpp_iq_fail(iq, STANZA_ERROR_INTERNAL_SERVER_ERROR);
        return;
    }
    if (p.rsm.is_present || p.is_cut)
        rsm_add_page(iq->arena, p.query, &p.page);
    xmpp_iq_result(iq, p.query);
}

static void pubsub_disco_items(struct xmpp_iq *iq, struct span name,
                               const Store__ItemNodeRow *node)
{
    struct xml_node *query = disco_items(iq->arena, name);
    const enum refusal refusal = pubsub_privilege_read_refusal(node, iq->requester);

    if (refusal) {
        xmpp_iq_fail_with(iq, pubsub_change_error(iq->arena, refusal));
        return;
    }
    int rc = 0;
    READ_EACH (read_item_list, it, xmpp_iq_view(iq), iq->to.domain, name, &rc)
        if (!read_wall_separates(xmpp_iq_view(iq), iq->requester, span_text(it.row->publisher)))
            disco_add_item(iq->arena, query, iq->to.domain,
                           arena_copy(iq->arena, span_text(it.row->id)));
    if (rc < 0)
        xmpp_iq_fail(iq, STANZA_ERROR_INTERNAL_SERVER_ERROR);
    else
        xmpp_iq_result(iq, query);
}

static void pubsub_disco_metadata(struct xmpp_iq *iq, struct span name,
                                  const Store__ItemNodeRow *node)
{
    struct arena *arena = iq->arena;
    struct xml_node *query = disco_info(arena, &disco_leaf, name);
    struct xml_node *form = dataform_new(arena, "result", XMPP_NS_PUBSUB "#meta-data");
    char created[XMPP_TIME_SIZE];

    xmpp_time_format(node->created_us, created);
    dataform_add_field(arena, form, "pubsub#title", "text-single",
                       span_text(node->options->title));
    dataform_add_field(arena, form, "pubsub#type", "text-single",
                       span_text(node->options->type));
    dataform_add_field(arena, form, "pubsub#creator", "jid-single", span_text(node->creator));
    dataform_add_field(arena, form, "pubsub#creation_date", "text-single", span_text(created));
    dataform_add_field(arena, form, "pubsub#num_subscribers", "text-single",
                       decimal_text(arena, node->options->n_subscribers));
    struct xml_node *owners =
        dataform_add_field(arena, form, "pubsub#owner", "jid-multi", SPAN_NONE);
    for (size_t i = 0; i < node->n_members; i++)
        if (node->members[i]->affiliation == PUBSUB_PRIVILEGE(OWNER))
            xml_node_add_leaf(arena, owners, "value", span_text(node->members[i]->address));
    xml_node_add(query, form);
    xmpp_iq_result(iq, query);
}

void pubsub_disco_handle(struct xmpp_iq *iq, const struct xml_node *payload)
{
    struct span name = SPAN_NONE;
    const bool is_info = disco_parse(payload, &name) == DISCO_INFO;
    READ_OWNED Store__ItemNodeRow *node = NULL;

    if (name.size == 0 && is_info)
        xmpp_iq_result(iq, disco_info(iq->arena, &pubsub_disco_service, SPAN_NONE));
    else if (name.size == 0)
        pubsub_disco_nodes(iq, payload);
    else if (read_item_node(xmpp_iq_view(iq), iq->to.domain, name, &node) != 1 ||
             !pubsub_disco_is_visible(node, iq->requester))
        xmpp_iq_fail(iq, STANZA_ERROR_ITEM_NOT_FOUND);
    else if (is_info)
        pubsub_disco_metadata(iq, name, node);
    else
        pubsub_disco_items(iq, name, node);
}
