/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/peer/apply_homes.h"

#include <inttypes.h>

#include "base/util/cleanup.h"
#include "replication/apply/chat/apply_room_row.h"
#include "replication/apply/compliance/apply_wall.h"
#include "replication/apply/peer/apply_compare_state.h"
#include "replication/apply/peer/apply_homes_scan.h"
#include "replication/apply/peer/apply_outbox.h"
#include "replication/apply/peer/apply_own_entry.h"
#include "replication/apply/removal/removal_table.h"
#include "replication/apply/user/apply_address.h"
#include "replication/raft/level_past.h"
#include "replication/read/read_guest.h"
#include "replication/read/read_identity.h"
#include "replication/read/read_peer.h"
#include "replication/read/read_room.h"

#define HOMES_USER PEERING__DIRECTORY_ENTRY__KIND__USER
#define HOMES_ROOM PEERING__DIRECTORY_ENTRY__KIND__ROOM

enum {
    HOMES_PURGE_STEP = 1000,
    HOMES_ENTRIES_MAX = 2000000, /* users and rooms per peer */
};

/* ---- Home clusters ---------------------------------------------------------------------- */

static bool homes_is_local(struct apply *a, struct span address)
{
    const struct span service = SPAN(READ_ROOM_SERVICE);
    const Store__UserRow *user = apply_user(a, address);
    struct apply_room_row room;

    if (routing_of(a->view, apply_default_domain(a), address) == ROUTING_COMPONENT)
        return true;
    if (span_index(address, '@') == address.size)
        return apply_serves(a, address) ||
               (span_has_prefix(address, service) &&
                span_equal(span_from(address, service.size), apply_default_domain(a)));
    return (user && !user->is_im_disabled) ||
           (apply_room_row_find(a, address, &room) && !room.row->host_peer) ||
           apply_room_row_tombstone(a, address);
}

static bool homes_is_claimed_by(struct apply *a, uint64_t peer, struct span address)
{
    if (span_index(address, '@') == address.size) {
        const Store__PeerRow *row = apply_outbox_peer(a, peer);
        for (size_t i = 0; row && i < row->cluster->n_domains; i++)
            if (span_is(address, row->cluster->domains[i]))
                return true;
        return false;
    }
    read_peer_entry_key(&a->key, peer, HOMES_USER, address);
    if (apply_has(a, KEYSPACE_MENTIONS))
        return true;
    read_peer_entry_key(&a->key, peer, HOMES_ROOM, address);
    return apply_has(a, KEYSPACE_MENTIONS);
}

static uint64_t homes_of(struct apply *a, struct span address)
{
    read_peer_key(&a->key, KEYSPACE_PEER_HOME, 0, address);
    return apply_get_number(a, KEYSPACE_MENTIONS);
}

bool apply_homes_is_duplicate(struct apply *a, struct span address)
{
    read_peer_key(&a->key, KEYSPACE_PEER_DUPLICATE, 0, address);
    return apply_has(a, KEYSPACE_MENTIONS);
}

const char *apply_homes_account(const Peering__DirectoryEntry *entry)
{
    return read_peer_attribute(entry, APPLY_OWN_ENTRY_VERSION) ? read_identity_of_entry(entry)
                                                               : "";
}

static Peering__DirectoryEntry *homes_user_at(struct apply *a, uint64_t peer, struct span user)
{
    return peer ? read_peer_entry(a->view, peer, HOMES_USER, user, a->arena) : NULL;
}

bool apply_homes_is_at_peer(struct apply *a, struct span user)
{
    const Store__PeerListRow *peers = apply_peers(a);

    if (!apply_homes_is_duplicate(a, user))
        return false;
    const char *own = apply_address_account(a, user);
    /* An ID that is derived from the address is the same for a namesake, who has not moved. */
    const bool is_derived = strcmp(own, read_identity_make(user, a->arena)) == 0;
    for (size_t i = 0; own[0] && i < peers->n_ids; i++) {
        const Peering__DirectoryEntry *entry = homes_user_at(a, peers->ids[i], user);
        const char *id = read_identity_of_entry(entry);
        if (entry && (!id[0] || strcmp(id, own) == 0) &&
            (!is_derived || read_peer_attribute(entry, APPLY_OWN_ENTRY_MOVED)))
            return true;
    }
    return !own[0];
}

