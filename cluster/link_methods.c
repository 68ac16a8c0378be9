/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/link_methods.h"

#include "cluster/ha/report_poll.h"
#include "cluster/join/formation.h"
#include "cluster/join/join_server.h"
#include "cluster/link/link_forward.h"
#include "cluster/link/link_server.h"
#include "cluster/transfer/checkpoint_service.h"
#include "cluster/transfer/file_service.h"
#include "presenced/link/v1/link.pb-c.h"

static const struct rpc_method methods[] = {
    {.path = JOIN_SERVER_PATH,
     .in = &link__join_request__descriptor,
     .out = &link__join_response__descriptor,
     .kind = RPC_KIND_UNARY,
     .role = (enum rpc_role)LINK_SERVER_ROLE_JOINER,
     .handle = join_server_join},
    {.path = JOIN_SERVER_REJOIN_PATH,
     .in = &link__join_request__descriptor,
     .out = &link__join_response__descriptor,
     .kind = RPC_KIND_UNARY,
     .role = (enum rpc_role)LINK_SERVER_ROLE_UNGREETED,
     .handle = join_server_rejoin},
    {.path = JOIN_SERVER_ENROLL_PATH,
     .in = &link__join_request__descriptor,
     .out = &link__join_response__descriptor,
     .kind = RPC_KIND_UNARY,
     .role = (enum rpc_role)LINK_SERVER_ROLE_JOINER,
     .handle = join_server_enroll},
    {.path = FORMATION_PROBE_PATH,
     .in = &link__probe_request__descriptor,
     .out = &link__seed_state__descriptor,
     .kind = RPC_KIND_UNARY,
     .role = (enum rpc_role)LINK_SERVER_ROLE_JOINER,
     .handle = formation_answer},
    {.path = REPORT_POLL_PATH,
     .in = &link__report_request__descriptor,
     .out = &link__live__descriptor,
     .kind = RPC_KIND_UNARY,
     .role = (enum rpc_role)LINK_SERVER_ROLE_NODE,
     .handle = report_poll_answer},
    {.path = CHECKPOINT_SERVICE_OPEN,
     .in = &link__checkpoint_request__descriptor,
     .out = &link__checkpoint_offer__descriptor,
     .kind = RPC_KIND_UNARY,
     .role = (enum rpc_role)LINK_SERVER_ROLE_NODE,
     .handle = checkpoint_service_open},
    {.path = CHECKPOINT_SERVICE_READ,
     .in = &link__chunk_request__descriptor,
     .out = &link__chunk__descriptor,
     .kind = RPC_KIND_UNARY,
     .role = (enum rpc_role)LINK_SERVER_ROLE_NODE,
     .handle = checkpoint_service_read},
    {.path = FILE_SERVICE_READ,
     .in = &link__file_request__descriptor,
     .out = &link__file_piece__descriptor,
     .kind = RPC_KIND_UNARY,
     .role = (enum rpc_role)LINK_SERVER_ROLE_NODE,
     .handle = file_service_read},
    {.path = FILE_SERVICE_COPY,
     .in = &link__file_label__descriptor,
     .out = &link__file_copied__descriptor,
     .kind = RPC_KIND_UNARY,
     .role = (enum rpc_role)LINK_SERVER_ROLE_NODE,
     .handle = file_service_copy},
    {.path = FILE_SERVICE_LIST,
     .in = &link__file_folder__descriptor,
     .out = &link__file_list__descriptor,
     .kind = RPC_KIND_UNARY,
     .role = (enum rpc_role)LINK_SERVER_ROLE_NODE,
     .handle = file_service_list},
    {.path = LINK_FORWARD_PATH,
     .in = &link__forwarded_call__descriptor,
     .out = &link__forwarded_answer__descriptor,
     .kind = RPC_KIND_UNARY,
     .role = (enum rpc_role)LINK_SERVER_ROLE_NODE,
     .handle = link_forward_handle},
};

const struct rpc_table link_methods_table = {.methods = methods, .count = COUNT_OF(methods)};
