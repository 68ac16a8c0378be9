/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/oauth/oauth_sharing.h"

#include <jansson.h>
#include <stdlib.h>

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/grant/grant_revocation.h"
#include "proto/json/json_document.h"
#include "proto/rpc/object/kinds_ldap.h"
#include "replication/read/read.h"
#include "replication/read/read_address.h"

enum { SHARING_CLOCK_AHEAD_MAX_MS = 60000, SHARING_ID_MAX = 256 };
enum { SHARING_PART_ROWS_MAX = 5000 }; /* read for one part, also if it leaves them out */

static int sharing_find_by_name(const struct statedb_view *view, const char *user_id,
                                const char *directory_uri, struct arena *arena,
                                Admin__EndUser **ret_user)
{
    int rc = 0;
    if (directory_uri[0])
        rc = directory_user_by_field(view, "directory_uri", span_text(directory_uri), arena,
                                     ret_user);
    if (rc != 0 || !user_id[0])
        return rc;
    rc = directory_user_by_id(view, span_text(user_id), arena, ret_user);
    if (rc != 1 || !directory_uri[0])
        return rc;
    if ((*ret_user)->directory_uri[0])
        return 0;
    Admin__EndUser *named = NULL;
    rc = directory_user_find(view, span_text(directory_uri), arena, &named);
    return rc == 1 ? strcmp(named->address, (*ret_user)->address) == 0 : rc;
}

/* Whether a local account's name is not enough to give it to the holder of an LDAP entry. In a
 * cluster that syncs, only the sync decides that. */
static int sharing_needs_link(const struct statedb_view *view, const Admin__EndUser *user,
                              struct arena *arena)
{
    Admin__LdapDirectory **directories = NULL;
    READ_OWNED Store__UserRow *row = NULL;
    size_t count = 0;
    int rc = read_user(view, span_text(user->address), &row);
    const bool has_role = rc == 1 && row->role[0];
    if (rc >= 0)
        rc = OBJECT_ALL(view, kinds_ldap_directory, arena, &directories, &count);
    return rc < 0 ? rc : has_role || count > 0;
}

const char *oauth_sharing_ldap_id(const struct statedb_view *view, const char *ldap_id)
{
    struct cluster_settings settings;
    cluster_settings_get(&settings, view);
    return settings.oauth_match_ldap_entry ? ldap_id : "";
}

int oauth_sharing_find_user(const struct statedb_view *view,
                            const struct oauth_sharing_user *other, struct arena *arena,
                            Admin__EndUser **ret_user)
{
    const bool has_entry = oauth_sharing_ldap_id(view, other->ldap_id)[0];
    int rc = has_entry ? directory_user_by_field(view, "ldap_id", span_text(other->ldap_id),
                                                 arena, ret_user)
                       : 0;
    if (rc != 0)
        return rc;
    rc = sharing_find_by_name(view, other->user_id, other->directory_uri, arena, ret_user);
    if (rc != 1 || !has_entry)
        return rc;
    rc = (*ret_user)->ldap_id[0] ? 1 : sharing_needs_link(view, *ret_user, arena);
    return rc < 0 ? rc : !rc;
}

static bool sharing_has_left(const struct statedb_view *view, const Admin__TokenRevocation *row)
{
    CLEANUP(arena_done) struct arena arena = {0};
    READ_OWNED Store__UserRow *account = NULL;
    struct span address = span_text(row->address);
    int rc = read_address_now(view, row->version, &arena, &address);
    if (rc >= 0)
        rc = read_user(view, address, &account);
    return rc == 0 || (rc == 1 && account->is_disabled);
}

/* The row's entry, which the caller frees; NULL if it has none. */
static char *sharing_write_entry(const struct statedb_view *view,
                                 const Admin__TokenRevocation *row)
{
    CLEANUP(arena_done) struct arena arena = {0};
    Admin__EndUser *user = NULL;
    const json_int_t at = (json_int_t)row->revoked_ms;
    json_t *entry = NULL;
    if (row->login_id[0])
        entry = json_pack("{s:I,s:s}", "at", at, "sid", row->login_id);
    else if (row->token_id[0])
        entry = json_pack("{s:I,s:s}", "at", at, "tid", row->token_id);
    else if (row->user_id[0])
        entry = json_pack("{s:I,s:s,s:s,s:s*,s:s}", "at", at, "uid", row->user_id, "uri",
                          row->directory_uri, "lid", row->ldap_id[0] ? row->ldap_id : NULL,
                          "ccid", row->client_id);
    else if (!row->address[0])
        entry = json_pack("{s:I,s:s}", "at", at, "ccid", row->client_id);
    else if (directory_user_by_address(view, span_text(row->address), &arena, &user) ==
             1) /* stored by 0.2.0 */
        entry = json_pack("{s:I,s:s,s:s,s:s}", "at", at, "uid", user->name, "uri",
                          user->directory_uri, "ccid", row->client_id);
    if (entry && row->user_id[0] && !row->client_id[0] && sharing_has_left(view, row))
        (void)json_object_set_new(entry, "left", json_true());
    char *text = entry ? json_dumps(entry, JSON_COMPACT) : NULL;
    json_decref(entry);
    return text;
}

struct sharing_export {
    const struct statedb_view *view;
    uint64_t since;
    struct strbuf *out, *cursor;
    size_t count, seen, size_max;
};

static bool sharing_export_one(const void *object, void *arg)
{
    const Admin__TokenRevocation *row = object;
    struct sharing_export *export = arg;
    char *text = row->version > export->since ? sharing_write_entry(export->view, row) : NULL;
    if (text)
        strbuf_printf(export->out, "%s%s", export->count++ ? "," : "", text);
    free(text);
    if (export->count < OAUTH_SHARING_REVOCATIONS_MAX && export->out->size < export->size_max &&
        ++export->seen < SHARING_PART_ROWS_MAX)
        return true;
    strbuf_add_text(export->cursor, row->name);
    return false;
}

