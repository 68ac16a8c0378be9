/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/apply_time.h"

#include "base/util/cleanup.h"
#include "replication/apply/apply.h"
#include "replication/apply/apply_node.h"
#include "replication/apply/apply_redate.h"
#include "replication/raft/trusted_time.h"
#include "replication/read/read_time.h"
#include "replication/state/statedb.h"

static Store__TimeRow *time_row_get(struct apply *a)
{
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_TIME);
    return APPLY_GET(a, KEYSPACE_CLUSTER, store__time_row);
}

static void time_row_put(struct apply *a, const Store__TimeRow *row)
{
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_TIME);
    apply_put(a, KEYSPACE_CLUSTER, &row->base);
}

uint64_t apply_time_earliest_us(struct apply *a)
{
    const Store__TimeRow *row = time_row_get(a);
    return a->stamp_us - (row ? MIN(row->doubt_us, a->stamp_us) : 0);
}

/* ---- Setting the time back --------------------------------------------------------------- */

static void time_lower_number(struct apply *a, enum keyspace_cluster what, uint64_t most)
{
    keyspace_cluster(&a->key, a->group, what);
    if (apply_get_number(a, KEYSPACE_CLUSTER) > most)
        apply_put_number(a, KEYSPACE_CLUSTER, most);
}

/* The scans for ended sessions, origin IDs and tokens must not wait for the old time. */
static void time_reset_scans(struct apply *a)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};
    const uint64_t bucket = a->stamp_us / KEYSPACE_BUCKET_US;

    time_lower_number(a, KEYSPACE_CLUSTER_ENDED_TRIM, a->stamp_us);
    time_lower_number(a, KEYSPACE_CLUSTER_ORIGIN_TRIM, bucket);
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_TOKEN_SCAN);
    if (apply_has(a, KEYSPACE_CLUSTER))
        apply_put_number(a, KEYSPACE_CLUSTER, a->stamp_us);
    keyspace_number(&a->key, a->group, bucket + 1);
    keyspace_number(&upper, a->group, UINT64_MAX);
    statedb_delete_range(a->batch, KEYSPACE_ORIGIN_IDS, strbuf_span(&a->key),
                         strbuf_span(&upper));
}

static void time_reset_nodes(struct apply *a)
{
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_NODE);
    const struct apply_list nodes = apply_list_prefix(a, KEYSPACE_CLUSTER, SIZE_MAX);
    for (size_t i = 0; i < nodes.count; i++) {
        Store__NodeRow *row = APPLY_UNPACK(a, nodes.rows[i].value, store__node_row);
        if (!row || MAX(MAX(row->up_us, row->down_us), row->condition_us) <= a->stamp_us)
            continue;
        row->up_us = MIN(row->up_us, a->stamp_us);
        row->down_us = MIN(row->down_us, a->stamp_us);
        row->condition_us = MIN(row->condition_us, a->stamp_us);
        apply_node_change(a, row);
    }
}

/* Join tokens and the key of TLS tickets would otherwise outlive their term. */
static void time_reset_secrets(struct apply *a)
{
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_JOIN_TOKEN);
    const struct apply_list tokens =
        apply_list_prefix(a, KEYSPACE_CLUSTER, APPLY_NODE_TOKENS_MAX);
    for (size_t i = 0; i < tokens.count; i++) {
        const Store__JoinTokenRow *row =
            APPLY_UNPACK(a, tokens.rows[i].value, store__join_token_row);
        if (row && row->created_us > a->stamp_us)
            apply_delete_key(a, KEYSPACE_CLUSTER, tokens.rows[i].key);
    }
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_TICKET_KEY);
    Store__TicketKeyRow *key = APPLY_GET(a, KEYSPACE_CLUSTER, store__ticket_key_row);
    if (key && key->created_us > a->stamp_us) {
        key->created_us = a->stamp_us;
        apply_put(a, KEYSPACE_CLUSTER, &key->base);
    }
}

static void time_add_period(struct apply *a, Store__TimeRow *row, uint64_t shift_us)
{
    if (row->n_periods >= APPLY_TIME_PERIODS_MAX) {
        Store__WrongPeriod *last = row->periods[row->n_periods - 1];
        last->last_index = a->index;
        last->end_us = a->stamp_us;
        last->is_doubtful = true;
        return;
    }
    Store__WrongPeriod *p = arena_zeroed(a->arena, sizeof(*p));
    Store__WrongPeriod **all = arena_zeroed(a->arena, (row->n_periods + 1) * sizeof(void *));
    store__wrong_period__init(p);
    p->after_index = row->set_back_index;
    p->last_index = a->index;
    p->above_us = p->end_us = a->stamp_us;
    p->shift_us = shift_us;
    /* If this undoes a whole guess, all entries since are wrong, however long it lasted. */
    if (row->guess_index > row->set_back_index && shift_us >= row->doubt_us / 2 &&
        shift_us + TRUSTED_TIME_GAP_US >= row->doubt_us) {
        p->stage = STORE__WRONG_PERIOD__STAGE__MESSAGES;
        p->after_index = p->done_index = row->guess_index;
        p->above_us = MIN(row->guess_us + row->doubt_us / 2, a->stamp_us);
        p->floor_us = MIN(row->guess_us, a->stamp_us);
    }
    for (size_t i = 0; i < row->n_periods; i++)
        all[i] = row->periods[i];
    all[row->n_periods++] = p;
    row->periods = all;
}

void apply_time_set(struct apply *a, const Store__TimeSet *c)
{
    Store__TimeRow fresh = STORE__TIME_ROW__INIT;
    Store__TimeRow *row = time_row_get(a);

    row = row ? row : &fresh;
    if (c->previous_us > a->stamp_us) {
        time_add_period(a, row, c->previous_us - a->stamp_us);
        row->set_back_index = a->index;
        row->set_back_us = a->stamp_us;
        time_reset_scans(a);
        time_reset_nodes(a);
        time_reset_secrets(a);
    } else if (a->stamp_us - c->previous_us > 2 * TRUSTED_TIME_RECORD_US) {
        for (size_t i = 0; i < row->n_periods; i++)
            row->periods[i]->is_doubtful |=
                a->stamp_us - c->previous_us > row->periods[i]->shift_us / 2;
    }
    if (c->doubt_us == 0 || row->doubt_us == 0) {
        row->guess_index = c->doubt_us ? a->index : 0;
        row->guess_us = c->doubt_us ? c->previous_us : 0;
    }
    row->doubt_us = c->doubt_us;
    time_row_put(a, row);
}

void apply_time_repair(struct apply *a, const Store__TimeRepair *c)
{
    Store__TimeRow *row = time_row_get(a);

    if (!row || row->n_periods == 0)
        return;
    if (row->doubt_us) {
        apply_refuse(a, REFUSAL_TIME_UNCONFIRMED);
        return;
    }
    if (apply_redate_step(a, row->periods[0], MAX(MIN(c->rows_max, APPLY_TIME_ROWS_MAX), 1U))) {
        row->periods++;
        row->n_periods--;
    }
    a->result->has_more = row->n_periods > 0;
    time_row_put(a, row);
}
