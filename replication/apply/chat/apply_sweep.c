/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/chat/apply_sweep.h"

#include "base/util/cleanup.h"
#include "replication/apply/apply.h"
#include "replication/apply/chat/apply_dedupe.h"
#include "replication/apply/chat/apply_message.h"
#include "replication/apply/chat/apply_private.h"

/* Erases at most max messages up to the index `last`. Returns whether none is left. */
static bool sweep_listed(struct apply *a, enum keyspace_cf cf, struct span owner, uint64_t last,
                         size_t max, void (*erase)(struct apply *a, uint64_t index))
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};

    keyspace_text(&upper, a->group, owner);
    keyspace_after_prefix(&upper);
    keyspace_text(&a->key, a->group, owner);
    const struct apply_list rows = apply_list_to_delete(a, cf, strbuf_span(&upper), max);

    for (size_t i = 0; i < rows.count; i++) {
        const uint64_t index = keyspace_tail_u64(rows.rows[i].key, sizeof(uint64_t));
        if (index > last)
            return true;
        erase(a, index);
        apply_delete_key(a, cf, rows.rows[i].key);
    }
    return rows.count < max;
}

bool apply_sweep_room(struct apply *a, struct span room, uint64_t last, size_t max)
{
    return sweep_listed(a, KEYSPACE_ARCHIVE, room, last, max, apply_message_erase) &&
           sweep_listed(a, KEYSPACE_FEED_OF, room, last, max, apply_private_leave_room);
}

void apply_sweep_user(struct apply *a, struct span user)
{
    static const enum keyspace_cf families[] = {KEYSPACE_ARCHIVE, KEYSPACE_INBOX,
                                                KEYSPACE_FEED_OF};

    for (size_t i = 0; i < COUNT_OF(families); i++)
        (void)sweep_listed(a, families[i], user, UINT64_MAX, SIZE_MAX, apply_message_erase);
    apply_dedupe_forget(a, user);
}
