/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/session/xmpp_priority.h"

#include "proto/xml/xml_node.h"
#include "proto/xmpp/core/xmpp_ns.h"

struct xmpp_priority xmpp_priority_of(const struct xml_node *element, size_t unfinished_count)
{
    const struct span type = xml_node_attr(element, "type"), to = xml_node_attr(element, "to");
    /* xmpp_sm.h answers a queued <r/> in time by itself. */
    if (!span_is(element->ns, XMPP_NS_CLIENT))
        return (struct xmpp_priority){false, SCHEDULER_BACKGROUND};
    if (span_is(element->name, "presence"))
        return (struct xmpp_priority){true, SCHEDULER_PRESENCE};
    if (unfinished_count >= XMPP_PRIORITY_FLOOD_COUNT)
        return (struct xmpp_priority){true, SCHEDULER_FLOOD};
    if (span_is(element->name, "message"))
        return span_is(type, "groupchat") ? (struct xmpp_priority){true, SCHEDULER_ROOM}
                                          : (struct xmpp_priority){false, SCHEDULER_CHAT};
    /* Heartbeats, and what passes between clients, such as the signalling of a call. */
    if (span_index(to, '/') < to.size || xml_node_child(element, "ping", XMPP_NS_PING))
        return (struct xmpp_priority){false, SCHEDULER_CHAT};
    return (struct xmpp_priority){true, SCHEDULER_REQUEST};
}
