/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/oauth/oauth_keys.h"

#include <assert.h>
#include <jansson.h>

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/oauth/oauth_sharing.h"
#include "cluster/services/object/object_batch.h"
#include "cluster/services/object/object_store.h"
#include "proto/auth/jwt/jwt_key.h"
#include "proto/json/json_document.h"
#include "proto/rpc/object/kinds_oauth.h"
#include "proto/rpc/object/kinds_sso.h"
#include "proto/rpc/object/kinds_telephony.h"
#include "replication/read/read.h"

/* ---- Reading ---------------------------------------------------------------------------- */

bool oauth_keys_is_enabled(const struct statedb_view *view)
{
    struct cluster_settings settings;
    cluster_settings_get(&settings, view);
    return settings.oauth_enabled;
}

enum oauth_keys_login oauth_keys_login(const struct statedb_view *view)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const Admin__SingleSignOn *sso = NULL;
    return OBJECT_READ(view, kinds_sso_settings, SPAN(OBJECT_SINGLETON_NAME), &arena, &sso) ==
                       1 &&
                   sso->provider[0]
               ? OAUTH_KEYS_LOGIN_PROVIDER
               : OAUTH_KEYS_LOGIN_PASSWORD;
}

bool oauth_keys_has_sources(const struct statedb_view *view)
{
    return object_store_version(view, &kinds_telephony_cluster) != 0 &&
           object_store_any(view, &kinds_telephony_cluster) == 1;
}

static bool keys_is_expired(const Admin__TokenKey *row)
{
    return row->expires_us != 0 && row->expires_us <= monoclock_wall_us();
}

static int keys_found(const Admin__TokenKey *row, struct oauth_key *ret_key)
{
    if (!row)
        return 0;
    *ret_key = (struct oauth_key){row->name, row->jwk, row->cluster, row->role};
    return 1;
}

int oauth_keys_find(const struct statedb_view *view, const char *id, struct arena *arena,
                    struct oauth_key *ret_key)
{
    const Admin__TokenKey *row = NULL;
    const int rc = OBJECT_READ(view, kinds_oauth_key, span_text(id), arena, &row);
    return rc == 1 ? keys_found(keys_is_expired(row) ? NULL : row, ret_key) : rc;
}

int oauth_keys_list(const struct statedb_view *view, struct span cluster, struct arena *arena,
                    struct oauth_key_list *ret_list)
{
    size_t total = 0;
    *ret_list = (struct oauth_key_list){0};
    const int rc = OBJECT_ALL(view, kinds_oauth_key, arena, &ret_list->rows, &total);
    for (size_t i = 0; rc >= 0 && i < total; i++) {
        Admin__TokenKey *row = ret_list->rows[i];
        if (!keys_is_expired(row) && (span_is_none(cluster) || span_is(cluster, row->cluster)))
            ret_list->rows[ret_list->count++] = row;
    }
    return rc < 0 ? rc : 0;
}

int oauth_keys_find_issuer(const struct statedb_view *view, struct span issuer,
                           struct arena *arena, struct oauth_key *ret_key)
{
    struct oauth_key_list list;
    const int rc = oauth_keys_list(view, SPAN_NONE, arena, &list);
    for (size_t i = 0; i < list.count; i++)
        if (span_equal(jwt_key_issuer(span_text(list.rows[i]->name)), issuer))
            return keys_found(list.rows[i], ret_key);
    return rc;
}

int oauth_keys_current(const struct statedb_view *view, enum oauth_key_role role,
                       struct arena *arena, struct oauth_key *ret_key)
{
    struct oauth_key_list list;
    const int rc = oauth_keys_list(view, SPAN(""), arena, &list);
    for (size_t i = 0; i < list.count; i++)
        if (list.rows[i]->role == role && list.rows[i]->expires_us == 0)
            return keys_found(list.rows[i], ret_key);
    return rc;
}

int oauth_keys_count(const struct statedb_view *view, struct span cluster)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    struct oauth_key_list list;
    const int rc = oauth_keys_list(view, cluster, &arena, &list);
    return rc < 0 ? rc : (int)list.count;
}

bool oauth_keys_has_empty_source(const struct statedb_view *view)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    Admin__TelephonyCluster **clusters = NULL;
    size_t count = 0;
    struct oauth_key_list keys;
    if (OBJECT_ALL(view, kinds_telephony_cluster, &arena, &clusters, &count) < 0 ||
        oauth_keys_list(view, SPAN_NONE, &arena, &keys) < 0)
        return false;
    for (size_t i = 0; i < count; i++) {
        size_t k = 0;
        while (k < keys.count && strcmp(keys.rows[k]->cluster, clusters[i]->uuid) != 0)
            k++;
        if (k == keys.count && !clusters[i]->uds_tokens)
            return true;
    }
    return false;
}

/* ---- Key sync --------------------------------------------------------------------------- */

static const char *const keys_logins[] = {[OAUTH_KEYS_LOGIN_UNKNOWN] = "",
                                          [OAUTH_KEYS_LOGIN_PASSWORD] = "password",
                                          [OAUTH_KEYS_LOGIN_PROVIDER] = "provider"};

static enum oauth_keys_login keys_read_login(struct span document)
{
    json_auto_t *json = json_document_parse_large(document, 0, NULL);
    const struct span name = span_text(json_string_value(json_object_get(json, "login")));
    for (size_t i = 0; i < COUNT_OF(keys_logins); i++)
        if (span_is(name, keys_logins[i]))
            return (enum oauth_keys_login)i;
    return OAUTH_KEYS_LOGIN_UNKNOWN;
}

