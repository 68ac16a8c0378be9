/* SPDX-License-Identifier: Apache-2.0 */
/* Serves this node's snapshot to other nodes in chunks (link.proto,
 * replication/checkpoint_source.h). checkpoint_pull.h is the client. Threads: the cluster
 * thread. */
#pragma once

#include <protobuf-c/protobuf-c.h>

struct rpc_call;

#define CHECKPOINT_SERVICE_OPEN "/presenced.link.v1.CheckpointService/Open"
#define CHECKPOINT_SERVICE_READ "/presenced.link.v1.CheckpointService/Read"

void checkpoint_service_open(struct rpc_call *call, const ProtobufCMessage *request);
void checkpoint_service_read(struct rpc_call *call, const ProtobufCMessage *request);
