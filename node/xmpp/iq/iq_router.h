/* SPDX-License-Identifier: Apache-2.0 */
/* IQ router: finds the handler of a request by its payload and its addressee (RFC 6120, 8.2.3).
 * Threads: the user's worker. */
#pragma once

#include "node/xmpp/core/xmpp_iq.h"

/* Answers service-unavailable when there is no handler. */
void iq_router_handle(struct xmpp_iq *iq);
