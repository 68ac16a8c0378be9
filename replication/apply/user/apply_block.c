/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/user/apply_block.h"

#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "replication/apply/apply.h"
#include "replication/apply/user/apply_privacy.h"
#include "replication/read/read_privacy.h"

enum { BLOCK_ITEMS_MAX = 10000 }; /* default list size; also the limit per command */

/* A change of one user's block list being applied. */
struct block_change {
    struct span user;
    uint32_t count; /* rows of the list */
    char **added, **removed;
    size_t added_count, removed_count;
    Store__PrivacyEvent *privacy; /* NULL unless the privacy lists change */
};

static void block_key(struct apply *a, struct span user, struct span address)
{
    keyspace_pair(&a->key, a->group, user, address);
}

static void block_mention_key(struct apply *a, struct span user, struct span address)
{
    keyspace_mention(&a->key, a->group, address, KEYSPACE_MENTION_BLOCK, user);
}

static void block_add(struct apply *a, struct block_change *change, char *address)
{
    Store__BlockRow row = STORE__BLOCK_ROW__INIT;

    block_key(a, change->user, span_text(address));
    if (apply_has(a, KEYSPACE_BLOCKS))
        return;
    row.index = a->index;
    apply_put(a, KEYSPACE_BLOCKS, &row.base);
    block_mention_key(a, change->user, span_text(address));
    apply_put_bytes(a, KEYSPACE_MENTIONS, SPAN(""));
    change->added[change->added_count++] = address;
    change->count++;
}

static void block_remove(struct apply *a, struct block_change *change, char *address)
{
    block_key(a, change->user, span_text(address));
    if (!apply_has(a, KEYSPACE_BLOCKS))
        return;
    apply_delete(a, KEYSPACE_BLOCKS);
    block_mention_key(a, change->user, span_text(address));
    apply_delete(a, KEYSPACE_MENTIONS);
    change->removed[change->removed_count++] = address;
    change->count -= change->count > 0;
}

static struct apply_list block_list(struct apply *a, struct span user)
{
    keyspace_text(&a->key, a->group, user);
    struct apply_list all = apply_list_prefix(a, KEYSPACE_BLOCKS, SIZE_MAX);
    if (all.count > 0 && keyspace_text_at(all.rows[0].key, 1).size == 0) /* the privacy lists */
        all = (struct apply_list){all.rows + 1, all.count - 1};
    return all;
}

static struct block_change block_change_begin(struct apply *a, struct span user,
                                              size_t added_max, size_t removed_max)
{
    return (struct block_change){
        .user = user,
        .count = apply_counters(a, user)->block_count,
        .added = arena_zeroed(a->arena, (added_max + 1) * sizeof(char *)),
        .removed = arena_zeroed(a->arena, (removed_max + 1) * sizeof(char *)),
    };
}

/* Updates the counter and the list's version, and adds the feed row. */
static void block_change_end(struct apply *a, const struct block_change *change)
{
    if (change->added_count + change->removed_count == 0 && !change->privacy)
        return;

    Store__CountersRow *counters = apply_counters(a, change->user);
    counters->block_count = change->count;
    apply_counters_put(a, change->user, counters);
    Store__UserRow *user = apply_user(a, change->user);
    if (user) {
        user->block_index = a->index;
        apply_user_put(a, change->user, user);
    }
    Store__FeedRow row = STORE__FEED_ROW__INIT;
    row.kind = STORE__FEED_ROW__KIND__BLOCK;
    row.user = apply_text(a, change->user);
    row.added = change->added;
    row.n_added = change->added_count;
    row.removed = change->removed;
    row.n_removed = change->removed_count;
    row.privacy = change->privacy;
    apply_feed(a, &row);
}

/* ---- Privacy lists ---------------------------------------------------------------------- */

/* Never NULL. */
static Store__PrivacyLists *block_read_lists(struct apply *a, struct span user)
{
    Store__PrivacyLists *lists = arena_zeroed(a->arena, sizeof(*lists)), *found = NULL;
    store__privacy_lists__init(lists);
    return apply_checked(a, read_privacy(a->view, user, a->arena, &found)) < 0 || !found
               ? lists
               : found;
}

