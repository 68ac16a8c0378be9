/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/apply_time.h"

#include "base/util/cleanup.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/apply.h"
#include "replication/apply/apply_node.h"
#include "replication/apply/apply_redate.h"
#include "replication/raft/level_past.h"
#include "replication/raft/running_time.h"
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
    if (!row || !row->recorded_us)
        return a->stamp_us - (row ? MIN(row->doubt_us, a->stamp_us) : 0);
    /* An entry with a time that has jumped may precede the TimeSet that records the jump. */
    const uint64_t latest_us = MIN(a->stamp_us, row->recorded_us + RUNNING_TIME_SLACK_US);
    const uint64_t jumps_us = read_time_jumps_us(row);
    return latest_us - (jumps_us > RUNNING_TIME_SLACK_US ? MIN(jumps_us, latest_us) : 0);
}

uint64_t apply_time_step_back_us(struct apply *a)
{
    return read_time_step_back_us(time_row_get(a), a->stamp_us);
}

uint64_t apply_time_token_us(struct apply *a)
{
    return apply_has_level(a, LEVEL_RUNNING_TIME) ? apply_time_earliest_us(a) : a->stamp_us;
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

/* If the period's end undoes a whole jump, all entries since are wrong, however long it lasted.
 */
static void time_begin_at_jump(const Store__TimeRow *row, Store__WrongPeriod *p,
                               const Store__TimeJump *jump)
{
    if (jump->index <= row->set_back_index || p->shift_us < jump->size_us / 2 ||
        p->shift_us + TRUSTED_TIME_GAP_US < jump->size_us)
        return;
    p->stage = STORE__WRONG_PERIOD__STAGE__MESSAGES;
    p->after_index = p->done_index = jump->index;
    p->above_us = MIN(jump->from_us + jump->size_us / 2, p->end_us);
    p->floor_us = MIN(jump->from_us, p->end_us);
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
    Store__WrongPeriod *p = RPC_MESSAGE_NEW(a->arena, store__wrong_period);
    Store__WrongPeriod **all = arena_zeroed(a->arena, (row->n_periods + 1) * sizeof(void *));
    p->after_index = row->set_back_index;
    p->last_index = a->index;
    p->above_us = p->end_us = a->stamp_us;
    p->shift_us = shift_us;
    time_begin_at_jump(row, p,
                       &(Store__TimeJump){.index = row->guess_index,
                                          .from_us = row->guess_us,
                                          .size_us = row->doubt_us});
    for (size_t i = 0; i < row->n_jumps; i++)
        if (row->jumps[i]->size_us >= shift_us / 2)
            time_begin_at_jump(row, p, row->jumps[i]);
    for (size_t i = 0; i < row->n_periods; i++)
        all[i] = row->periods[i];
    all[row->n_periods++] = p;
    row->periods = all;
}

/* ---- Running time and jumps ---------------------------------------------------------------
 */

static bool time_undoes_set_back(const Store__TimeRow *row, const Store__TimeJump *jump)
{
    const uint64_t back_us = read_time_step_back_us(row, jump->from_us);
    return back_us && MAX(jump->size_us, back_us) - MIN(jump->size_us, back_us) <=
                          TRUSTED_TIME_TOLERANCE_US + back_us / 16;
}

/* If the time before a forward jump was certainly behind, its messages must get their dates
 * before retention takes them for old. */
static void time_add_behind_period(struct apply *a, Store__TimeRow *row,
                                   const Store__TimeJump *jump)
{
    Store__WrongPeriod *p = RPC_MESSAGE_NEW(a->arena, store__wrong_period);
    if (row->n_periods > 0 && time_undoes_set_back(row, jump))
        row->n_periods--; /* the dates before that step were right */
    else if (jump->from_us >= TRUSTED_TIME_MIN_US || a->stamp_us < TRUSTED_TIME_MIN_US)
        return;
    p->is_behind = true;
    p->stage = STORE__WRONG_PERIOD__STAGE__MESSAGES;
    p->after_index = p->done_index = row->set_back_index;
    p->last_index = a->index;
    p->shift_us = jump->size_us;
    p->end_us = a->stamp_us;
    Store__WrongPeriod **all = arena_zeroed(a->arena, (row->n_periods + 1) * sizeof(void *));
    all[0] = p;
    for (size_t i = 0; i < row->n_periods; i++)
        all[i + 1] = row->periods[i];
    row->periods = all;
    row->n_periods++;
}

static void time_add_jump(struct apply *a, Store__TimeRow *row, uint64_t size_us)
{
    Store__TimeJump *jump = RPC_MESSAGE_NEW(a->arena, store__time_jump);
    Store__TimeJump **all = arena_zeroed(a->arena, (row->n_jumps + 1) * sizeof(void *));
    jump->index = a->index;
    jump->running_us = row->running_us;
    jump->from_us = a->stamp_us - MIN(size_us, a->stamp_us);
    jump->size_us = size_us;
    time_add_behind_period(a, row, jump);
    if (row->n_jumps >= APPLY_TIME_JUMPS_MAX)
        jump->size_us += row->jumps[--row->n_jumps]->size_us;
    for (size_t i = 0; i < row->n_jumps; i++)
        all[i] = row->jumps[i];
    all[row->n_jumps++] = jump;
    row->jumps = all;
}

/* A step back cancels the newest jumps. */
static void time_cancel_jumps(Store__TimeRow *row, uint64_t back_us)
{
    while (row->n_jumps > 0 && back_us > 0) {
        Store__TimeJump *last = row->jumps[row->n_jumps - 1];
        const uint64_t part_us = MIN(back_us, last->size_us);
        back_us -= part_us;
        last->size_us -= part_us;
        row->n_jumps -= last->size_us == 0;
    }
}

static void time_advance(struct apply *a, Store__TimeRow *row, const Store__TimeSet *c)
{
    const uint64_t running_us = MAX(row->running_us, c->running_us);
    uint64_t expected_us = row->recorded_us + (running_us - row->running_us);
    if (!row->recorded_us) /* the first record takes over a guess */
        expected_us = MIN(c->previous_us ? c->previous_us : a->stamp_us,
                          a->stamp_us - MIN(c->doubt_us, a->stamp_us));
    row->running_us = running_us;
    row->recorded_us = a->stamp_us;
    if (a->stamp_us < expected_us)
        time_cancel_jumps(row, expected_us - a->stamp_us);
    while (row->n_jumps > 0 &&
           running_us - row->jumps[0]->running_us >= RUNNING_TIME_JUMP_LIFE_US) {
        row->jumps++;
        row->n_jumps--;
    }
    if (a->stamp_us > expected_us + TRUSTED_TIME_TOLERANCE_US)
        time_add_jump(a, row, a->stamp_us - expected_us);
}

/* ---- The commands -------------------------------------------------------------------------
 */

static void time_redate(struct apply *a, Store__TimeRow *row, size_t rows_max)
{
    if (apply_redate_step(a, row->periods[0], rows_max)) {
        row->periods++;
        row->n_periods--;
    }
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
    if (c->running_us)
        time_advance(a, row, c);
    if (row->n_periods > 0 && row->periods[0]->is_behind)
        time_redate(a, row, APPLY_TIME_ROWS_MAX);
    time_row_put(a, row);
}

void apply_time_repair(struct apply *a, const Store__TimeRepair *c)
{
    Store__TimeRow *row = time_row_get(a);

    if (!row || row->n_periods + row->n_jumps == 0)
        return;
    if (row->doubt_us) {
        apply_refuse(a, REFUSAL_TIME_UNCONFIRMED);
        return;
    }
    if (row->n_periods > 0)
        time_redate(a, row, MAX(MIN(c->rows_max, APPLY_TIME_ROWS_MAX), 1U));
    if (row->n_periods == 0)
        row->n_jumps = 0;
    a->result->has_more = row->n_periods > 0;
    time_row_put(a, row);
}
