/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/iq/iq_entity.h"

#include <sys/utsname.h>

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "node/im/core/im.h"
#include "node/im/core/session_state.h"
#include "node/im/remote/remote_domain.h"
#include "node/im/room/rooms.h"
#include "node/xmpp/core/server_info.h"
#include "node/xmpp/core/xmpp_iq.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "node/xmpp/iq/iq_command.h"
#include "node/xmpp/iq/iq_push.h"
#include "node/xmpp/iq/iq_upload.h"
#include "node/xmpp/pep/iq_pubsub.h"
#include "node/xmpp/pubsub/pubsub_service.h"
#include "proto/xmpp/core/disco.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/ext/entity_query.h"
#include "proto/xmpp/im/carbons.h"
#include "replication/read/read.h"
#include "replication/read/read_privacy.h"

/* Whether the requester is a subscriber, and no list denies it stanzas of this kind. */
static bool entity_admits(const struct xmpp_iq *iq, enum read_privacy_kind kind)
{
    READ_OWNED Store__RosterRow *row = NULL;
    if (span_is_none(iq->to.local) || span_equal(address_full(&iq->to), iq->requester))
        return true; /* the server, or the requester's own account */
    const int rc =
        read_roster_item(xmpp_iq_view(iq), address_bare(&iq->to), iq->requester, &row);
    if (rc <= 0)
        return false;
    const bool is_shown = row->is_from;
    const struct span from =
        iq->xmpp ? session_info_address(iq->xmpp->session) : iq->stanza->from;
    return is_shown &&
           read_privacy_blocks(xmpp_iq_view(iq), address_bare(&iq->to), kind, from) == 0;
}

bool iq_entity_is_shown(const struct xmpp_iq *iq)
{
    return entity_admits(iq, READ_PRIVACY_PRESENCE_OUT);
}

/* The server's own caps node gives the same result as no node. Other nodes are unknown. */
static void entity_server_info(struct xmpp_iq *iq, struct span node)
{
    CLEANUP(strbuf_done) struct strbuf ver = {0};

    server_info_ver(xmpp_iq_view(iq), &ver);
    if (span_is_none(node) || disco_is_caps_node(node, strbuf_span(&ver)))
        xmpp_iq_result(iq, server_info(xmpp_iq_view(iq), iq->arena, node));
    else
        xmpp_iq_fail(iq, STANZA_ERROR_ITEM_NOT_FOUND);
}

static void entity_account_info(struct xmpp_iq *iq)
{
    struct xml_node *query = disco_info(iq->arena, &disco_account, SPAN_NONE);

    if (xmpp_iq_is_of_guest(iq))
        xml_node_set(iq->arena, query->first_child, "type", SPAN("guest"));
    iq_push_advertise(iq, query);
    xmpp_iq_result(iq, query);
}

static void entity_info(struct xmpp_iq *iq, struct span node)
{
    const bool is_own = span_equal(address_full(&iq->to), iq->requester);

    if (span_is_none(iq->to.local))
        entity_server_info(iq, node);
    else if (span_is_none(node) && is_own)
        entity_account_info(iq);
    else if (span_is_none(node))
        xmpp_iq_result(iq, disco_info(iq->arena, &disco_non_subscriber, node));
    else if (iq_pubsub_has_node(iq, node))
        xmpp_iq_result(iq, disco_info(iq->arena, &disco_leaf, node));
    else
        xmpp_iq_fail(iq, STANZA_ERROR_ITEM_NOT_FOUND);
}

struct entity_list {
    const struct xmpp_iq *iq;
    struct xml_node *query;
};

static bool entity_add_component(struct span domain, void *arg)
{
    const struct entity_list *list = arg;
    struct arena *arena = list->iq->arena;
    disco_add_item(arena, list->query, arena_copy(arena, domain), SPAN_NONE);
    return true;
}

