/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/pubsub/pubsub_service.h"

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "node/im/core/im.h"
#include "node/xmpp/core/xmpp_iq.h"
#include "node/xmpp/pep/iq_pubsub.h"
#include "node/xmpp/pep/pubsub_change.h"
#include "node/xmpp/pep/pubsub_page.h"
#include "node/xmpp/pubsub/pubsub_disco.h"
#include "node/xmpp/pubsub/pubsub_members.h"
#include "proto/xmpp/core/disco.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/ext/pubsub_admin.h"
#include "replication/apply/refusal.h"
#include "replication/apply/user/apply_pubsub.h"
#include "replication/apply/user/pubsub_privilege.h"
#include "replication/read/read_item.h"

static_assert((int)PUBSUB_ADMIN_MODEL_OPEN == (int)STORE__PUBSUB_PUBLISH_MODEL__PUBLISH_OPEN,
              "the publish models have the same order");

static const struct pubsub_stanza_options pubsub_service_defaults = {
    .access = PUBSUB_STANZA_OPEN, .last = PUBSUB_STANZA_LAST_ON_SUBSCRIBE, .items_max = 100};

bool pubsub_service_is(const struct im *im, struct span address)
{
    const struct span prefix = SPAN(APPLY_PUBSUB_SERVICE);

    return span_has_prefix(address, prefix) &&
           span_equal(span_from(address, prefix.size), im_domain(im)) &&
           im_realm(im, address) == ROUTING_ELSEWHERE;
}

void pubsub_service_list(const struct xmpp_iq *iq, struct xml_node *items)
{
    const struct im *im = im_worker_im(iq->worker);
    CLEANUP(strbuf_done) struct strbuf address = {0};

    strbuf_add_text(&address, APPLY_PUBSUB_SERVICE);
    strbuf_add(&address, im_domain(im));
    if (pubsub_service_is(im, strbuf_span(&address)))
        disco_add_item(iq->arena, items, arena_copy(iq->arena, strbuf_span(&address)),
                       SPAN("Publish-subscribe"));
}

/* Retrieves items, or the configuration form. */
static void pubsub_service_read(struct xmpp_iq *iq, const struct pubsub_stanza *request)
{
    READ_OWNED Store__ItemNodeRow *node = NULL;

    if (read_item_node(xmpp_iq_view(iq), iq->to.domain, request->node, &node) != 1) {
        xmpp_iq_fail(iq, STANZA_ERROR_ITEM_NOT_FOUND);
        return;
    }
    const enum refusal refusal = pubsub_privilege_read_refusal(node, iq->requester);
    const struct pubsub_stanza_options options = iq_pubsub_options_of(iq->arena, node->options);
    if (request->kind == PUBSUB_STANZA_ITEMS && refusal)
        xmpp_iq_fail_with(iq, pubsub_change_error(iq->arena, refusal));
    else if (request->kind == PUBSUB_STANZA_ITEMS)
        pubsub_page_answer(iq, request);
    else if (pubsub_privilege_of(node, iq->requester) != PUBSUB_PRIVILEGE(OWNER))
        xmpp_iq_fail(iq, STANZA_ERROR_FORBIDDEN);
    else
        xmpp_iq_result(
            iq, pubsub_admin_configuration(iq->arena, request->node, &options,
                                           (enum pubsub_admin_model)node->publish_model));
}

static void pubsub_service_fill_defaults(struct pubsub_stanza_options *o)
{
    if (!(o->fields & PUBSUB_STANZA_HAS_ACCESS))
        o->access = pubsub_service_defaults.access;
    if (!(o->fields & PUBSUB_STANZA_HAS_LAST))
        o->last = pubsub_service_defaults.last;
    if (!(o->fields & PUBSUB_STANZA_HAS_ITEMS_MAX))
        o->items_max = pubsub_service_defaults.items_max;
    o->fields |=
        PUBSUB_STANZA_HAS_ACCESS | PUBSUB_STANZA_HAS_LAST | PUBSUB_STANZA_HAS_ITEMS_MAX;
}

/* The service receives no presence, so it refuses the options that depend on it. */
static void pubsub_service_change(struct xmpp_iq *iq, const struct xml_node *payload,
                                  struct pubsub_stanza *request)
{
    struct pubsub_stanza_options *o = &request->options;
    struct pubsub_stanza_refusal refusal = {.condition = STANZA_ERROR_NOT_ACCEPTABLE};
    Store__PubsubChange change = STORE__PUBSUB_CHANGE__INIT;
    enum pubsub_admin_model model = PUBSUB_ADMIN_MODEL_UNSET;

