/* SPDX-License-Identifier: Apache-2.0 */
/* Turns a request of the HTTP API into the request of a gRPC method (rpc_api.h).
 *
 * The fields come from the path, the query string and a JSON body. For a configuration object
 * the body is the object itself, and only the fields that it names are set. An ambiguous
 * request is refused. Pure. */
#pragma once

#include <stdint.h>

#include "admin/http/rest_echo.h"
#include "admin/http/rest_problem.h"
#include "base/util/arena.h"
#include "base/util/strbuf.h"
#include "proto/rpc/rpc_api.h"
#include "proto/rpc/rpc_table.h"

struct object_kind;

/* Initialize to zero. */
struct rest_request {
    struct arena arena;
    const struct rpc_api_route *route;
    struct span key;       /* the path's variable, still percent-encoded */
    struct strbuf message; /* packed */
    bool is_consistent;
    uint32_t page_size, page_start; /* of a sliced list; size 0: all */
    struct rest_problem problem;    /* after a failure */
    struct strbuf detail;
    struct rest_echo echo;
};

/* Each returns false and sets `problem` on failure. */
bool rest_request_route(struct rest_request *r, const struct http_msg *m);
bool rest_request_read(struct rest_request *r, const struct http_msg *m,
                       const struct rpc_method *method);

void rest_request_done(struct rest_request *r);
