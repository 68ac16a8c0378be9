/* SPDX-License-Identifier: Apache-2.0 */
/* Proposes commands from the SIP thread of any node, for callers that need no result because
 * they check the state later and repeat the command. */
#pragma once

#include "node/sip/core/sip_context.h"
#include "presenced/store/v1/store.pb-c.h"

void sip_store_propose(struct sip_context *context, const Store__Command *command);

/* Frees the unanswered proposals, once the replica and the loop are freed. */
void sip_store_done(struct sip_context *context);
