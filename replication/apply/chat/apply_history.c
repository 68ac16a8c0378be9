/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/chat/apply_history.h"

#include "base/util/cleanup.h"
#include "replication/raft/level_past.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_expiry.h"
#include "replication/state/statedb_scan.h"

/* ---- Finding rows ----------------------------------------------------------------------- */

bool apply_history_find(struct apply *a, enum keyspace_cf cf)
{
    if (apply_has(a, cf))
        return true;
    const struct span live = arena_copy(a->arena, strbuf_span(&a->key));
    keyspace_number(&a->key, a->group, keyspace_tail_u64(live, sizeof(uint64_t)));
    const Store__MessageRow *m = APPLY_GET(a, KEYSPACE_MESSAGES, store__message_row);
    strbuf_clear(&a->key);
    strbuf_add(&a->key, live);
    if (!m || !m->is_placed)
        return false;
    read_history_place(&a->key, m->stamp_us);
    return apply_has(a, cf);
}

static bool placed_is_in(struct span key, struct read_address_period period)
{
    const uint64_t index = keyspace_tail_u64(key, sizeof(uint64_t));
    return index > period.after && index <= period.until;
}

/* Appends to the prefix of an archive or a conversation where the rows of a time begin. */
static struct span placed_bound(struct apply *a, struct span prefix, uint64_t time_us)
{
    strbuf_clear(&a->key);
    strbuf_add(&a->key, prefix);
    strbuf_add_u64be(&a->key, 0);
    strbuf_add_u64be(&a->key, time_us);
    return arena_copy(a->arena, strbuf_span(&a->key));
}

struct apply_list apply_history_oldest(struct apply *a, struct read_address_period period,
                                       uint64_t before_us, size_t max)
{
    keyspace_text(&a->key, a->group, period.address);
    const struct span prefix = arena_copy(a->arena, strbuf_span(&a->key));
    const struct span upper = placed_bound(a, prefix, before_us);

    /* The rows of the address's other holders are mixed in, so more may have to be read. */
    for (size_t looks = max;; looks *= 2) {
        (void)placed_bound(a, prefix, 0);
        struct apply_list rows = apply_list_to_delete(a, KEYSPACE_ARCHIVE, upper, looks);
        size_t count = 0;
        for (size_t i = 0; i < rows.count && count < max; i++)
            if (placed_is_in(rows.rows[i].key, period))
                rows.rows[count++] = rows.rows[i];
        if (count == max || rows.count < looks)
            return (struct apply_list){rows.rows, count};
    }
}

struct apply_list apply_history_next(struct apply *a, enum keyspace_cf cf, uint64_t *time_us,
                                     size_t max)
{
    const struct span prefix = arena_copy(a->arena, strbuf_span(&a->key));
    struct span upper = placed_bound(a, prefix, UINT64_MAX);
    const uint64_t from_us = *time_us;

    (void)placed_bound(a, prefix, from_us);
    const struct apply_list rows = apply_list_range(a, cf, upper, max);
    if (rows.count < max || max == 0)
        return rows;
    *time_us = read_history_key_us(rows.rows[max - 1].key) + 1;
    upper = placed_bound(a, prefix, *time_us);
    (void)placed_bound(a, prefix, from_us);
    return apply_list_range(a, cf, upper, SIZE_MAX);
}

bool apply_history_has(struct apply *a, enum keyspace_cf cf, struct read_address_period period,
                       bool is_inside)
{
    const struct span prefix = arena_copy(a->arena, strbuf_span(&a->key));
    const struct span upper = placed_bound(a, prefix, UINT64_MAX);
    struct statedb_scan *scan = NULL;
    struct span key, value;
    bool is_found = false;

    a->key.size = prefix.size;
    if (apply_checked(a, statedb_scan_open(a->view, cf, prefix, upper, false, &scan)) < 0)
        return false;
    while (!is_found && statedb_scan_next(scan, &key, &value))
        is_found = placed_is_in(key, period) == is_inside;
    (void)apply_checked(a, statedb_scan_close(scan));
    return is_found;
}

