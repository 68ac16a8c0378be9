/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/directory_user.h"

#include <stdio.h>

#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/utf8.h"
#include "cluster/services/directory/directory_domain.h"
#include "cluster/services/directory/directory_index.h"
#include "proto/auth/address.h"
#include "proto/rpc/object/object_rules.h"
#include "replication/apply/apply_object.h"
#include "replication/read/read.h"
#include "replication/read/read_guest.h"
#include "replication/read/read_identity.h"
#include "replication/read/read_object.h"
#include "replication/read/read_peer.h"

#define USER_ID_ESCAPED " \"&'/:<>@" /* XEP-0106, 3.2 */

enum { USER_ID_INDEX = 1 }; /* the field `name` */

static_assert((int)KINDS_DIRECTORY_USER == (int)READ_OBJECT_USER &&
                  (int)KINDS_DIRECTORY_DOMAIN == (int)READ_OBJECT_DOMAIN,
              "the appliers know these two kinds");

const char *directory_user_fold_id(struct span user_id, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf escaped = {0};
    struct address_part storage;
    struct span prepared;

    for (size_t i = 0; i < user_id.size; i++)
        if (user_id.ptr[i] && strchr(USER_ID_ESCAPED, user_id.ptr[i]))
            strbuf_printf(&escaped, "\\%02x", (unsigned)user_id.ptr[i]);
        else
            strbuf_add_byte(&escaped, user_id.ptr[i]);
    if (address_local(strbuf_span(&escaped), &storage, &prepared) < 0)
        return NULL;
    return arena_text(arena, prepared);
}

static Admin__EndUser *entry_defaults(const struct statedb_view *view, struct span address,
                                      const Store__UserRow *account, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf owner = {0};
    Admin__EndUser *user = OBJECT_NEW(kinds_directory_user, arena);
    const struct span local = span_first(address, span_index(address, '@'));
    const bool is_short =
        span_is(address_domain_of(address), directory_domain_default(view, arena)) &&
        read_object_unique(view, READ_OBJECT_USER, USER_ID_INDEX, local, &owner) == 0;

    user->address = arena_text(arena, address);
    user->name = is_short ? arena_text(arena, local) : user->address;
    user->uuid = read_identity_of_row(view, address, account, arena);
    user->version = MAX(account->switched_index, APPLY_OBJECT_NO_ENTRY);
    user->disabled = account->is_disabled;
    return user;
}

void directory_user_follow_account(Admin__EndUser *user, const Store__UserRow *account)
{
    const bool has_left = user->ldap_directory[0] && (user->ldap_missing || user->ldap_gone);

    user->disabled = account->is_disabled;
    user->ldap_missing = user->ldap_missing && account->is_disabled &&
                         account->credentials_index <= user->version &&
                         account->switched_index < user->version;
    user->ldap_gone = has_left && user->disabled && !user->ldap_missing;
    user->ldap_expired = user->ldap_expired && (user->ldap_missing || user->ldap_gone);
}

int directory_user_of_account(const struct statedb_view *view, struct span address,
                              const Store__UserRow *account, struct arena *arena,
                              Admin__EndUser **ret_user)
{
    READ_OWNED Store__ObjectRow *row = NULL;
    const int rc = read_object(view, READ_OBJECT_USER, address, &row);

    if (rc < 0)
        return rc;
    Admin__EndUser *user = rc == 0 ? entry_defaults(view, address, account, arena)
                                   : OBJECT_DECODE(kinds_directory_user, row, arena);
    if (!user)
        return ERR_CORRUPT;
    directory_user_follow_account(user, account);
    *ret_user = user;
    return 1;
}

int directory_user_by_address(const struct statedb_view *view, struct span address,
                              struct arena *arena, Admin__EndUser **ret_user)
{
    READ_OWNED Store__UserRow *account = NULL;
    int rc = read_user(view, address, &account);

    if (rc != 1)
        return rc;
    rc = directory_user_of_account(view, address, account, arena, ret_user);
    return rc;
}

static int entry_by_index(const struct statedb_view *view, uint32_t index, const char *value,
                          struct arena *arena, Admin__EndUser **ret_user)
{
    CLEANUP(strbuf_done) struct strbuf address = {0};
    const int rc =
        read_object_unique(view, READ_OBJECT_USER, index, span_text(value), &address);
    return rc == 1 ? directory_user_by_address(view, strbuf_span(&address), arena, ret_user)
                   : rc;
}

