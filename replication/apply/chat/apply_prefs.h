/* SPDX-License-Identifier: Apache-2.0 */
/* Archiving preferences: which messages are archived for which user. */
#pragma once

#include "replication/apply/apply.h"

void apply_prefs_set(struct apply *a, const Store__ArchivePrefsSet *c);

/* Whether the user's archive policy, or else the preferences (XEP-0313, 5), archive a message
 * with this bare JID. is_off: users without their own policy archive nothing. */
bool apply_prefs_archives(struct apply *a, struct span user, struct span with, bool is_off);

/* Replaces an address in the user's preferences, or with SPAN_NONE removes it. */
void apply_prefs_rename(struct apply *a, struct span user, struct span from, struct span to);

/* The same for all users. It reads all stored preferences, and does nothing below level 5. */
void apply_prefs_rename_all(struct apply *a, struct span from, struct span to);
