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

/* The same for a node that has lost its log, and proves who it is by its certificate. Refusals:
 * ABORTED: it was removed. ALREADY_EXISTS: it is a copy of a running node. FAILED_PRECONDITION:
 * an administrator must act, as the hint says. PERMISSION_DENIED: it calls from a new address,
 * to which its host name does not resolve yet. Others: try again. */
#define JOIN_SERVER_REJOIN_PATH "/presenced.link.v1.JoinService/Rejoin"
void join_server_rejoin(struct rpc_call *call, const ProtobufCMessage *message);

/* The same for an empty node that has the formation secret (formation.h). It replaces the node
 * of its name, unless an administrator has removed that. */
#define JOIN_SERVER_ENROLL_PATH "/presenced.link.v1.FormationService/Enroll"
void join_server_enroll(struct rpc_call *call, const ProtobufCMessage *message);

#define JOIN_SERVER_JOIN_HINT                                                                  \
    "start this node again, and join it: `presencectl node token` on a member, `presencectl "  \
    "node join` here"
#define JOIN_SERVER_REMOVE_HINT                                                                \
    "run `presencectl node remove NAME` on another node; then " JOIN_SERVER_JOIN_HINT
#define JOIN_SERVER_MOVED_HINT                                                                 \
    "if this is a clone, empty its data_dir; if the node has moved, correct its host name's "  \
    "record, or run `presenced --confirm-move NODE.yaml` here"
#define JOIN_SERVER_TAKEOVER_STEP "run `presencectl node takeover NAME` on the intact node"
#define JOIN_SERVER_RECOVER_STEP                                                               \
    "stop the intact node, run `presenced --recover-lost-majority NODE.yaml` there and start " \
    "it"
#define JOIN_SERVER_RECOVER_HINT JOIN_SERVER_RECOVER_STEP "; then " JOIN_SERVER_JOIN_HINT