/* Looks up a user by an address that has not been prepared yet. */
static int entry_by_text(const struct statedb_view *view, struct span text, struct arena *arena,
                         Admin__EndUser **ret_user)
{
    struct address address;

    if (span_index(text, '@') == text.size || address_parse_in(text, arena, &address) < 0 ||
        !address_is_bare(&address))
        return 0;
    return directory_user_by_address(view, address_bare(&address), arena, ret_user);
}

int directory_user_by_id(const struct statedb_view *view, struct span user_id,
                         struct arena *arena, Admin__EndUser **ret_user)
{
    CLEANUP(strbuf_done) struct strbuf address = {0};
    Admin__EndUser *user = NULL;
    const char *folded = directory_user_fold_id(user_id, arena);
    const char *domain = directory_domain_default(view, arena);

    if (!folded || !domain)
        return 0;
    int rc = entry_by_index(view, USER_ID_INDEX, folded, arena, ret_user);
    if (rc != 0)
        return rc;
    strbuf_printf(&address, "%s@%s", folded, domain);
    rc = directory_user_by_address(view, strbuf_span(&address), arena, &user);
    if (rc == 0 && span_index(user_id, '@') < user_id.size)
        rc = entry_by_text(view, user_id, arena, &user);
    if (rc != 1)
        return rc;
    const char *found = directory_user_fold_id(span_text(user->name), arena);
    if (!found || strcmp(found, folded) != 0 || read_guest_is(view, span_text(user->address)))
        return 0; /* that account has another ID, or none */
    *ret_user = user;
    return 1;
}

struct entry_search {
    const struct statedb_view *view;
    struct span wanted;
    struct arena *arena;
    struct span address; /* the last one found */
    size_t count;
};

static bool entry_search_indexed(struct entry_search *search, struct span address)
{
    search->address = arena_copy(search->arena, address);
    return ++search->count < 2;
}

/* An account without a directory entry has its uuid in no stored index. */
static int entry_search_derived(struct entry_search *search)
{
    struct directory_index_query query = {.without = DIRECTORY_INDEX_REMOTE, .max = 1};
    struct directory_index_result found;

    directory_terms_want_value(query.clauses, DIRECTORY_TERMS_UUID, search->wanted, true,
                               search->arena);
    const int rc = directory_index_search(search->view, &query, search->arena, &found);
    if (found.count > 0)
        (void)entry_search_indexed(search, found.addresses[0]);
    return rc;
}

int directory_user_by_field(const struct statedb_view *view, const char *field,
                            struct span value, struct arena *arena, Admin__EndUser **ret_user)
{
    enum { UUID_VERSION_AT = 14 };
    const uint32_t index =
        protobuf_c_message_descriptor_get_field_by_name(kinds_directory_user.type, field)->id;
    const char *folded = object_rules_fold(value, arena);
    struct entry_search search = {.view = view, .wanted = span_text(folded), .arena = arena};
    int rc = 0;

    if (search.wanted.size != value.size)
        return 0;
    if (strcmp(field, "mail") == 0) {
        READ_EACH (read_object_indexed, it, view, READ_OBJECT_USER, index, search.wanted, &rc)
            if (!entry_search_indexed(&search, it.key))
                break;
    } else {
        rc = entry_by_index(view, index, folded, arena, ret_user);
        if (rc != 0 || index != READ_OBJECT_UUID || value.size <= UUID_VERSION_AT ||
            folded[UUID_VERSION_AT] != '8')
            return rc;
        rc = entry_search_derived(&search);
    }
    if (rc < 0 || search.count != 1)
        return rc;
    return directory_user_by_address(view, search.address, arena, ret_user);
}

/* ---- The resolver ----------------------------------------------------------------------- */

struct span directory_user_local_part(struct span name)
{
    const char *at = name.size ? memrchr(name.ptr, '@', name.size) : NULL;
    return at ? span_first(name, (size_t)(at - name.ptr)) : name;
}

const char *directory_user_fold_address(struct span name, struct arena *arena)
{
    const struct span local = directory_user_local_part(name);
    const char *folded = local.size < name.size ? directory_user_fold_id(local, arena) : NULL;
    struct address_part storage;
    struct span domain;

    if (!folded || address_domain(span_from(name, local.size + 1), &storage, &domain) < 0)
        return NULL;
    return arena_printf(arena, "%s@%.*s", folded, SPAN_ARG(domain));
}

struct span directory_user_unescape(struct span name, struct arena *arena)
{
    char *text = arena_zeroed(arena, name.size + 1);
    size_t size = 0;

    for (size_t i = 0; i < name.size; i++) {
        text[size++] = name.ptr[i];
        for (const char *c = USER_ID_ESCAPED; name.ptr[i] == '\\' && *c; c++) {
            char escape[sizeof("\\ffffffff")];
            (void)snprintf(escape, sizeof(escape), "\\%02x", (unsigned)*c);
            if (span_has_prefix(span_from(name, i), span_text(escape))) {
                text[size - 1] = *c;
                i += 2;
            }
        }
    }
    return span_of(text, size);
}

