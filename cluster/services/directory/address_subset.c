/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/address_subset.h"

#include <stdlib.h>

#include "base/event/rwlock.h"
#include "base/sys/failed_read.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"

enum { SUBSET_NOTES_MAX = 50000 }; /* with more, all addresses are examined again */

struct address_subset {
    const struct address_subset_rule *rule;
    struct address_subset_watch watches[ADDRESS_SUBSET_WATCHES_MAX];
    size_t watch_count;

    struct rwlock notes_lock; /* held briefly, also by the replication thread */
    struct hashmap notes;     /* names */
    bool is_void;

    struct rwlock lock;
    struct hashmap members;
};

struct address_subset *address_subset_new(const struct address_subset_rule *rule)
{
    struct address_subset *subset = mem_zeroed(1, sizeof(*subset));

    subset->rule = rule;
    subset->watch_count = rule->watch(subset->watches);
    subset->is_void = true;
    rwlock_init(&subset->notes_lock);
    rwlock_init(&subset->lock);
    return subset;
}

void address_subset_free(struct address_subset *subset)
{
    for (size_t i = 0; i < subset->watch_count; i++)
        strbuf_done(&subset->watches[i].prefix);
    hashmap_done(&subset->notes);
    hashmap_done(&subset->members);
    rwlock_done(&subset->notes_lock);
    rwlock_done(&subset->lock);
    free(subset);
}

void address_subset_set(struct address_subset *subset, struct span address, bool is_member)
{
    if (is_member)
        (void)hashmap_set(&subset->members, address, subset);
    else
        (void)hashmap_remove(&subset->members, address);
}

void address_subset_note(struct address_subset *subset, enum keyspace_cf cf, struct span key)
{
    for (size_t i = 0; i < subset->watch_count; i++) {
        const struct address_subset_watch *w = &subset->watches[i];
        if (w->cf != cf || !span_has_prefix(key, strbuf_span(&w->prefix)))
            continue;
        const struct span rest = span_from(key, w->prefix.size + w->skip);
        rwlock_write(&subset->notes_lock);
        subset->is_void |= hashmap_count(&subset->notes) == SUBSET_NOTES_MAX;
        if (!subset->is_void)
            (void)hashmap_set(&subset->notes, span_first(rest, span_index(rest, '\0')), subset);
        rwlock_leave(&subset->notes_lock);
    }
}

void address_subset_invalidate(struct address_subset *subset)
{
    rwlock_write(&subset->notes_lock);
    subset->is_void = true;
    rwlock_leave(&subset->notes_lock);
}

/* Under subset->lock. */
static int subset_catch_up(struct address_subset *subset, const struct statedb_view *view)
{
    const struct address_subset_rule *rule = subset->rule;
    const uint64_t mark = failed_read_mark();
    const bool is_announced = !rule->is_announced || rule->is_announced(view);
    struct span name;
    int rc = 0;

    rwlock_write(&subset->notes_lock);
    CLEANUP(hashmap_done) struct hashmap notes = subset->notes;
    const bool is_void = subset->is_void || !is_announced;
    subset->notes = (struct hashmap){0};
    subset->is_void = !is_announced;
    rwlock_leave(&subset->notes_lock);

    if (is_void) {
        hashmap_done(&subset->members);
        rc = rule->list(view, subset);
    }
    for (size_t at = 0; !is_void && rc == 0 && hashmap_next(&notes, &at, &name, NULL);)
        rc = rule->follow(view, name, subset);
    if (rc == 0 && failed_read_since(mark))
        rc = ERR_STORAGE;
    if (rc < 0)
        address_subset_invalidate(subset);
    return rc;
}

static int subset_compare(const void *one, const void *other)
{
    return span_compare(*(const struct span *)one, *(const struct span *)other);
}

int address_subset_read(struct address_subset *subset, const struct statedb_view *view,
                        struct span after, struct arena *arena, struct span **ret_addresses,
                        size_t *ret_count)
{
    struct span address;
    size_t count = 0;

    rwlock_write(&subset->lock);
    const int rc = subset_catch_up(subset, view);
    struct span *addresses =
        arena_zeroed(arena, (hashmap_count(&subset->members) + 1) * sizeof(*addresses));
    for (size_t at = 0; rc == 0 && hashmap_next(&subset->members, &at, &address, NULL);)
        if (span_compare(address, after) > 0)
            addresses[count++] = arena_copy(arena, address);
    rwlock_leave(&subset->lock);
    qsort(addresses, count, sizeof(*addresses), subset_compare);
    *ret_addresses = addresses;
    *ret_count = count;
    return rc;
}
