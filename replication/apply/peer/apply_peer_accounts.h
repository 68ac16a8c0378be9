/* SPDX-License-Identifier: Apache-2.0 */
/* Between clusters a person is an account (command level 3). Contacts, blocks and affiliations
 * are stored by address, and this module keeps them with the account's ID (read_identity.h):
 * another ID at an address ends them, and the same ID at another address is a rename.
 *
 * When an account leaves an address, the address remembers its ID (apply_address_lost()), and
 * the rows wait. If the same peer lists another account there, the former one may still turn up
 * under a new name. Its rows then wait under NAME.removed-TAG@DOMAIN until the users have been
 * compared. IDs from peers of earlier releases are not used (apply_homes_account()). */
#pragma once

#include "replication/apply/apply.h"

/* For the addresses in a->rehomed, which apply_homes collects during a command. The first takes
 * a former holder's rows away from a new one. The second does that too, renames, and empties
 * the list. */
void apply_peer_accounts_vacate(struct apply *a);
void apply_peer_accounts_follow(struct apply *a);

/* a->peer has renamed an account to an address that another cluster claimed first. If that is
 * the same account, it has moved there, and the rows follow. Otherwise they wait. */
void apply_peer_accounts_renamed(struct apply *a, struct span from, struct span to);

/* The account is about to get a vacant address. Ends the rows that wait there for another. */
void apply_peer_accounts_reserve(struct apply *a, const char *id, struct span address);

/* The rows about an address end with the next sweep, unless its account turns up before. */
void apply_peer_accounts_give_up(struct apply *a, uint64_t peer, struct span address);
/* One step of that sweep. Returns whether nothing was left to do. */
bool apply_peer_accounts_sweep(struct apply *a, uint64_t peer);

/* A moved contact list names each contact's account, because the clusters may disagree about
 * the address. meant() is the ID to which the rows about an address belong here; "": unknown.
 * find() changes the address to that account's; false: it is gone, and the address is
 * another's. await() follows the new row, so that it ends if another account gets a vacant
 * address. */
const char *apply_peer_accounts_meant(struct apply *a, struct span address);
bool apply_peer_accounts_find(struct apply *a, const char *id, char **address);
void apply_peer_accounts_await(struct apply *a, const char *id, struct span address);
