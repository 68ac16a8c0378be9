/* SPDX-License-Identifier: Apache-2.0 */
/* The payload of a client's stanza, as it is stored and forwarded. Threads: the user's worker.
 */
#pragma once

#include "base/util/strbuf.h"
#include "proto/xmpp/core/stanza.h"

struct xmpp_session;

/* Serializes a stanza's payload for routing, after removing server-only elements from node. */
void xmpp_body_write(struct xmpp_session *f, struct xml_node *node, struct strbuf *out);

/* The stanza's language, or else the stream's. */
struct span xmpp_body_lang(const struct xmpp_session *f, const struct stanza *stanza);
