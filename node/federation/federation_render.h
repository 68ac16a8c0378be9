/* SPDX-License-Identifier: Apache-2.0 */
/* Renders outgoing items as stanzas for other servers. They declare no default namespace, so
 * they inherit that of the stream.
 *
 * Threads: any. */
#pragma once

#include "base/util/strbuf.h"
#include "node/im/core/packet.h"
#include "node/im/core/presence.h"
#include "presenced/peering/v1/peering.pb-c.h"

struct statedb_view;

/* The domains of a stream. They borrow from the rendered item. */
struct federation_pair {
    struct span local, remote;
};

/* The domains of an item in the replicated queue. Empty: there is nothing to send. */
struct federation_pair federation_render_pair(const Peering__Item *item);
/* Whether it is a user's message or presence for a room of the other server. */
bool federation_render_is_for_room(const Peering__Item *item);
void federation_render_item(const struct statedb_view *view, const Peering__Item *item,
                            struct strbuf *out);

/* reason: NULL, or why the packet is returned to its remote sender. Both may write nothing. */
struct federation_pair federation_render_packet(const struct packet *p, const char *reason,
                                                struct strbuf *out);
struct federation_pair federation_render_presence(const struct presence *p, struct strbuf *out);