struct placed_listing {
    struct apply *a;
    struct apply_list list;
};

static bool placed_listed(const struct read_archive_row *row, void *arg)
{
    struct placed_listing *l = arg;

    keyspace_number(&l->a->key, l->a->group, row->index);
    l->list.rows[l->list.count++].key = arena_copy(l->a->arena, strbuf_span(&l->a->key));
    return true;
}

struct apply_list apply_history_latest(struct apply *a, struct span room, uint64_t first,
                                       uint64_t end, size_t max)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};
    const struct read_archive_query query = {
        .with = SPAN_NONE, .before = end, .max = (uint32_t)max, .is_backwards = true};
    struct placed_listing l = {.a = a};
    struct read_expiry_horizon hidden;
    bool is_complete = false;

    (void)apply_checked(a, read_expiry_horizon(a->view, room, &hidden));
    read_address_key(&a->key, a->group, room);
    const bool has_periods = apply_has(a, KEYSPACE_CLUSTER) && apply_has_level(a, LEVEL_GRACE);
    keyspace_text(&a->key, a->group, room);
    if (hidden.before_us == 0 && !has_periods &&
        !apply_history_has(a, KEYSPACE_ARCHIVE, (struct read_address_period){room, first, end},
                           true)) {
        keyspace_user_number(&upper, a->group, room, end);
        keyspace_user_number(&a->key, a->group, room, MAX(first, 1));
        return apply_list_last(a, KEYSPACE_ARCHIVE, strbuf_span(&upper), max);
    }
    l.list.rows = arena_zeroed(a->arena, (max + 1) * sizeof(*l.list.rows));
    (void)apply_checked(a,
                        read_archive(a->view, room, &query, placed_listed, &l, &is_complete));
    return l.list;
}

/* ---- Deletions -------------------------------------------------------------------------- */

void apply_history_release(struct apply *a, uint64_t index, bool is_sent)
{
    Store__MessagePut put = STORE__MESSAGE_PUT__INIT;

    keyspace_number(&a->key, a->group, index);
    const Store__MessageRow *m = APPLY_GET(a, KEYSPACE_MESSAGES, store__message_row);
    if (!m)
        return;
    put.from = m->from;
    put.to = m->to;
    put.id = m->id;
    put.body = m->body;
    const uint64_t fingerprint = read_history_fingerprint(&put);
    for (uint64_t ordinal = 0;; ordinal++) {
        read_history_import_key(&a->key, a->group, m->stamp_us, fingerprint, ordinal);
        Store__ImportedRow *row = APPLY_GET(a, KEYSPACE_ARCHIVE_WITH, store__imported_row);
        if (!row)
            return;
        uint64_t *side = is_sent ? &row->sender : &row->recipient;
        if (*side == index) {
            *side = 0;
            apply_put(a, KEYSPACE_ARCHIVE_WITH, &row->base);
            return;
        }
    }
}

void apply_history_deleted(struct apply *a, enum keyspace_deletion kind, struct span address,
                           uint64_t first_us, uint64_t last_us)
{
    CLEANUP(strbuf_done) struct strbuf times = {0};

    if (first_us > last_us || !apply_has_level(a, LEVEL_IMPORTED_HISTORY))
        return;
    read_history_deleted_key(&a->key, a->group, kind, address);
    if (apply_has(a, KEYSPACE_MENTIONS)) {
        const struct span former = strbuf_span(&a->value);
        first_us = MIN(first_us, keyspace_tail_u64(former, 2 * sizeof(uint64_t)));
        last_us = MAX(last_us, keyspace_tail_u64(former, sizeof(uint64_t)));
    }
    strbuf_add_u64be(&times, first_us);
    strbuf_add_u64be(&times, last_us);
    apply_put_bytes(a, KEYSPACE_MENTIONS, strbuf_span(&times));
}