static struct span block_packed(struct apply *a, const ProtobufCMessage *message)
{
    uint8_t *bytes = arena_zeroed(a->arena, protobuf_c_message_get_packed_size(message));
    return span_of(bytes, protobuf_c_message_pack(message, bytes));
}

static void block_mention_lists(struct apply *a, struct span user,
                                const Store__PrivacyLists *lists, bool is_added)
{
    for (size_t i = 0; i < lists->n_lists; i++)
        for (size_t k = 0; k < lists->lists[i]->n_items; k++) {
            const Store__PrivacyItem *item = lists->lists[i]->items[k];
            if (item->type != STORE__PRIVACY_ITEM__TYPE__JID)
                continue;
            block_mention_key(a, user, span_text(item->value));
            if (is_added)
                apply_put_bytes(a, KEYSPACE_MENTIONS, SPAN(""));
            else
                apply_delete(a, KEYSPACE_MENTIONS);
        }
}

/* Makes the block rows repeat the default list, and the mentions all lists. */
static struct block_change block_follow_lists(struct apply *a, struct span user,
                                              const Store__PrivacyLists *former,
                                              const Store__PrivacyLists *lists)
{
    const Store__PrivacyList *standard = read_privacy_find(lists, lists->default_list);
    const size_t count = standard ? standard->n_items : 0;
    const struct apply_list all = block_list(a, user);
    struct block_change change = block_change_begin(a, user, count, all.count);
    struct hashmap wanted = {0};

    change.count = (uint32_t)all.count;
    for (size_t i = 0; i < count; i++) {
        Store__PrivacyItem *item = standard->items[i];
        if (!read_privacy_is_block(item) ||
            span_equal(address_bare_of(span_text(item->value)), user))
            continue;
        (void)hashmap_set(&wanted, span_text(item->value), item);
        block_add(a, &change, item->value);
    }
    for (size_t i = 0; i < all.count; i++)
        if (!hashmap_find(&wanted, keyspace_text_at(all.rows[i].key, 1)))
            block_remove(a, &change, apply_text(a, keyspace_text_at(all.rows[i].key, 1)));
    hashmap_done(&wanted);
    block_mention_lists(a, user, former, false);
    block_mention_lists(a, user, lists, true);
    return change;
}

static void block_store_lists(struct apply *a, struct span user, Store__PrivacyLists *former,
                              Store__PrivacyLists *lists, bool is_requested)
{
    Store__PrivacyEvent event = STORE__PRIVACY_EVENT__INIT;
    Store__BlockRow row = STORE__BLOCK_ROW__INIT;

    apply_privacy_prune(lists);
    if (span_equal(block_packed(a, &former->base), block_packed(a, &lists->base)))
        return;
    event.former = former;
    event.is_requested = is_requested;
    event.edited = arena_zeroed(a->arena, (former->n_lists + lists->n_lists) * sizeof(void *));
    for (size_t i = 0; i < former->n_lists; i++)
        if (!read_privacy_find(lists, former->lists[i]->name))
            event.edited[event.n_edited++] = former->lists[i]->name;
    for (size_t i = 0; i < lists->n_lists; i++) {
        const Store__PrivacyList *old = read_privacy_find(former, lists->lists[i]->name);
        if (!old ||
            !span_equal(block_packed(a, &old->base), block_packed(a, &lists->lists[i]->base)))
            event.edited[event.n_edited++] = lists->lists[i]->name;
    }
    struct block_change change =
        event.n_edited > 0 || strcmp(former->default_list, lists->default_list) != 0
            ? block_follow_lists(a, user, former, lists)
            : block_change_begin(a, user, 0, 0);
    Store__CountersRow *counters = apply_counters(a, user);
    counters->has_privacy = lists->n_lists > 0;
    apply_counters_put(a, user, counters);
    row.index = a->index;
    row.privacy = lists;
    block_key(a, user, SPAN(""));
    if (lists->n_lists > 0)
        apply_put(a, KEYSPACE_BLOCKS, &row.base);
    else
        apply_delete(a, KEYSPACE_BLOCKS);
    change.privacy = &event;
    block_change_end(a, &change);
}

