/* SPDX-License-Identifier: Apache-2.0 */
/* Turns an entry's attributes into a user's fields. An attribute that cannot be stored is left
 * out or shortened with a warning, and never costs the user.
 *
 * No name may find two users (directory_name.h). A user ID wins over every other name.
 * Otherwise the user who has a name keeps it, and a free name goes first to the entry whose UPN
 * it is. A name that passes from one user to another is released in a phase of its own, so the
 * order of the entries does not matter. Admin loop only. */
#pragma once

#include "cluster/services/ldap/ldap_sync.h"

/* Phases: each call does one step, and returns true when the phase is complete. */
bool ldap_values_collect_names(struct ldap_sync *s);
bool ldap_values_release_names(struct ldap_sync *s);

/* Between those two, for each stored user of the directory. `entry` is NULL if it is gone.
 * is_renamed: the user gives up the present ID or address. */
void ldap_values_note_user(struct ldap_sync *s, const Admin__EndUser *user,
                           const struct ldap_fetch_user *entry, bool is_renamed);

/* Whether the entry lacks a last name although the directory maps one. */
bool ldap_values_lacks_last_name(const struct ldap_sync *s,
                                 const struct ldap_fetch_user *entry);

/* Sets the mapped fields. `former` is the stored user, or NULL. */
void ldap_values_fill(struct ldap_sync *s, const struct ldap_fetch_user *entry,
                      const Admin__EndUser *former, Admin__EndUser *user);
