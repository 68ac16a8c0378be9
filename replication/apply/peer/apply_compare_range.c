/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/peer/apply_compare_range.h"

#include "base/util/cleanup.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read_peer.h"

enum {
    COMPARE_RANGE_CHUNK = 256,
    COMPARE_RANGE_ITEM_SIZE = 13
}; /* rows; bytes beside the key */

static bool compare_range_is_beyond(const struct apply_compare_range *range, struct span key)
{
    return range->last.size > 0 && span_compare(key, range->last) > 0;
}

bool apply_compare_range_add(struct apply *a, struct apply_compare_range *range,
                             struct span key, uint64_t hash)
{
    if (compare_range_is_beyond(range, key))
        return false;
    if (hash) {
        Peering__ComparedItem *item = RPC_MESSAGE_NEW(a->arena, peering__compared_item);
        item->key = apply_compare_range_bytes(key);
        item->hash = hash;
        if (!range->items)
            range->items = arena_zeroed(a->arena, range->count_max * sizeof(void *));
        range->items[range->count++] = item;
        range->size += key.size + COMPARE_RANGE_ITEM_SIZE;
    }
    if (++range->visits < range->visits_max && range->count < range->count_max &&
        range->size < range->size_max)
        return true;
    range->is_shortened = !span_equal(key, range->last);
    range->last = key;
    return false;
}

void apply_compare_range_scan(struct apply *a, struct apply_compare_range *range,
                              enum keyspace_cf cf, apply_compare_range_fn hash, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};
    const struct span prefix = arena_copy(a->arena, strbuf_span(&a->key));
    struct apply_found row = {.key = range->after};

    strbuf_add(&upper, prefix);
    keyspace_after_prefix(&upper);
    for (size_t count = COMPARE_RANGE_CHUNK; count == COMPARE_RANGE_CHUNK;) {
        strbuf_clear(&a->key);
        strbuf_add(&a->key, prefix);
        strbuf_add(&a->key, row.key);
        strbuf_add_byte(&a->key, '\0');
        const struct apply_list rows =
            apply_list_range(a, cf, strbuf_span(&upper), COMPARE_RANGE_CHUNK);
        count = rows.count;
        for (size_t i = 0; i < count; i++) {
            row = rows.rows[i];
            row.key = span_from(row.key, prefix.size);
            if (compare_range_is_beyond(range, row.key) ||
                !apply_compare_range_add(a, range, row.key, hash(a, range, row, arg)))
                return;
        }
    }
}

uint64_t apply_compare_range_digest(Peering__ComparedItem *const *items, size_t count)
{
    CLEANUP(strbuf_done) struct strbuf all = {0};

    for (size_t i = 0; i < count; i++) {
        strbuf_add(&all, apply_compare_range_span(items[i]->key));
        strbuf_add_u64be(&all, items[i]->hash);
    }
    return read_peer_hash(strbuf_span(&all));
}

static bool compare_range_is_key(struct span key, unsigned addresses)
{
    for (unsigned i = 0; i < addresses; i++) {
        const struct span address = span_first(key, span_index(key, '\0'));
        if (address.size == key.size || !apply_is_bare(address))
            return false;
        key = span_from(key, address.size + 1);
    }
    return key.size == 0;
}

bool apply_compare_range_has(const struct apply_compare_range *range, unsigned addresses,
                             const Peering__Comparison *list)
{
    struct span previous = range->after;

    for (size_t i = 0; i < list->n_compared; i++) {
        const struct span key = apply_compare_range_span(list->compared[i]->key);
        if (!compare_range_is_key(key, addresses) || span_compare(key, previous) <= 0 ||
            compare_range_is_beyond(range, key))
            return false;
        previous = key;
    }
    return true;
}
