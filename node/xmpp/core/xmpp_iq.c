/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/core/xmpp_iq.h"

#include <string.h>

#include "base/sys/failed_read.h"
#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/cursor.h"
#include "base/util/err.h"
#include "base/util/strbuf.h"
#include "cluster/link/cluster_types.h"
#include "node/im/core/im.h"
#include "node/im/core/packet.h"
#include "node/im/remote/remote_domain.h"
#include "node/xmpp/core/xmpp_render.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "replication/apply/refusal.h"
#include "replication/read/read_wall.h"

/* Bytes of an answer, which can be larger than any stanza that was received. */
enum {
    IQ_ANSWER_MAX = CLUSTER_LIVE_MAX - (128 << 10), /* with its envelope, it fits a note */
    IQ_PEER_ANSWER_MAX = 2016 << 10, /* with its envelope, it fits a peer's frame of 2 MiB */
};

/* Routes a reply to a remote JID through its domain's connection, which may be on any node. */
static void iq_send_remote(struct im_worker *w, const struct xml_node *answer)
{
    CLEANUP(strbuf_done) struct strbuf body = {0};
    enum stanza_error_condition condition = STANZA_ERROR_BAD_REQUEST;
    struct stanza stanza;
    if (stanza_parse(UNCONST(answer), &stanza, &condition) != 0)
        return;
    const size_t size_max =
        im_peer_of(im_worker_im(w), stanza.to) ? IQ_PEER_ANSWER_MAX : IQ_ANSWER_MAX;
    if (xml_writer_size(answer, SPAN(XMPP_NS_CLIENT)) <= size_max) {
        xml_writer_children(&body, answer, SPAN(XMPP_NS_CLIENT));
    } else { /* a long list that was not requested in pages */
        CLEANUP(arena_done) struct arena arena = {0};
        stanza.type = STANZA_ERROR;
        xml_writer_node(&body,
                        stanza_error_node(&arena, STANZA_ERROR_RESOURCE_CONSTRAINT,
                                          "The answer is too large"),
                        SPAN(XMPP_NS_CLIENT));
    }
    struct packet *p = packet_new(&(struct packet){.kind = xmpp_render_kind_of(&stanza),
                                                   .from = stanza.from,
                                                   .to = stanza.to,
                                                   .id = stanza.id,
                                                   .body = strbuf_span(&body)});
    remote_domain_answer(w, p);
    packet_unref(p);
}

void xmpp_iq_write(const struct xmpp_iq *iq, const struct xml_node *stanza)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    if (!iq->xmpp) {
        iq_send_remote(iq->worker, stanza);
        return;
    }
    xml_writer_node(&out, stanza, SPAN(XMPP_NS_CLIENT));
    session_write(iq->xmpp->session, strbuf_span(&out));
}

/* Sends the reply and completes the request. */
static void iq_end(const struct xmpp_iq *iq, struct xml_node *answer)
{
    if (failed_read_is_noted())
        answer =
            stanza_error_reply(iq->arena, iq->stanza, STANZA_ERROR_INTERNAL_SERVER_ERROR, NULL);
    xmpp_iq_write(iq, answer);
    if (iq->xmpp)
        session_handled(iq->xmpp->session, iq->n);
}

void xmpp_iq_result(const struct xmpp_iq *iq, struct xml_node *payload)
{
    struct xml_node *result = stanza_result(iq->arena, iq->stanza);
    if (payload)
        xml_node_add(result, payload);
    iq_end(iq, result);
}

void xmpp_iq_fail(const struct xmpp_iq *iq, enum stanza_error_condition condition)
{
    iq_end(iq, stanza_error_reply(iq->arena, iq->stanza, condition, NULL));
}

void xmpp_iq_fail_with(const struct xmpp_iq *iq, struct xml_node *error)
{
    struct xml_node *reply = stanza_new(iq->arena, STANZA_IQ, STANZA_ERROR, iq->stanza->to,
                                        iq->stanza->from, iq->stanza->id);
    xml_node_add(reply, error);
    iq_end(iq, reply);
}

const struct statedb_view *xmpp_iq_view(const struct xmpp_iq *iq)
{
    return im_view(im_worker_im(iq->worker));
}

bool xmpp_iq_is_of_guest(const struct xmpp_iq *iq)
{
    return iq->xmpp && iq->xmpp->is_guest;
}

/* Ticket format: the strings of struct xmpp_iq_asked, each preceded by its 4-byte size. */
void xmpp_iq_ticket(const struct xmpp_iq *iq, struct strbuf *out)
{
    const struct span texts[] = {iq->stanza->id, iq->stanza->to,
                                 iq->xmpp ? SPAN_NONE : iq->stanza->from};
    for (size_t i = 0; i < COUNT_OF(texts); i++) {
        strbuf_add_u32be(out, (uint32_t)texts[i].size);
        if (texts[i].size)
            strbuf_add(out, texts[i]);
    }
}