struct name_search {
    const struct statedb_view *view;
    struct arena *arena;
    const char *domain; /* the default one */
    struct directory_user_holders *found;
    const char *field, *title; /* being searched */
    unsigned rank;
    int rc;
};

static bool name_add_holder(struct name_search *s, struct span address)
{
    for (size_t i = 0; i < s->found->count; i++)
        if (span_is(address, s->found->at[i].address))
            return true;
    if (s->found->count == DIRECTORY_USER_HOLDERS_MAX)
        return false;
    s->found->at[s->found->count++] = (struct directory_user_holder){
        arena_text(s->arena, address), s->field, s->title, s->rank};
    return true;
}

static void name_search_index(struct name_search *s, const char *field, const char *title,
                              const char *value)
{
    CLEANUP(strbuf_done) struct strbuf address = {0};
    const uint32_t index =
        protobuf_c_message_descriptor_get_field_by_name(kinds_directory_user.type, field)->id;
    const bool is_unique = strcmp(field, "mail") != 0;

    s->field = field;
    s->title = title;
    if (!value || s->rc < 0)
        return;
    if (is_unique) {
        s->rc =
            read_object_unique(s->view, READ_OBJECT_USER, index, span_text(value), &address);
        if (s->rc == 1)
            (void)name_add_holder(s, strbuf_span(&address));
        return;
    }
    READ_EACH (read_object_indexed, it, s->view, READ_OBJECT_USER, index, span_text(value),
               &s->rc)
        if (!name_add_holder(s, it.key))
            break;
}

static void name_search_account(struct name_search *s, const char *address)
{
    READ_OWNED Store__UserRow *account = NULL;

    s->field = "address";
    s->title = "IM address";
    if (!address || s->rc < 0 ||
        (s->rc = read_user(s->view, span_text(address), &account)) != 1)
        return;
    (void)name_add_holder(s, span_text(address));
}

/* Searches all fields for one spelling of a name. It uses two ranks. */
static void name_search_fields(struct name_search *s, struct span name)
{
    CLEANUP(strbuf_done) struct strbuf in_default = {0};
    const char *id = directory_user_fold_id(name, s->arena);
    const char *lower = directory_user_local_part(name).size < name.size
                            ? object_rules_fold(name, s->arena)
                            : NULL;

    name_search_account(s, directory_user_fold_address(name, s->arena));
    name_search_index(s, "name", "user ID", id);
    if (id)
        strbuf_printf(&in_default, "%s@%s", id, s->domain);
    name_search_account(s, in_default.data);
    name_search_index(s, "directory_uri", "directory URI", lower);
    name_search_index(s, "user_principal_name", "UPN", lower);
    s->rank++;
    name_search_index(s, "mail", "mail address", lower);
    s->rank++;
}

int directory_user_holders(const struct statedb_view *view, struct span name,
                           struct arena *arena, struct directory_user_holders *ret_holders)
{
    struct name_search s = {.view = view,
                            .arena = arena,
                            .domain = directory_domain_default(view, arena),
                            .found = ret_holders};

    ret_holders->count = 0;
    if (!s.domain || name.size == 0 || name.size > ADDRESS_TEXT_MAX ||
        span_index(name, '\0') < name.size)
        return 0;
    name = directory_user_unescape(name, arena);
    name_search_fields(&s, name);
    const char *address = directory_user_fold_address(name, arena);
    if (address && span_is(address_domain_of(span_text(address)), s.domain))
        name_search_fields(&s, directory_user_local_part(name));
    return s.rc < 0 ? s.rc : 0;
}

static void name_explain(const struct statedb_view *view, struct span name,
                         const struct directory_user_holder *two, struct arena *arena,
                         struct object_error *error)
{
    Admin__EndUser *first = NULL, *second = NULL;
    char hint[sizeof(error->hint)] = "";

    if (directory_user_by_address(view, span_text(two[0].address), arena, &first) == 1 &&
        directory_user_by_address(view, span_text(two[1].address), arena, &second) == 1)
        (void)snprintf(hint, sizeof(hint), "name the first as '{%s}' or the second as '{%s}'",
                       first->uuid, second->uuid);
    (void)object_value_fail(error, RPC_STATUS_FAILED_PRECONDITION, hint,
                            "%.*s is ambiguous: it is the %s of %.110s and the %s of %.110s",
                            SPAN_ARG(utf8_cut(name, 100)), two[0].title, two[0].address,
                            two[1].title, two[1].address);
}

