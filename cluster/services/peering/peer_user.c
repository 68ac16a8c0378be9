/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/peering/peer_user.h"

#include <ctype.h>
#include <strings.h>

#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/directory/directory_home.h"
#include "cluster/services/directory/directory_profile.h"
#include "proto/rpc/object/kinds_phone.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/peer/apply_own_entry.h"
#include "replication/read/read.h"
#include "replication/read/read_identity.h"
#include "replication/read/read_peer.h"
#include "replication/read/read_wall.h"

/* Attributes; an entry has at most one of the two. */
#define PEER_USER_NO_SEARCH  "no_search"
#define PEER_USER_LOGIN_ONLY "search_needs_login"

#define SHARED(field, is_key) {#field, offsetof(Admin__EndUser, field), is_key}

static const struct {
    const char *name;
    size_t offset;
    bool is_key;
} shared_fields[] = {
    SHARED(name, true),           SHARED(mail, true),
    SHARED(directory_uri, true),  SHARED(uuid, false),
    SHARED(first_name, false),    SHARED(middle_name, false),
    SHARED(last_name, false),     SHARED(display_name, false),
    SHARED(title, false),         SHARED(department, false),
    SHARED(manager, false),       SHARED(telephone_number, false),
    SHARED(mobile_number, false), SHARED(home_number, false),
    SHARED(pager_number, false),  SHARED(user_principal_name, true),
};
enum { SHARED_COUNT = COUNT_OF(shared_fields), SHARED_KEYS_MAX = 16, SHARED_DIGITS_MAX = 32 };

static char **shared_field(Admin__EndUser *user, size_t n)
{
    return (char **)(void *)((char *)user + shared_fields[n].offset);
}

static char *shared_key(struct span text, struct arena *arena)
{
    char *key = arena_text(arena, text);
    for (char *at = key; *at; at++)
        *at = (char)tolower((unsigned char)*at);
    return key;
}

/* apply_own_entry_policy_version() must cover the same settings. */
unsigned peer_user_policy(const struct statedb_view *view)
{
    struct cluster_settings settings;
    cluster_settings_get(&settings, view);
    return (settings.search_allowed != CLUSTER_SETTINGS_SEARCH_ALL ? PEER_USER_HIDDEN : 0U) |
           (settings.uds_requires_authentication ? PEER_USER_NEEDS_LOGIN : 0U) |
           (settings.overrides_vcard ? PEER_USER_OVERRIDES_VCARD : 0U);
}

bool peer_user_is_searchable(const Peering__DirectoryEntry *entry)
{
    return !entry->is_hidden && !read_peer_attribute(entry, PEER_USER_NO_SEARCH);
}

bool peer_user_needs_login(const Peering__DirectoryEntry *entry)
{
    return read_peer_attribute(entry, PEER_USER_LOGIN_ONLY) != NULL;
}

static void shared_add(Peering__DirectoryEntry *entry, const char *name, const char *value,
                       struct arena *arena)
{
    Peering__Attribute *attribute = RPC_MESSAGE_NEW(arena, peering__attribute);
    attribute->name = UNCONST(name);
    attribute->value = UNCONST(value);
    entry->attributes[entry->n_attributes++] = attribute;
}

static void shared_add_number(Peering__DirectoryEntry *entry, const char *number,
                              struct arena *arena)
{
    const struct span digits = directory_home_digits(span_text(number), arena);

    if (digits.size == 0 || digits.size > SHARED_DIGITS_MAX || entry->n_keys == SHARED_KEYS_MAX)
        return;
    entry->keys[entry->n_keys++] =
        arena_printf(arena, DIRECTORY_HOME_NUMBER_KEY "%.*s", SPAN_ARG(digits));
}

/* The user for whom the entry was queued, who may have another address by now; or NULL. */
static Admin__EndUser *shared_user(const struct statedb_view *view,
                                   const Peering__DirectoryEntry *entry, struct arena *arena)
{
    Admin__EndUser *user = NULL;
    char *address = entry->address;
    const char *id = read_identity_of_entry(entry);

    return !entry->is_removed && entry->kind == PEERING__DIRECTORY_ENTRY__KIND__USER &&
                   read_identity_follow(view, id, arena, &address) == 1 &&
                   directory_user_by_address(view, span_text(address), arena, &user) == 1
               ? user
               : NULL;
}

void peer_user_describe(const struct statedb_view *view, Peering__DirectoryEntry *entry,
                        struct arena *arena)
{
    enum {
        SHARED_SIZE_MAX = 3500
    }; /* bytes of values; a page of 200 entries must fit an item */
    Admin__EndUser *user = shared_user(view, entry, arena);
    size_t capacity = SHARED_SIZE_MAX;