    if ((o->fields & PUBSUB_STANZA_HAS_ACCESS) && o->access != PUBSUB_STANZA_OPEN &&
        o->access != PUBSUB_STANZA_WHITELIST)
        refusal.detail = "unsupported-access-model";
    if (refusal.detail || !pubsub_admin_parse_model(payload, iq->arena, &model) ||
        ((o->fields & PUBSUB_STANZA_HAS_LAST) && o->last == PUBSUB_STANZA_LAST_ON_PRESENCE)) {
        xmpp_iq_fail_with(iq, pubsub_stanza_error(iq->arena, &refusal));
        return;
    }
    if (request->kind == PUBSUB_STANZA_CREATE)
        pubsub_service_fill_defaults(o);
    change.node = arena_text(iq->arena, request->node);
    change.nodes_max = PUBSUB_SERVICE_NODES_MAX;
    change.has_publish_model = model != PUBSUB_ADMIN_MODEL_UNSET;
    if (change.has_publish_model)
        change.publish_model = (Store__PubsubPublishModel)model;
    pubsub_change_request(iq, request, &change);
}

static void pubsub_service_dispatch(struct xmpp_iq *iq, const struct xml_node *payload,
                                    struct pubsub_stanza *request)
{
    switch (request->kind) {
    case PUBSUB_STANZA_ITEMS:
    case PUBSUB_STANZA_OPTIONS:
        pubsub_service_read(iq, request);
        return;
    case PUBSUB_STANZA_DEFAULTS:
        xmpp_iq_result(iq, pubsub_admin_configuration(iq->arena, SPAN_NONE,
                                                      &pubsub_service_defaults,
                                                      PUBSUB_ADMIN_MODEL_PUBLISHERS));
        return;
    case PUBSUB_STANZA_CANCEL:
        xmpp_iq_result(iq, NULL);
        return;
    case PUBSUB_STANZA_SUBSCRIBE:
    case PUBSUB_STANZA_UNSUBSCRIBE:
        pubsub_members_subscribe(iq, request);
        return;
    case PUBSUB_STANZA_PUBLISH:
    case PUBSUB_STANZA_RETRACT:
    case PUBSUB_STANZA_CREATE:
    case PUBSUB_STANZA_CONFIGURE:
    case PUBSUB_STANZA_DELETE:
    case PUBSUB_STANZA_PURGE:
        pubsub_service_change(iq, payload, request);
        return;
    }
}

static void pubsub_service_request(struct xmpp_iq *iq, const struct xml_node *payload)
{
    const bool is_set = iq->stanza->type == STANZA_SET;
    struct xml_node *create = xml_node_child(payload, "create", XMPP_NS_PUBSUB);
    struct pubsub_stanza_refusal refusal = {0};
    struct pubsub_stanza request = {0};
    struct pubsub_admin list = {0};

    /* XEP-0060, 8.1.1: instant node. */
    if (create && span_is_none(xml_node_attr(create, "node")))
        xml_node_set(iq->arena, create, "node", pubsub_change_new_id(iq->arena));
    int rc = pubsub_admin_parse(payload, is_set, iq->arena, &list, &refusal);
    if (rc == 0)
        rc = pubsub_stanza_parse(payload, is_set, iq->arena, &request, &refusal);
    if (rc < 0)
        xmpp_iq_fail_with(iq, pubsub_stanza_error(iq->arena, &refusal));
    else if (rc == 1)
        pubsub_members_handle(iq, &list);
    else
        pubsub_service_dispatch(iq, payload, &request);
}

void pubsub_service_handle(struct xmpp_iq *iq)
{
    const struct xml_node *payload = stanza_payload(iq->stanza);
    const bool is_get = iq->stanza->type == STANZA_GET;
    struct span node = SPAN_NONE;

    if (xml_node_is(payload, "pubsub", XMPP_NS_PUBSUB) ||
        xml_node_is(payload, "pubsub", XMPP_NS_PUBSUB_OWNER))
        pubsub_service_request(iq, payload);
    else if (is_get && disco_parse(payload, &node) != DISCO_NONE)
        pubsub_disco_handle(iq, payload);
    else if (is_get && xml_node_is(payload, "ping", XMPP_NS_PING))
        xmpp_iq_result(iq, NULL);
    else
        xmpp_iq_fail(iq, STANZA_ERROR_SERVICE_UNAVAILABLE);
}
