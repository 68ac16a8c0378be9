/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_time.h"

#include "base/util/cleanup.h"
#include "replication/read/read_core.h"
#include "replication/state/keyspace.h"

int read_time(const struct statedb_view *view, Store__TimeRow **ret_row)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    keyspace_cluster(&key, KEYSPACE_GROUP, KEYSPACE_CLUSTER_TIME);
    return READ_ROW(view, KEYSPACE_CLUSTER, &key, store__time_row, ret_row);
}
