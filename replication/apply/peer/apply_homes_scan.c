/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/peer/apply_homes_scan.h"

#include "base/util/cleanup.h"
#include "replication/apply/peer/apply_outbox.h"
#include "replication/apply/peer/apply_own_entry.h"

#define SCAN_USER PEERING__DIRECTORY_ENTRY__KIND__USER

enum { SCAN_ATTRIBUTES_SIZE = 300 }; /* bytes; about what an entry gains when it is sent */

void apply_homes_scan_begin(Store__PeerRow *peer)
{
    peer->is_scanning = true;
    peer->scan_kind = SCAN_USER;
    peer->scan_after = UNCONST("");
}

/* The local rows after the cursor. Sets *ret_offset to where the address begins in their keys.
 */
static struct apply_list scan_list_next(struct apply *a, const Store__PeerRow *peer, size_t max,
                                        size_t *ret_offset)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};
    const struct span after = span_text(peer->scan_after);
    const bool is_user = peer->scan_kind == SCAN_USER;

    if (is_user)
        keyspace_text(&a->key, a->group, after);
    else
        keyspace_room(&a->key, a->group, KEYSPACE_ROOM, after);
    *ret_offset = a->key.size - after.size - 1;
    strbuf_add(&upper, span_first(strbuf_span(&a->key), *ret_offset));
    keyspace_after_prefix(&upper);
    strbuf_add_byte(&a->key, '\0');
    return apply_list_range(a, is_user ? KEYSPACE_USERS : KEYSPACE_ROOMS, strbuf_span(&upper),
                            max);
}

void apply_homes_scan(struct apply *a, Store__PeerRow *peer, uint32_t bulk_size)
{
    const size_t max = bulk_size
                           ? MIN(bulk_size / SCAN_ATTRIBUTES_SIZE + 1, APPLY_HOMES_SCAN_PAGE)
                           : APPLY_HOMES_SCAN_PAGE;
    Peering__DirectoryPage page = PEERING__DIRECTORY_PAGE__INIT;
    size_t offset = 0, size = 0;

    if (!peer->is_scanning)
        return;
    const struct apply_list rows = scan_list_next(a, peer, max, &offset);
    page.entries = arena_zeroed(a->arena, (rows.count + 1) * sizeof(void *));
    for (; page.n_entries < rows.count && size < APPLY_HOMES_SCAN_PAGE_SIZE; page.n_entries++) {
        const struct apply_found *row = &rows.rows[page.n_entries];
        const struct span address = span_text(row->key.ptr + offset);
        page.entries[page.n_entries] =
            peer->scan_kind == SCAN_USER
                ? apply_own_entry_user(a, address, APPLY_UNPACK(a, row->value, store__user_row))
                : apply_own_entry_room(a, address,
                                       APPLY_UNPACK(a, row->value, store__room_row));
        size += peering__directory_entry__get_packed_size(page.entries[page.n_entries]);
    }
    page.is_range = true;
    page.kind = peer->scan_kind;
    page.after = peer->scan_after;
    page.is_last = page.n_entries == rows.count && rows.count < max;
    if (!(bulk_size ? apply_outbox_add_bulk : apply_outbox_add)(a, peer->id, &page))
        return;
    if (!page.is_last) {
        peer->scan_after = page.entries[page.n_entries - 1]->address;
        return;
    }
    apply_homes_scan_begin(peer);
    peer->scan_kind = PEERING__DIRECTORY_ENTRY__KIND__ROOM;
    peer->is_scanning = page.kind == SCAN_USER;
}
