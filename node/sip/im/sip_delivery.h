/* SPDX-License-Identifier: Apache-2.0 */
/* Delivers a user's messages and subscription requests to each registered SIP client.
 *
 * The node that owns a binding sends one MESSAGE at a time (RFC 3428, 8), beginning with the
 * inbox. A message leaves the inbox when the client accepts it, or when the client refuses that
 * message and it is bounced. After any other failure it stays there, and delivery starts again
 * later. Subscription requests go to sip_approval.h. */
#pragma once

#include "node/sip/core/sip_context.h"

extern const struct sip_module sip_delivery_module;
