/* SPDX-License-Identifier: Apache-2.0 */
/* Inbound stanza processing (RFC 6120, 8 and 10; RFC 6121, 4 and 5). Validates a client's
 * stanza, stamps its sender, strips elements that only a server may add, and routes it to the
 * IM core or to a local IQ handler (xmpp_iq.h).
 *
 * Threads: the user's worker. */
#pragma once

#include "base/util/span.h"

struct arena;
struct stanza;
struct strbuf;
struct xml_node;
struct xmpp_session;

/* node: a top-level element other than stream management and client state indication. */
void xmpp_input_stanza(struct xmpp_session *f, struct arena *arena, struct xml_node *node);
