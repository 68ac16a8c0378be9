/* SPDX-License-Identifier: Apache-2.0 */
/* Returns a message that a SIP client has refused to its sender.
 *
 * The XMPP resource that has just sent it gets a stanza error (RFC 7247, 7.2). Any other sender
 * gets a notice as text, which is stored until it is delivered. */
#pragma once

#include "node/im/core/packet.h"

struct im_hub;
struct sip_bounce;

/* is_returned: false if the notice may not be stored, so that the message must be kept. */
typedef void (*sip_bounce_done_fn)(void *arg, bool is_returned);

/* user: who refused it, with this status. done() is called once, asynchronously. Returns NULL
 * for a message that is itself such a notice, and does not call done(). */
struct sip_bounce *sip_bounce_send(struct im_hub *hub, const struct packet *message,
                                   struct span user, unsigned status, sip_bounce_done_fn done,
                                   void *arg);

/* done() is not called. Accepts NULL. */
void sip_bounce_cancel(struct sip_bounce *bounce);
