/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/session/xmpp_input.h"

#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "cluster/services/directory/directory_profile.h"
#include "node/im/core/im.h"
#include "node/im/core/packet.h"
#include "node/im/core/presence.h"
#include "node/im/room/rooms.h"
#include "node/im/session/session.h"
#include "node/xmpp/core/xmpp_body.h"
#include "node/xmpp/core/xmpp_iq.h"
#include "node/xmpp/core/xmpp_metrics.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "node/xmpp/iq/iq_router.h"
#include "node/xmpp/iq/iq_upload.h"
#include "node/xmpp/muc/muc_input.h"
#include "node/xmpp/pep/displayed_marker.h"
#include "node/xmpp/pep/user_avatar.h"
#include "node/xmpp/pep/xmpp_caps.h"
#include "node/xmpp/pubsub/pubsub_service.h"
#include "node/xmpp/session/xmpp_guest.h"
#include "node/xmpp/session/xmpp_rules.h"
#include "node/xmpp/session/xmpp_sm.h"
#include "proto/auth/address.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/stanza.h"
#include "proto/xmpp/core/stanza_id.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/im/csi.h"
#include "proto/xmpp/im/message_class.h"
#include "proto/xmpp/im/presence_stanza.h"

/* An inbound stanza. */
struct input_stanza {
    struct xmpp_session *xmpp;
    struct arena *arena;
    struct stanza stanza;
    uint64_t n;        /* its inbound stanza number */
    struct address to; /* normalized; the user's bare JID if `to` is absent */
    bool has_to;
    struct span flagged_by; /* as in struct packet */
};

static void input_answer(const struct input_stanza *in, enum stanza_error_condition condition)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    if (stanza_may_answer(&in->stanza)) {
        xml_writer_node(&out, stanza_error_reply(in->arena, &in->stanza, condition, NULL),
                        SPAN(XMPP_NS_CLIENT));
        session_write(in->xmpp->session, strbuf_span(&out));
    }
    session_handled(in->xmpp->session, in->n);
}

/* ---- Messages
 * --------------------------------------------------------------------------------- */

static void input_message(const struct input_stanza *in)
{
    static const enum packet_kind kinds[] = {
        [STANZA_NORMAL] = PACKET_NORMAL,     [STANZA_CHAT] = PACKET_CHAT,
        [STANZA_HEADLINE] = PACKET_HEADLINE, [STANZA_GROUPCHAT] = PACKET_GROUPCHAT,
        [STANZA_ERROR] = PACKET_ERROR,
    };
    static const enum packet_class classes[] = {
        [MESSAGE_CLASS_PASS] = PACKET_TRANSIENT,
        [MESSAGE_CLASS_QUEUE] = PACKET_QUEUE,
        [MESSAGE_CLASS_KEEP] = PACKET_ARCHIVED,
    };
    struct session *session = in->xmpp->session;
    CLEANUP(strbuf_done) struct strbuf body = {0};
    const bool keeps_receipts = im_worker_settings(in->xmpp->worker)->archives_receipts;
    struct message_class class;

    if (span_is_none(in->to.local)) { /* the server itself accepts no messages */
        input_answer(in, STANZA_ERROR_SERVICE_UNAVAILABLE);
        return;
    }
    message_class_of(&in->stanza, &class);
    xmpp_body_write(in->xmpp, in->stanza.node, &body);
    const enum message_class_kind stored = message_class_stored(&class, keeps_receipts);
    /* A receipt that arrives twice does no harm, so the store need not remember its ID. */
    const struct span origin_id =
        stored != class.kind ? SPAN("") : stanza_id_origin(in->stanza.node);
    struct packet *p = packet_new(&(struct packet){
        .kind = kinds[in->stanza.type],
        .class = classes[stored],
        .is_private = class.is_private,
        .has_no_content = class.has_no_content,
        .is_receipt =
            class.is_receipt && class.has_no_content && !keeps_receipts && !in->flagged_by.size,
        .flagged_by = in->flagged_by,
        .is_carbon_sent = class.is_carbon_sent,
        .is_carbon_received = class.is_carbon_received,
        .is_important = csi_weigh(&in->stanza) == CSI_SEND,
        .from = session_info_address(session),
        .to = address_full(&in->to),
        .id = in->stanza.id,
        .lang = xmpp_body_lang(in->xmpp, &in->stanza),
        .origin_id = span_is_none(origin_id) ? in->stanza.id : origin_id,
        .body = strbuf_span(&body),
    });
    session_send(session, in->n, p);
    packet_unref(p);
}

/* ---- Presence
 * --------------------------------------------------------------------------------- */