    if (!user)
        return;
    const char *version = read_peer_attribute(entry, APPLY_OWN_ENTRY_VERSION);
    const char *moved = read_peer_attribute(entry, APPLY_OWN_ENTRY_MOVED);
    const char *teams = read_peer_attribute(entry, READ_WALL_ATTRIBUTE);
    entry->attributes = arena_zeroed(arena, (SHARED_COUNT + 4) * sizeof(void *));
    entry->n_attributes = 0;
    entry->keys = arena_zeroed(arena, SHARED_KEYS_MAX * sizeof(void *));
    for (size_t i = 0; i < SHARED_COUNT; i++) {
        char *value = *shared_field(user, i);
        const size_t size = strlen(value) * (shared_fields[i].is_key ? 2 : 1);
        if (!value[0] || size > capacity)
            continue;
        capacity -= size;
        shared_add(entry, shared_fields[i].name, value, arena);
        if (shared_fields[i].is_key)
            entry->keys[entry->n_keys++] = shared_key(span_text(value), arena);
    }
    shared_add_number(entry, user->telephone_number, arena);
    OBJECT_EACH_WITH (kinds_phone_line, line, view, "users", span_text(user->address), NULL)
        if (strcmp(line->users[0], user->address) == 0) /* a shared line has one entry */
            shared_add_number(entry, line->number, arena);
    if (version)
        shared_add(entry, APPLY_OWN_ENTRY_VERSION, version, arena);
    if (teams)
        shared_add(entry, READ_WALL_ATTRIBUTE, teams, arena);
    if (moved)
        shared_add(entry, APPLY_OWN_ENTRY_MOVED, moved, arena);
    const unsigned policy = peer_user_policy(view);
    if (policy & (PEER_USER_HIDDEN | PEER_USER_NEEDS_LOGIN))
        shared_add(entry,
                   policy & PEER_USER_HIDDEN ? PEER_USER_NO_SEARCH : PEER_USER_LOGIN_ONLY,
                   "true", arena);
    entry->person = UNCONST(directory_profile_person(view, user, entry->person, arena));
}

Admin__EndUser *peer_user_of_entry(const Peering__DirectoryEntry *entry, struct arena *arena)
{
    Admin__EndUser *user = RPC_MESSAGE_NEW(arena, admin__end_user);

    user->name = user->address = arena_text(arena, span_text(entry->address));
    user->disabled = entry->is_hidden;
    for (size_t i = 0; i < entry->n_attributes; i++)
        for (size_t k = 0; k < SHARED_COUNT; k++)
            if (strcmp(entry->attributes[i]->name, shared_fields[k].name) == 0)
                *shared_field(user, k) =
                    arena_text(arena, span_text(entry->attributes[i]->value));
    return user;
}

struct peer_user_rival {
    uint64_t peer;
    const char *address;
    struct arena *arena;
    const char *found;
};

static bool peer_user_rival_matched(uint64_t peer, const Peering__DirectoryEntry *entry,
                                    void *arg)
{
    struct peer_user_rival *rival = arg;
    if (peer == rival->peer && strcmp(entry->address, rival->address) != 0)
        rival->found = arena_text(rival->arena, span_text(entry->address));
    return !rival->found;
}

const char *peer_user_rival(const struct statedb_view *view, uint64_t peer,
                            const Admin__EndUser *user, struct arena *arena,
                            const char **ret_name)
{
    const char *const names[] = {user->name, user->address, user->directory_uri,
                                 user->user_principal_name, user->mail};
    struct peer_user_rival rival = {.peer = peer, .address = user->address, .arena = arena};

    for (size_t i = 0; !rival.found && i < COUNT_OF(names); i++) {
        const struct span key = span_text(shared_key(span_text(names[i]), arena));
        if (i > 0 && !strchr(names[i], '@'))
            continue;
        *ret_name = names[i];
        const Peering__DirectoryEntry *entry =
            read_peer_entry(view, peer, PEERING__DIRECTORY_ENTRY__KIND__USER, key, arena);
        if (!entry || peer_user_rival_matched(peer, entry, &rival))
            read_peer_search(view, key, peer_user_rival_matched, &rival);
    }
    return rival.found;
}

struct peer_user_uri {
    const Admin__EndUser *local;
    struct arena *arena;
    Admin__EndUser *found;
    uint64_t peer;
};

static bool peer_user_uri_matched(uint64_t peer, const Peering__DirectoryEntry *entry,
                                  void *arg)
{
    struct peer_user_uri *search = arg;
    const char *uri = search->local->directory_uri;

    if (strcmp(entry->address, search->local->address) == 0)
        return true;
    search->found = peer_user_of_entry(entry, search->arena);
    if (strcasecmp(search->found->directory_uri, uri) == 0 ||
        strcasecmp(entry->address, uri) == 0)
        search->peer = peer;
    return !search->peer;
}

uint64_t peer_user_with_uri(const struct statedb_view *view, const Admin__EndUser *local,
                            struct arena *arena, Admin__EndUser **ret_user)
{
    struct peer_user_uri search = {.local = local, .arena = arena};
    const struct span key = span_text(shared_key(span_text(local->directory_uri), arena));
    const uint64_t home = read_peer_home(view, key);
    const Peering__DirectoryEntry *entry =
        home ? read_peer_entry(view, home, PEERING__DIRECTORY_ENTRY__KIND__USER, key, arena)
             : NULL;

    if (!entry || peer_user_uri_matched(home, entry, &search))
        read_peer_search(view, key, peer_user_uri_matched, &search);
    *ret_user = search.found;
    return search.peer;
}
