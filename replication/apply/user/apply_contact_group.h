/* SPDX-License-Identifier: Apache-2.0 */
/* Directory groups in contact lists (read_contact_group.h). Level 2.
 *
 * A change writes a few rows for each user whom it names, and one CONTACT_GROUP row in the
 * change feed, from which each node derives the roster pushes and presence for its clients. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

struct apply;

/* Closing a group only stops other users from adding it. The watchers who are not members keep
 * it until a change names them in `leaving`. */
void apply_contact_group_change(struct apply *a, const Store__ContactGroupChange *c);

/* Adds the group to a user's contact list. NOT_FOUND: no such user, or no such group that the
 * user may add. REFUSED: "over-quota" if the list is full or has too many groups. */
void apply_contact_group_add(struct apply *a, struct span user, uint64_t id,
                             uint32_t items_max);
/* NOT_FOUND: it is not in the list. REFUSED: "not-allowed" for a member of a shared group. */
void apply_contact_group_remove(struct apply *a, struct span user, uint64_t id);

/* Takes a user out of all groups, as a member and as a watcher. */
void apply_contact_group_forget(struct apply *a, struct span user);
void apply_contact_group_rename(struct apply *a, struct span from, struct span to);
/* The directory has a new name for the user: the viewers of the user's groups get a push. */
void apply_contact_group_name_changed(struct apply *a, struct span user);

/* Gives a team's contact group, if it has one, the team's name, and the users' memberships in
 * the team. Above READ_CONTACT_GROUP_STEP_MAX users, the group is not shared and has no
 * presence. */
void apply_contact_group_follow(struct apply *a, const char *team, const Store__TeamRow *row,
                                char *const *users, size_t count);
/* Deletes the empty group of a team that was permanently removed. */
void apply_contact_group_discard(struct apply *a, const Store__TeamRow *row);
