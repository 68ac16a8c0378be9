/* SPDX-License-Identifier: Apache-2.0 */
/* The few addresses that have a rare property, in the node's memory. It is for a property that
 * depends on other rows than those that announce it; otherwise see statedb_summary.h.
 *
 * The first read examines all addresses. From then on the subset notes the changed keys that
 * its rule watches, and the next read examines only the names in those. A rule may keep an
 * address that lacks the property, so the reader decides.
 *
 * Threads: any. Reads wait for each other. */
#pragma once

#include "base/util/arena.h"
#include "base/util/strbuf.h"
#include "replication/state/keyspace.h"

struct address_subset;
struct statedb_view;

/* The keys that begin with a prefix. Their name follows `skip` further bytes, up to a NUL. */
struct address_subset_watch {
    enum keyspace_cf cf;
    struct strbuf prefix;
    size_t skip;
};

enum { ADDRESS_SUBSET_WATCHES_MAX = 5 };

/* list() and follow() call address_subset_set(), and return 0 or a storage error. */
struct address_subset_rule {
    /* Fills in the watches, and returns their count. */
    size_t (*watch)(struct address_subset_watch *watches);
    /* Whether the watched keys announce every change now. NULL: they always do. */
    bool (*is_announced)(const struct statedb_view *view);
    int (*list)(const struct statedb_view *view, struct address_subset *subset);
    int (*follow)(const struct statedb_view *view, struct span name,
                  struct address_subset *subset);
};

struct address_subset *address_subset_new(const struct address_subset_rule *rule);
void address_subset_free(struct address_subset *subset);

/* Only for the rule's functions. */
void address_subset_set(struct address_subset *subset, struct span address, bool is_member);

/* For a statedb_observer. */
void address_subset_note(struct address_subset *subset, enum keyspace_cf cf, struct span key);
void address_subset_invalidate(struct address_subset *subset);

/* The members after an address (SPAN_NONE: all), in order and in the arena. Returns 0 or a
 * storage error. */
int address_subset_read(struct address_subset *subset, const struct statedb_view *view,
                        struct span after, struct arena *arena, struct span **ret_addresses,
                        size_t *ret_count);
