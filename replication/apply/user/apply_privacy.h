/* SPDX-License-Identifier: Apache-2.0 */
/* Edits a user's privacy lists (read_privacy.h) in memory. apply_block.c stores the result.
 * The lists borrow from the command. */
#pragma once

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"
#include "replication/apply/refusal.h"

struct apply;

bool apply_privacy_is_valid(const Store__PrivacyChange *change);

/* Returns the refusal, if any. is_stored: as read_privacy() said. */
enum refusal apply_privacy_change(struct apply *a, struct span user, Store__PrivacyLists *lists,
                                  bool is_stored, const Store__PrivacyChange *change);

/* XEP-0191, 5: blocks come first in the default list, which is created if there is none. */
void apply_privacy_block(struct apply *a, Store__PrivacyLists *lists, const Store__BlockSet *c);

/* Replaces a JID in all items. If `to` is NULL, it removes these items. */
void apply_privacy_replace(Store__PrivacyLists *lists, struct span from, char *to);

/* Removes empty lists, and the references to lists that do not exist. */
void apply_privacy_prune(Store__PrivacyLists *lists);

/* Adds items at the place of their order, to the list of that name or to the default list. */
void apply_privacy_insert(struct apply *a, Store__PrivacyLists *lists,
                          const Store__PrivacyList *given, bool is_default);
