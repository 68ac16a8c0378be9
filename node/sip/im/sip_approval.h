/* SPDX-License-Identifier: Apache-2.0 */
/* Asks a registered SIP client to approve a subscription request, by sending it a SUBSCRIBE in
 * the subscriber's name (RFC 8048, 5.2).
 *
 * An active subscription approves the request, and 403, 603 or "rejected" denies it. Anything
 * else leaves it pending. The subscription then ends, because the client publishes its state.
 */
#pragma once

#include "base/util/span.h"
#include "node/sip/core/sip_context.h"

struct sip_approval;

enum {
    SIP_APPROVAL_MAX = 64
}; /* per binding; further requests wait for the next registration */

/* list: the binding's pending approvals; NULL at first. Its address must stay valid. */
void sip_approval_ask(struct sip_context *context, struct sip_approval **list,
                      struct span binding_id, struct span user, struct span subscriber);
void sip_approval_cancel(struct sip_approval **list);
