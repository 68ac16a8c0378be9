/* SPDX-License-Identifier: Apache-2.0 */
/* Archiving preferences: which messages are archived for which user. */
#pragma once

#include "replication/apply/apply.h"

void apply_prefs_set(struct apply *a, const Store__ArchivePrefsSet *c);

/* Whether the user's archive policy, or else the preferences (XEP-0313, 5), archive a message
 * with this bare JID. is_off: users without their own policy archive nothing. */
bool apply_prefs_archives(struct apply *a, struct span user, struct span with, bool is_off);

/* Level 5. Adds or deletes the reverse index entries for the user's stored preferences. Code
 * that deletes or moves that row must delete them first, and code that writes it must add them.
 */
void apply_prefs_index(struct apply *a, struct span user, bool is_added);
/* Level 5. Indexes the next few preferences that were stored before that level. */
void apply_prefs_index_step(struct apply *a);

/* Adds an entry to the list `never` or `always`, unless that is full or has the address. */
void apply_prefs_add(struct apply *a, struct span user, char *jid, bool is_never);

/* Replaces an address in the user's preferences, or with SPAN_NONE removes it. Call
 * apply_prefs_rename_all() first, which deletes the address's index entries. */
void apply_prefs_rename(struct apply *a, struct span user, struct span from, struct span to);

/* The same for all users in the reverse index. */
void apply_prefs_rename_all(struct apply *a, struct span from, struct span to);
