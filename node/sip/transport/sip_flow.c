/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/transport/sip_flow.h"

#include "base/util/list.h"
#include "base/util/mem.h"
#include "node/sip/transport/sip_connection.h"
#include "proto/sip/sip_text.h"

/* It exists while it is watched. */
struct sip_flow {
    struct sip_transport *transport;
    struct sip_hop hop;
    LIST_HEAD(, sip_flow_watch) watches;
};

static struct span flow_key(const struct sip_hop *hop)
{
    return span_of(hop, sizeof(*hop));
}

bool sip_flow_watch(struct sip_context *context, const struct sip_hop *hop,
                    struct sip_flow_watch *watch)
{
    struct sip_transport *transport = context->transport;
    sip_flow_unwatch(watch);
    if (hop->transport != SIP_HOP_UDP && !sip_connection_find(transport, hop))
        return false;
    struct sip_flow *flow = hashmap_find(&transport->flows, flow_key(hop));
    if (!flow) {
        flow = mem_zeroed(1, sizeof(*flow));
        *flow = (struct sip_flow){.transport = transport, .hop = *hop};
        hashmap_set(&transport->flows, flow_key(hop), flow);
    }
    watch->flow = flow;
    watch->is_down = false;
    LIST_INSERT_HEAD(&flow->watches, watch, entry);
    return true;
}

void sip_flow_unwatch(struct sip_flow_watch *watch)
{
    struct sip_flow *flow = watch->flow;
    if (!flow)
        return;
    watch->flow = NULL;
    LIST_REMOVE(watch, entry);
    if (LIST_EMPTY(&flow->watches))
        free(hashmap_remove(&flow->transport->flows, flow_key(&flow->hop)));
}

bool sip_flow_report(struct sip_transport *transport, const struct sip_hop *hop, bool is_alive)
{
    const bool is_watched = hashmap_find(&transport->flows, flow_key(hop)) != NULL;
    for (;;) { /* a callback may change the list, so each round looks the flow up again */
        const struct sip_flow *flow = hashmap_find(&transport->flows, flow_key(hop));
        struct sip_flow_watch *watch = flow ? LIST_FIRST(&flow->watches) : NULL;
        while (watch && watch->is_down != is_alive)
            watch = LIST_NEXT(watch, entry);
        if (!watch)
            return is_watched;
        watch->is_down = !is_alive;
        if (hop->transport != SIP_HOP_UDP)
            sip_flow_unwatch(watch);
        watch->changed(watch, is_alive);
    }
}

bool sip_flow_is_behind_nat(const struct sip_msg *request, const struct sip_hop *source)
{
    const bool is_port_changed = source->transport == SIP_HOP_UDP && request->via.port &&
                                 request->via.port != source->port;
    return is_port_changed || source->transport == SIP_HOP_WSS ||
           sip_hop_is_other_address(source, request->via.host) ||
           (request->contact_count > 0 &&
            sip_hop_is_other_address(source, request->contacts[0].uri.host));
}

static size_t flow_via_count(const struct sip_msg *m)
{
    size_t count = 0;
    for (size_t i = 0; i < m->header_count; i++) {
        struct span entries = m->headers[i].value;
        while (span_is(m->headers[i].name, "Via") && sip_text_next(&entries, ',').ptr)
            count++;
    }
    return count;
}

void sip_flow_add_outbound(const struct sip_incoming *request, struct strbuf *headers)
{
    const struct sip_msg *m = request->message;
    if (m->contact_count != 1 || !sip_text_param(m->contacts[0].params, "reg-id").size ||
        !sip_text_param(m->contacts[0].params, "+sip.instance").size ||
        !sip_msg_has_item(m, "Supported", "outbound"))
        return;
    const struct span edge = span_first(m->path, span_index(m->path, '>'));
    if (flow_via_count(m) == 1 ||
        (edge.size > 0 && sip_text_param(span_from(edge, 1), "ob").ptr))
        strbuf_add(headers, SPAN("Require: outbound\r\n"));
}