static void homes_note_holder(struct apply *a, struct span address)
{
    if (!apply_has_level(a, LEVEL_ACCOUNT_IDS))
        return;
    struct apply_rehomed *change = arena_zeroed(a->arena, sizeof(*change));
    change->address = span_text(apply_text(a, address));
    change->next = a->rehomed;
    a->rehomed = change;
}

void apply_homes_im_changed(struct apply *a, struct span user, bool is_enabled)
{
    if (is_enabled)
        homes_note_holder(a, user);
    else if (apply_has_level(a, LEVEL_ACCOUNT_IDS) && !homes_of(a, user))
        apply_address_lost(a, user, 0, apply_address_account(a, user));
}

void apply_homes_missed_recipient(struct apply *a, struct span user)
{
    Peering__DirectoryPage page = PEERING__DIRECTORY_PAGE__INIT;
    Peering__DirectoryEntry *entry = apply_own_entry_user(a, user, NULL);

    apply_own_entry_add(a, entry, APPLY_OWN_ENTRY_MISSED, SPAN("true"));
    page.entries = &entry;
    page.n_entries = 1;
    (void)apply_outbox_add(a, a->peer, &page);
}

/* The home of a user or room has changed. former_id: the account in the former home's entry. */
static void homes_moved(struct apply *a, struct span address, uint64_t home,
                        const char *former_id, bool was_duplicate)
{
    const char *id =
        apply_homes_account(was_duplicate ? homes_user_at(a, home, address) : NULL);

    homes_note_holder(a, address);
    /* What the new holder has sent so far was refused, and nothing went to a user without a
     * home. */
    const bool was_refused =
        id[0] && (strcmp(id, former_id) != 0 || apply_address_is_mentioned(a, address));
    if (was_refused || (home && !was_duplicate && apply_address_row(a, address)->lost_peer))
        apply_compare_state_due_after_users(a, home);
}

static void homes_set_duplicate(struct apply *a, struct span address, bool was, bool is)
{
    read_peer_key(&a->key, KEYSPACE_PEER_DUPLICATE, 0, address);
    if (is)
        apply_put_bytes(a, KEYSPACE_MENTIONS, SPAN(""));
    else if (was && !is)
        apply_delete(a, KEYSPACE_MENTIONS);
}

/* Decides the home of an address after a claim has changed. changed: that claim's peer, or 0.
 * ended: the claim, if it has ended. */
static void homes_settle_claim(struct apply *a, struct span address, uint64_t changed,
                               const Peering__DirectoryEntry *ended)
{
    const Store__PeerListRow *peers = apply_peers(a);
    const bool is_domain = span_index(address, '@') == address.size;
    const bool is_local = homes_is_local(a, address);
    const bool was_duplicate = apply_homes_is_duplicate(a, address);
    const uint64_t former = homes_of(a, address);
    uint64_t home = 0;
    size_t claims = is_local;

    for (size_t i = 0; i < peers->n_ids; i++) {
        const uint64_t id = peers->ids[i];
        const bool may_claim = is_domain || was_duplicate || id == former || id == changed;
        if (!may_claim || !homes_is_claimed_by(a, id, address))
            continue;
        claims++;
        if (!is_local && (!home || id == former))
            home = id;
    }
    read_peer_key(&a->key, KEYSPACE_PEER_HOME, 0, address);
    if (home && home != former)
        apply_put_number(a, KEYSPACE_MENTIONS, home);
    else if (!home && former)
        apply_delete(a, KEYSPACE_MENTIONS);
    if (former && claims == 0 && !is_domain)
        apply_address_lost(a, address, former, "");
    if (home != former && !is_domain && apply_has_level(a, LEVEL_ACCOUNT_IDS)) {
        const char *id = apply_homes_account(ended ? ended : homes_user_at(a, former, address));
        if (id[0] && !ended)
            apply_address_lost(a, address, former, id);
        homes_moved(a, address, home, id, was_duplicate);
    }
    homes_set_duplicate(a, address, was_duplicate, claims > 1 && !is_domain);
}

