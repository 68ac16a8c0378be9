/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ldap/ldap_lookup.h"

#include <strings.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/services/ldap/ldap_dn.h"
#include "cluster/services/ldap/ldap_schema.h"

enum { LOOKUP_IDS_PER_SEARCH = 50, LOOKUP_RESPONSE_MS = 30000 };

/* The queries to one directory. */
struct lookup_visit {
    struct ldap_lookup *lookup;
    const struct ldap_source *source;
    struct ldap_conn conn;
    struct ldap_schema schema;
    bool has_failed;
    struct ldap_lookup_query *batch[LOOKUP_IDS_PER_SEARCH]; /* of the next search */
    size_t count;
};

void ldap_lookup_add(struct ldap_lookup *l, struct hashmap *queries, const char *key,
                     const char *directory)
{
    if (l->source_count == 0 || hashmap_find(queries, span_text(key)))
        return;
    struct ldap_lookup_query *query = arena_zeroed(&l->arena, sizeof(*query));
    query->key = arena_text(&l->arena, span_text(key));
    query->directory = directory ? arena_text(&l->arena, span_text(directory)) : NULL;
    (void)hashmap_set(queries, span_text(key), query);
}

static bool lookup_connect(struct lookup_visit *v)
{
    const struct ldap_conn_config *config = &v->source->connection;
    int rc = 0;
    for (size_t i = 0;
         !v->conn.ld && !v->has_failed && i < config->server_count && rc != ERR_DENIED; i++) {
        rc = ldap_conn_open(&v->conn, config, i);
        if (rc == 0 && ldap_schema_resolve(&v->conn, v->source, &v->schema) < 0)
            ldap_conn_close(&v->conn);
    }
    v->has_failed = !v->conn.ld;
    return !v->has_failed;
}

/* Ends the batch with the result of its search. */
static void lookup_finish(struct lookup_visit *v, int rc)
{
    for (size_t i = 0; i < v->count; i++)
        v->batch[i]->is_unsure |= rc < 0;
    v->count = 0;
    v->has_failed = rc < 0;
    if (rc < 0)
        ldap_conn_close(&v->conn);
}

static int lookup_take_id(struct ldap_conn *c, LDAPMessage *entry, void *arg)
{
    struct lookup_visit *v = arg;
    CLEANUP(strbuf_done) struct strbuf id = {0};
    if (!ldap_schema_entry_id(&v->schema, c, entry, &id))
        return ERR_PROTOCOL;
    if (ldap_schema_is_expired(&v->schema, c, entry))
        return 0;
    for (size_t i = 0; i < v->count; i++)
        if (span_is(strbuf_span(&id), v->batch[i]->key))
            v->batch[i]->found = v->source->directory->name;
    return 0;
}

static int lookup_search_ids(struct lookup_visit *v)
{
    CLEANUP(strbuf_done) struct strbuf filter = {0};
    if (!lookup_connect(v))
        return ERR_CLOSED;
    strbuf_printf(&filter, "(&%s(|", v->schema.user_filter);
    for (size_t i = 0; i < v->count; i++)
        ldap_schema_id_filter(&v->schema, v->batch[i]->key, &filter);
    strbuf_add_text(&filter, "))");
    const char *const attributes[] = {v->schema.id_attribute, v->schema.expiry_attribute, NULL};
    struct ldap_conn_search search = {.base = v->source->search_base,
                                      .scope = LDAP_SCOPE_SUBTREE,
                                      .filter = filter.data,
                                      .attributes = attributes,
                                      .entry = lookup_take_id,
                                      .arg = v};
    return ldap_conn_search(&v->conn, &search);
}

static int lookup_take_manager(struct ldap_conn *c, LDAPMessage *entry, void *arg)
{
    struct lookup_visit *v = arg;
    CLEANUP(strbuf_done) struct strbuf id = {0};
    const char *attribute = v->schema.attributes[LDAP_SCHEMA_USER_ID];
    if (ldap_conn_value(c, entry, attribute, &id) && id.size > 0) {
        CLEANUP(strbuf_done) struct strbuf named = {0};
        const bool is_named = ldap_dn_own_value(v->batch[0]->key, attribute, &named) &&
                              named.size > 0 && strcasecmp(named.data, id.data) != 0;
        v->batch[0]->found =
            arena_text(&v->lookup->arena, strbuf_span(is_named ? &named : &id));
    }
    return 0;
}

static int lookup_search_manager(struct lookup_visit *v)
{
    if (!lookup_connect(v))
        return ERR_CLOSED;
    struct ldap_conn_search search = {
        .base = v->batch[0]->key,
        .scope = LDAP_SCOPE_BASE,
        .filter = v->schema.user_filter,
        .attributes = (const char *[]){v->schema.attributes[LDAP_SCHEMA_USER_ID], NULL},
        .entry = lookup_take_manager,
        .arg = v};
    const int rc = ldap_conn_search(&v->conn, &search);
    return rc == ERR_NOT_FOUND || (rc < 0 && v->conn.code == LDAP_REFERRAL) ? 0 : rc;
}

static void lookup_ask(struct ldap_lookup *l, const struct ldap_source *source)
{
    struct lookup_visit v = {.lookup = l,
                             .source = source,
                             .conn = {.cancel = l->cancel, .timeout_ms = LOOKUP_RESPONSE_MS}};
    void *item = NULL;
    for (size_t at = 0; hashmap_next(&l->ids, &at, NULL, &item);) {
        struct ldap_lookup_query *query = item;
        if (!query->found &&
            (!query->directory || strcasecmp(query->directory, source->directory->name) == 0))
            v.batch[v.count++] = query;
        if (v.count == LOOKUP_IDS_PER_SEARCH)
            lookup_finish(&v, lookup_search_ids(&v));
    }
    if (v.count > 0)
        lookup_finish(&v, lookup_search_ids(&v));
    for (size_t at = 0; hashmap_next(&l->managers, &at, NULL, &item);) {
        struct ldap_lookup_query *query = item;
        if (query->found || !ldap_dn_is_within(query->key, source->search_base))
            continue;
        v.batch[v.count++] = query;
        lookup_finish(&v, lookup_search_manager(&v));
    }
    ldap_conn_done(&v.conn);
}

void ldap_lookup_run(struct ldap_lookup *l)
{
    for (size_t i = 0; i < l->source_count && !atomic_cell_get(l->cancel); i++)
        lookup_ask(l, &l->sources[i]);
}

void ldap_lookup_done(struct ldap_lookup *l)
{
    hashmap_done(&l->ids);
    hashmap_done(&l->managers);
    arena_done(&l->arena);
}
