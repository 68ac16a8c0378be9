/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ldap/ldap_source.h"

#include "cluster/services/object/object_store.h"
#include "proto/rpc/object/kinds_ldap.h"

static bool source_load_filter(const struct statedb_view *view, const char *name,
                               struct arena *arena, const char **ret_filter)
{
    const Admin__LdapFilter *filter = NULL;
    if (name[0] && OBJECT_READ(view, kinds_ldap_filter, span_text(name), arena, &filter) != 1)
        return false;
    *ret_filter = filter ? filter->filter : NULL;
    return true;
}

bool ldap_source_load(const struct statedb_view *view, const char *name, struct arena *arena,
                      struct ldap_source *ret_source)
{
    const Admin__LdapDirectory *d = NULL;
    return name && name[0] &&
           OBJECT_READ(view, kinds_ldap_directory, span_text(name), arena, &d) == 1 &&
           ldap_source_of(view, d, arena, ret_source);
}

bool ldap_source_of(const struct statedb_view *view, const Admin__LdapDirectory *d,
                    struct arena *arena, struct ldap_source *ret_source)
{
    const Admin__LdapSystem *system = NULL;
    if (OBJECT_READ(view, kinds_ldap_system, SPAN(OBJECT_SINGLETON_NAME), arena, &system) != 1)
        return false;
    *ret_source = (struct ldap_source){
        .directory = d,
        .connection = LDAP_SOURCE_CONNECTION(d),
        .search_base = d->search_base,
        .server_type =
            strcmp(d->server_type, "auto") != 0 ? d->server_type : system->server_type,
        .user_id_attribute =
            d->user_id_attribute[0] ? d->user_id_attribute : system->user_id_attribute,
        .is_sync_enabled = system->sync_enabled,
        .is_own_server = true};
    return source_load_filter(view, d->filter, arena, &ret_source->user_filter) &&
           source_load_filter(view, d->group_filter, arena, &ret_source->group_filter);
}

const Admin__LdapAuthentication *ldap_source_authentication(const struct statedb_view *view,
                                                            struct arena *arena)
{
    const Admin__LdapAuthentication *a = NULL;
    const int rc =
        OBJECT_READ(view, kinds_ldap_authentication, SPAN(OBJECT_SINGLETON_NAME), arena, &a);
    return rc == 1 && a->enabled ? a : NULL;
}

bool ldap_source_load_for_bind(const struct statedb_view *view, const char *name,
                               struct arena *arena, struct ldap_source *ret_source)
{
    const Admin__LdapAuthentication *a = ldap_source_authentication(view, arena);
    if (!a || !ldap_source_load(view, name, arena, ret_source))
        return false;
    if (a->n_servers == 0)
        return true;
    bool is_own = false;
    for (size_t i = 0; i < ret_source->connection.server_count; i++)
        is_own = is_own || strcmp(ret_source->connection.servers[i], a->servers[0]) == 0;
    ret_source->is_own_server = is_own;
    ret_source->connection = (struct ldap_conn_config)LDAP_SOURCE_CONNECTION(a);
    if (a->search_base[0])
        ret_source->search_base = a->search_base;
    return true;
}

size_t ldap_source_load_others(const struct statedb_view *view, const struct ldap_source *own,
                               bool is_for_bind, struct arena *arena,
                               struct ldap_source **ret_sources)
{
    Admin__LdapDirectory **all = NULL;
    size_t total = 0, count = 0;
    if (OBJECT_ALL(view, kinds_ldap_directory, arena, &all, &total) < 0)
        total = 0;
    *ret_sources = arena_zeroed(arena, total * sizeof(**ret_sources));
    for (size_t i = 0; i < total; i++)
        if (strcmp(all[i]->uuid, own->directory->uuid) != 0)
            count += (is_for_bind ? ldap_source_load_for_bind : ldap_source_load)(
                view, all[i]->name, arena, *ret_sources + count);
    return count;
}

uint64_t ldap_source_version(const struct statedb_view *view)
{
    return object_store_version(view, &kinds_ldap_directory) +
           object_store_version(view, &kinds_ldap_authentication) +
           object_store_version(view, &kinds_ldap_system);
}