static void homes_settle(struct apply *a, struct span address, uint64_t changed)
{
    homes_settle_claim(a, address, changed, NULL);
}

/* ---- Entries of peers ------------------------------------------------------------------- */

/* The peer's account has left the address. */
static void homes_account_left(struct apply *a, uint64_t peer, struct span address,
                               const char *id)
{
    read_peer_key(&a->key, KEYSPACE_PEER_ACCOUNT, peer, span_text(id));
    const bool is_listed = apply_has(a, KEYSPACE_MENTIONS);
    const char *now = apply_text(a, is_listed ? strbuf_span(&a->value) : address);

    if (is_listed && span_is(address, now))
        apply_delete(a, KEYSPACE_MENTIONS);
    if (homes_of(a, address) != peer)
        return;
    /* Once the rows have followed a rename, those that are left belong to no account. */
    const Store__AddressRow *row = apply_address_row(a, address);
    const Store__AddressPeriod *last = row->n_renamed ? row->renamed[row->n_renamed - 1] : NULL;
    const bool is_renamed = last && last->until == row->since && !span_is(address, now) &&
                            strcmp(last->address, now) == 0;
    if (!is_renamed || !row->lost_account[0])
        apply_address_lost(a, address, peer,
                           is_renamed ? read_identity_make(span_text(id), a->arena) : id);
    homes_note_holder(a, address);
}

/* The peer lists the account at the address, perhaps before it withdraws the former one. */
static void homes_account_arrived(struct apply *a, uint64_t peer, struct span address,
                                  const char *id)
{
    read_peer_key(&a->key, KEYSPACE_PEER_ACCOUNT, peer, span_text(id));
    const struct span former = apply_has(a, KEYSPACE_MENTIONS)
                                   ? span_text(apply_text(a, strbuf_span(&a->value)))
                                   : address;

    apply_put_bytes(a, KEYSPACE_MENTIONS, address);
    if (!span_equal(former, address) && homes_of(a, former) == peer)
        apply_address_lost(a, former, peer, id);
    if (homes_of(a, address) == peer)
        homes_note_holder(a, address);
}

static void homes_follow_account(struct apply *a, uint64_t peer,
                                 const Peering__DirectoryEntry *former,
                                 const Peering__DirectoryEntry *entry)
{
    const char *before = apply_homes_account(former);
    const char *now = entry->is_removed ? "" : apply_homes_account(entry);

    if (entry->kind != HOMES_USER || strcmp(before, now) == 0 ||
        !apply_has_level(a, LEVEL_ACCOUNT_IDS))
        return;
    if (before[0])
        homes_account_left(a, peer, span_text(entry->address), before);
    if (now[0])
        homes_account_arrived(a, peer, span_text(entry->address), now);
}

static void homes_index_texts(struct apply *a, enum keyspace_peer index, char *const *texts,
                              size_t count, struct span tail, bool is_added)
{
    for (size_t i = 0; i < count; i++) {
        read_peer_key(&a->key, index, 0, span_text(texts[i]));
        strbuf_add(&a->key, tail);
        if (is_added)
            apply_put_bytes(a, KEYSPACE_MENTIONS, SPAN(""));
        else if (index == KEYSPACE_PEER_KEY || apply_has(a, KEYSPACE_MENTIONS))
            apply_delete(a, KEYSPACE_MENTIONS);
    }
}

static void homes_index(struct apply *a, uint64_t peer, const Peering__DirectoryEntry *entry,
                        bool is_added)
{
    CLEANUP(strbuf_done) struct strbuf tail = {0};

    strbuf_add(&tail, span_of(entry->address, strlen(entry->address) + 1));
    strbuf_add_u64be(&tail, peer);
    homes_index_texts(a, KEYSPACE_PEER_KEY, entry->keys, entry->n_keys, strbuf_span(&tail),
                      is_added);
    /* Only release 0.2.0 reads the words, so from level 3 on they are only deleted. */
    if (entry->person && (!is_added || !apply_has_level(a, LEVEL_PEER_WORDS_UNUSED)))
        homes_index_texts(a, KEYSPACE_PEER_WORD, entry->person->words, entry->person->n_words,
                          strbuf_span(&tail), is_added);
}

