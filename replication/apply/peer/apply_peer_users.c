/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/peer/apply_peer_users.h"

#include <stdlib.h>

#include "replication/apply/peer/apply_homes.h"
#include "replication/apply/peer/apply_outbox.h"
#include "replication/apply/user/apply_address.h"
#include "replication/apply/user/apply_rename.h"
#include "replication/apply/user/apply_roster.h"
#include "replication/apply/user/apply_users.h"
#include "replication/read/read_peer.h"

static const char *follow_attribute(const Peering__DirectoryEntry *entry, const char *name)
{
    for (size_t i = 0; i < entry->n_attributes; i++)
        if (strcmp(entry->attributes[i]->name, name) == 0)
            return entry->attributes[i]->value;
    return NULL;
}

/* The peer lists the address. If another peer had it, the user has moved; if a removed peer had
 * it, this is somebody else. */
static void follow_arrival(struct apply *a, struct span address)
{
    const uint64_t former = apply_address_taken(a, address);

    apply_address_retire(a, address);
    if (former && former != a->peer && !apply_outbox_peer(a, former))
        apply_users_forget_remote(a, address);
}

/* The peer has withdrawn the address, and no other cluster claims it. */
static void follow_departure(struct apply *a, const Peering__DirectoryEntry *entry)
{
    const struct span address = span_text(entry->address);
    const char *to = follow_attribute(entry, APPLY_HOMES_RENAMED_TO);
    const char *forward_s = follow_attribute(entry, APPLY_HOMES_FORWARD_S);

    if (to && read_peer_home(a->view, span_text(to)) == a->peer && strchr(to, '@') &&
        apply_address_may_rename(a, address))
        apply_rename_references(a, address, span_text(to),
                                forward_s ? strtoull(forward_s, NULL, 10) : 0);
    else if (to || follow_attribute(entry, APPLY_HOMES_DELETED))
        apply_users_forget_remote(a, address);
}

/* Whether the entry changes the name that contact lists show. */
static bool follow_has_new_name(struct apply *a, const Peering__DirectoryEntry *entry)
{
    static const char *const names[] = {"display_name", "first_name", "last_name"};
    const Peering__DirectoryEntry *former =
        read_peer_entry(a->view, a->peer, entry->kind, span_text(entry->address), a->arena);

    for (size_t i = 0; !entry->is_removed && i < COUNT_OF(names); i++) {
        const char *before = former ? follow_attribute(former, names[i]) : NULL;
        const char *now = follow_attribute(entry, names[i]);
        if (strcmp(before ? before : "", now ? now : "") != 0)
            return true;
    }
    return false;
}

void apply_peer_users_receive(struct apply *a, const Peering__DirectoryPage *page)
{
    bool *was_home = arena_zeroed(a->arena, page->n_entries + 1);
    const bool is_followed = apply_has_level(a, 2);

    for (size_t i = 0; is_followed && i < page->n_entries; i++) {
        const struct span address = span_text(page->entries[i]->address);
        was_home[i] = read_peer_home(a->view, address) == a->peer &&
                      !apply_homes_is_duplicate(a, address);
        if (follow_has_new_name(a, page->entries[i]))
            apply_roster_name_changed(a, address);
    }
    apply_homes_receive(a, a->peer, page);
    for (size_t i = 0; is_followed && i < page->n_entries; i++) {
        const Peering__DirectoryEntry *entry = page->entries[i];
        const bool is_home = read_peer_home(a->view, span_text(entry->address)) == a->peer;
        if (entry->kind != PEERING__DIRECTORY_ENTRY__KIND__USER || is_home == was_home[i])
            continue;
        if (is_home)
            follow_arrival(a, span_text(entry->address));
        else
            follow_departure(a, entry);
    }
}