/* Returns 0 with the status FAILED_PRECONDITION in *error for an ambiguous name. */
static int name_resolve(const struct statedb_view *view, struct span name, struct arena *arena,
                        Admin__EndUser **ret_user, struct object_error *error)
{
    struct directory_user_holders holders;
    const int rc = directory_user_holders(view, name, arena, &holders);

    if (rc < 0 || holders.count == 0)
        return rc;
    const char *address = holders.at[0].rank ? directory_user_fold_address(name, arena) : NULL;
    if (address && read_peer_home(view, span_text(address)))
        return 0;
    if (holders.count == 1 || holders.at[0].rank < holders.at[1].rank)
        return directory_user_by_address(view, span_text(holders.at[0].address), arena,
                                         ret_user);
    name_explain(view, name, holders.at, arena, error);
    return 0;
}

int directory_user_find(const struct statedb_view *view, struct span name, struct arena *arena,
                        Admin__EndUser **ret_user)
{
    struct object_error error = {0};
    Admin__EndUser *user = NULL;
    int rc = entry_by_text(view, name, arena, &user);

    if (rc == 0)
        rc = name_resolve(view, name, arena, &user, &error);
    if (error.text[0])
        log_warn("directory: ambiguous name", LOG_STR("why", error.text));
    if (rc == 1 && read_guest_is(view, span_text(user->address)))
        return 0;
    if (rc == 1)
        *ret_user = user;
    return rc;
}

int directory_user_resolve(const struct statedb_view *view, struct span name,
                           struct arena *arena, Admin__EndUser **ret_user,
                           struct object_error *ret_error)
{
    const bool is_uuid = name.size > 2 && name.ptr[0] == '{' && name.ptr[name.size - 1] == '}';

    (void)object_value_fail(ret_error, RPC_STATUS_NOT_FOUND, "presencectl user list",
                            "there is no user %.*s", SPAN_ARG(utf8_cut(name, 200)));
    int rc = is_uuid ? directory_user_by_field(
                           view, "uuid", span_of(name.ptr + 1, name.size - 2), arena, ret_user)
                     : 0;
    if (rc == 0)
        rc = name_resolve(view, name, arena, ret_user, ret_error);
    if (rc < 0)
        (void)object_value_fail(ret_error, rpc_status_of_err(rc), NULL,
                                "the store cannot be read: %s", err_name(rc));
    return rc;
}

/* ---- Lists and roles -------------------------------------------------------------------- */

struct directory_user_iterator directory_user_open(const struct statedb_view *view,
                                                   struct span after, int *ret_rc)
{
    return (struct directory_user_iterator){
        .accounts = read_users_open(view, after.size ? after : SPAN_NONE, SIZE_MAX, ret_rc)};
}

const Admin__EndUser *directory_user_next(struct directory_user_iterator *it)
{
    struct read_users *accounts = &it->accounts;
    Admin__EndUser *user = NULL;

    it->has_begun = true;
    arena_reset(&it->arena);
    do {
        if (!read_users_next(accounts))
            return NULL;
    } while (accounts->row->guest);
    const int rc = directory_user_of_account(accounts->cursor.view, accounts->user,
                                             accounts->row, &it->arena, &user);
    (void)read_cursor_check(&accounts->cursor, rc);
    return rc == 1 ? user : NULL;
}

void directory_user_close(struct directory_user_iterator *it)
{
    read_cursor_done(&it->accounts);
    arena_done(&it->arena);
}

int directory_user_list(const struct statedb_view *view, struct span after,
                        object_store_fn each, void *arg)
{
    int rc = 0;
    DIRECTORY_USER_EACH (user, view, after, &rc)
        if (!each(user, arg))
            break;
    return rc;
}

enum rpc_role directory_user_role(const struct statedb_view *view, struct span user)
{
    READ_OWNED Store__UserRow *row = NULL;
    if (read_user(view, user, &row) < 1)
        return RPC_ROLE_UNSET;
    const enum rpc_role role =
        row->is_disabled ? RPC_ROLE_UNSET : rpc_table_role_parse(span_text(row->role));
    return role > RPC_ROLE_ANYONE ? role : RPC_ROLE_UNSET;
}

char *directory_user_full_name(const Admin__EndUser *entry, const Store__Person *person,
                               struct arena *arena)
{
    if (person && person->name[0])
        return arena_text(arena, span_text(person->name));
    return arena_printf(arena, "%s%s%s", entry->first_name,
                        entry->first_name[0] && entry->last_name[0] ? " " : "",
                        entry->last_name);
}
