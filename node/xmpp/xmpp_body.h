/* SPDX-License-Identifier: Apache-2.0 */
/* The payload of a client's stanza, as it is stored and forwarded. Threads: the user's worker.
 */
#pragma once

#include "base/strbuf.h"
#include "proto/xmpp/stanza.h"

struct xmpp_front;

/* The payload of a stanza as it goes on: what we alone may say is taken out of the node. */
void xmpp_body_write(struct xmpp_front *f, struct xml_node *node, struct strbuf *out);

/* The language of a stanza, or else of its stream. */
struct span xmpp_body_lang(const struct xmpp_front *f, const struct stanza *stanza);
