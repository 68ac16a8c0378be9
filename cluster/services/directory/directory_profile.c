/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/directory_profile.h"

#include "base/util/cleanup.h"
#include "base/util/utf8.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/directory/directory_user.h"
#include "proto/auth/address.h"
#include "replication/read/read.h"
#include "replication/read/read_item.h"
#include "replication/read/read_peer.h"
#include "replication/read/read_privacy.h"
#include "replication/read/read_wall.h"
#include "replication/read/routing.h"

/* ---- Access ----------------------------------------------------------------------------- */

enum cluster_settings_visibility directory_profile_visibility(const struct statedb_view *view)
{
    struct cluster_settings settings;
    cluster_settings_get(&settings, view);
    return (enum cluster_settings_visibility)settings.visibility;
}

static bool profile_has_account(const struct statedb_view *view, struct span user,
                                bool must_be_enabled)
{
    READ_OWNED Store__UserRow *row = NULL;
    return read_user(view, user, &row) == 1 && !(must_be_enabled && row->is_disabled);
}

static bool profile_is_colleague(const struct statedb_view *view, struct span user)
{
    return profile_has_account(view, user, false) ||
           (routing_domain(user).size < user.size &&
            read_peer_home(view, user) > ROUTING_FEDERATION);
}

bool directory_profile_may_see(const struct statedb_view *view, struct span owner,
                               struct span reader)
{
    const enum cluster_settings_visibility visibility = directory_profile_visibility(view);
    const struct span user = address_bare_of(reader);

    if (visibility == CLUSTER_SETTINGS_VISIBILITY_OFF)
        return false;
    if (span_equal(owner, user))
        return true;
    if (!profile_is_colleague(view, user) ||
        read_privacy_blocks(view, owner, READ_PRIVACY_IQ, reader) != 0)
        return false;
    /* NOLINTNEXTLINE(readability-suspicious-call-argument): the owner's roster */
    const bool is_contact = read_roster_is_subscriber(view, owner, user);
    /* Like a search, this does not find a disabled user. */
    return is_contact || (visibility == CLUSTER_SETTINGS_VISIBILITY_COLLEAGUES &&
                          profile_has_account(view, owner, true));
}

/* ---- Photo ------------------------------------------------------------------------------ */

bool directory_profile_is_photo(struct span node)
{
    return span_is(node, DIRECTORY_PROFILE_PHOTO_DATA) ||
           span_is(node, DIRECTORY_PROFILE_PHOTO_METADATA);
}

const char *directory_profile_public_node(const char *node)
{
    if (strcmp(node, DIRECTORY_PROFILE_PHOTO_DATA) == 0)
        return DIRECTORY_PROFILE_AVATAR_DATA;
    return strcmp(node, DIRECTORY_PROFILE_PHOTO_METADATA) == 0
               ? DIRECTORY_PROFILE_AVATAR_METADATA
               : node;
}

static bool profile_has_item(const struct statedb_view *view, struct span owner,
                             struct span node)
{
    READ_OWNED Store__ItemNodeRow *row = NULL;
    return read_item_node(view, owner, node, &row) == 1 && row->count > 0;
}

bool directory_profile_shows_photo(const struct statedb_view *view, struct span owner,
                                   struct span reader)
{
    return profile_has_item(view, owner, SPAN(DIRECTORY_PROFILE_PHOTO_METADATA)) &&
           !profile_has_item(view, owner, SPAN(DIRECTORY_PROFILE_AVATAR_METADATA)) &&
           directory_profile_may_see(view, owner, reader);
}

struct span directory_profile_photo_node(const struct statedb_view *view, struct span owner,
                                         struct span node, struct span reader)
{
    const bool is_data = span_is(node, DIRECTORY_PROFILE_AVATAR_DATA);

    if ((!is_data && !span_is(node, DIRECTORY_PROFILE_AVATAR_METADATA)) ||
        !directory_profile_shows_photo(view, owner, reader))
        return SPAN_NONE;
    return span_text(is_data ? DIRECTORY_PROFILE_PHOTO_DATA : DIRECTORY_PROFILE_PHOTO_METADATA);
}

