/* SPDX-License-Identifier: Apache-2.0 */
#include "node/federation/component_session.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "node/federation/component_queue.h"
#include "node/federation/federation_input.h"
#include "node/federation/federation_render.h"
#include "node/im/core/im.h"
#include "node/im/core/packet.h"
#include "node/im/core/presence.h"
#include "node/im/remote/remote_domain.h"
#include "node/im/remote/remote_input.h"
#include "node/im/room/rooms.h"
#include "node/peering/peering_stanza.h"
#include "node/xmpp/core/server_info.h"
#include "node/xmpp/core/stream_channel.h"
#include "node/xmpp/core/xmpp_iq.h"
#include "node/xmpp/core/xmpp_render.h"
#include "node/xmpp/iq/iq_push.h"
#include "node/xmpp/iq/iq_router.h"
#include "node/xmpp/iq/iq_upload.h"
#include "proto/auth/address.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/disco.h"
#include "proto/xmpp/core/stanza_id.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/ext/entity_query.h"
#include "proto/xmpp/im/message_class.h"
#include "proto/xmpp/im/presence_stanza.h"
#include "proto/xmpp/stream/stream_error.h"

struct component_session {
    struct message message; /* carries the session to its worker */
    struct im *im;
    struct stream_channel *channel;
    char *domain;
    struct remote_domain *remote;  /* NULL: closed */
    struct component_queue *queue; /* the same */
    const struct upload_config *uploads;
};

/* A stanza from the component. */
struct component_stanza {
    struct component_session *component;
    struct arena *arena;
    struct stanza stanza;
    struct address from, to;
};

/* ---- To the component ------------------------------------------------------------------- */

static void component_write(const struct component_session *f, const struct strbuf *out)
{
    if (f->queue)
        component_queue_flush(f->queue);
    stream_channel_write(f->channel, 0, strbuf_span(out));
}

static void component_write_queued(void *arg, struct span stanzas)
{
    const struct component_session *f = arg;
    stream_channel_write(f->channel, 0, stanzas);
}

static void component_detach(struct component_session *f)
{
    component_queue_close(STEAL(f->queue));
    remote_domain_close(STEAL(f->remote));
}

static void component_fail(struct component_session *f, enum stream_error_condition condition)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    if (!f->remote)
        return;
    component_detach(f);
    stream_error_format(&out, condition, NULL, SPAN_NONE);
    stream_channel_shut(f->channel, strbuf_span(&out));
}

static void component_packet(void *arg, const struct packet *p, const char *reason)
{
    const struct component_session *f = arg;
    CLEANUP(strbuf_done) struct strbuf out = {0};
    CLEANUP(arena_done) struct arena arena = {0};
    if (reason) {
        xmpp_render_bounce(arg, p, reason, &out);
    } else if (p->room.size && !packet_is_message(p)) { /* an occupant's IQ */
        (void)federation_render_packet(p, NULL, &out);
    } else {
        xml_writer_node(&out, xmpp_render_plain(&arena, p, p->from), SPAN(XMPP_NS_CLIENT));
    }
    component_write(f, &out);
}

static void component_presence(void *arg, const struct presence *p)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    xmpp_render_presence_to(p, p->to, &out);
    component_write(arg, &out);
}

static void component_window(void *arg, bool is_open)
{
    const struct component_session *f = arg;
    stream_channel_pause(f->channel, !is_open);
}

static void component_replaced(void *arg)
{
    component_fail(arg, STREAM_ERROR_CONFLICT);
}

static const struct remote_domain_frontend component_frontend = {.packet = component_packet,
                                                                 .presence = component_presence,
                                                                 .window = component_window,
                                                                 .replaced =
                                                                     component_replaced};

/* ---- From the component ----------------------------------------------------------------- */

static void component_refuse(const struct component_stanza *in,
                             enum stanza_error_condition condition)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    if (!stanza_may_answer(&in->stanza))
        return;
    xml_writer_node(&out, stanza_error_reply(in->arena, &in->stanza, condition, NULL),
                    SPAN(XMPP_NS_CLIENT));
    component_write(in->component, &out);
}

static void component_body(const struct component_stanza *in, struct strbuf *out)
{
    xml_writer_children(out, in->stanza.node, SPAN(XMPP_NS_CLIENT));
}

static void component_send(const struct component_stanza *in)
{
    static const enum packet_class classes[] = {[MESSAGE_CLASS_PASS] = PACKET_TRANSIENT,
                                                [MESSAGE_CLASS_QUEUE] = PACKET_QUEUE,
                                                [MESSAGE_CLASS_KEEP] = PACKET_ARCHIVED};
    CLEANUP(strbuf_done) struct strbuf body = {0};
    const struct span origin_id = stanza_id_origin(in->stanza.node);
    struct message_class class = {.kind = MESSAGE_CLASS_PASS};
    if (in->stanza.kind == STANZA_MESSAGE)
        message_class_of(&in->stanza, &class);
    const struct im_worker *worker = im_worker_of(in->component->im, in->from.domain);
    class.kind = message_class_stored(&class, im_worker_settings(worker)->archives_receipts);
    component_body(in, &body);
    struct packet *p = packet_new(&(struct packet){
        .kind = xmpp_render_kind_of(&in->stanza),
        .class = classes[class.kind],
        .is_private = class.is_private,
        .has_no_content = class.has_no_content,
        .is_carbon_received = class.is_carbon_received,
        .is_important = true,
        .from = address_full(&in->from),
        .to = address_full(&in->to),
        .id = in->stanza.id,
        .lang = in->stanza.lang,
        .origin_id = origin_id,
        .body = strbuf_span(&body),
    });
    remote_domain_send(in->component->remote, p);
    packet_unref(p);
}

