/* SPDX-License-Identifier: Apache-2.0 */
/* One user's stored roster row for a contact, while a command changes it. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"
#include "replication/apply/apply.h"

enum { ROSTER_ITEMS_MAX = 1000 * 1000 }; /* default if the command sets no limit */

struct roster_side {
    struct span user, contact;
    Store__RosterRow before, row;
    Store__RosterRow supplied; /* by directory groups (read_roster.h) */
    bool is_outside;           /* not a local user: no row, and every stanza is forwarded */
    bool exists;               /* the row exists in the store */
    bool is_touched;           /* counts as changed even when nothing differs */
    bool is_silent;            /* groups hide the change, so nobody is notified */
};

struct roster_side roster_side_load(struct apply *a, struct span user, struct span contact);
/* The same without a read, for a local user who has no such row and no directory group. */
struct roster_side roster_side_blank(struct span user, struct span contact);
/* Writes the changed row, and updates counters, roster version and feed. */
void roster_side_save(struct apply *a, struct roster_side *s);

/* Parts of roster_side_save(): the reverse index, and the counters. */
void roster_side_mention(struct apply *a, const struct roster_side *s, bool is_kept);
void roster_side_count(struct apply *a, const struct roster_side *s);

/* The rows of that index for a contact: one for each user who has a stored row for it. */
struct apply_list roster_side_holders(struct apply *a, struct span contact, size_t max);

/* Whether the row is stored. One that has only a name is for a member of a directory group. */
bool roster_side_is_kept(struct apply *a, const Store__RosterRow *row);
bool roster_side_is_only_pending(const Store__RosterRow *row);

/* items_max: 0 for the default. */
bool roster_side_is_full(struct apply *a, struct span user, uint32_t items_max);
/* Whether the change stays within the limit of listed items. */
bool roster_side_has_space(struct apply *a, const struct roster_side *s, uint32_t items_max);

/* Takes the name and the groups that are supplied out of the row. Returns whether it had such a
 * group. */
bool roster_side_strip(struct apply *a, struct roster_side *s);
/* Lists the contact with the subscription "both". */
void roster_side_set_mutual(struct roster_side *s);
