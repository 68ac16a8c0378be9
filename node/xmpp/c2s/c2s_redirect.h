/* SPDX-License-Identifier: Apache-2.0 */
/* Redirect and failover hints for a client connection (cluster/ha/redirect.h). A single node
 * gives none.
 *
 * Threads: the connection's loop. */
#pragma once

#include "base/util/span.h"
#include "base/util/strbuf.h"
#include "proto/xmpp/stream/xmpp_stream.h"

struct c2s;
struct directory_home;

/* Adds the home and backup nodes of the user that the client claims to be. */
void c2s_redirect_homes(const struct c2s *c, struct xmpp_stream_offer *offer);

/* Whether the stream ends at its header. Appends the target if the user's home is a peer. */
bool c2s_redirect_choose(const struct c2s *c, struct strbuf *ret_host);

/* Appends a node of a peer's user's home, or for a client outside that cluster's edge proxy.
 * Returns false if there is none, and for WebSocket and BOSH. */
bool c2s_redirect_to_peer(const struct c2s *c, const struct directory_home *home,
                          struct strbuf *ret_host);

/* Appends the failover target to use if this node fails. */
void c2s_redirect_failover_target(const struct c2s *c, struct span user,
                                  struct strbuf *ret_host);
