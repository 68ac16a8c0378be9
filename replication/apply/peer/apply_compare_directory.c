/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/peer/apply_compare_directory.h"

#include <stdlib.h>

#include "replication/apply/peer/apply_compare_state.h"
#include "replication/apply/peer/apply_own_entry.h"
#include "replication/apply/peer/apply_peer_accounts.h"
#include "replication/apply/peer/apply_peer_users.h"
#include "replication/apply/peer/apply_shared_object.h"
#include "replication/raft/level_past.h"
#include "replication/read/read_peer.h"

enum { ENTRIES_ATTRIBUTES_SIZE = 300 }; /* about what is added to a user when it is sent */

static Peering__DirectoryEntry__Kind entries_kind(const Peering__Comparison *message)
{
    return message->kind == PEERING__COMPARISON__KIND__USERS
               ? PEERING__DIRECTORY_ENTRY__KIND__USER
               : PEERING__DIRECTORY_ENTRY__KIND__ROOM;
}

static uint64_t entries_hash_user(struct apply *a, struct apply_compare_range *range,
                                  struct apply_found row, void *policy)
{
    (void)range;
    return apply_own_entry_user_version(a, span_text(row.key.ptr),
                                        APPLY_UNPACK(a, row.value, store__user_row),
                                        *(const uint64_t *)policy);
}

void apply_compare_directory_list_users(struct apply *a, struct apply_compare_range *range)
{
    uint64_t policy = apply_own_entry_policy_version(a);

    keyspace_text(&a->key, a->group, SPAN(""));
    a->key.size--;
    apply_compare_range_scan(a, range, KEYSPACE_USERS, entries_hash_user, &policy);
}

static uint64_t entries_hash_room(struct apply *a, struct apply_compare_range *range,
                                  struct apply_found row, void *arg)
{
    (void)range, (void)arg;
    return apply_own_entry_room_version(APPLY_UNPACK(a, row.value, store__room_row));
}

void apply_compare_directory_list_rooms(struct apply *a, struct apply_compare_range *range)
{
    keyspace_room(&a->key, a->group, KEYSPACE_ROOM, SPAN_NONE);
    apply_compare_range_scan(a, range, KEYSPACE_ROOMS, entries_hash_room, NULL);
}

static uint64_t entries_hash_held(struct apply *a, struct apply_compare_range *range,
                                  struct apply_found row, void *arg)
{
    const char *version = read_peer_attribute(
        APPLY_UNPACK(a, row.value, peering__directory_entry), APPLY_OWN_ENTRY_VERSION);
    (void)range, (void)arg;

    return (version ? strtoull(version, NULL, 16) : 0) | 1;
}

void apply_compare_directory_list_peer_users(struct apply *a, struct apply_compare_range *range)
{
    read_peer_entry_key(&a->key, range->peer, PEERING__DIRECTORY_ENTRY__KIND__USER, SPAN_NONE);
    apply_compare_range_scan(a, range, KEYSPACE_MENTIONS, entries_hash_held, NULL);
}

void apply_compare_directory_list_peer_rooms(struct apply *a, struct apply_compare_range *range)
{
    read_peer_entry_key(&a->key, range->peer, PEERING__DIRECTORY_ENTRY__KIND__ROOM, SPAN_NONE);
    apply_compare_range_scan(a, range, KEYSPACE_MENTIONS, entries_hash_held, NULL);
}

size_t apply_compare_directory_repair(struct apply *a, uint64_t peer,
                                      const Peering__ComparedItem *held,
                                      Peering__Comparison *repair)
{
    Peering__DirectoryEntry *entry =
        apply_own_entry_at(a, entries_kind(repair), span_text((const char *)held->key.data));
    const bool is_user = repair->kind == PEERING__COMPARISON__KIND__USERS && !entry->is_removed;

    /* A peer that is new, or was restored, lacks the user's earlier revocations. */
    if (is_user && apply_has_level(a, LEVEL_LOGIN_RULES))
        apply_shared_object_send(a, peer, entry->address);
    repair->directory->entries[repair->directory->n_entries++] = entry;
    return peering__directory_entry__get_packed_size(entry) +
           (is_user ? ENTRIES_ATTRIBUTES_SIZE : 0);
}

/* A new version need not show in the entry. */
static bool entries_differ(const Peering__DirectoryEntry *former,
                           const Peering__DirectoryEntry *entry)
{
    if (!read_peer_attribute(former, APPLY_OWN_ENTRY_VERSION))
        return false; /* from an earlier release */
    for (size_t i = 0; i < entry->n_attributes; i++) {
        const Peering__Attribute *now = entry->attributes[i];
        const char *before = read_peer_attribute(former, now->name);
        if (strcmp(now->name, APPLY_OWN_ENTRY_VERSION) != 0 &&
            (!before || strcmp(before, now->value) != 0))
            return true;
    }
    return former->n_attributes != entry->n_attributes ||
           former->is_hidden != entry->is_hidden ||
           strcmp(former->person ? former->person->name : "",
                  entry->person ? entry->person->name : "") != 0;
}

void apply_compare_directory_accept(struct apply *a, const Peering__Comparison *repair,
                                    const Store__PeerLimits *limits)
{
    const Store__PeerComparisonRow *state = apply_compare_state_get(a, a->peer);
    const Peering__DirectoryPage *page = repair->directory;
    bool is_valid = page && !page->is_range && !page->wants_sync;
    (void)limits;

    for (size_t i = 0; is_valid && i < page->n_entries; i++)
        is_valid = page->entries[i]->kind == entries_kind(repair);
    if (!is_valid) {
        apply_compare_state_fault(a, a->peer, "a repair with items of another kind");
        return;
    }
    for (size_t i = 0; i < page->n_entries; i++) {
        const Peering__DirectoryEntry *entry = page->entries[i];
        const struct span address = span_text(entry->address);
        const Peering__DirectoryEntry *former =
            read_peer_entry(a->view, a->peer, entry->kind, address, a->arena);
        /* The first comparison fills the directory. */
        if (former ? entry->is_removed || entries_differ(former, entry)
                   : !entry->is_removed && state->ended_us)
            apply_compare_state_corrected(a, a->peer, repair->kind, address);
        /* This cluster has missed the removal. If the peer has lost the account instead, it may
         * come back with another backup. */
        if (former && state->here->lost_until_us &&
            read_peer_attribute(entry, APPLY_OWN_ENTRY_ABSENT) &&
            !read_peer_move(a->view, address, a->arena))
            apply_peer_accounts_give_up(a, a->peer, address);
    }
    apply_peer_users_receive(a, page);
}
