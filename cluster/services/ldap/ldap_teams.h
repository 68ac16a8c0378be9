/* SPDX-License-Identifier: Apache-2.0 */
/* The phases of a sync that give each group the name of its team.
 *
 * A team is named after its group's cn. Groups that share a cn get their place in the directory
 * appended, as "Managers (Sales)". A team carries an archive policy, so a group keeps the name
 * that it has when another one with its cn appears or disappears. Only a group without a
 * team (ldap_links.h) is named here. The names that releases before 0.4.0 stored serve to link
 * the teams of their syncs. Admin loop only. */
#pragma once

#include "cluster/services/ldap/ldap_sync.h"

/* A contact that was in no group is also put into this one, so that it survives the removal of
 * the shared group. */
#define LDAP_TEAMS_PERSONAL "Contacts"

/* Each call does one step, and returns true when the phase is complete. */
bool ldap_teams_begin(struct ldap_sync *s);
bool ldap_teams_name(struct ldap_sync *s);
bool ldap_teams_follow_links(struct ldap_sync *s);

/* Whether a name is in a set that was loaded from the state. */
bool ldap_teams_has(const struct hashmap *names, const char *name);

/* The first eight bytes of a text's SHA-256. */
uint64_t ldap_teams_digest(const char *name);
/* Adds the state's groups that are stored in each member's roster to a set of names. */
void ldap_teams_load_shared(Admin__LdapSyncState *state, struct hashmap *names,
                            struct arena *arena);

/* The IM address of an entry's user; NULL if this directory did not sync it. */
char *ldap_teams_address(struct ldap_sync *s, struct ldap_fetch_user *entry);
