/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/chat/apply_room_end.h"

#include "replication/apply/apply_grace.h"
#include "replication/apply/chat/apply_archive.h"
#include "replication/apply/removal/removal_save.h"
#include "replication/apply/removal/removal_table.h"
#include "replication/apply/user/apply_address.h"
#include "replication/apply/user/apply_purge.h"
#include "replication/raft/level_past.h"

/* Messages deleted in the first step, and from level 2 on in each later one. */
enum { ROOM_END_SWEEP_MAX = 1024, ROOM_END_SWEEP_LATER = 128 };

static void room_end_sweep(struct apply *a, struct span name, uint64_t gone)
{
    const bool is_later = gone < a->index && apply_has_level(a, LEVEL_ROOM_SWEEP_STEPS);
    const bool is_clean = apply_archive_sweep_room(
        a, name, gone, is_later ? ROOM_END_SWEEP_LATER : ROOM_END_SWEEP_MAX);

    keyspace_room_gone(&a->key, a->group, name);
    if (is_clean)
        apply_delete(a, KEYSPACE_CLUSTER);
    else
        apply_put_number(a, KEYSPACE_CLUSTER, gone);
}

void apply_room_end_save(struct apply *a, struct span room)
{
    if (apply_grace(a).period_us == 0)
        return;
    const struct removal saved = removal_save_room(a, room);
    if (saved.row)
        removal_table_add(a, saved.row, saved.parts, saved.count);
}

void apply_room_end_archive(struct apply *a, struct span room)
{
    if (removal_table_at(a, room, a->index))
        (void)apply_address_remove(a, room, true);
    else if (apply_address_has_history(a, room) && apply_has_level(a, LEVEL_GRACE))
        apply_purge_archive(a, apply_address_remove(a, room, true));
    else
        room_end_sweep(a, room, a->index);
}

void apply_room_end_sweep(struct apply *a)
{
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_ROOM_GONE);
    const struct apply_list rows = apply_list_prefix(a, KEYSPACE_CLUSTER, 1);

    if (rows.count > 0)
        room_end_sweep(a, span_from(keyspace_text_at(rows.rows[0].key, 0), 1),
                       keyspace_tail_u64(rows.rows[0].value, sizeof(uint64_t)));
}