/* Notes that the peer's account at an address ends. Returns false if the entry must stay,
 * because the account is still on its way there. */
static bool homes_may_withdraw(struct apply *a, uint64_t peer,
                               const Peering__DirectoryEntry *former,
                               const Peering__DirectoryEntry *entry)
{
    const char *id = apply_homes_account(former);

    if (!entry->is_removed && (!id[0] || strcmp(id, apply_homes_account(entry)) == 0))
        return true;
    const Store__PeerMoveRow *move =
        read_peer_move(a->view, span_text(entry->address), a->arena);

    if (!move || move->peer_id != peer || !move->started_us)
        return true;
    if (move->state == STORE__PEER_MOVE_ROW__STATE__SENT)
        return !entry->is_removed;
    struct apply_withdrawn *user = arena_zeroed(a->arena, sizeof(*user));
    *user = (struct apply_withdrawn){
        .next = a->withdrawn,
        .peer = peer,
        .account = id,
        .address = apply_text(a, span_text(entry->address)),
        .renamed_to = read_peer_attribute(entry, APPLY_OWN_ENTRY_RENAMED_TO),
        .is_deleted = read_peer_attribute(entry, APPLY_OWN_ENTRY_DELETED) != NULL};
    a->withdrawn = user;
    return true;
}

void apply_homes_claim(struct apply *a, Store__PeerRow *peer,
                       const Peering__DirectoryEntry *entry)
{
    const struct span address = span_text(entry->address);
    uint32_t *count = entry->kind == HOMES_USER ? &peer->user_count : &peer->room_count;

    read_peer_entry_key(&a->key, peer->id, entry->kind, address);
    const Peering__DirectoryEntry *former =
        APPLY_GET(a, KEYSPACE_MENTIONS, peering__directory_entry);
    if (!former && (entry->is_removed || *count >= HOMES_ENTRIES_MAX))
        return;
    if (former && entry->kind == HOMES_USER && !homes_may_withdraw(a, peer->id, former, entry))
        return;
    read_peer_entry_key(&a->key, peer->id, entry->kind, address);
    if (entry->is_removed)
        apply_delete(a, KEYSPACE_MENTIONS);
    else
        apply_put(a, KEYSPACE_MENTIONS, &entry->base);
    if (former)
        homes_index(a, peer->id, former, false);
    if (!entry->is_removed)
        homes_index(a, peer->id, entry, true);
    homes_follow_account(a, peer->id, former, entry);
    if (entry->kind == HOMES_USER && read_wall_exists(a->view))
        apply_wall_note_entry(a, former, entry);
    if (former && !entry->is_removed)
        return;
    *count = former ? *count - 1 : *count + 1;
    homes_settle_claim(a, address, peer->id, former);
}

static void homes_drop(struct apply *a, Store__PeerRow *peer, struct span stored)
{
    Peering__DirectoryEntry *entry = APPLY_UNPACK(a, stored, peering__directory_entry);
    if (!entry)
        return;
    entry->is_removed = true;
    apply_homes_claim(a, peer, entry);
}

/* Removes the entries in the page's range that it does not list. */
static void homes_drop_missing(struct apply *a, Store__PeerRow *peer,
                               const Peering__DirectoryPage *page)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};

    if (!page->is_last && page->n_entries == 0)
        return;
    read_peer_entry_key(&upper, peer->id, page->kind,
                        page->is_last ? SPAN_NONE
                                      : span_text(page->entries[page->n_entries - 1]->address));
    keyspace_after_prefix(&upper);
    read_peer_entry_key(&a->key, peer->id, page->kind, span_text(page->after));
    const size_t offset = a->key.size - strlen(page->after) - 1;
    strbuf_add_byte(&a->key, '\0');
    if (span_compare(strbuf_span(&a->key), strbuf_span(&upper)) >= 0)
        return;
    const struct apply_list rows =
        apply_list_range(a, KEYSPACE_MENTIONS, strbuf_span(&upper), SIZE_MAX);
    size_t at = 0;
    for (size_t i = 0; i < rows.count; i++) {
        const char *address = rows.rows[i].key.ptr + offset;
        while (at < page->n_entries && strcmp(page->entries[at]->address, address) < 0)
            at++;
        if (at == page->n_entries || strcmp(page->entries[at]->address, address) != 0)
            homes_drop(a, peer, rows.rows[i].value);
    }
}

