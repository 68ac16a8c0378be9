/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/user/apply_waiting.h"

#define WAITING_MARK "w"

void apply_waiting_set(struct apply *a, struct span user, struct span contact, bool is_waiting)
{
    keyspace_mention(&a->key, a->group, contact, KEYSPACE_MENTION_ROSTER, user);
    apply_put_bytes(a, KEYSPACE_MENTIONS, is_waiting ? SPAN(WAITING_MARK) : SPAN(""));
}

bool apply_waiting_is(struct apply *a, struct span user, struct span contact)
{
    keyspace_mention(&a->key, a->group, contact, KEYSPACE_MENTION_ROSTER, user);
    const struct apply_list list = apply_list_prefix(a, KEYSPACE_MENTIONS, 1);
    return list.count == 1 && span_is(list.rows[0].value, WAITING_MARK);
}

struct apply_list apply_waiting_take(struct apply *a, struct span contact)
{
    if (!apply_has_level(a, 2))
        return (struct apply_list){0};
    keyspace_text(&a->key, a->group, contact);
    strbuf_add_byte(&a->key, KEYSPACE_MENTION_ROSTER);
    const struct apply_list all = apply_list_prefix(a, KEYSPACE_MENTIONS, SIZE_MAX);
    struct apply_list marked = {.rows = all.rows};

    for (size_t i = 0; i < all.count; i++) {
        if (!span_is(all.rows[i].value, WAITING_MARK))
            continue;
        apply_waiting_set(a, span_from(keyspace_text_at(all.rows[i].key, 1), 1), contact,
                          false);
        marked.rows[marked.count++] = all.rows[i];
    }
    return marked;
}