int oauth_keys_export(const struct statedb_view *view, struct strbuf *out)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    struct oauth_key_list list = {0};
    int rc = oauth_keys_is_enabled(view) ? oauth_keys_list(view, SPAN(""), &arena, &list) : 0;
    int count = 0;
    strbuf_add_text(out, "{\"keys\":[");
    for (size_t i = 0; i < list.count; i++) {
        const Admin__TokenKey *row = list.rows[i];
        struct jwt_key *key =
            row->role == OAUTH_KEY_SESSION ? NULL : jwt_key_parse(span_text(row->jwk));
        if (!key)
            continue;
        strbuf_add_text(out, count++ ? "," : "");
        jwt_key_write(key, false, out);
        jwt_key_free(key);
    }
    strbuf_printf(out,
                  "],\"login\":\"%s\",\"revocations\":", keys_logins[oauth_keys_login(view)]);
    if (rc == 0)
        rc = oauth_sharing_export(view, out);
    strbuf_add_byte(out, '}');
    return rc < 0 ? rc : count;
}

static void keys_stage_one(struct object_batch *batch, const struct jwt_key *key,
                           enum oauth_key_role role, struct span cluster,
                           enum oauth_keys_login login, uint64_t created_us)
{
    CLEANUP(strbuf_wipe) struct strbuf jwk = {0};
    Admin__TokenKey row = ADMIN__TOKEN_KEY__INIT;
    jwt_key_write(key, cluster.size == 0, &jwk);
    row.name = arena_text(&batch->arena, span_text(key->id));
    row.jwk = jwk.data;
    row.cluster = arena_text(&batch->arena, cluster);
    row.role = role;
    row.issuer_login = login;
    row.created_us = created_us;
    (void)object_batch_put(batch, &kinds_oauth_key, &row, OBJECT_BATCH_PUT);
}

void oauth_keys_stage_add(struct object_batch *batch, const struct jwt_key *key,
                          enum oauth_key_role role, struct span cluster)
{
    keys_stage_one(batch, key, role, cluster, OAUTH_KEYS_LOGIN_UNKNOWN, monoclock_wall_us());
}

static const Admin__TokenKey *keys_in_list(const struct oauth_key_list *list, const char *id)
{
    for (size_t i = 0; i < list->count; i++)
        if (strcmp(list->rows[i]->name, id) == 0)
            return list->rows[i];
    return NULL;
}

static int keys_stage_set(const struct statedb_view *view, struct span cluster,
                          struct jwt_key *const *keys, size_t count,
                          enum oauth_keys_login login, struct object_batch *batch)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    struct oauth_key_list stored;
    const int rc = oauth_keys_list(view, SPAN_NONE, &arena, &stored);
    if (rc < 0)
        return rc;
    for (size_t i = 0; i < count; i++) {
        const Admin__TokenKey *row = keys_in_list(&stored, keys[i]->id);
        if (row && !span_is(cluster, row->cluster))
            return ERR_EXISTS;
    }
    for (size_t i = 0; i < count; i++) {
        const Admin__TokenKey *row = keys_in_list(&stored, keys[i]->id);
        if (!row || row->issuer_login != login)
            keys_stage_one(batch, keys[i],
                           keys[i]->use == JWT_KEY_SIGNING ? OAUTH_KEY_SIGNING
                                                           : OAUTH_KEY_ENCRYPTION,
                           cluster, login, row ? row->created_us : monoclock_wall_us());
    }
    for (size_t i = 0; i < stored.count; i++) {
        const char *id = stored.rows[i]->name;
        bool is_kept = !span_is(cluster, stored.rows[i]->cluster);
        for (size_t k = 0; k < count && !is_kept; k++)
            is_kept = strcmp(keys[k]->id, id) == 0;
        if (!is_kept)
            object_batch_delete(batch, &kinds_oauth_key, span_text(id))->is_required = false;
    }
    return 0;
}

int oauth_keys_stage_replace(const struct statedb_view *view, struct span cluster,
                             struct span document, struct object_batch *batch,
                             struct strbuf *why)
{
    struct jwt_key *keys[OAUTH_KEYS_MAX];
    assert(cluster.size > 0);
    const int count = document.size > OAUTH_KEYS_DOCUMENT_MAX
                          ? ERR_TOO_BIG
                          : jwt_key_set_parse(document, keys, OAUTH_KEYS_MAX);
    if (count < 0) {
        strbuf_add_text(why, count == ERR_TOO_BIG ? "the key set is too large"
                                                  : "the key set is not valid");
        return count;
    }
    const int rc =
        keys_stage_set(view, cluster, keys, (size_t)count, keys_read_login(document), batch);
    for (int i = 0; i < count; i++)
        jwt_key_free(keys[i]);
    if (rc == 0)
        (void)oauth_sharing_stage_import(view, cluster, document, &(size_t){0}, batch);
    if (rc != ERR_EXISTS)
        return rc < 0 ? rc : count;
    strbuf_add_text(why,
                    "these keys belong to this cluster or to another telephony cluster entry");
    return ERR_INVALID;
}

int oauth_keys_stage_drop(const struct statedb_view *view, struct span cluster,
                          struct object_batch *batch)
{
    assert(cluster.size > 0);
    return keys_stage_set(view, cluster, NULL, 0, OAUTH_KEYS_LOGIN_UNKNOWN, batch);
}