/* What is over a limit may still shrink. */
static bool block_is_over_quota(const Store__PrivacyLists *former,
                                const Store__PrivacyLists *lists, size_t items_max)
{
    const size_t size = store__privacy_lists__get_packed_size(lists);
    for (size_t i = 0; i < lists->n_lists; i++) {
        const Store__PrivacyList *old = read_privacy_find(former, lists->lists[i]->name);
        if (lists->lists[i]->n_items > MAX(items_max, old ? old->n_items : 0))
            return true;
    }
    return lists->n_lists > READ_PRIVACY_LISTS_MAX ||
           (size > READ_PRIVACY_SIZE_MAX &&
            size > store__privacy_lists__get_packed_size(former));
}

static void block_set_lists(struct apply *a, const Store__BlockSet *c, struct span user)
{
    Store__PrivacyLists *former = block_read_lists(a, user), *lists = block_read_lists(a, user);
    enum refusal refusal = REFUSAL_NONE;

    if (c->privacy) /* a copy, because its items may get other orders */
        refusal = apply_privacy_change(
            a, user, lists, apply_counters(a, user)->has_privacy,
            APPLY_UNPACK(a, block_packed(a, &c->privacy->base), store__privacy_change));
    else
        apply_privacy_block(a, lists, c);
    apply_privacy_prune(lists);
    if (!refusal && c->items_max != UINT32_MAX && /* a move */
        block_is_over_quota(former, lists, c->items_max ? c->items_max : BLOCK_ITEMS_MAX))
        refusal = REFUSAL_OVER_QUOTA;
    if (refusal)
        apply_refuse(a, refusal);
    else
        block_store_lists(a, user, former, lists, c->privacy != NULL);
}

/* ---- The block list --------------------------------------------------------------------- */

static bool block_is_good(const Store__BlockSet *c)
{
    if (c->n_add > BLOCK_ITEMS_MAX || c->n_remove > BLOCK_ITEMS_MAX)
        return false;
    for (size_t i = 0; i < c->n_add; i++)
        if (!apply_is_address(span_text(c->add[i])))
            return false;
    return !c->privacy || apply_privacy_is_valid(c->privacy);
}

static bool block_names_self(const Store__BlockSet *c)
{
    for (size_t i = 0; i < c->n_add; i++)
        if (span_equal(address_bare_of(span_text(c->add[i])), span_text(c->user)))
            return true;
    return false;
}

/* An address that one command both removes and adds stays in the list. */
static bool block_adds(const Store__BlockSet *c, struct span address)
{
    for (size_t i = 0; i < c->n_add; i++)
        if (span_is(address, c->add[i]))
            return true;
    return false;
}

/* The size of the list after the command. */
static size_t block_count_after(struct apply *a, const Store__BlockSet *c, struct span user)
{
    size_t count = c->remove_all ? 0 : apply_counters(a, user)->block_count;

    for (size_t i = 0; i < c->n_add; i++) {
        block_key(a, user, span_text(c->add[i]));
        count += c->remove_all || !apply_has(a, KEYSPACE_BLOCKS);
    }
    return count;
}