static void component_show(const struct component_stanza *in)
{
    static const enum presence_kind kinds[] = {
        [STANZA_AVAILABLE] = PRESENCE_AVAILABLE,
        [STANZA_UNAVAILABLE] = PRESENCE_UNAVAILABLE,
        [STANZA_SUBSCRIBE] = PRESENCE_SUBSCRIBE,
        [STANZA_SUBSCRIBED] = PRESENCE_SUBSCRIBED,
        [STANZA_UNSUBSCRIBE] = PRESENCE_UNSUBSCRIBE,
        [STANZA_UNSUBSCRIBED] = PRESENCE_UNSUBSCRIBED,
        [STANZA_ERROR] = PRESENCE_ERROR,
        [STANZA_PROBE] = PRESENCE_PROBE,
    };
    CLEANUP(strbuf_done) struct strbuf body = {0};
    struct presence_stanza parsed;
    if (presence_stanza_parse(&in->stanza, in->arena, &parsed) < 0) {
        component_refuse(in, STANZA_ERROR_BAD_REQUEST);
        return;
    }
    component_body(in, &body);
    struct presence *p = presence_new(&(struct presence){
        .kind = kinds[in->stanza.type],
        .priority = parsed.priority,
        .from = address_full(&in->from),
        .to = address_full(&in->to),
        .id = in->stanza.id,
        .lang = in->stanza.lang,
        .body = strbuf_span(&body),
        .stamp_us = monoclock_wall_us(),
    });
    remote_domain_send_presence(in->component->remote, p);
    presence_unref(p);
}

/* Treats stored messages, subscription stanzas and all traffic of rooms, like another server's.
 * Returns false for any other stanza. */
static bool component_federate(const struct component_stanza *from)
{
    struct im *im = from->component->im;
    struct im_worker *w = im_worker_of(im, from->from.domain);
    struct federation_context context = {.im = im, .worker = w, .view = im_view(im)};
    struct peering_context_relayed result = {.item = NULL};
    struct federation_input in = {.context = &context,
                                  .relayed = &result,
                                  .arena = from->arena,
                                  .stanza = from->stanza,
                                  .from = from->from,
                                  .to = from->to,
                                  .is_component = true};
    struct remote_input_queue *queue = remote_domain_input(from->component->remote);
    Store__PeerChange change = STORE__PEER_CHANGE__INIT;
    Store__PeerLimits limits = STORE__PEER_LIMITS__INIT;
    uint8_t secret[APPLY_ROOM_SECRET_SIZE];

    const bool is_stored =
        in.to.local.size && im_is_local(im, in.stanza.to) && federation_input_is_durable(&in);
    if (!queue || !(is_stored || rooms_is(im, in.stanza.to)))
        return false;
    federation_input_take(&in);
    if (result.item && !result.is_durable)
        peering_stanza_take(w, result.item, queue->last_index);
    if (!result.item || !result.is_durable)
        return true;
    peering_context_limits(w, result.item, secret, &limits);
    limits.is_approved = limits.may_create = false; /* only for local users */
    limits.is_addressed = result.is_addressed;
    change.step = STORE__PEER_CHANGE__STEP__FEDERATION_RECEIVE;
    change.item = result.item;
    change.limits = &limits;
    remote_input_federated(queue, address_bare(&in.to), in.stanza.id, &change,
                           peering_stanza_refused);
    return true;
}

static struct xmpp_iq component_request(const struct component_stanza *in)
{
    return (struct xmpp_iq){.worker = im_worker_of(in->component->im, in->from.domain),
                            .uploads = in->component->uploads,
                            .requester = address_bare(&in->from),
                            .arena = in->arena,
                            .stanza = &in->stanza,
                            .to = in->to};
}

/* Handles an IQ addressed to the server. */
static void component_ask(const struct component_stanza *in)
{
    const struct xml_node *payload = stanza_payload(&in->stanza);
    CLEANUP(strbuf_done) struct strbuf out = {0};
    struct span node;
    if (!stanza_may_answer(&in->stanza)) {
        if (!component_queue_answered(in->component->queue, in->stanza.id))
            iq_push_answered(im_worker_of(in->component->im, in->from.domain), &in->stanza,
                             address_full(&in->from));
        return;
    }
    struct xml_node *result = stanza_result(in->arena, &in->stanza);
    const enum disco_request request = payload ? disco_parse(payload, &node) : DISCO_NONE;
    if (request == DISCO_ITEMS && span_is_none(node)) {
        struct xmpp_iq iq = component_request(in);
        iq_router_handle(&iq);
        return;
    }
    if (request == DISCO_INFO)
        xml_node_add(result, server_info(im_view(in->component->im), in->arena, node));
    else if (request == DISCO_ITEMS)
        xml_node_add(result, disco_items(in->arena, node));
    else if (!payload || entity_query_parse(payload, false) != ENTITY_QUERY_PING) {
        component_refuse(in, STANZA_ERROR_SERVICE_UNAVAILABLE);
        return;
    }
    xml_writer_node(&out, result, SPAN(XMPP_NS_CLIENT));
    component_write(in->component, &out);
}

