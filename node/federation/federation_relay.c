/* SPDX-License-Identifier: Apache-2.0 */
#include "node/federation/federation_relay.h"

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/macros.h"
#include "node/im/core/im.h"
#include "node/peering/peering_item.h"
#include "node/xmpp/core/xmpp_render.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "replication/apply/peer/apply_outbox.h"

enum {
    RELAY_QUEUE_SHARE = 2,       /* other servers may fill 1/n of a peer's queue */
    RELAY_ANSWER_MAX = 16 << 10, /* bytes of an answer that several peers get */
    RELAY_TRANSIENT_MAX = PEERING_CONTEXT_FRAME_MAX - (32 << 10), /* bytes */
};

/* ---- To the home ------------------------------------------------------------------------ */

static const char *relay_text(const struct federation_input *in, const Store__PeerRow *home,
                              const char *state)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};

    strbuf_printf(&text, "The recipient's home cluster %s %s", home->name, state);
    return federation_input_text(in, strbuf_span(&text));
}

static char *relay_xml(const struct federation_input *in, const struct xml_node *node)
{
    CLEANUP(strbuf_done) struct strbuf xml = {0};

    xml_writer_node(&xml, node, SPAN(XMPP_NS_CLIENT));
    return federation_input_text(in, strbuf_span(&xml));
}

/* A request or a room join, whose sender waits for the answer. */
static bool relay_is_awaited(const struct federation_input *in)
{
    return in->stanza.kind == STANZA_IQ || (in->stanza.type == STANZA_AVAILABLE &&
                                            xml_node_child(in->stanza.node, "x", XMPP_NS_MUC));
}

/* Leaving a room cannot be refused, so only the queue's own limit applies to that. */
static bool relay_has_space(const struct federation_input *in, uint64_t home)
{
    const Store__PeerQueueRow *queue = read_peer_queue(in->context->view, home, in->arena);

    return queue &&
           (in->stanza.type == STANZA_UNAVAILABLE ||
            ((uint64_t)(queue->count - queue->bulk_count) * RELAY_QUEUE_SHARE < queue->max &&
             (queue->size - queue->bulk_size) * RELAY_QUEUE_SHARE < APPLY_OUTBOX_SIZE_MAX));
}

static void relay_send(struct federation_input in, const Store__PeerRow *home,
                       bool is_by_dialback)
{
    const Peering__FederationPolicy *policy = read_peer_federation_policy(home);
    const char *unreachable = relay_text(&in, home, "is unreachable");
    const bool is_durable = federation_input_is_durable(&in);
    char *xml = relay_xml(&in, in.stanza.node);
    Peering__Stanza stanza = PEERING__STANZA__INIT;
    Peering__Relayed relayed = PEERING__RELAYED__INIT;
    Peering__Item item = PEERING__ITEM__INIT;

    stanza.from = federation_input_text(&in, in.stanza.from);
    stanza.to = federation_input_text(&in, in.stanza.to);
    stanza.id = federation_input_text(&in, in.stanza.id);
    stanza.body = (ProtobufCBinaryData){strlen(xml), (uint8_t *)xml};
    if (in.stanza.kind == STANZA_IQ && stanza_may_answer(&in.stanza)) /* see PACKET_RELAYED */
        stanza.origin_id = relay_xml(
            &in, stanza_error_node(in.arena, STANZA_ERROR_REMOTE_SERVER_TIMEOUT, unreachable));
    relayed.stanza = &stanza;
    relayed.is_message = in.stanza.kind == STANZA_MESSAGE;
    stanza.kind = relayed.is_message ? xmpp_render_kind_of(&in.stanza) : PACKET_NORMAL;
    relayed.is_by_dialback = is_by_dialback;
    relayed.stream = in.origin.stream;
    item.body_case = PEERING__ITEM__BODY_RELAYED;
    item.relayed = &relayed;
    in.origin.home = home->id;
    in.origin.digest = federation_input_digest(&in.stanza, true);

    /* The home could not send an error to a domain that it does not permit. */
    if (!federation_context_lists_permit(policy->allow, policy->deny, in.from.domain) ||
        (is_by_dialback && !policy->accepts_dialback))
        federation_input_refuse(&in, STANZA_ERROR_POLICY_VIOLATION);
    else if (!home->is_up && relay_is_awaited(&in))
        federation_input_explain(&in, STANZA_ERROR_REMOTE_SERVER_TIMEOUT, unreachable);
    else if (peering__item__get_packed_size(&item) >
             (is_durable ? (size_t)APPLY_OUTBOX_ITEM_MAX : (size_t)RELAY_TRANSIENT_MAX))
        federation_input_refuse(&in, STANZA_ERROR_RESOURCE_CONSTRAINT);
    else if (is_durable && !relay_has_space(&in, home->id))
        federation_input_explain(&in, STANZA_ERROR_RESOURCE_CONSTRAINT,
                                 relay_text(&in, home, "has too many stanzas waiting"));
    else
        federation_input_add(
            &in, &item, is_durable ? FEDERATION_INBOX_DURABLE : FEDERATION_INBOX_TRANSIENT);
}