void apply_homes_receive(struct apply *a, uint64_t id, const Peering__DirectoryPage *page)
{
    Store__PeerRow *peer = apply_outbox_peer(a, id);

    if (!peer)
        return;
    if (page->is_range)
        homes_drop_missing(a, peer, page);
    for (size_t i = 0; i < page->n_entries; i++)
        apply_homes_claim(a, peer, page->entries[i]);
    if (page->is_range)
        peer->synced_us = page->is_last && page->kind == HOMES_ROOM ? a->stamp_us : 0;
    if (page->wants_sync)
        apply_homes_begin_sync(a, peer);
    apply_outbox_peer_put(a, peer);
}

void apply_homes_domains(struct apply *a, const Store__PeerRow *peer,
                         const Peering__ClusterInfo *former)
{
    for (size_t i = 0; former && i < former->n_domains; i++)
        homes_settle(a, span_text(former->domains[i]), peer->id);
    for (size_t i = 0; i < peer->cluster->n_domains; i++)
        homes_settle(a, span_text(peer->cluster->domains[i]), peer->id);
}

bool apply_homes_purge(struct apply *a, Store__PeerRow *peer)
{
    read_peer_key(&a->key, KEYSPACE_PEER_ENTRY, peer->id, SPAN_NONE);
    const struct apply_list rows = apply_list_prefix(a, KEYSPACE_MENTIONS, HOMES_PURGE_STEP);

    for (size_t i = 0; i < rows.count; i++)
        homes_drop(a, peer, rows.rows[i].value);
    return rows.count < HOMES_PURGE_STEP;
}

/* ---- Our entries ------------------------------------------------------------------------ */

void apply_homes_begin_sync(struct apply *a, Store__PeerRow *peer)
{
    peer->is_scanning = false;
    if (read_peer_is_current(peer))
        apply_compare_state_due(a, peer->id);
    else
        apply_homes_scan_begin(peer);
}

/* If the queue has no space for the change, a sync replaces it. */
static void homes_send(struct apply *a, uint64_t peer, Peering__DirectoryEntry **entries,
                       size_t count)
{
    Peering__DirectoryPage page = PEERING__DIRECTORY_PAGE__INIT;

    page.entries = entries;
    page.n_entries = count;
    Store__PeerRow *row = apply_outbox_add(a, peer, &page) ? NULL : apply_outbox_peer(a, peer);
    if (!row)
        return;
    apply_homes_begin_sync(a, row);
    apply_outbox_peer_put(a, row);
}

static void homes_announce(struct apply *a, Peering__DirectoryEntry *entry)
{
    const Store__PeerListRow *peers = apply_peers(a);

    homes_settle(a, span_text(entry->address), 0);
    for (size_t i = 0; i < peers->n_ids; i++)
        homes_send(a, peers->ids[i], &entry, 1);
}

void apply_homes_user_changed(struct apply *a, struct span user)
{
    if (apply_peers(a)->n_ids > 0 && !read_guest_is(a->view, user))
        homes_announce(a, apply_own_entry_user(a, user, apply_user(a, user)));
}

