/* SPDX-License-Identifier: Apache-2.0 */
/* Server side of a join: checks the new node's token against the store, adds it to the node
 * table (NodeJoin) and issues its certificate, or returns the reason for refusal.
 *
 * Threads: the cluster thread. */
#pragma once

#include <protobuf-c/protobuf-c.h>

struct rpc_call;

#define JOIN_SERVER_PATH "/presenced.link.v1.JoinService/Join"

/* Maximum clock skew. More would reorder the messages of a conversation and invalidate
 * certificates. */
enum { JOIN_SERVER_CLOCK_MS = 60 * 1000 };

/* A handler of link_methods.h. */
void join_server_join(struct rpc_call *call, const ProtobufCMessage *message);
