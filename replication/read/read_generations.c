/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_generations.h"

#include "base/util/cleanup.h"
#include "replication/state/keyspace.h"
#include "replication/state/statedb.h"

int read_generations(const struct statedb_view *view, struct generations *ret_list)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};

    generations_done(ret_list);
    keyspace_cluster(&key, KEYSPACE_GROUP, KEYSPACE_CLUSTER_GENERATIONS);
    const int rc = statedb_get(view, KEYSPACE_CLUSTER, strbuf_span(&key), &value);
    return rc == 1 ? generations_parse(ret_list, strbuf_span(&value)) : rc;
}