bool federation_relay_pass(struct federation_input *in, bool is_by_dialback)
{
    const struct federation_context *c = in->context;

    /* Any cluster of the domain may have sent the ping or push notification that this answers.
     */
    if (in->stanza.kind == STANZA_IQ && !stanza_may_answer(&in->stanza) &&
        span_is_none(in->to.local)) {
        const struct read_peer_list peers = federation_context_peers(c, in->arena);
        for (size_t i = 0; i < peers.count; i++)
            if (read_peer_serves(peers.rows[i], in->to.domain) &&
                xml_writer_size(in->stanza.node, SPAN(XMPP_NS_CLIENT)) <= RELAY_ANSWER_MAX)
                relay_send(*in, peers.rows[i], is_by_dialback);
        return false;
    }
    const uint64_t peer = c->settings.is_with_peers ? im_peer_of(c->im, in->stanza.to) : 0;
    const Store__PeerRow *home = peer ? read_peer(c->view, peer, in->arena) : NULL;
    if (!home || !read_peer_federation_policy(home))
        return false;
    relay_send(*in, home, is_by_dialback);
    return true;
}

/* ---- At the home ------------------------------------------------------------------------ */

/* Returns whether the stanza is valid, and from a permitted domain to one of ours. */
static bool relay_admit(struct federation_input *in, const Peering__Relayed *relayed)
{
    const struct federation_context *c = in->context;
    const struct xml_node *content = peering_item_parse(relayed->stanza->body, in->arena);
    const struct xml_node *node = content ? xml_node_child(content, NULL, NULL) : NULL;
    enum stanza_error_condition condition = STANZA_ERROR_BAD_REQUEST;

    if (!node || stanza_parse(UNCONST(node), &in->stanza, &condition) != 0 ||
        address_parse_in(span_text(relayed->stanza->from), in->arena, &in->from) < 0 ||
        address_parse_in(span_text(relayed->stanza->to), in->arena, &in->to) < 0)
        return false;
    in->stanza.from = address_full(&in->from);
    in->stanza.to = address_full(&in->to);
    return federation_context_permits(c, in->from.domain) &&
           federation_context_serves(c, in->to.domain);
}

struct peering_context_relayed *
federation_relay_convert(struct im_worker *w, const Peering__Item *item, struct arena *arena)
{
    struct peering_context_relayed *result = arena_zeroed(arena, sizeof(*result));
    struct im *im = im_worker_im(w);
    struct federation_context context = {.im = im, .worker = w, .view = im_view(im)};
    struct federation_input in = {.context = &context, .relayed = result, .arena = arena};
    struct cluster_settings settings;

    cluster_settings_get(&settings, context.view);
    context.settings = settings.federation;
    store__peer_relay__init(&result->origin);
    if (!relay_admit(&in, item->relayed)) {
        if (item->position && item->relayed->is_message)
            result->item = UNCONST(item);
        return result;
    }
    if (!context.settings.is_with_peers ||
        (item->relayed->is_by_dialback && !context.settings.accepts_dialback))
        federation_input_refuse(&in, STANZA_ERROR_POLICY_VIOLATION);
    else if (in.to.local.size && im_peer_of(im, in.stanza.to))
        federation_input_explain(&in, STANZA_ERROR_RECIPIENT_UNAVAILABLE,
                                 "The recipient is moving to another cluster");
    else
        federation_input_take(&in);
    if (item->position && !result->is_durable)
        result->item = NULL;
    if (result->item)
        result->item->position = item->position;
    result->origin.digest = in.origin.digest;
    result->origin.arrival = (uint64_t)item->relayed->stream << 32 |
                             (uint32_t)(item->position ? item->position : monoclock_us());
    return result;
}
