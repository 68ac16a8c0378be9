/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/apply_trim.h"

#include "base/util/cleanup.h"
#include "replication/apply/applier.h"
#include "replication/apply/apply.h"
#include "replication/apply/apply_time.h"
#include "replication/apply/chat/apply_groupchat.h"
#include "replication/apply/chat/apply_message.h"
#include "replication/apply/chat/apply_room_row.h"
#include "replication/apply/chat/apply_session.h"
#include "replication/apply/user/apply_token.h"

enum {
    TRIM_STEP = 1024, /* rows per step; must exceed what APPLY_TRIM_EVERY entries add */
    TRIM_SECOND_US = 1000 * 1000,
    /* Minimum intervals between scans, in entries and in log time. Most scans find little. */
    TRIM_FEED_EVERY = 1024,
    TRIM_ENDED_EVERY_US = 10 * TRIM_SECOND_US,
};

static uint64_t trim_reached(struct apply *a, enum keyspace_cluster what)
{
    keyspace_cluster(&a->key, a->group, what);
    return apply_get_number(a, KEYSPACE_CLUSTER);
}

static void trim_reach(struct apply *a, enum keyspace_cluster what, uint64_t number)
{
    keyspace_cluster(&a->key, a->group, what);
    apply_put_number(a, KEYSPACE_CLUSTER, number);
}

/* Lists the rows of a family whose keys start with a number, for from <= number < to. */
static struct apply_list trim_list(struct apply *a, enum keyspace_cf cf, uint64_t from,
                                   uint64_t to)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};

    if (from >= to)
        return (struct apply_list){0};
    keyspace_number(&upper, a->group, to);
    keyspace_number(&a->key, a->group, from);
    return apply_list_range(a, cf, strbuf_span(&upper), TRIM_STEP);
}

static uint64_t trim_before(const struct apply *a, uint64_t kept_s)
{
    const uint64_t kept_us = kept_s * TRIM_SECOND_US;
    return a->stamp_us > kept_us ? a->stamp_us - kept_us : 0;
}

static void trim_feed(struct apply *a)
{
    const uint64_t to = a->index > APPLIER_FEED_KEPT ? a->index - APPLIER_FEED_KEPT : 0;
    const uint64_t from = trim_reached(a, KEYSPACE_CLUSTER_FEED_TRIM);

    if (to < from + TRIM_FEED_EVERY)
        return;
    const struct apply_list rows = trim_list(a, KEYSPACE_FEED, from, to);

    for (size_t i = 0; i < rows.count; i++) {
        const Store__FeedRow *row = APPLY_UNPACK(a, rows.rows[i].value, store__feed_row);
        if (!row)
            return;
        const uint64_t index = keyspace_head_u64(rows.rows[i].key);
        apply_delete_key(a, KEYSPACE_FEED, rows.rows[i].key);
        if (row->kind == STORE__FEED_ROW__KIND__MESSAGE ||
            row->kind == STORE__FEED_ROW__KIND__SENT) {
            keyspace_user_number(&a->key, a->group, span_text(row->user), index);
            apply_delete(a, KEYSPACE_FEED_OF);
        } else if (row->kind == STORE__FEED_ROW__KIND__ROOM_MESSAGE) {
            apply_groupchat_release(a, index);
        }
    }
    /* The step may have ended within an entry's rows, so the next step starts at that index. */
    trim_reach(a, KEYSPACE_CLUSTER_FEED_TRIM,
               rows.count < TRIM_STEP ? to : keyspace_head_u64(rows.rows[rows.count - 1].key));
}

static void trim_origin_ids(struct apply *a)
{
    const uint64_t to = trim_before(a, APPLIER_DEDUPE_KEPT_S) / KEYSPACE_BUCKET_US;
    const uint64_t from = trim_reached(a, KEYSPACE_CLUSTER_ORIGIN_TRIM);

    if (from >= to)
        return;
    const struct apply_list rows = trim_list(a, KEYSPACE_ORIGIN_IDS, from, to);
    for (size_t i = 0; i < rows.count; i++)
        apply_delete_key(a, KEYSPACE_ORIGIN_IDS, rows.rows[i].key);
    trim_reach(a, KEYSPACE_CLUSTER_ORIGIN_TRIM,
               rows.count < TRIM_STEP ? to : keyspace_head_u64(rows.rows[rows.count - 1].key));
}

static void trim_ended(struct apply *a)
{
    const uint64_t before = trim_before(a, APPLIER_ENDED_KEPT_S);
    const uint64_t from = trim_reached(a, KEYSPACE_CLUSTER_ENDED_TRIM);

    if (before < from + TRIM_ENDED_EVERY_US)
        return;
    const struct apply_list rows = trim_list(a, KEYSPACE_ENDED, from, before);

    for (size_t i = 0; i < rows.count; i++) {
        const Store__SessionRow *row =
            apply_session_find(a, keyspace_tail(rows.rows[i].key, KEYSPACE_SESSION_SIZE));
        if (row && row->ended_us)
            apply_session_erase(a, row);
        apply_delete_key(a, KEYSPACE_ENDED, rows.rows[i].key);
    }
    trim_reach(a, KEYSPACE_CLUSTER_ENDED_TRIM,
               rows.count < TRIM_STEP ? before
                                      : keyspace_head_u64(rows.rows[rows.count - 1].key));
}

void apply_trim(struct apply *a)
{
    const uint64_t stamp_us = a->stamp_us;

    a->stamp_us = apply_time_earliest_us(a);
    trim_feed(a);
    trim_origin_ids(a);
    trim_ended(a);
    apply_token_trim(a);
    apply_room_row_trim(a);
    a->stamp_us = stamp_us;
}
