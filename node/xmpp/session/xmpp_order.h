/* SPDX-License-Identifier: Apache-2.0 */
/* In-order processing (RFC 6120, 10.1). After a stanza that requests a durable change, such as
 * a block or a roster set, later stanzas wait until the change has taken effect or was refused.
 * They wait in the queue of xmpp_cpu_limit.h.
 *
 * A change that was proposed just as the quorum was lost has no outcome until the quorum
 * returns, so the wait is limited.
 *
 * Threads: the user's worker. */
#pragma once

#include <stdint.h>

struct xml_node;
struct xmpp_session;

enum { XMPP_ORDER_WAIT_MS = 5000 };

/* released() is called from the loop when a wait ends. It may free the front end. */
void xmpp_order_open(struct xmpp_session *f, void (*released)(struct xmpp_session *f));
/* Call before the front end is freed. */
void xmpp_order_done(struct xmpp_session *f);

/* Call after each element. Starts a wait if the element requested a change. */
void xmpp_order_taken(struct xmpp_session *f);

/* Whether the element has to wait. */
bool xmpp_order_holds(const struct xmpp_session *f, const struct xml_node *element);

/* Implements frontend.change_finished(). Also call it, with index 0, when the session ends. */
void xmpp_order_change_finished(void *arg, uint64_t index);
