/* SPDX-License-Identifier: Apache-2.0 */
/* The admin API's methods with their C types, so that the compiler checks handlers and calls.
 *
 * A method is written as Service_Method, such as TeamService_Link. The build generates a header
 * NAME.rpc.h from each NAME.proto (deploy/cmake/api_methods.py). That header includes
 * NAME.pb-c.h, and defines these macros for each method M:
 *
 *   M__PATH, M__KIND         its gRPC path and its enum rpc_kind
 *   M__REQUEST, M__RESPONSE  the types of its messages
 *   M__IN, M__OUT            their descriptors
 *   M__DISPATCH              a function that calls rpc_method.typed_handle through its own type
 *
 * A wrong type is reported as a _Generic selector that matches no association. */
#pragma once

#include "proto/rpc/rpc_table.h"

/* A method as a value, for a client that chooses it at run time. */
struct rpc_signature {
    const char *path;
    const ProtobufCMessageDescriptor *in, *out;
};

/* Those of all methods, and then NULL. */
extern const struct rpc_signature *const rpc_typed_signatures[];

#define RPC_SIGNATURE(method) (&method##__signature)
#define RPC_PATH(method)      method##__PATH

/* clang-format off */
/* A pointer to the method's request, as a pointer to its ProtobufCMessage. */
#define RPC_REQUEST(method, request)                                                           \
    _Generic(*(request), method##__REQUEST: &(request)->base)

#define RPC_HANDLER(method, handler)                                                           \
    _Generic(handler,                                                                          \
        void (*)(struct rpc_call *, const method##__REQUEST *): (void (*)(void))(handler))
/* clang-format on */

/* A row of a method table. The second form sets further members of struct rpc_method.
 *
 *     static void team_link(struct rpc_call *call, const Admin__LinkTeamRequest *request);
 *     ADMIN_METHOD(TeamService_Link, ADMIN, team_link) */
#define ADMIN_METHOD(method, role_, handler) ADMIN_METHOD_WITH(method, role_, handler, )
#define ADMIN_METHOD_WITH(method, role_, handler, ...)                                         \
    {.path = method##__PATH,                                                                   \
     .in = method##__IN,                                                                       \
     .out = method##__OUT,                                                                     \
     .kind = method##__KIND,                                                                   \
     .role = RPC_ROLE_##role_,                                                                 \
     .handle = method##__DISPATCH,                                                             \
     .typed_handle = RPC_HANDLER(method, handler),                                             \
     __VA_ARGS__}
