/* SPDX-License-Identifier: Apache-2.0 */
/* Moves a device's subscriptions to the flow of its latest REGISTER, so that it is notified
 * after a reconnect, a new NAT binding or a failover without waiting for its next refresh.
 *
 * The owner of a subscription decides, because only it knows whether the old flow works. If the
 * new flow is on another node, it marks the record, and that node takes over.
 *
 * The registrar recognizes a device by its binding or Call-ID. A subscription whose flow is
 * lost also tries a flow of the same user from the same IP address, and survives a 481 there. A
 * dialog made over TLS stays on TLS. The dialogs of trusted peers never move. */
#pragma once

#include "node/sip/presence/sip_subscription.h"

/* For sip_registrar.registered. */
void sip_follow_registered(struct sip_context *context, const struct record *binding);

/* After an adoption, or a NOTIFY without a response: looks for a new flow among the
 * subscriber's bindings. Returns whether the subscription has moved. */
bool sip_follow_search(struct sip_subscription *s);

/* Whether the subscriber has a binding with the dialog's flow. is_own: one of this node. */
bool sip_follow_is_registered(const struct sip_context *context,
                              const struct sip_dialog *dialog, bool is_own);
