/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/link_methods.h"

#include "cluster/join/join_server.h"
#include "cluster/link/link_forward.h"
#include "cluster/link/linkserver.h"
#include "cluster/transfer/checkpointservice.h"
#include "cluster/transfer/fileservice.h"
#include "presenced/link/v1/link.pb-c.h"
#include "proto/rpc/rpc_call.h"

static const struct rpc_method methods[] = {
    {.path = JOIN_SERVER_PATH,
     .in = &link__join_request__descriptor,
     .out = &link__join_response__descriptor,
     .kind = RPC_KIND_UNARY,
     .role = (enum rpc_role)LINKSERVER_ROLE_JOINER,
     .handle = join_server_join},
    {.path = CHECKPOINTSERVICE_OPEN,
     .in = &link__checkpoint_request__descriptor,
     .out = &link__checkpoint_offer__descriptor,
     .kind = RPC_KIND_UNARY,
     .role = (enum rpc_role)LINKSERVER_ROLE_NODE,
     .handle = checkpointservice_open},
    {.path = CHECKPOINTSERVICE_READ,
     .in = &link__chunk_request__descriptor,
     .out = &link__chunk__descriptor,
     .kind = RPC_KIND_UNARY,
     .role = (enum rpc_role)LINKSERVER_ROLE_NODE,
     .handle = checkpointservice_read},
    {.path = FILESERVICE_READ,
     .in = &link__file_request__descriptor,
     .out = &link__file_piece__descriptor,
     .kind = RPC_KIND_UNARY,
     .role = (enum rpc_role)LINKSERVER_ROLE_NODE,
     .handle = fileservice_read},
    {.path = FILESERVICE_COPY,
     .in = &link__file_label__descriptor,
     .out = &link__file_copied__descriptor,
     .kind = RPC_KIND_UNARY,
     .role = (enum rpc_role)LINKSERVER_ROLE_NODE,
     .handle = fileservice_copy},
    {.path = FILESERVICE_LIST,
     .in = &link__file_folder__descriptor,
     .out = &link__file_list__descriptor,
     .kind = RPC_KIND_UNARY,
     .role = (enum rpc_role)LINKSERVER_ROLE_NODE,
     .handle = fileservice_list},
    {.path = LINK_FORWARD_PATH,
     .in = &link__forwarded_call__descriptor,
     .out = &link__forwarded_answer__descriptor,
     .kind = RPC_KIND_UNARY,
     .role = (enum rpc_role)LINKSERVER_ROLE_NODE,
     .handle = link_forward_handle},
};

const struct rpc_table link_methods_table = {.methods = methods,
                                             .count = sizeof(methods) / sizeof(methods[0])};