/* ---- Names ------------------------------------------------------------------------------ */

static char *profile_cut(struct span text, struct arena *arena)
{
    return arena_text(arena, utf8_cut(text, DIRECTORY_PROFILE_PERSON_MAX));
}

struct span directory_profile_full_name(struct arena *arena, const char *display_name,
                                        const char *first_name, const char *last_name)
{
    if (display_name[0] || (!first_name[0] && !last_name[0]))
        return span_text(display_name);
    return span_text(arena_printf(arena, "%s%s%s", first_name,
                                  first_name[0] && last_name[0] ? " " : "", last_name));
}

bool directory_profile_overrides_vcard(const struct statedb_view *view)
{
    struct cluster_settings settings;
    cluster_settings_get(&settings, view);
    return settings.overrides_vcard;
}

const Store__Person *directory_profile_person(const struct statedb_view *view,
                                              const Admin__EndUser *user,
                                              const Store__Person *person, struct arena *arena)
{
    if (!person || !directory_profile_overrides_vcard(view))
        return person;
    Store__Person *shown = arena_zeroed(arena, sizeof(*shown));
    *shown = *person;
    shown->n_words = 0; /* searches use the fields */
    if (user->display_name[0] || user->first_name[0] || user->last_name[0]) {
        shown->name =
            profile_cut(directory_profile_full_name(arena, user->display_name, user->first_name,
                                                    user->last_name),
                        arena);
        shown->given = profile_cut(span_text(user->first_name), arena);
        shown->family = profile_cut(span_text(user->last_name), arena);
    }
    if (user->mail[0])
        shown->email = profile_cut(span_text(user->mail), arena);
    return shown;
}

static const char *profile_attribute(const Peering__DirectoryEntry *entry, const char *name)
{
    for (size_t i = 0; i < entry->n_attributes; i++)
        if (strcmp(entry->attributes[i]->name, name) == 0)
            return entry->attributes[i]->value;
    return "";
}

static struct span profile_name(const struct statedb_view *view, struct span address,
                                struct arena *arena)
{
    const uint64_t peer = read_peer_home(view, address);
    const Peering__DirectoryEntry *entry =
        peer ? read_peer_entry(view, peer, PEERING__DIRECTORY_ENTRY__KIND__USER, address, arena)
             : NULL;
    Admin__EndUser *user = NULL;

    if (entry)
        return directory_profile_full_name(arena, profile_attribute(entry, "display_name"),
                                           profile_attribute(entry, "first_name"),
                                           profile_attribute(entry, "last_name"));
    if (OBJECT_READ(view, kinds_directory_user, address, arena, &user) != 1)
        return SPAN("");
    return directory_profile_full_name(arena, user->display_name, user->first_name,
                                       user->last_name);
}

struct span directory_profile_roster_name(const struct statedb_view *view,
                                          enum cluster_settings_visibility mode,
                                          struct span contact, bool is_subscribed,
                                          struct arena *arena)
{
    CLEANUP(arena_done) struct arena scratch = {0};

    if (mode == CLUSTER_SETTINGS_VISIBILITY_OFF ||
        (mode == CLUSTER_SETTINGS_VISIBILITY_CONTACTS && !is_subscribed))
        return SPAN("");
    const struct span name = profile_name(view, contact, &scratch);
    return name.size ? arena_copy(arena, name) : SPAN("");
}

struct span directory_profile_item_name(const struct statedb_view *view,
                                        enum cluster_settings_visibility mode, struct span user,
                                        struct span contact, const Store__RosterRow *row,
                                        struct arena *arena)
{
    const bool has_subscription = row && (row->is_to || row->is_from);

    if (!has_subscription && read_wall_separates(view, user, contact))
        return SPAN("");
    return directory_profile_roster_name(view, mode, contact, row && row->is_to, arena);
}
