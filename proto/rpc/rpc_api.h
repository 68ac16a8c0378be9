/* SPDX-License-Identifier: Apache-2.0 */
/* Data from the admin API's .proto files that protobuf-c drops: HTTP routes, the OpenAPI
 * document and the file descriptors. deploy/cmake/api_tables.py generates the data, and
 * explains the routes. Immutable. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/span.h"

struct rpc_api_route {
    const char *verb;   /* "GET" */
    const char *path;   /* "/v1/users/{user}:setPassword"; at most one variable */
    const char *method; /* "/presenced.admin.v1.UserService/SetPassword" */
    bool is_object;     /* the body is the request's `object`, and its keys are `fields` */
    bool is_sliced;     /* a list without paging of its own, which the HTTP layer adds */
};

struct rpc_api_file {
    const char *name;
    struct span descriptor; /* a FileDescriptorProto */
    uint64_t needs;         /* one bit for each of `files`: itself and all that it imports */
};

struct rpc_api_symbol {
    const char *name; /* of a service, method, message or enum, with its package */
    size_t file;
};

struct rpc_api {
    const struct rpc_api_route *routes;
    size_t route_count;
    const struct rpc_api_file *files;
    size_t file_count;
    const struct rpc_api_symbol *symbols;
    size_t symbol_count;
    struct span openapi; /* JSON, without roles and the rules of object kinds */
};

extern const struct rpc_api rpc_api;
