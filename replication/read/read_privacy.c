/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_privacy.h"

#include <string.h>

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "proto/auth/address.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read.h"
#include "replication/read/read_compliance.h"
#include "replication/read/read_core.h"
#include "replication/read/read_wall.h"
#include "replication/read/routing.h"
#include "replication/state/keyspace.h"
#include "replication/state/statedb.h"

/* ---- Lists ------------------------------------------------------------------------------ */

bool read_privacy_blocked_after(const struct statedb_view *view, struct span user,
                                struct span address, uint64_t index)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    const struct span domain = routing_domain(address);
    const struct span covers[] = {address, address_bare_of(address),
                                  span_from(address, (size_t)(domain.ptr - address.ptr)),
                                  domain};
    bool is_covered = false;

    for (size_t i = 0; i < COUNT_OF(covers); i++) {
        READ_OWNED Store__BlockRow *row = NULL;
        keyspace_pair(&key, KEYSPACE_GROUP, user, covers[i]);
        const int rc = READ_ROW(view, KEYSPACE_BLOCKS, &key, store__block_row, &row);
        if (rc < 0 || (rc == 1 && row->index <= index))
            return false;
        is_covered = is_covered || rc == 1;
    }
    return is_covered;
}

Store__PrivacyList *read_privacy_find(const Store__PrivacyLists *lists, const char *name)
{
    for (size_t i = 0; i < lists->n_lists; i++)
        if (strcmp(lists->lists[i]->name, name) == 0)
            return lists->lists[i];
    return NULL;
}

Store__PrivacyList *read_privacy_active(const Store__PrivacyLists *lists,
                                        struct span session_id)
{
    for (size_t i = 0; i < lists->n_active; i++) {
        const Store__PrivacyActive *active = lists->active[i];
        if (span_equal(session_id, span_of(active->session_id.data, active->session_id.len)))
            return read_privacy_find(lists, active->list);
    }
    return NULL;
}

/* An item that names all four kinds is taken as one that names none. */
static bool privacy_is_for_all(const Store__PrivacyItem *item)
{
    return item->kinds == 0 || item->kinds == 2 * READ_PRIVACY_PRESENCE_OUT - 1;
}

bool read_privacy_is_block(const Store__PrivacyItem *item)
{
    return item->type == STORE__PRIVACY_ITEM__TYPE__JID && !item->is_allowed &&
           privacy_is_for_all(item);
}

Store__PrivacyItem *read_privacy_new_block(struct arena *arena, char *address)
{
    Store__PrivacyItem *item = RPC_MESSAGE_NEW(arena, store__privacy_item);
    item->type = STORE__PRIVACY_ITEM__TYPE__JID;
    item->value = address;
    return item;
}

/* Returns 1, 0 or an error. */
static int privacy_read_stored(const struct statedb_view *view, struct span user,
                               struct arena *arena, Store__PrivacyLists **ret_lists)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};

    keyspace_pair(&key, KEYSPACE_GROUP, user, SPAN(""));
    const int rc = statedb_get(view, KEYSPACE_BLOCKS, strbuf_span(&key), &value);
    if (rc < 1)
        return rc;
    const Store__BlockRow *row = READ_UNPACK(arena, strbuf_span(&value), store__block_row);
    *ret_lists = row ? row->privacy : NULL;
    return *ret_lists ? 1 : ERR_CORRUPT;
}

int read_privacy(const struct statedb_view *view, struct span user, struct arena *arena,
                 Store__PrivacyLists **ret_lists)
{
    CLEANUP(strbuf_done) struct strbuf all = {0};
    int rc = privacy_read_stored(view, user, arena, ret_lists);
    if (rc == 0)
        READ_EACH (read_blocks, it, view, user, &rc)
            if (it.address.size > 0)
                strbuf_printf(&all, "%.*s%c", SPAN_ARG(it.address), '\0');
    if (rc != 0)
        return rc;
    Store__PrivacyLists *lists = *ret_lists = RPC_MESSAGE_NEW(arena, store__privacy_lists);
    Store__PrivacyList *list = RPC_MESSAGE_NEW(arena, store__privacy_list);
    list->items = arena_zeroed(arena, all.size / 2 * sizeof(void *));
    for (size_t at = 0; at < all.size; at += strlen(all.data + at) + 1) {
        Store__PrivacyItem *item =
            read_privacy_new_block(arena, arena_text(arena, span_text(all.data + at)));
        list->items[list->n_items++] = item;
        item->order = (uint32_t)list->n_items;
    }
    if (list->n_items > 0) {
        lists->default_list = list->name = UNCONST(READ_PRIVACY_BLOCKED);
        lists->lists = arena_zeroed(arena, sizeof(void *));
        lists->lists[lists->n_lists++] = list;
    }
    return 0;
}

/* ---- Matching (XEP-0016, 2.1) ----------------------------------------------------------- */

static bool privacy_matches_jid(const char *value, struct span address)
{
    const struct span domain = routing_domain(address);
    return span_is(address, value) || span_is(address_bare_of(address), value) ||
           span_is(span_from(address, (size_t)(domain.ptr - address.ptr)), value) ||
           span_is(domain, value);
}

