/* SPDX-License-Identifier: Apache-2.0 */
/* Gives an account another address, in one log entry (command level 2).
 *
 * Rows that are keyed by the address move, and other users' rows about it are rewritten. Quotas
 * bound that work. The archive stays where it is (read_address.h). Sessions and tokens end,
 * because clients know them under the former address. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

struct apply;

/* `from` has an account, and `to` has none. The caller moves the directory entry. */
void apply_rename_account(struct apply *a, struct span from, struct span to,
                          uint64_t forward_s);

/* Only the rows of other users and of rooms; messages stay with the former address. */
void apply_rename_rows_about(struct apply *a, struct span from, struct span to);

/* Rewrites what this cluster stores about a peer's user: contact lists, block
 * lists, archive preferences and affiliations. */
void apply_rename_references(struct apply *a, struct span from, struct span to,
                             uint64_t forward_s);
