/* SPDX-License-Identifier: Apache-2.0 */
/* Delivers a user's messages and subscription requests to each registered SIP client.
 *
 * The node that owns a binding sends one MESSAGE at a time (RFC 3428, 8), beginning with the
 * inbox. A message leaves the inbox when a client accepts it. One that this client refuses
 * stays there for the user's other clients, and its sender gets no error. Failures count toward
 * a refusal only if the client is alive; while it is out of reach, its messages wait. To tell
 * the two apart, a MESSAGE without a response is followed by OPTIONS. Subscription requests go
 * to sip_approval.h. */
#pragma once

#include "node/sip/core/sip_incoming.h"

/* The sender of this request understands CPIM and IMDN. It applies to the sender's bindings on
 * this node that have the same address and User-Agent. */
void sip_delivery_note_cpim(const struct sip_incoming *request);

extern const struct sip_module sip_delivery_module;