int oauth_sharing_export_part(const struct statedb_view *view, uint64_t since,
                              struct strbuf *cursor, struct strbuf *out)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct span after = arena_copy(&arena, strbuf_span(cursor));
    struct sharing_export export = {.view = view,
                                    .since = since,
                                    .out = out,
                                    .cursor = cursor,
                                    .size_max = out->size + OAUTH_SHARING_PART_SIZE};
    strbuf_clear(cursor);
    return grant_revocation_list_recent(view, after, sharing_export_one, &export);
}

int oauth_sharing_export(const struct statedb_view *view, struct strbuf *out)
{
    CLEANUP(strbuf_done) struct strbuf cursor = {0};
    strbuf_add_byte(out, '[');
    const int rc = oauth_sharing_export_part(view, 0, &cursor, out);
    strbuf_add_byte(out, ']');
    return rc;
}

struct sharing_omitted {
    const struct statedb_view *view;
    oauth_sharing_entry_fn each;
    void *arg;
};

static bool sharing_pass_omitted(const void *row, void *arg)
{
    const struct sharing_omitted *omitted = arg;
    char *text = sharing_write_entry(omitted->view, row);
    if (text)
        omitted->each(span_text(text), omitted->arg);
    free(text);
    return true;
}

int oauth_sharing_each_omitted(const struct statedb_view *view, oauth_sharing_entry_fn each,
                               void *arg)
{
    CLEANUP(strbuf_done) struct strbuf cursor = {0}, newest = {0};
    const int rc = oauth_sharing_export_part(view, 0, &cursor, &newest);
    if (rc < 0 || cursor.size == 0)
        return rc;
    return grant_revocation_list_recent(view, strbuf_span(&cursor), sharing_pass_omitted,
                                        &(struct sharing_omitted){view, each, arg});
}

static void sharing_import_one(const struct statedb_view *view, struct span cluster,
                               json_t *entry, struct object_batch *batch)
{
    CLEANUP(arena_done) struct arena arena = {0};
    Admin__EndUser *user = NULL;
    struct oauth_sharing_user named = {"", "", ""};
    const char *id = "", *client_id = "", *login_id = "";
    json_int_t at = 0;
    /* A time in the future would lock the user out until then. */
    if (json_unpack(entry, "{s:I,s?s,s?s,s?s,s?s,s?s,s?s}", "at", &at, "sid", &login_id, "tid",
                    &id, "uid", &named.user_id, "uri", &named.directory_uri, "lid",
                    &named.ldap_id, "ccid", &client_id) != 0 ||
        (uint64_t)at > monoclock_wall_us() / 1000 + SHARING_CLOCK_AHEAD_MAX_MS ||
        strlen(id) > SHARING_ID_MAX || strlen(client_id) > SHARING_ID_MAX ||
        strlen(named.ldap_id) > SHARING_ID_MAX || strlen(login_id) >= GRANT_LOGIN_ID_SIZE)
        return;
    if (login_id[0]) {
        grant_revocation_stage_logout_copy(view, batch, login_id, (uint64_t)at);
        return;
    }
    Admin__TokenRevocation copy = ADMIN__TOKEN_REVOCATION__INIT;
    copy.revoked_ms = (uint64_t)at;
    copy.token_id = UNCONST(id);
    copy.client_id = UNCONST(client_id);
    if (client_id[0] && !id[0] && !named.user_id[0] && !named.directory_uri[0] &&
        !named.ldap_id[0]) {
        grant_revocation_stage_client_copy(view, batch, arena_text(&arena, cluster), &copy);
        return;
    }
    copy.ldap_id = UNCONST(named.ldap_id); /* the user may be synced later */
    if (!id[0] && oauth_sharing_find_user(view, &named, &arena, &user) == 1) {
        copy.address = user->address;
        if (user->ldap_id[0])
            copy.ldap_id = user->ldap_id;
        if (json_is_true(json_object_get(entry, "left")))
            grant_revocation_stage_leaver_copy(view, batch, user->address, copy.revoked_ms);
    }
    grant_revocation_stage_copy(view, batch, &copy);
}

struct sharing_dated {
    json_int_t at;
    size_t place; /* in the document */
};

static int sharing_compare_dated(const void *one, const void *other)
{
    const struct sharing_dated *a = one, *b = other;
    if (a->at != b->at)
        return a->at < b->at ? -1 : 1;
    return (a->place < b->place) - (a->place > b->place);
}

bool oauth_sharing_stage_import(const struct statedb_view *view, struct span cluster,
                                struct span document, size_t *position,
                                struct object_batch *batch)
{
    CLEANUP(arena_done) struct arena arena = {0};
    json_auto_t *json = json_document_parse_large(document, JSON_REJECT_DUPLICATES, NULL);
    const json_t *entries = json_object_get(json, "revocations");
    const size_t count = json_array_size(entries);
    struct sharing_dated *order = arena_zeroed(&arena, (count + 1) * sizeof(*order));
    for (size_t i = 0; i < count; i++)
        order[i] = (struct sharing_dated){
            json_integer_value(json_object_get(json_array_get(entries, i), "at")), i};
    /* In one batch, a user's latest revocation must be the last. */
    qsort(order, count, sizeof(*order), sharing_compare_dated);
    for (; *position < count && batch->count < OBJECT_BATCH_OPS_FULL; ++*position)
        sharing_import_one(view, cluster, json_array_get(entries, order[*position].place),
                           batch);
    return *position >= count;
}
