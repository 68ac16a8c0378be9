/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/user/apply_names.h"

#include "replication/apply/apply.h"
#include "replication/apply/user/apply_contact_group.h"
#include "replication/apply/user/roster_side.h"
#include "replication/raft/level_past.h"

static void names_touch_items(struct apply *a, struct span contact)
{
    const struct apply_list list = roster_side_holders(a, contact, SIZE_MAX);

    for (size_t i = 0; i < list.count; i++) {
        const struct span user = span_from(keyspace_text_at(list.rows[i].key, 1), 1);
        struct roster_side side = roster_side_load(a, user, contact);
        side.is_touched = !side.row.name[0];
        roster_side_save(a, &side);
    }
}

void apply_names_changed(struct apply *a, struct span contact)
{
    if (!apply_has_level(a, LEVEL_ROSTER_NAMES))
        return;
    apply_contact_group_name_changed(a, contact);
    if (!apply_has_level(a, LEVEL_BULK_NAMES)) {
        names_touch_items(a, contact);
    } else if (roster_side_holders(a, contact, 1).count > 0) {
        struct apply_named *named = arena_zeroed(a->arena, sizeof(*named));
        *named = (struct apply_named){a->named, apply_text(a, contact)};
        a->named = named;
    }
}

void apply_names_follow(struct apply *a)
{
    Store__FeedRow row = STORE__FEED_ROW__INIT;

    if (!a->named)
        return;
    for (const struct apply_named *named = a->named; named; named = named->next)
        row.n_added++;
    row.added = arena_zeroed(a->arena, row.n_added * sizeof(char *));
    for (size_t i = row.n_added; a->named; a->named = a->named->next)
        row.added[--i] = a->named->contact;
    if (row.n_added < APPLY_NAMES_BULK_MIN) {
        for (size_t i = 0; i < row.n_added; i++)
            names_touch_items(a, span_text(row.added[i]));
        return;
    }
    row.kind = STORE__FEED_ROW__KIND__NAMES;
    apply_feed(a, &row);
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_BULK_NAMES);
    apply_put_number(a, KEYSPACE_CLUSTER, a->index);
}
