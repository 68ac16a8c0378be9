/* SPDX-License-Identifier: Apache-2.0 */
/* One kind of item that peer clusters compare (apply_compare.h), and a range of such items.
 *
 * An item is a key and a hash that is not 0. A key is one or two bare JIDs, each followed by a
 * NUL. Listing a range is bounded: when a limit is reached, the range ends there. */
#pragma once

#include "replication/apply/apply.h"

struct apply_compare_range {
    uint64_t peer;
    struct span after, last; /* after < key <= last; an empty `last` is the end */
    size_t count_max, size_max, visits_max;
    Peering__ComparedItem **items;
    size_t count, size, visits; /* items; their bytes; rows that were read */
    bool is_shortened;
};

struct apply_compare_range_kind {
    unsigned addresses; /* in a key */
    /* List this cluster's items for the peer; and its copies of the peer's. */
    void (*list_owned)(struct apply *a, struct apply_compare_range *range);
    void (*list_held)(struct apply *a, struct apply_compare_range *range);
    /* At the owner: adds the present state of an item to the REPAIR message, which has space
     * for it, or queues it otherwise. Returns about how many bytes that takes on the link. */
    size_t (*repair)(struct apply *a, uint64_t peer, const Peering__ComparedItem *held,
                     Peering__Comparison *repair);
    /* At the holder: applies such a message from a->peer, and counts the corrections. NULL: the
     * kind has none, and every item that differs counts. */
    void (*accept)(struct apply *a, const Peering__Comparison *repair,
                   const Store__PeerLimits *limits);
};

/* Adds an item, or with the hash 0 only counts a row. Keys must ascend, and are borrowed.
 * Returns false if the range has ended. */
bool apply_compare_range_add(struct apply *a, struct apply_compare_range *range,
                             struct span key, uint64_t hash);

/* Adds the rows whose keys are a->key followed by a key of the range. */
typedef uint64_t (*apply_compare_range_fn)(struct apply *a, struct apply_compare_range *range,
                                           struct apply_found row, void *arg);
void apply_compare_range_scan(struct apply *a, struct apply_compare_range *range,
                              enum keyspace_cf cf, apply_compare_range_fn hash, void *arg);

/* Comparison.digest of a list. */
uint64_t apply_compare_range_digest(Peering__ComparedItem *const *items, size_t count);

/* Whether a peer's list is sorted, within the range, and has keys of this many addresses. */
bool apply_compare_range_has(const struct apply_compare_range *range, unsigned addresses,
                             const Peering__Comparison *list);

static inline struct span apply_compare_range_span(ProtobufCBinaryData bytes)
{
    return bytes.len ? span_of(bytes.data, bytes.len) : SPAN("");
}

static inline ProtobufCBinaryData apply_compare_range_bytes(struct span bytes)
{
    return (ProtobufCBinaryData){bytes.size, UNCONST(bytes.ptr)};
}
