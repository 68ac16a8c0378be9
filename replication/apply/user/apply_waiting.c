/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/user/apply_waiting.h"

#include "replication/raft/level_past.h"

static uint32_t waiting_limit(struct span value)
{
    return value.size == sizeof(uint64_t) ? (uint32_t)keyspace_tail_u64(value, value.size) : 0;
}

void apply_waiting_set(struct apply *a, struct span user, struct span contact,
                       uint32_t items_max)
{
    keyspace_mention(&a->key, a->group, contact, KEYSPACE_MENTION_ROSTER, user);
    if (items_max)
        apply_put_number(a, KEYSPACE_MENTIONS, items_max);
    else
        apply_put_bytes(a, KEYSPACE_MENTIONS, SPAN(""));
}

uint32_t apply_waiting_get(struct apply *a, struct span user, struct span contact)
{
    keyspace_mention(&a->key, a->group, contact, KEYSPACE_MENTION_ROSTER, user);
    const struct apply_list list = apply_list_prefix(a, KEYSPACE_MENTIONS, 1);
    return list.count == 1 ? waiting_limit(list.rows[0].value) : 0;
}

size_t apply_waiting_take(struct apply *a, struct span contact, struct apply_waiting **ret_list)
{
    size_t count = 0;

    if (!apply_has_level(a, LEVEL_WAITING_CONTACTS))
        return 0;
    keyspace_text(&a->key, a->group, contact);
    strbuf_add_byte(&a->key, KEYSPACE_MENTION_ROSTER);
    const struct apply_list all = apply_list_prefix(a, KEYSPACE_MENTIONS, SIZE_MAX);
    *ret_list = arena_zeroed(a->arena, (all.count + 1) * sizeof(**ret_list));
    for (size_t i = 0; i < all.count; i++) {
        const struct apply_waiting one = {span_from(keyspace_text_at(all.rows[i].key, 1), 1),
                                          waiting_limit(all.rows[i].value)};
        if (!one.items_max)
            continue;
        apply_waiting_set(a, one.user, contact, 0);
        (*ret_list)[count++] = one;
    }
    return count;
}
