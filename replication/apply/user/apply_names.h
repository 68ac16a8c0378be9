/* SPDX-License-Identifier: Apache-2.0 */
/* A roster item without a name of its own shows the contact's name from the directory. When
 * that changes, the item is pushed, and its roster gets a new version.
 *
 * From level 5 on, a command with many such names writes no roster. One NAMES feed row lists
 * the contacts, and all rosters get a new version (read_roster_names_index()). */
#pragma once

#include "base/util/span.h"

struct apply;

/* With fewer names, writing their rosters costs less than all clients' fetching theirs. */
enum { APPLY_NAMES_BULK_MIN = 16 };

/* Level 2. The directory's name for a contact has changed. */
void apply_names_changed(struct apply *a, struct span contact);
/* Call it at the end of each command. */
void apply_names_follow(struct apply *a);