static const enum presence_kind input_presence_kinds[] = {
    [STANZA_AVAILABLE] = PRESENCE_AVAILABLE,
    [STANZA_UNAVAILABLE] = PRESENCE_UNAVAILABLE,
    [STANZA_SUBSCRIBE] = PRESENCE_SUBSCRIBE,
    [STANZA_SUBSCRIBED] = PRESENCE_SUBSCRIBED,
    [STANZA_UNSUBSCRIBE] = PRESENCE_UNSUBSCRIBE,
    [STANZA_UNSUBSCRIBED] = PRESENCE_UNSUBSCRIBED,
    [STANZA_ERROR] = PRESENCE_ERROR,
};

static void input_presence(const struct input_stanza *in)
{
    struct session *session = in->xmpp->session;
    struct presence_stanza parsed;
    CLEANUP(strbuf_done) struct strbuf body = {0};
    const bool is_subscription = presence_stanza_is_subscription(in->stanza.type);

    if (in->stanza.type == STANZA_PROBE) { /* only servers send probes */
        session_handled(session, in->n);
        return;
    }
    if (presence_stanza_parse(&in->stanza, in->arena, &parsed) < 0 ||
        (is_subscription && (!in->has_to || span_is_none(in->to.local)))) {
        input_answer(in, STANZA_ERROR_BAD_REQUEST);
        return;
    }
    if (in->stanza.type == STANZA_AVAILABLE)
        user_avatar_mark(in->xmpp, in->arena, in->stanza.node,
                         in->has_to && !directory_profile_may_see(im_view(in->xmpp->im),
                                                                  span_text(in->xmpp->user),
                                                                  address_full(&in->to)));
    xmpp_body_write(in->xmpp, in->stanza.node, &body);
    const struct span user = span_text(in->xmpp->user);
    struct presence *p = presence_new(&(struct presence){
        .kind = input_presence_kinds[in->stanza.type],
        .priority = parsed.priority,
        .from = is_subscription ? user : session_info_address(session),
        .to = is_subscription ? address_bare(&in->to)
              : in->has_to    ? address_full(&in->to)
                              : SPAN_NONE,
        .id = in->stanza.id,
        .lang = xmpp_body_lang(in->xmpp, &in->stanza),
        .body = strbuf_span(&body),
        .stamp_us = monoclock_wall_us(),
    });
    if (!is_subscription && !in->has_to)
        metric_add(in->xmpp->metrics->presence_updates, 1);
    if (is_subscription && span_equal(p->to, user))
        session_handled(session, in->n); /* users are implicitly subscribed to themselves */
    else if (is_subscription)
        session_subscribe(session, in->n, p);
    else
        session_presence(session, in->n, p);
    presence_unref(p);
    if (is_subscription || in->stanza.type == STANZA_ERROR)
        return;
    const struct xml_node *shown = in->stanza.type == STANZA_AVAILABLE ? in->stanza.node : NULL;
    if (!in->has_to)
        xmpp_caps_shown(in->xmpp, in->arena, shown);
    else if (address_is_bare(&in->to))
        xmpp_caps_directed(in->xmpp, in->arena, address_bare(&in->to), shown);
}

/* ---- IQ
 * ----------------------------------------------------------------------------------------- */

static void input_pass_iq(const struct input_stanza *in)
{
    static const enum packet_kind kinds[] = {
        [STANZA_GET] = PACKET_IQ_GET,
        [STANZA_SET] = PACKET_IQ_SET,
        [STANZA_RESULT] = PACKET_IQ_RESULT,
        [STANZA_ERROR] = PACKET_IQ_ERROR,
    };
    struct session *session = in->xmpp->session;
    CLEANUP(strbuf_done) struct strbuf body = {0};

    xmpp_body_write(in->xmpp, in->stanza.node, &body);
    struct packet *p = packet_new(&(struct packet){
        .kind = kinds[in->stanza.type],
        .class = PACKET_TRANSIENT,
        .is_important = true,
        .from = session_info_address(session),
        .to = address_full(&in->to),
        .id = in->stanza.id,
        .lang = xmpp_body_lang(in->xmpp, &in->stanza),
        .body = strbuf_span(&body),
    });
    session_send(session, in->n, p);
    packet_unref(p);
}

/* Wraps the stanza for the local handlers (xmpp_iq.h). */
static struct xmpp_iq input_request(struct input_stanza *in)
{
    return (struct xmpp_iq){.worker = in->xmpp->worker,
                            .xmpp = in->xmpp,
                            .requester = span_text(in->xmpp->user),
                            .arena = in->arena,
                            .stanza = &in->stanza,
                            .n = in->n,
                            .to = in->to,
                            .flagged_by = in->flagged_by};
}

