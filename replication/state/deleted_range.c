/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/state/deleted_range.h"

static void range_forget(struct deleted_range *r)
{
    strbuf_done(&r->from);
    strbuf_done(&r->to);
    *r = (struct deleted_range){0};
}

/* Returns DELETED_RANGE_COUNT if no range begins with the key. */
static unsigned range_position(const struct deleted_range_set *set, enum keyspace_cf cf,
                               struct span from)
{
    unsigned i = 0;
    while (i < DELETED_RANGE_COUNT && (set->ranges[i].cf != cf || set->ranges[i].to.size == 0 ||
                                       !span_equal(strbuf_span(&set->ranges[i].from), from)))
        i++;
    return i;
}

void deleted_range_clear(struct deleted_range_set *set)
{
    for (unsigned i = 0; i < DELETED_RANGE_COUNT; i++)
        range_forget(&set->ranges[i]);
}

void deleted_range_add(struct deleted_range_set *set, enum keyspace_cf cf, struct span from,
                       struct span to)
{
    unsigned at = range_position(set, cf, from);
    if (at == DELETED_RANGE_COUNT)
        at = set->next++ % DELETED_RANGE_COUNT;
    struct deleted_range *r = &set->ranges[at];
    range_forget(r);
    r->cf = cf;
    strbuf_add(&r->from, from);
    strbuf_add(&r->to, to);
}

void deleted_range_fill(struct deleted_range_set *set, enum keyspace_cf cf, struct span key)
{
    for (unsigned i = 0; i < DELETED_RANGE_COUNT; i++) {
        struct deleted_range *r = &set->ranges[i];
        if (r->cf == cf && r->to.size > 0 && span_compare(key, strbuf_span(&r->to)) < 0 &&
            span_compare(key, strbuf_span(&r->from)) >= 0)
            range_forget(r);
    }
}

void deleted_range_skip(const struct deleted_range_set *set, enum keyspace_cf cf,
                        struct strbuf *key)
{
    const unsigned at = range_position(set, cf, strbuf_span(key));
    if (at == DELETED_RANGE_COUNT)
        return;
    strbuf_clear(key);
    strbuf_add(key, strbuf_span(&set->ranges[at].to));
}
