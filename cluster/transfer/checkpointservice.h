/* SPDX-License-Identifier: Apache-2.0 */
/* Serves this node's snapshot to other nodes in chunks (link.proto,
 * replication/checkpoint_source.h). checkpointpull.h is the client. Threads: the cluster
 * thread. */
#pragma once

#include <protobuf-c/protobuf-c.h>

struct rpc_call;

#define CHECKPOINTSERVICE_OPEN "/presenced.link.v1.CheckpointService/Open"
#define CHECKPOINTSERVICE_READ "/presenced.link.v1.CheckpointService/Read"

void checkpointservice_open(struct rpc_call *call, const ProtobufCMessage *request);
void checkpointservice_read(struct rpc_call *call, const ProtobufCMessage *request);