void apply_block_set(struct apply *a, const Store__BlockSet *c)
{
    const struct span user = span_text(c->user);

    if (!apply_is_requester(a, user))
        return;
    if (!block_is_good(c)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    if (!apply_has_user(a, user)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
        return;
    }
    if (block_names_self(c)) {
        apply_refuse(a, REFUSAL_SELF);
        return;
    }
    if (c->privacy || apply_counters(a, user)->has_privacy) {
        block_set_lists(a, c, user);
        return;
    }
    if (c->n_add > 0 &&
        block_count_after(a, c, user) > (c->items_max ? c->items_max : BLOCK_ITEMS_MAX)) {
        apply_refuse(a, REFUSAL_OVER_QUOTA);
        return;
    }

    const struct apply_list all = c->remove_all ? block_list(a, user) : (struct apply_list){0};
    struct block_change change = block_change_begin(a, user, c->n_add, all.count + c->n_remove);
    for (size_t i = 0; i < all.count; i++) {
        const struct span address = keyspace_text_at(all.rows[i].key, 1);
        if (!block_adds(c, address))
            block_remove(a, &change, apply_text(a, address));
    }
    for (size_t i = 0; i < c->n_remove; i++)
        block_remove(a, &change, c->remove[i]);
    for (size_t i = 0; i < c->n_add; i++)
        block_add(a, &change, c->add[i]);
    block_change_end(a, &change);
}

/* Removes the addresses that start with a->key from other users' block lists, and adds each
 * with the bare JID `to`, unless that is SPAN_NONE. */
static void block_replace_mentions(struct apply *a, struct span to)
{
    CLEANUP(strbuf_done) struct strbuf renamed = {0};
    const struct apply_list rows = apply_list_prefix(a, KEYSPACE_MENTIONS, SIZE_MAX);

    for (size_t i = 0; i < rows.count; i++) {
        const struct span address = keyspace_text_at(rows.rows[i].key, 0);
        const struct span what = keyspace_text_at(rows.rows[i].key, 1);
        if (what.size == 0 || what.ptr[0] != KEYSPACE_MENTION_BLOCK)
            continue;
        const struct span user = span_from(what, 1);
        char *replacement = NULL;
        if (!span_is_none(to)) {
            strbuf_clear(&renamed);
            strbuf_add(&renamed, to);
            strbuf_add(&renamed, span_from(address, address_bare_of(address).size));
            replacement = apply_text(a, strbuf_span(&renamed));
        }
        if (apply_counters(a, user)->has_privacy) {
            Store__PrivacyLists *lists = block_read_lists(a, user);
            apply_privacy_replace(lists, address, replacement);
            block_store_lists(a, user, block_read_lists(a, user), lists, false);
            continue;
        }
        struct block_change change = block_change_begin(a, user, 1, 1);
        block_remove(a, &change, apply_text(a, address));
        if (replacement)
            block_add(a, &change, replacement);
        block_change_end(a, &change);
    }
}

void apply_block_rename_in_lists(struct apply *a, struct span from, struct span to)
{
    keyspace_text(&a->key, a->group, from);
    block_replace_mentions(a, to);
    keyspace_text(&a->key, a->group, from);
    a->key.data[a->key.size - 1] = '/'; /* the prefix of the user's full JIDs */
    block_replace_mentions(a, to);
}

Store__PrivacyLists *apply_block_lists(struct apply *a, struct span user)
{
    block_key(a, user, SPAN(""));
    const Store__BlockRow *row = APPLY_GET(a, KEYSPACE_BLOCKS, store__block_row);
    if (row && row->privacy)
        row->privacy->n_active = 0;
    return row ? row->privacy : NULL;
}

void apply_block_forget(struct apply *a, struct span user)
{
    apply_block_rename_in_lists(a, user, SPAN_NONE);
    apply_block_forget_own(a, user);
}

void apply_block_forget_own(struct apply *a, struct span user)
{
    const struct apply_list own = block_list(a, user);
    const Store__PrivacyLists *lists = apply_block_lists(a, user);
    if (lists) {
        block_mention_lists(a, user, lists, false);
        block_key(a, user, SPAN(""));
        apply_delete(a, KEYSPACE_BLOCKS);
    }
    for (size_t i = 0; i < own.count; i++) {
        block_mention_key(a, user, keyspace_text_at(own.rows[i].key, 1));
        apply_delete(a, KEYSPACE_MENTIONS);
        apply_delete_key(a, KEYSPACE_BLOCKS, own.rows[i].key);
    }
}

void apply_block_rename_own(struct apply *a, struct span from, struct span to)
{
    const struct apply_list own = block_list(a, from);
    struct block_change change = block_change_begin(a, to, own.count, 0);
    Store__PrivacyLists *lists = apply_block_lists(a, from);

    apply_block_forget_own(a, from);
    if (lists) {
        block_store_lists(a, to, block_read_lists(a, to), lists, false);
        return;
    }
    change.count = 0;
    for (size_t i = 0; i < own.count; i++) {
        const struct span address = keyspace_text_at(own.rows[i].key, 1);
        if (!span_equal(address_bare_of(address), to))
            block_add(a, &change, apply_text(a, address));
    }
    Store__CountersRow *counters = apply_counters(a, to);
    counters->block_count = change.count;
    apply_counters_put(a, to, counters);
}

void apply_block_restore(struct apply *a, struct span user, const Store__PrivacyList *saved,
                         bool is_default)
{
    Store__PrivacyLists *lists = block_read_lists(a, user);

    apply_privacy_insert(a, lists, saved, is_default);
    block_store_lists(a, user, block_read_lists(a, user), lists, false);
}
