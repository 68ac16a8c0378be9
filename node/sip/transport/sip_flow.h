/* SPDX-License-Identifier: Apache-2.0 */
/* Flows (RFC 5626, 3.1): a client's connection to this node, or its UDP address and port.
 *
 * A module watches a flow to learn that the client can no longer be reached over it. The flow
 * of a trusted peer says nothing about the devices behind that peer. */
#pragma once

#include "base/util/list.h"
#include "node/sip/core/sip_incoming.h"

struct sip_flow;

/* Embed it, zeroed, and set changed and arg. */
struct sip_flow_watch {
    LIST_ENTRY(sip_flow_watch) entry;
    struct sip_flow *flow; /* NULL unless it watches */
    bool is_down;
    /* !is_alive: the connection has closed, which also ends the watch, or a UDP keep-alive has
     * failed. is_alive: that UDP client answers again. It may end and free any watch. */
    void (*changed)(struct sip_flow_watch *watch, bool is_alive);
    void *arg;
};

/* Starts the watch, or moves it; the flow counts as alive. Returns false, and ends the watch,
 * if the hop names a connection that is not open on this node. */
bool sip_flow_watch(struct sip_context *context, const struct sip_hop *hop,
                    struct sip_flow_watch *watch);

/* Harmless if it does not watch. A module ends its watches when it closes. */
void sip_flow_unwatch(struct sip_flow_watch *watch);

/* For connections and keepalives: notifies the watchers. Returns whether there were any. */
bool sip_flow_report(struct sip_transport *transport, const struct sip_hop *hop, bool is_alive);

/* Whether Via or Contact shows that the source address of the request was translated. */
bool sip_flow_is_behind_nat(const struct sip_msg *request, const struct sip_hop *source);

/* Appends "Require: outbound" for the 200 to a REGISTER, if RFC 5626, 6 asks for it. */
void sip_flow_add_outbound(const struct sip_incoming *request, struct strbuf *headers);
