/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_time.h"

#include "base/util/cleanup.h"
#include "replication/raft/running_time.h"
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

uint64_t read_time_step_back_us(const Store__TimeRow *row, uint64_t now_us)
{
    if (!row || !row->recorded_us || row->n_periods == 0 ||
        now_us > row->set_back_us + RUNNING_TIME_JUMP_LIFE_US)
        return 0;
    const Store__WrongPeriod *last = row->periods[row->n_periods - 1];
    return last->last_index == row->set_back_index &&
                   last->stage == STORE__WRONG_PERIOD__STAGE__SEARCH
               ? last->shift_us
               : 0;
}
