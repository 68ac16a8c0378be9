/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/peer/apply_peer_accounts.h"

#include "base/util/cleanup.h"
#include "replication/apply/peer/apply_compare_state.h"
#include "replication/apply/peer/apply_homes.h"
#include "replication/apply/peer/apply_outbox.h"
#include "replication/apply/user/apply_address.h"
#include "replication/apply/user/apply_rename.h"
#include "replication/apply/user/apply_users.h"
#include "replication/read/read_identity.h"
#include "replication/read/read_peer.h"

enum { ACCOUNTS_SWEEP_STEP = 50 };

struct accounts_holder {
    const char *id; /* NULL: nobody has the address. "": the ID is unknown */
    uint64_t peer;
};

static struct accounts_holder accounts_holder_of(struct apply *a, struct span address)
{
    const uint64_t peer = read_peer_home(a->view, address);

    if (peer) {
        const Peering__DirectoryEntry *entry = read_peer_entry(
            a->view, peer, PEERING__DIRECTORY_ENTRY__KIND__USER, address, a->arena);
        return (struct accounts_holder){entry ? apply_homes_account(entry) : NULL, peer};
    }
    const Store__UserRow *row = apply_user(a, address);
    return (struct accounts_holder){
        row && !row->is_im_disabled ? apply_address_account(a, address) : NULL, 0};
}

/* The address in an index row, or SPAN_NONE. */
static struct span accounts_look_up(struct apply *a, enum keyspace_peer index, uint64_t peer,
                                    const char *id)
{
    read_peer_key(&a->key, index, peer, span_text(id));
    return apply_has(a, KEYSPACE_MENTIONS) ? span_text(apply_text(a, strbuf_span(&a->value)))
                                           : SPAN_NONE;
}

static struct span accounts_address_at(struct apply *a, uint64_t peer, const char *id)
{
    const struct span address = accounts_look_up(a, KEYSPACE_PEER_ACCOUNT, peer, id);
    return !span_is_none(address) && read_peer_home(a->view, address) == peer ? address
                                                                              : SPAN_NONE;
}

static bool accounts_has_mention(struct apply *a, struct span address,
                                 enum keyspace_mention what)
{
    keyspace_text(&a->key, a->group, address);
    strbuf_add_byte(&a->key, (char)what);
    return apply_has_prefix(a, KEYSPACE_MENTIONS);
}

/* Where a peer is home to the account, or SPAN_NONE. If its last cluster is still a peer, it
 * may have moved to another. That address counts only while it has no contacts or affiliations
 * here, so that a copied ID cannot replace them. */
static struct span accounts_address_of(struct apply *a, const char *id, uint64_t last_peer)
{
    const Store__PeerListRow *peers = apply_peers(a);

    if (!last_peer || !apply_outbox_peer(a, last_peer))
        return SPAN_NONE;
    struct span address = accounts_address_at(a, last_peer, id);
    for (size_t i = 0; span_is_none(address) && i < peers->n_ids; i++) {
        const struct span found = accounts_address_at(a, peers->ids[i], id);
        if (!span_is_none(found) && !accounts_has_mention(a, found, KEYSPACE_MENTION_ROSTER) &&
            !accounts_has_mention(a, found, KEYSPACE_MENTION_ROOM))
            address = found;
    }
    return address;
}

static void accounts_forget(struct apply *a, struct span address)
{
    apply_users_forget_remote(a, address);
    if (!apply_has_user(a, address))
        return;
    Store__CountersRow *counters = apply_counters(a, address); /* its own roster is gone too */
    counters->roster_count = counters->pending_count = 0;
    apply_counters_put(a, address, counters);
}

static void accounts_rename(struct apply *a, struct span from, struct span to)
{
    if (apply_address_may_rename(a, from))
        apply_rename_references(a, from, to, 0);
    else
        accounts_forget(a, from);
    (void)apply_address_taken(a, from);
}

void apply_peer_accounts_give_up(struct apply *a, uint64_t peer, struct span address)
{
    read_peer_key(&a->key, KEYSPACE_PEER_UNCLAIMED, peer, address);
    apply_put_bytes(a, KEYSPACE_MENTIONS, SPAN(""));
}

/* Moves the rows of the address's former holder out of the way. */
static void accounts_set_aside(struct apply *a, struct span address,
                               const Store__AddressRow *former)
{
    CLEANUP(strbuf_done) struct strbuf seed = {0};

    strbuf_add_text(&seed, former->lost_account);
    strbuf_add_u64be(&seed, a->index);
    const struct span aside =
        apply_address_retired(a, address, read_identity_make(strbuf_span(&seed), a->arena));
    accounts_rename(a, address, aside);
    apply_address_lost(a, aside, former->lost_peer, former->lost_account);
    if (!span_is_none(accounts_address_of(a, former->lost_account, former->lost_peer)))
        return; /* the same entry renames them again */
    apply_peer_accounts_give_up(a, former->lost_peer, aside);
    apply_compare_state_due_after_users(a, former->lost_peer);
}

/* The same ID is the same user, unless the former cluster still lists it: IDs that are derived
 * from the address are not unique. A user who moves here replaces a local account without IM.
 */
