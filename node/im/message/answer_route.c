/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/message/answer_route.h"

#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/stream/session_output.h"
#include "node/im/sync/live_send.h"

/* The results of an archive query are normal messages. */
static bool answer_route_is_answer(const struct packet *p)
{
    return !early_delivery_is(p) && !p->spool_sequence &&
           (p->kind == PACKET_IQ_RESULT || p->kind == PACKET_IQ_ERROR ||
            p->kind == PACKET_ERROR || p->kind == PACKET_NORMAL);
}

/* Returns false unless the stanza is an answer to a full JID. */
static bool answer_route_recipient(struct answer_route answer, struct live_session *ret_to)
{
    const struct span address = answer.reason ? answer.packet->from : answer.packet->to;

    *ret_to = (struct live_session){.bare = address_bare_of(address),
                                    .resource = im_resource(address)};
    return ret_to->resource.size && (answer.reason || answer_route_is_answer(answer.packet));
}

void answer_route_offer(struct im_worker *w, struct answer_route answer)
{
    struct live_session to; /* its node_id of 0 selects all nodes */

    if (w->peer_count == 0 || w->is_closing ||
        w->live_send.flight_size > LIVE_SEND_FLIGHT_MAX || !answer_route_recipient(answer, &to))
        return;
    if (answer.reason)
        live_send_bounce(w, &to, answer.packet, answer.reason);
    else
        (void)live_send_packet(w, &to, answer.packet, PACKET_WRAP_NONE, answer.after_index);
}

void answer_route_receive(struct im_worker *w, struct span session_id,
                          struct answer_route answer)
{
    static const char offer_id[SESSION_ID_SIZE];
    struct packet *p = answer.packet;
    struct live_session to;

    if (!answer_route_recipient(answer, &to))
        return;
    struct user *u = user_find(w, to.bare);
    for (struct session *s = u ? u->sessions : NULL; s; s = s->next) {
        if (s->is_ending || !span_equal(s->live.resource, to.resource))
            continue;
        if (answer.reason)
            session_output_bounce(s, p, answer.reason, 0);
        else if (!user_blocks_packet(u, p) &&
                 !user_filters(u, &s->live, user_packet_kind(p), p->from))
            session_output_packet(s, p, PACKET_WRAP_NONE, false, false);
        return;
    }
    if (!span_equal(session_id, span_of(offer_id, sizeof(offer_id))))
        answer_route_offer(w, answer);
}