static void component_route(struct component_stanza *in)
{
    const struct component_session *f = in->component;
    const bool is_request = in->stanza.type == STANZA_GET || in->stanza.type == STANZA_SET;
    struct xmpp_iq iq = component_request(in);

    in->stanza.from = address_full(&in->from);
    in->stanza.to = address_full(&in->to);
    if (component_federate(in))
        return;
    const bool is_local = im_is_local(f->im, in->stanza.to);
    const bool is_to_server = is_local && span_equal(in->stanza.to, in->to.domain);
    if (in->stanza.kind == STANZA_PRESENCE)
        component_show(in);
    else if (is_to_server && in->stanza.kind == STANZA_IQ)
        component_ask(in);
    else if (is_to_server)
        component_refuse(in, STANZA_ERROR_SERVICE_UNAVAILABLE);
    else if (is_request && is_local && address_is_bare(&in->to))
        iq_router_handle(&iq);
    else if (is_request && !is_local && iq_upload_is_for(f->uploads, in->to.domain))
        iq_upload_handle(&iq);
    else
        component_send(in);
}

/* Moves a stanza from the component namespace to jabber:client. */
static void component_adopt(struct xml_node *node)
{
    const struct span old = SPAN(XMPP_NS_COMPONENT), new = SPAN(XMPP_NS_CLIENT);
    if (span_equal(node->ns, old))
        node->ns = new;
    for (struct xml_node *child = node->first_child; child; child = child->next)
        if (span_equal(child->ns, old))
            child->ns = new;
}

static void component_stanza(void *arg, struct arena *arena, struct xml_node *node)
{
    struct component_session *f = arg;
    struct component_stanza in = {.component = f, .arena = arena};
    enum stanza_error_condition condition = STANZA_ERROR_BAD_REQUEST;
    if (!f->remote)
        return; /* the stream has already failed */
    component_adopt(node);
    const int rc = stanza_parse(node, &in.stanza, &condition);
    if (rc == STANZA_FOREIGN) {
        component_fail(f, STREAM_ERROR_UNSUPPORTED_STANZA_TYPE);
    } else if (span_is_none(in.stanza.to) || span_is_none(in.stanza.from)) {
        component_fail(f, STREAM_ERROR_IMPROPER_ADDRESSING);
    } else if (address_parse_in(in.stanza.from, arena, &in.from) < 0 ||
               !span_is(in.from.domain, f->domain)) {
        component_fail(f, STREAM_ERROR_INVALID_FROM);
    } else if (rc == STANZA_INVALID) {
        component_refuse(&in, condition);
    } else if (address_parse_in(in.stanza.to, arena, &in.to) < 0) {
        component_refuse(&in, STANZA_ERROR_JID_MALFORMED);
    } else {
        component_route(&in);
    }
}

/* ---- Lifecycle --------------------------------------------------------------------------- */

static void component_session_free(struct component_session *f)
{
    free(f->domain);
    free(f);
}

static void component_gone(void *arg, bool is_orderly)
{
    struct component_session *f = arg;
    (void)is_orderly;
    if (f->remote)
        component_detach(f);
    stream_channel_release(f->channel);
    component_session_free(f);
}

static void component_drained(void *arg, uint64_t seq)
{
    (void)arg;
    (void)seq;
}

static const struct stream_channel_upper component_channel = {
    .stanza = component_stanza, .drained = component_drained, .gone = component_gone};

static void component_arrived(struct message *message, void *owner)
{
    struct component_session *f = CONTAINER_OF(message, struct component_session, message);
    (void)owner;
    stream_channel_join(f->channel, &component_channel, f);
    f->remote = remote_domain_open(im_worker_of(f->im, span_text(f->domain)),
                                   span_text(f->domain), &component_frontend, f);
    f->queue = component_queue_open(im_worker_of(f->im, span_text(f->domain)), f->domain,
                                    component_write_queued, f);
}

static void component_rejected(struct message *message)
{
    component_session_free(CONTAINER_OF(message, struct component_session, message));
}

int component_session_start(struct im *im, const struct upload_config *uploads,
                            struct stream_channel *channel, struct span domain)
{
    struct component_session *f = mem_zeroed(1, sizeof(*f));
    f->message = (struct message){.deliver = component_arrived, .discard = component_rejected};
    f->im = im;
    f->uploads = uploads;
    f->channel = channel;
    f->domain = mem_text(domain.ptr, domain.size);
    const int rc = loop_post(im_loop_of(im, domain), &f->message);
    if (rc < 0)
        component_session_free(f);
    return rc;
}
