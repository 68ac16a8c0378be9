/* SPDX-License-Identifier: Apache-2.0 */
/* Block lists (XEP-0191): bare, full and domain addresses, never the user's own. Also
 * stores privacy lists (read_privacy.h), which the functions below treat alike. */
#pragma once

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

struct apply;

void apply_block_set(struct apply *a, const Store__BlockSet *c);

/* The user's stored privacy lists, of which none is active; or NULL. */
Store__PrivacyLists *apply_block_lists(struct apply *a, struct span user);

/* Removes the user's list, and the user from all other lists. */
void apply_block_forget(struct apply *a, struct span user);
/* Removes only the user's own list. */
void apply_block_forget_own(struct apply *a, struct span user);

/* For a rename: replaces the user in all block lists, or with SPAN_NONE removes it; moves the
 * user's own list, after the counters row. */
void apply_block_rename_in_lists(struct apply *a, struct span from, struct span to);
void apply_block_rename_own(struct apply *a, struct span from, struct span to);

/* Puts items back into a user's privacy lists, as apply_privacy_insert() does. */
void apply_block_restore(struct apply *a, struct span user, const Store__PrivacyList *saved,
                         bool is_default);
