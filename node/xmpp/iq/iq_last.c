/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/iq/iq_last.h"

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "node/im/presence/last_seen.h"
#include "node/xmpp/core/xmpp_iq.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "node/xmpp/iq/iq_entity.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "replication/read/read_node.h"

static struct xml_node *last_payload(struct arena *arena, uint64_t seconds)
{
    struct xml_node *query = xml_node_new(arena, "query", XMPP_NS_LAST);
    xml_node_set_number(arena, query, "seconds", seconds);
    return query;
}

static void last_of_server(struct xmpp_iq *iq)
{
    const uint64_t now_us = wallclock_us();
    uint64_t up_us = now_us;

    int rc = 0;
    /* The server's uptime is that of the longest-running node that is up. */
    READ_EACH (read_node_table, it, xmpp_iq_view(iq), &rc)
        if (!it.row->is_removed && !it.row->is_down && it.row->up_us && it.row->up_us < up_us)
            up_us = it.row->up_us;
    if (rc < 0)
        xmpp_iq_fail(iq, STANZA_ERROR_INTERNAL_SERVER_ERROR);
    else
        xmpp_iq_result(iq, last_payload(iq->arena, (now_us - up_us) / 1000000));
}

static void last_answered(struct im_worker *w, struct session *s, struct span ticket,
                          uint64_t seconds)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct xml_node *payload = seconds == UINT64_MAX ? NULL : last_payload(&arena, seconds);

    if (!s)
        xmpp_iq_answer_remote(w, ticket, payload);
    else if (!payload)
        xmpp_iq_refuse(s, ticket, STANZA_ERROR_RESOURCE_CONSTRAINT);
    else
        xmpp_iq_accept(s, ticket, payload);
}

void iq_last_handle(struct xmpp_iq *iq, const struct xml_node *payload)
{
    CLEANUP(strbuf_done) struct strbuf ticket = {0};
    (void)payload;

    if (iq->stanza->type != STANZA_GET) {
        xmpp_iq_fail(iq, STANZA_ERROR_BAD_REQUEST);
    } else if (!iq_entity_is_shown(iq)) { /* M16: as for an unknown account */
        xmpp_iq_fail(iq, STANZA_ERROR_SERVICE_UNAVAILABLE);
    } else if (span_is_none(iq->to.local)) {
        last_of_server(iq);
    } else {
        xmpp_iq_ticket(iq, &ticket);
        last_seen_ask(iq->worker, iq->xmpp ? iq->xmpp->session : NULL, address_full(&iq->to),
                      strbuf_span(&ticket), last_answered);
        if (iq->xmpp)
            session_handled(iq->xmpp->session, iq->n);
    }
}