struct xmpp_iq_asked xmpp_iq_ticket_read(struct span ticket)
{
    struct xmpp_iq_asked asked;
    struct span *const texts[] = {&asked.id, &asked.to, &asked.from};
    struct cursor c = cursor_of(ticket.ptr, ticket.size);
    for (size_t i = 0; i < COUNT_OF(texts); i++) {
        const uint32_t size = cursor_u32be(&c);
        const void *text = cursor_take(&c, size);
        *texts[i] = size ? span_of(text, size) : SPAN_NONE;
    }
    return asked;
}

static enum stanza_error_condition iq_condition(int rc, const Store__Result *result)
{
    if (rc < 0)
        return STANZA_ERROR_RESOURCE_CONSTRAINT;
    switch (result->outcome) {
    case STORE__RESULT__OUTCOME__NOT_FOUND:
        return STANZA_ERROR_ITEM_NOT_FOUND;
    case STORE__RESULT__OUTCOME__REFUSED:
        if (refusal_of(result) == REFUSAL_OVER_QUOTA)
            return STANZA_ERROR_RESOURCE_CONSTRAINT;
        if (refusal_of(result) == REFUSAL_SELF)
            return STANZA_ERROR_NOT_ALLOWED;
        return xmpp_render_condition(result->reason);
    default:
        return STANZA_ERROR_INTERNAL_SERVER_ERROR;
    }
}

bool xmpp_iq_is_done(int rc, const Store__Result *result)
{
    return rc == 0 && (result->outcome == STORE__RESULT__OUTCOME__DONE ||
                       result->outcome == STORE__RESULT__OUTCOME__DUPLICATE);
}

static void iq_answer(struct session *s, struct arena *arena, struct span ticket,
                      enum stanza_type type, struct xml_node *payload)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    const struct xmpp_iq_asked asked = xmpp_iq_ticket_read(ticket);

    struct xml_node *answer =
        stanza_new(arena, STANZA_IQ, type, asked.to, session_info_address(s), asked.id);
    if (payload)
        xml_node_add(answer, payload);
    xml_writer_node(&out, answer, SPAN(XMPP_NS_CLIENT));
    session_write(s, strbuf_span(&out));
}

void xmpp_iq_answer_remote(struct im_worker *w, struct span ticket, struct xml_node *payload)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct xmpp_iq_asked asked = xmpp_iq_ticket_read(ticket);

    struct xml_node *answer =
        stanza_new(&arena, STANZA_IQ, payload ? STANZA_RESULT : STANZA_ERROR, asked.to,
                   asked.from, asked.id);
    xml_node_add(answer,
                 payload ? payload
                         : stanza_error_node(&arena, STANZA_ERROR_RESOURCE_CONSTRAINT, NULL));
    iq_send_remote(w, answer);
}

void xmpp_iq_settle_remote(struct im_worker *w, struct span ticket, struct xml_node *error)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct xmpp_iq_asked asked = xmpp_iq_ticket_read(ticket);

    struct xml_node *answer =
        stanza_new(&arena, STANZA_IQ, error ? STANZA_ERROR : STANZA_RESULT, asked.to,
                   asked.from, asked.id);
    if (error)
        xml_node_add(answer, error);
    iq_send_remote(w, answer);
}

void xmpp_iq_refuse_with(struct session *s, struct span ticket, struct xml_node *error)
{
    CLEANUP(arena_done) struct arena arena = {0};
    iq_answer(s, &arena, ticket, STANZA_ERROR, error);
}

void xmpp_iq_refuse(struct session *s, struct span ticket,
                    enum stanza_error_condition condition)
{
    CLEANUP(arena_done) struct arena arena = {0};
    xmpp_iq_refuse_with(s, ticket, stanza_error_node(&arena, condition, NULL));
}

void xmpp_iq_accept(struct session *s, struct span ticket, struct xml_node *payload)
{
    CLEANUP(arena_done) struct arena arena = {0};
    iq_answer(s, &arena, ticket, STANZA_RESULT, payload);
}

void xmpp_iq_answer(struct session *s, struct span ticket, int rc, const Store__Result *result,
                    struct xml_node *payload)
{
    if (xmpp_iq_is_done(rc, result))
        xmpp_iq_accept(s, ticket, payload);
    else
        xmpp_iq_refuse(s, ticket, iq_condition(rc, result));
}

void xmpp_iq_done(struct session *s, struct span ticket, int rc, const Store__Result *result)
{
    xmpp_iq_answer(s, ticket, rc, result, NULL);
}

void xmpp_iq_fail_walled(struct xmpp_iq *iq)
{
    xmpp_iq_fail_with(
        iq, stanza_error_node(iq->arena, STANZA_ERROR_POLICY_VIOLATION, READ_WALL_TEXT));
}
