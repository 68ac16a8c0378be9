/* SPDX-License-Identifier: Apache-2.0 */
/* Determines the resource, the subscriber and the format of a new SUBSCRIBE.
 *
 * The roster of sip:alice@example.com is the list sip:alice-list@example.com. A trunk watches
 * on behalf of the address in From, which the presentity authorizes like any contact. A
 * presence gateway whose From is outside our domains needs no authorization. */
#pragma once

#include "node/sip/core/sip_incoming.h"
#include "node/sip/presence/sip_subscription.h"

/* Sets package, flags, subscriber, presentity and members, in the request's arena. Replies and
 * returns false if the request is refused. */
bool sip_resource_select(const struct sip_notifier *notifier, struct sip_incoming *request,
                         struct sip_dialog *dialog);