static void input_iq(struct input_stanza *in)
{
    const bool is_request = in->stanza.type == STANZA_GET || in->stanza.type == STANZA_SET;
    const bool is_local = im_is_local(in->xmpp->im, address_bare(&in->to));
    const bool is_upload =
        is_request && !is_local && iq_upload_is_for(in->xmpp->uploads, in->to.domain);
    const bool is_pubsub = is_request && pubsub_service_is(in->xmpp->im, address_full(&in->to));

    if (!is_upload && !is_pubsub && (!address_is_bare(&in->to) || !is_local)) {
        input_pass_iq(in);
        return;
    }
    if (!is_request) { /* a reply to our push, ping or caps query */
        xmpp_caps_answered(in->xmpp, in->arena, &in->stanza);
        session_handled(in->xmpp->session, in->n);
        xmpp_sm_answered(in->xmpp, in->stanza.id);
        return;
    }
    struct xmpp_iq iq = input_request(in);
    if (is_upload)
        iq_upload_handle(&iq);
    else if (is_pubsub)
        pubsub_service_handle(&iq);
    else
        iq_router_handle(&iq);
}

/* ---- Rooms ------------------------------------------------------------------------------ */

/* Whether the local MUC code handles the stanza. An IQ to a room of a peer cluster is answered
 * by that cluster. */
static bool input_is_of_room(const struct input_stanza *in)
{
    if (in->stanza.kind == STANZA_IQ && address_is_bare(&in->to) &&
        im_peer_of(in->xmpp->im, address_full(&in->to)))
        return false;
    return rooms_is(in->xmpp->im, address_full(&in->to)) &&
           im_worker_settings(in->xmpp->worker)->has_rooms;
}

static void input_room(struct input_stanza *in)
{
    struct xmpp_iq request = input_request(in);
    muc_input_stanza(&request);
}

/* ---- Dispatch ---------------------------------------------------------------------------- */

static void input_dispatch(struct input_stanza *in)
{
    struct xmpp_iq checked = input_request(in);

    if ((in->xmpp->is_guest && !xmpp_guest_admit(&checked)) || !xmpp_rules_admit(&checked))
        return;
    in->to = checked.to;
    in->flagged_by = checked.flagged_by;
    if (in->stanza.kind == STANZA_MESSAGE)
        displayed_marker_take(in->xmpp, in->arena, &in->stanza, &in->to);
    const struct cluster_settings *settings = im_worker_settings(in->xmpp->worker);
    if ((!settings->has_calls && message_class_starts_call(in->stanza.node)) ||
        (!settings->has_direct_transfers && message_class_is_transfer(in->stanza.node)))
        input_answer(in, STANZA_ERROR_POLICY_VIOLATION);
    else if (input_is_of_room(in))
        input_room(in);
    else if (in->stanza.kind == STANZA_MESSAGE)
        input_message(in);
    else if (in->stanza.kind == STANZA_PRESENCE)
        input_presence(in);
    else
        input_iq(in);
}

/* RFC 6120, 8.1.2.1: the session's JID replaces `from`, so a stale resource does no harm.
 * Another account's JID closes the stream. */
static bool input_is_from_us(const struct input_stanza *in)
{
    struct address from;
    if (span_is_none(in->stanza.from))
        return true;
    if (address_parse_in(in->stanza.from, in->arena, &from) < 0)
        return false;
    return span_equal(address_bare(&from), span_text(in->xmpp->user));
}

void xmpp_input_stanza(struct xmpp_session *f, struct arena *arena, struct xml_node *node)
{
    struct input_stanza in = {.xmpp = f, .arena = arena};
    enum stanza_error_condition condition = STANZA_ERROR_BAD_REQUEST;
    const int rc = stanza_parse(node, &in.stanza, &condition);

    if (rc == STANZA_FOREIGN) {
        xmpp_session_fail(f, STREAM_ERROR_UNSUPPORTED_STANZA_TYPE, NULL);
        return;
    }
    if (!input_is_from_us(&in)) {
        xmpp_session_fail(f, STREAM_ERROR_INVALID_FROM, NULL);
        return;
    }
    in.n = session_count(f->session);
    xmpp_sm_counted(f);
    metric_add(f->metrics->stanzas[in.stanza.kind][XMPP_METRICS_IN], 1);
    in.has_to = !span_is_none(in.stanza.to);
    /* A reply then comes from the bare JID. RFC 6120, 8.1.2.1 also allows no `from`, but
     * Cisco's library CAXL drops such a reply. */
    if (!in.has_to && in.stanza.kind != STANZA_PRESENCE)
        in.stanza.to = span_text(f->user);
    if (rc == STANZA_INVALID)
        input_answer(&in, condition);
    else if (address_parse_in(in.has_to ? in.stanza.to : span_text(f->user), arena, &in.to) < 0)
        input_answer(&in, STANZA_ERROR_JID_MALFORMED);
    else
        input_dispatch(&in);
}