static bool privacy_matches(const Store__PrivacyItem *item, struct span address,
                            const Store__RosterRow *row)
{
    static const char *const states[2][2] = {{"none", "from"}, {"to", "both"}};
    if (item->type == STORE__PRIVACY_ITEM__TYPE__ANY)
        return true;
    if (item->type == STORE__PRIVACY_ITEM__TYPE__JID)
        return privacy_matches_jid(item->value, address);
    if (item->type == STORE__PRIVACY_ITEM__TYPE__SUBSCRIPTION)
        return strcmp(item->value, states[row->is_to != 0][row->is_from != 0]) == 0;
    for (size_t i = 0; i < row->n_groups; i++)
        if (strcmp(item->value, row->groups[i]) == 0)
            return true;
    return false;
}

int read_privacy_denies(const Store__PrivacyLists *lists, const Store__PrivacyList *list,
                        const struct read_privacy_query *query)
{
    static const Store__RosterRow absent = STORE__ROSTER_ROW__INIT;
    const struct span contact = address_bare_of(query->address);
    const Store__PrivacyItem *match = NULL;
    const Store__RosterRow *row = query->item;
    Store__RosterRow *own = NULL;

    if (!list)
        list = read_privacy_find(lists, lists->default_list);
    if (!list || contact.size == 0 || span_equal(contact, query->user))
        return 0;
    for (size_t i = 0; i < list->n_items && !match; i++) {
        const Store__PrivacyItem *item = list->items[i];
        if (!privacy_is_for_all(item) && !(item->kinds & query->kind))
            continue;
        if (!row && item->type >= STORE__PRIVACY_ITEM__TYPE__GROUP) {
            const int rc = read_roster_item(query->view, query->user, contact, &own);
            if (rc < 0)
                return rc;
            row = own ? own : &absent;
        }
        if (privacy_matches(item, query->address, row ? row : &absent))
            match = item;
    }
    store__roster_row__free_unpacked(own, NULL);
    return match && !match->is_allowed;
}

/* ---- The user's sessions together ------------------------------------------------------- */

int read_privacy_stored_blocks(const struct statedb_view *view, struct span user,
                               enum read_privacy_kind kind, struct span address)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct span bare = address_bare_of(user);
    Store__PrivacyLists *lists = NULL;
    int rc = privacy_read_stored(view, bare, &arena, &lists);
    if (rc < 1)
        return rc;
    struct read_privacy_query query = {view, bare, address, kind, NULL};
    if (lists->n_active == 0)
        return read_privacy_denies(lists, NULL, &query);

    const struct span resource = span_from(user, MIN(bare.size + 1, user.size));
    bool has_denier = false, has_allower = false;
    READ_EACH (read_sessions_of, it, view, bare, &rc) {
        const struct span id = span_of(it.row->session_id.data, it.row->session_id.len);
        const int verdict = read_privacy_denies(lists, read_privacy_active(lists, id), &query);
        if (verdict < 0 || span_is(resource, it.row->resource))
            return verdict;
        has_denier = has_denier || verdict == 1;
        has_allower = has_allower || verdict == 0;
    }
    if (rc < 0)
        return rc;
    if (kind == READ_PRIVACY_MESSAGE && (has_allower || has_denier))
        return !has_allower;
    if (kind == READ_PRIVACY_PRESENCE_OUT && has_denier)
        return 1;
    return read_privacy_denies(lists, NULL, &query);
}

/* Returns 1, 0 or an error. */
static int privacy_read_counters(const struct statedb_view *view, struct span user,
                                 bool *ret_has_blocks)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    READ_OWNED Store__CountersRow *row = NULL;

    keyspace_text(&key, KEYSPACE_GROUP, user);
    int rc = READ_ROW(view, KEYSPACE_COUNTERS, &key, store__counters_row, &row);
    *ret_has_blocks = rc == 1 && row->block_count > 0;
    if (rc == 1)
        rc = row->has_privacy != 0;
    return rc;
}

bool read_privacy_is_stored(const struct statedb_view *view, struct span user)
{
    bool has_blocks = false;
    return privacy_read_counters(view, user, &has_blocks) != 0;
}

int read_privacy_blocks(const struct statedb_view *view, struct span user,
                        enum read_privacy_kind kind, struct span address)
{
    bool has_blocks = false;

    if (read_wall_separates(view, user, address))
        return 1;
    const int rc = privacy_read_counters(view, address_bare_of(user), &has_blocks);
    if (rc == 1)
        return read_privacy_stored_blocks(view, user, kind, address);
    return has_blocks ? read_is_blocked(view, address_bare_of(user), address) : rc;
}

enum read_privacy_kind read_privacy_kind_of(uint32_t stored_kind)
{
    return (stored_kind & READ_COMPLIANCE_TYPE_MASK) > STORE__COMPLIANCE_ROW__TYPE__ERROR
               ? READ_PRIVACY_PRESENCE_IN
               : READ_PRIVACY_MESSAGE;
}