void apply_homes_teams_changed(struct apply *a, const struct apply_regrouped *note)
{
    const Store__PeerListRow *peers = apply_peers(a);

    while (note && peers->n_ids > 0) {
        Peering__DirectoryEntry *entries[APPLY_HOMES_SCAN_PAGE];
        size_t count = 0, size = 0;
        for (; note && count < APPLY_HOMES_SCAN_PAGE && size < APPLY_HOMES_SCAN_PAGE_SIZE;
             note = note->next) {
            const Store__UserRow *row = note->is_announced ? apply_user(a, note->user) : NULL;
            if (!apply_own_entry_is_listed(row) ||
                (note->next && span_equal(note->user, note->next->user)))
                continue;
            entries[count] = apply_own_entry_user(a, note->user, row);
            size += peering__directory_entry__get_packed_size(entries[count++]);
        }
        for (size_t i = 0; count > 0 && i < peers->n_ids; i++)
            homes_send(a, peers->ids[i], entries, count);
    }
}

/* A full sync cannot tell why an address is gone, so the queue's limit does not apply. */
static void homes_announce_with_reason(struct apply *a, Peering__DirectoryEntry **entries,
                                       size_t count)
{
    Peering__DirectoryPage page = PEERING__DIRECTORY_PAGE__INIT;
    const Store__PeerListRow *peers = apply_peers(a);

    page.entries = entries;
    page.n_entries = count;
    for (size_t i = 0; i < count; i++)
        homes_settle(a, span_text(entries[i]->address), 0);
    for (size_t i = 0; i < peers->n_ids; i++)
        apply_outbox_add_unlimited(a, peers->ids[i], &page);
}

void apply_homes_user_deleted(struct apply *a, struct span user)
{
    if (apply_peers(a)->n_ids == 0 || !apply_has_level(a, LEVEL_RENAMES)) {
        apply_homes_user_changed(a, user);
        return;
    }
    Peering__DirectoryEntry *entry = apply_own_entry_user(a, user, NULL);
    apply_own_entry_add(a, entry, APPLY_OWN_ENTRY_DELETED, SPAN("true"));
    if (removal_table_at(a, user, a->index))
        apply_own_entry_add(a, entry, APPLY_OWN_ENTRY_RESTORABLE, SPAN("true"));
    homes_announce_with_reason(a, &entry, 1);
}

void apply_homes_user_renamed(struct apply *a, struct span from, struct span to,
                              bool is_followed, uint64_t forward_s)
{
    CLEANUP(strbuf_done) struct strbuf seconds = {0};

    if (apply_peers(a)->n_ids == 0)
        return;
    Peering__DirectoryEntry *entries[] = {apply_own_entry_user(a, to, apply_user(a, to)),
                                          apply_own_entry_user(a, from, NULL)};
    strbuf_printf(&seconds, "%" PRIu64, forward_s);
    if (is_followed) {
        apply_own_entry_add(a, entries[1], APPLY_OWN_ENTRY_RENAMED_TO, to);
        apply_own_entry_add(a, entries[1], APPLY_OWN_ENTRY_FORWARD_S, strbuf_span(&seconds));
    }
    homes_announce_with_reason(a, entries, 2);
}

void apply_homes_room_changed(struct apply *a, struct span name, const Store__RoomRow *room)
{
    if (apply_peers(a)->n_ids > 0)
        homes_announce(a, apply_own_entry_room(a, name, room));
}

static bool homes_may_lack_users(struct apply *a, const Store__PeerRow *peer)
{
    if (!read_peer_is_current(peer))
        return peer->is_scanning;
    const Store__PeerComparisonRow *c = apply_compare_state_get(a, peer->id);
    return c->is_due ||
           (c->is_sending &&
            (c->kind == PEERING__COMPARISON__KIND__USERS ||
             (c->n_wanted > 0 && c->wanted_kind == PEERING__COMPARISON__KIND__USERS)));
}

void apply_homes_introduce(struct apply *a, uint64_t peer, struct span user)
{
    read_peer_key(&a->key, KEYSPACE_PEER_ROW, peer, SPAN_NONE);
    const Store__PeerRow *row = APPLY_GET(a, KEYSPACE_MENTIONS, store__peer_row);
    const Store__UserRow *account =
        row && homes_may_lack_users(a, row) ? apply_user(a, user) : NULL;

    if (account)
        homes_send(a, peer,
                   (Peering__DirectoryEntry *[]){apply_own_entry_user(a, user, account)}, 1);
}
