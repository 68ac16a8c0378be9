/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/telephony/phone/phone_users.h"

#include <strings.h>

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "cluster/services/directory/directory_domain.h"
#include "cluster/services/directory/directory_home.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/telephony/phone/phone_line.h"
#include "proto/auth/address.h"
#include "proto/rpc/object/object_rules.h"
#include "replication/read/read.h"
#include "replication/replica.h"

enum { USERS_CACHE_MAX = 200000, USERS_NAME_MAX = 1023 };

struct cached_user {
    uint64_t checked_index; /* the account was active at this log index */
    struct phone_credential credential;
    bool is_number;
    char address[];
};

struct phone_users {
    struct replica *replica;
    uint64_t index, version; /* of the log and of the objects, when the cache was validated */
    struct hashmap cache;    /* struct cached_user; only users that were found */
    struct strbuf key;
    /* Telephone numbers that the directory has with separators: digits to struct spelling. */
    struct hashmap spellings;
    struct arena spelling_arena;
    uint64_t spelling_version, spelling_due_ms;
};

struct phone_users *phone_users_new(struct replica *replica)
{
    struct phone_users *users = mem_zeroed(1, sizeof(*users));
    users->replica = replica;
    return users;
}

static void user_cache_clear(struct phone_users *users)
{
    void *entry = NULL;
    for (size_t at = 0; hashmap_next(&users->cache, &at, NULL, &entry);)
        free(entry);
    hashmap_done(&users->cache);
    users->cache = (struct hashmap){0};
}

void phone_users_free(struct phone_users *users)
{
    if (!users)
        return;
    user_cache_clear(users);
    strbuf_done(&users->key);
    hashmap_done(&users->spellings);
    arena_done(&users->spelling_arena);
    free(users);
}

/* ---- The cache -------------------------------------------------------------------------- */

static void user_cache_validate(struct phone_users *users)
{
    const struct statedb_view *view = replica_view(users->replica);
    const uint64_t index = replica_applied(users->replica);

    if (index == users->index)
        return;
    const uint64_t version = object_store_cache_version(view, &kinds_directory_user) +
                             object_store_cache_version(view, &kinds_phone_line);
    if (version != users->version)
        user_cache_clear(users);
    users->index = index;
    users->version = version;
}

/* Rechecks the account, because `user disable` and `user remove` may change no object. */
static bool user_cache_is_active(struct phone_users *users, struct cached_user *entry)
{
    READ_OWNED Store__UserRow *account = NULL;

    if (entry->checked_index == users->index)
        return true;
    if (read_user(replica_view(users->replica), span_text(entry->address), &account) != 1)
        return false;
    if (!account->is_disabled)
        entry->checked_index = users->index;
    return entry->checked_index == users->index;
}

/* Leaves the key in users->key. scope separates the kinds of lookups. */
static struct cached_user *user_cache_find(struct phone_users *users, const char *scope,
                                           struct span name, struct span domain)
{
    user_cache_validate(users);
    strbuf_clear(&users->key);
    strbuf_add(&users->key, span_of(scope, strlen(scope) + 1));
    strbuf_add_u32be(&users->key, (uint32_t)name.size);
    strbuf_add(&users->key, name);
    strbuf_add(&users->key, domain);
    struct cached_user *entry = hashmap_find(&users->cache, strbuf_span(&users->key));
    if (!entry || user_cache_is_active(users, entry))
        return entry;
    free(hashmap_remove(&users->cache, strbuf_span(&users->key)));
    return NULL;
}

static struct cached_user *user_cache_add(struct phone_users *users, const char *address)
{
    const size_t size = strlen(address) + 1;
    struct cached_user *entry = mem_zeroed(1, sizeof(*entry) + size);

    if (hashmap_count(&users->cache) >= USERS_CACHE_MAX)
        user_cache_clear(users);
    entry->checked_index = users->index;
    memcpy(entry->address, address, size);
    (void)hashmap_set(&users->cache, strbuf_span(&users->key), entry);
    return entry;
}

/* ---- Lookups ---------------------------------------------------------------------------- */

static bool user_name_is_valid(struct span name, struct span domain)
{
    return name.size > 0 && name.size <= USERS_NAME_MAX && domain.size <= USERS_NAME_MAX &&
           span_index(name, '\0') == name.size && span_index(domain, '\0') == domain.size;
}

static struct span user_at_domain(struct span name, struct span domain, struct arena *arena)
{
    return span_text(arena_printf(arena, "%.*s@%.*s", SPAN_ARG(name), SPAN_ARG(domain)));
}

const char *phone_users_credential(struct phone_users *users, struct span username,
                                   struct span realm, struct phone_credential *ret_credential)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    const struct statedb_view *view = replica_view(users->replica);

    if (!user_name_is_valid(username, realm))
        return NULL;
    struct cached_user *entry = user_cache_find(users, "\ndigest", username, realm);
    if (entry) {
        *ret_credential = entry->credential;
        return entry->address;
    }
    const bool is_address = span_index(username, '@') < username.size;
    Admin__EndUser *user = NULL;
    if (!is_address)
        (void)directory_user_find(view, user_at_domain(username, realm, &arena), &arena, &user);
    if (!user || !phone_credential_get(user, username, ret_credential))
        (void)directory_user_find(view, username, &arena, &user);
    if (!user || !directory_user_has_im(user) ||
        !span_equal(address_domain_of(span_text(user->address)), realm) ||
        !phone_credential_get(user, username, ret_credential))
        return NULL;
    entry = user_cache_add(users, user->address);
    entry->credential = *ret_credential;
    return entry->address;
}

static bool user_is_of_gateway(const char *assigned, const char *gateway)
{
    return !gateway || !assigned[0] || strcasecmp(assigned, gateway) == 0;
}

