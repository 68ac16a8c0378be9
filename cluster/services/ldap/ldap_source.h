/* SPDX-License-Identifier: Apache-2.0 */
/* The settings of one LDAP directory, with its filters and the system defaults looked up. It is
 * a copy in an arena, so it can be handed to an LDAP thread. Threads: any. */
#pragma once

#include "base/util/arena.h"
#include "cluster/services/ldap/ldap_conn.h"
#include "presenced/admin/v1/ldap.pb-c.h"

struct statedb_view;

/* Initializes a struct ldap_conn_config from an LdapDirectory or LdapAuthentication. */
#define LDAP_SOURCE_CONNECTION(o)                                                              \
    {(o)->servers,        (o)->n_servers, (o)->plaintext,                                      \
     (o)->ca_certificate, (o)->bind_dn,   (o)->bind_password}

struct ldap_source {
    const Admin__LdapDirectory *directory;
    struct ldap_conn_config connection;
    const char *search_base;
    const char *server_type;                /* "auto", "active-directory" or "openldap" */
    const char *user_id_attribute;          /* "": the server type's default */
    const char *user_filter, *group_filter; /* NULL: the server type's default */
    bool is_sync_enabled;
    bool is_own_server; /* the connection is the directory's, so LDAP IDs can be compared */
};

/* name: a directory's name, or its uuid in braces. False if there is none or it cannot be read.
 * The arena receives a password: release it with arena_wipe(). */
bool ldap_source_load(const struct statedb_view *view, const char *name, struct arena *arena,
                      struct ldap_source *ret_source);

/* The same for a directory that need not be stored. */
bool ldap_source_of(const struct statedb_view *view, const Admin__LdapDirectory *d,
                    struct arena *arena, struct ldap_source *ret_source);

/* The same with the servers of LDAP authentication, if it has any. False if that is disabled.
 */
bool ldap_source_load_for_bind(const struct statedb_view *view, const char *name,
                               struct arena *arena, struct ldap_source *ret_source);

/* Loads every directory but one, with either function above. Returns their number. */
size_t ldap_source_load_others(const struct statedb_view *view, const struct ldap_source *own,
                               bool is_for_bind, struct arena *arena,
                               struct ldap_source **ret_sources);

/* A number that grows whenever the settings of connections may have changed. */
uint64_t ldap_source_version(const struct statedb_view *view);

/* The settings of LDAP authentication, with their password; NULL if it is disabled. */
const Admin__LdapAuthentication *ldap_source_authentication(const struct statedb_view *view,
                                                            struct arena *arena);