static void entity_add_rooms(const struct xmpp_iq *iq, struct xml_node *query)
{
    CLEANUP(strbuf_done) struct strbuf service = {0};

    if (!im_worker_settings(iq->worker)->has_rooms)
        return;
    rooms_service(im_worker_im(iq->worker), &service);
    disco_add_item(iq->arena, query, arena_copy(iq->arena, strbuf_span(&service)),
                   SPAN("Rooms"));
}

static void entity_items(struct xmpp_iq *iq, struct span node)
{
    struct xml_node *query = disco_items(iq->arena, node);
    if (span_is_none(node))
        iq_pubsub_list(iq, query);
    if (span_is_none(node) && span_is_none(iq->to.local)) {
        entity_add_rooms(iq, query);
        iq_upload_list(iq, query);
    }
    if (span_is_none(node) && span_is_none(iq->to.local) && !xmpp_iq_is_of_guest(iq)) {
        pubsub_service_list(iq, query);
        remote_domain_each(im_worker_im(iq->worker), entity_add_component,
                           &(struct entity_list){iq, query});
    }
    xmpp_iq_result(iq, query);
}

void iq_entity_disco(struct xmpp_iq *iq, const struct xml_node *payload)
{
    struct span node = SPAN_NONE;
    const enum disco_request request = disco_parse(payload, &node);
    /* The answers name no resource, and must be the same while the user is invisible. */
    const bool is_admitted = entity_admits(iq, READ_PRIVACY_IQ);

    if (iq->stanza->type != STANZA_GET || request == DISCO_NONE)
        xmpp_iq_fail(iq, STANZA_ERROR_BAD_REQUEST);
    else if (request == DISCO_ITEMS && !is_admitted) /* XEP-0030, 8 */
        xmpp_iq_result(iq, disco_items(iq->arena, node));
    else if (!is_admitted)
        xmpp_iq_fail(iq, STANZA_ERROR_SERVICE_UNAVAILABLE);
    else if (request == DISCO_INFO)
        entity_info(iq, node);
    else if (span_is_none(iq->to.local) && span_is(node, XMPP_NS_COMMANDS) &&
             !xmpp_iq_is_of_guest(iq))
        iq_command_list(iq);
    else
        entity_items(iq, node);
}

void iq_entity_small(struct xmpp_iq *iq, const struct xml_node *payload)
{
    struct utsname system = {0};

    if (!iq_entity_is_shown(iq)) {
        xmpp_iq_fail(iq, STANZA_ERROR_SERVICE_UNAVAILABLE);
        return;
    }
    switch (entity_query_parse(payload, iq->stanza->type == STANZA_SET)) {
    case ENTITY_QUERY_NONE:
        xmpp_iq_fail(iq, STANZA_ERROR_BAD_REQUEST);
        return;
    case ENTITY_QUERY_PING:
    case ENTITY_QUERY_SESSION:
        xmpp_iq_result(iq, NULL);
        return;
    case ENTITY_QUERY_VERSION:
        (void)uname(&system);
        xmpp_iq_result(iq, entity_query_version(iq->arena, "presenced", PRESENCED_RELEASE,
                                                iq->xmpp ? system.sysname : NULL));
        return;
    case ENTITY_QUERY_TIME:
        xmpp_iq_result(iq, entity_query_time(iq->arena, monoclock_wall_us()));
        return;
    }
}

void iq_entity_carbons(struct xmpp_iq *iq, const struct xml_node *payload)
{
    if (iq->stanza->type != STANZA_SET) {
        xmpp_iq_fail(iq, STANZA_ERROR_BAD_REQUEST);
        return;
    }
    session_set_carbons(iq->xmpp->session, carbons_parse(payload) == CARBONS_ENABLE);
    xmpp_iq_result(iq, NULL);
}

void iq_entity_closing(struct xmpp_iq *iq, const struct xml_node *payload)
{
    (void)payload;
    if (iq->stanza->type != STANZA_SET) {
        xmpp_iq_fail(iq, STANZA_ERROR_BAD_REQUEST);
        return;
    }
    iq->xmpp->session->is_page_closed = true;
    xmpp_iq_result(iq, NULL);
}
