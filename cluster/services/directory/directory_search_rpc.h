/* SPDX-License-Identifier: Apache-2.0 */
/* The admin API's lists of users, from the directory index. Threads: the admin loop. */
#pragma once

#include "cluster/services/directory/directory_index.h"
#include "presenced/admin/v1/admin.pb-c.h"
#include "proto/rpc/rpc_call.h"

/* Finds the page of local users that a request asks for, and passes it to found(), which
 * completes the call. Fails the call itself if it cannot search. The request's texts must live
 * as long as the call. */
struct directory_search_rpc_page {
    const struct span *addresses;
    size_t count;
    uint64_t total;
    char *next_token; /* "" after the last page */
};
typedef void (*directory_search_rpc_fn)(struct rpc_call *call,
                                        const struct directory_search_rpc_page *page);
void directory_search_rpc_find(struct rpc_call *call, const Admin__ListUsersRequest *request,
                               directory_search_rpc_fn found);

/* The same for a query. */
void directory_search_rpc_run(struct rpc_call *call, const struct directory_index_query *query,
                              directory_search_rpc_fn found);

/* Serves EndUserService/List with a search text. */
void directory_search_rpc_entries(struct rpc_call *call);