/* ---- Numbers ---------------------------------------------------------------------------- */

struct spelling {
    struct spelling *next;
    struct span text;
};

static void spelling_add(struct phone_users *users, const Admin__EndUser *user)
{
    const struct span text = span_text(user->telephone_number);
    const struct span digits =
        text.size ? directory_home_digits(text, &users->spelling_arena) : text;

    if (digits.size == 0 || digits.size == text.size)
        return;
    for (const struct spelling *s = hashmap_find(&users->spellings, digits); s; s = s->next)
        if (span_equal(s->text, text))
            return;
    struct spelling *s = arena_zeroed(&users->spelling_arena, sizeof(*s));
    s->text = arena_copy(&users->spelling_arena, text);
    s->next = hashmap_set(&users->spellings, digits, s);
}

/* Reads all users again after a change, but for at most a twentieth of the time. */
static void spellings_refresh(struct phone_users *users, const struct statedb_view *view)
{
    const uint64_t version = object_store_cache_version(view, &kinds_directory_user);
    const uint64_t start_ms = monoclock_ms();

    if (version == users->spelling_version || start_ms < users->spelling_due_ms)
        return;
    hashmap_done(&users->spellings);
    users->spellings = (struct hashmap){0};
    arena_reset(&users->spelling_arena);
    DIRECTORY_USER_EACH (user, view, SPAN(""), NULL)
        spelling_add(users, user);
    users->spelling_version = version;
    users->spelling_due_ms = start_ms + 20 * (monoclock_ms() - start_ms);
}

struct number_search {
    const char *gateway;
    struct arena *arena;
    struct phone_users_number found;
    bool is_ambiguous;
};

static bool number_search_add(struct number_search *search, const Admin__EndUser *user)
{
    if (user_is_of_gateway(user->presence_gateway, search->gateway) &&
        directory_user_has_im(user) && search->found.count < OBJECT_LIST_MAX)
        search->found.addresses[search->found.count++] =
            arena_text(search->arena, span_text(user->address));
    return search->found.count < OBJECT_LIST_MAX;
}

static void number_search_lines(struct number_search *search, const struct statedb_view *view,
                                struct span name)
{
    const struct phone_line_list lines =
        phone_line_by_number_or_device(view, name, search->arena);

    for (size_t i = 0; search->found.count == 0 && i < lines.count; i++) {
        const Admin__Line *line = lines.at[i];
        if (!user_is_of_gateway(line->gateway, search->gateway))
            continue;
        search->found.number = line->number;
        for (size_t k = 0; k < line->n_users; k++) {
            Admin__EndUser *user = NULL;
            if (directory_user_by_address(view, span_text(line->users[k]), search->arena,
                                          &user) == 1)
                (void)number_search_add(search, user);
        }
        search->is_ambiguous = search->found.count > 0 && span_is(name, line->number) &&
                               phone_line_is_ambiguous(view, lines, search->gateway);
    }
}

struct phone_users_number phone_users_of_number(struct phone_users *users, const char *gateway,
                                                struct span number, struct arena *arena)
{
    const struct statedb_view *view = replica_view(users->replica);
    const struct span digits = directory_home_digits(number, arena);
    struct number_search search = {.gateway = gateway,
                                   .arena = arena,
                                   .found.addresses =
                                       arena_zeroed(arena, OBJECT_LIST_MAX * sizeof(char *))};

    if (!user_name_is_valid(number, SPAN("")))
        return search.found;
    number_search_lines(&search, view, number);
    if (search.found.count == 0 && digits.size > 0 && digits.size != number.size)
        number_search_lines(&search, view, digits);
    if (search.is_ambiguous)
        return (struct phone_users_number){0};
    if (search.found.count > 0 || digits.size == 0)
        return search.found;
    spellings_refresh(users, view);
    const struct spelling plain = {hashmap_find(&users->spellings, digits), digits};
    for (const struct spelling *s = &plain; s; s = s->next)
        OBJECT_EACH_WITH (kinds_directory_user, user, view, "telephone_number", s->text, NULL)
            if (!number_search_add(&search, user))
                break;
    search.found.number = digits.ptr;
    search.found.count = search.found.count == 1;
    return search.found;
}

/* ---- URIs ------------------------------------------------------------------------------- */

const char *phone_users_of_uri(struct phone_users *users, const char *gateway, struct span user,
                               struct span host, bool is_own_host, bool *ret_is_number)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct statedb_view *view = replica_view(users->replica);
    Admin__EndUser *found = NULL;

    *ret_is_number = false;
    if (!user_name_is_valid(user, host))
        return NULL;
    struct cached_user *entry = user_cache_find(users, gateway ? gateway : "", user, host);
    if (entry && is_own_host) {
        *ret_is_number = entry->is_number;
        return entry->address;
    }
    (void)directory_user_find(view, user_at_domain(user, host, &arena), &arena, &found);
    if (!found && is_own_host &&
        (gateway ||
         !directory_domain_is_served(view, span_text(object_rules_fold(host, &arena)))))
        (void)directory_user_find(view, user, &arena, &found);
    const char *address = found && directory_user_has_im(found) &&
                                  user_is_of_gateway(found->presence_gateway, gateway)
                              ? found->address
                              : NULL;
    if (!found && is_own_host && gateway) {
        const struct phone_users_number line =
            phone_users_of_number(users, gateway, user, &arena);
        address = line.count > 0 ? line.addresses[0] : NULL;
        *ret_is_number = address != NULL;
    }
    if (!address)
        return NULL;
    entry = entry ? entry : user_cache_add(users, address);
    entry->is_number = *ret_is_number;
    return entry->address;
}
