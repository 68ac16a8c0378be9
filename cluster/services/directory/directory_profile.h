/* SPDX-License-Identifier: Apache-2.0 */
/* What the directory shows of a user in XMPP clients, and to whom (docs/operate/directory.md,
 * "Names and photos"). A colleague is a user of this cluster or of a peer cluster.
 *
 * The photo is stored as items of two internal nodes, in the format of XEP-0084, so it follows
 * a rename and goes with the account. These nodes stand in for the user's avatar nodes while
 * the user has published no avatar metadata. Their own access model admits nobody.
 *
 * Addresses are prepared; `owner` is bare. A row that cannot be read counts as absent.
 * Threads: any. */
#pragma once

#include "base/util/arena.h"
#include "cluster/services/config/cluster_settings.h"
#include "presenced/admin/v1/directory.pb-c.h"
#include "presenced/store/v1/store.pb-c.h"

struct statedb_view;

#define DIRECTORY_PROFILE_PHOTO_DATA      "presenced:photo:data"
#define DIRECTORY_PROFILE_PHOTO_METADATA  "presenced:photo:metadata"
#define DIRECTORY_PROFILE_AVATAR_DATA     "urn:xmpp:avatar:data"
#define DIRECTORY_PROFILE_AVATAR_METADATA "urn:xmpp:avatar:metadata"

enum { DIRECTORY_PROFILE_PERSON_MAX = 256 }; /* bytes of a field of Store__Person */

enum cluster_settings_visibility directory_profile_visibility(const struct statedb_view *view);

/* Whether the reader may see the directory data of a local user. */
bool directory_profile_may_see(const struct statedb_view *view, struct span owner,
                               struct span reader);

/* Whether this is one of the two internal nodes. */
bool directory_profile_is_photo(struct span node);
/* The avatar node that an internal node stands in for; any other node unchanged. */
const char *directory_profile_public_node(const char *node);
/* Whether the internal nodes stand in for this reader. The photo may have been removed. */
bool directory_profile_shows_photo(const struct statedb_view *view, struct span owner,
                                   struct span reader);
/* The internal node that answers the reader's request for a node; or SPAN_NONE. */
struct span directory_profile_photo_node(const struct statedb_view *view, struct span owner,
                                         struct span node, struct span reader);

/* The display name, or else the first and last name. It may be empty. */
struct span directory_profile_full_name(struct arena *arena, const char *display_name,
                                        const char *first_name, const char *last_name);

/* The setting directory.override_vcard. */
bool directory_profile_overrides_vcard(const struct statedb_view *view);
/* The names of a local user that searches use. They are those of the account, which a vCard
 * sets; with that setting, the entry's win. Accepts a person that is NULL. */
const Store__Person *directory_profile_person(const struct statedb_view *view,
                                              const Admin__EndUser *user,
                                              const Store__Person *person, struct arena *arena);

/* The name that the directory supplies for a contact, who may be a peer's user; or empty.
 * is_subscribed: the user sees the contact's presence. */
struct span directory_profile_roster_name(const struct statedb_view *view,
                                          enum cluster_settings_visibility mode,
                                          struct span contact, bool is_subscribed,
                                          struct arena *arena);
/* The same for an item of the user's roster; row may be NULL. Across a wall, only an item with
 * a subscription has a name, because a user can add any address to the roster. */
struct span directory_profile_item_name(const struct statedb_view *view,
                                        enum cluster_settings_visibility mode, struct span user,
                                        struct span contact, const Store__RosterRow *row,
                                        struct arena *arena);
