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

uint64_t read_time_jumps_us(const Store__TimeRow *row)
{
    uint64_t sum_us = 0;
    for (size_t i = 0; i < row->n_jumps; i++)
        sum_us += row->jumps[i]->size_us;
    return sum_us;
}
