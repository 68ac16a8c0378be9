/* SPDX-License-Identifier: Apache-2.0 */
/* Answers ConversationService (conversations.proto) on the worker's thread for lists.
 *
 * Threads: the worker that has the peering listener. */
#pragma once

#include "node/peering/peering_context.h"

struct rpc_call;

/* A call of ListRooms from a peer. */
void peering_conversations_list(struct peering_context *c, struct rpc_call *call);
