/* SPDX-License-Identifier: Apache-2.0 */
/* Follows a peer cluster's users: when one is renamed or removed there, contact lists and
 * affiliations here change as they do for a local user. It has no effect below command level 2.
 * This module follows what a page says; apply_peer_accounts.h follows the accounts' IDs. */
#pragma once

#include "replication/apply/apply.h"

/* Applies a directory page from a->peer. */
void apply_peer_users_receive(struct apply *a, const Peering__DirectoryPage *page);