static bool accounts_is_same(struct apply *a, const Store__AddressRow *former,
                             struct accounts_holder holder)
{
    if (!holder.peer && a->peer)
        return !former->lost_peer || strcmp(holder.id, former->lost_account) == 0;
    return strcmp(holder.id, former->lost_account) == 0 &&
           (!former->lost_peer || former->lost_peer == holder.peer ||
            span_is_none(accounts_address_at(a, former->lost_peer, holder.id)));
}

static void accounts_vacate(struct apply *a, struct apply_rehomed *change)
{
    const struct span address = change->address;
    const Store__AddressRow *row = apply_address_row(a, address);
    const struct accounts_holder holder = accounts_holder_of(a, address);
    const uint64_t former = row->lost_peer;

    change->is_vacated = true;
    change->former_id = row->lost_account;
    change->id = holder.id;
    if (!holder.id)
        return;
    if (!holder.id[0] || !row->lost_account[0]) {
        /* If another peer had the address, the user has moved. If a removed peer had it, this
         * is somebody else. */
        if (holder.peer && former && former != holder.peer && !apply_outbox_peer(a, former))
            accounts_forget(a, address);
    } else if (!accounts_is_same(a, row, holder)) {
        if ((former && former == holder.peer) ||
            !span_is_none(accounts_address_of(a, row->lost_account, former)))
            accounts_set_aside(a, address, row);
        else
            accounts_forget(a, address);
    }
    (void)apply_address_taken(a, address);
    if (holder.peer)
        apply_users_retire_address(a, address);
}

void apply_peer_accounts_vacate(struct apply *a)
{
    for (struct apply_rehomed *change = a->rehomed; change; change = change->next)
        if (!change->is_vacated)
            accounts_vacate(a, change);
}

/* peer: the account's last cluster. */
static void accounts_bring(struct apply *a, struct span from, struct span to, uint64_t peer)
{
    const uint64_t home = read_peer_home(a->view, to);

    if (home == peer || (home && !apply_address_is_mentioned(a, to))) {
        accounts_rename(a, from, to);
    } else {
        apply_rename_rows_about(a, from, to);
        (void)apply_address_taken(a, from);
    }
    if (home)
        apply_compare_state_due_after_users(a, home);
}

void apply_peer_accounts_renamed(struct apply *a, struct span from, struct span to)
{
    const char *id = accounts_holder_of(a, to).id;

    if (id && strcmp(id, apply_address_row(a, from)->lost_account) == 0)
        accounts_bring(a, from, to, a->peer);
}

/* Brings the waiting rows of an account to its present address. */
static void accounts_reunite(struct apply *a, const char *id)
{
    const struct span from =
        id && id[0] ? accounts_look_up(a, KEYSPACE_PEER_LOST_ACCOUNT, 0, id) : SPAN_NONE;

    if (span_is_none(from))
        return;
    const uint64_t peer = apply_address_row(a, from)->lost_peer;
    const struct span to = accounts_address_of(a, id, peer);
    if (!span_is_none(to) && !span_equal(from, to))
        accounts_bring(a, from, to, peer);
}

void apply_peer_accounts_follow(struct apply *a)
{
    apply_peer_accounts_vacate(a);
    for (const struct apply_rehomed *change = STEAL(a->rehomed); change;
         change = change->next) {
        accounts_reunite(a, change->former_id);
        accounts_reunite(a, change->id);
    }
}

void apply_peer_accounts_reserve(struct apply *a, const char *id, struct span address)
{
    const char *former = apply_address_row(a, address)->lost_account;

    if (former[0] && strcmp(former, id) != 0)
        accounts_forget(a, address);
}

bool apply_peer_accounts_sweep(struct apply *a, uint64_t peer)
{
    read_peer_key(&a->key, KEYSPACE_PEER_UNCLAIMED, peer, SPAN_NONE);
    const size_t offset = a->key.size;
    const struct apply_list rows = apply_list_prefix(a, KEYSPACE_MENTIONS, ACCOUNTS_SWEEP_STEP);

    for (size_t i = 0; i < rows.count; i++) {
        const struct span address = span_text(rows.rows[i].key.ptr + offset);
        apply_delete_key(a, KEYSPACE_MENTIONS, rows.rows[i].key);
        if (apply_address_row(a, address)->lost_peer == peer &&
            !accounts_holder_of(a, address).id)
            accounts_forget(a, address);
    }
    return rows.count == 0;
}

/* ---- The contacts of a user who moves ---------------------------------------------------- */

const char *apply_peer_accounts_meant(struct apply *a, struct span address)
{
    const char *id = accounts_holder_of(a, address).id;
    return id ? id : apply_address_row(a, address)->lost_account;
}

bool apply_peer_accounts_find(struct apply *a, const char *id, char **address)
{
    const Store__PeerListRow *peers = apply_peers(a);
    const char *meant = apply_peer_accounts_meant(a, span_text(*address));
    char *local = *address;

    if (!id[0] || strcmp(id, meant) == 0)
        return true;
    for (size_t i = 0; i < peers->n_ids; i++) {
        const struct span found = accounts_address_at(a, peers->ids[i], id);
        if (!span_is_none(found)) {
            *address = apply_text(a, found);
            return true;
        }
    }
    if (!apply_address_follow(a, id, &local))
        return !meant[0];
    *address = local;
    return true;
}

void apply_peer_accounts_await(struct apply *a, const char *id, struct span address)
{
    if (id[0] && !accounts_holder_of(a, address).id &&
        !apply_address_row(a, address)->lost_account[0])
        apply_address_lost(a, address, a->peer, id);
}
