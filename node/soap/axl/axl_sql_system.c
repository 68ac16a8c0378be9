/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/axl/axl_sql_system.h"

#include "base/util/cleanup.h"
#include "cluster/services/directory/directory_domain.h"
#include "node/soap/axl/axl_access.h"
#include "node/soap/axl/axl_convert.h"
#include "node/soap/axl/axl_ils.h"
#include "node/soap/axl/axl_parameter.h"
#include "proto/rpc/object/kinds_directory.h"
#include "proto/rpc/object/kinds_ldap.h"
#include "proto/rpc/object/kinds_telephony.h"
#include "replication/read/read_group.h"
#include "replication/read/read_room.h"

/* ---- Nodes and groups ------------------------------------------------------------------- */

int axl_sql_system_load_nodes(struct axl_sql_loader *l)
{
    (void)AXL_SQL_ROW(l, axl_sql_row_derived_key(l, "node", "EnterpriseWideData"),
                      "EnterpriseWideData", "", "t", "", "t", "1", "1", "", NULL, "1", "0",
                      NULL);
    for (size_t i = 0; i < l->topology.count; i++) {
        const struct topology_node *node = &l->topology.nodes[i];
        (void)AXL_SQL_ROW(l, axl_sql_row_derived_key(l, "node", node->name), node->name, "",
                          "f", node->address, axl_sql_row_flag(!node->is_down),
                          axl_sql_row_node_number(l, node), i == 0 ? "0" : "1", "", NULL,
                          l->source->is_central ? "2" : "1", "0",
                          axl_sql_row_derived_key(l, "group", node->group));
    }
    return 0;
}

int axl_sql_system_load_groups(struct axl_sql_loader *l)
{
    int rc = 0;
    READ_EACH (read_group_table, it, l->source->view, &rc)
        if (!AXL_SQL_ROW(l, axl_sql_row_derived_key(l, "group", it.row->name),
                         axl_sql_row_derived_number(l, "group", span_text(it.row->name)),
                         it.row->name, axl_sql_row_flag(it.row->is_ha)))
            break;
    return rc;
}

/* Returns false to stop. */
static bool sql_add_group_nodes(struct axl_sql_loader *l, const Store__GroupRow *row)
{
    for (size_t k = 0; k < row->n_node_ids; k++) {
        const struct topology_node *node = topology_find(&l->topology, row->node_ids[k]);
        const struct topology_node *partner =
            row->n_node_ids == 2 ? topology_find(&l->topology, row->node_ids[1 - k]) : NULL;
        enum failover_state state = FAILOVER_UNKNOWN;
        for (size_t i = 0; i < l->placement.count; i++)
            if (l->placement.nodes[i].id == row->node_ids[k])
                state = l->placement.nodes[i].state;
        if (node)
            (void)AXL_SQL_ROW(l, axl_sql_row_derived_key(l, "node", node->name),
                              axl_sql_row_node_number(l, node), node->name,
                              axl_sql_row_derived_number(l, "group", span_text(row->name)),
                              axl_sql_row_flag(k == 0), axl_sql_row_node_number(l, partner),
                              axl_sql_row_number(l, state));
    }
    return l->rc == SQLITE_OK;
}

int axl_sql_system_load_presence_nodes(struct axl_sql_loader *l)
{
    for (size_t i = 0; l->source->is_central && i < l->topology.count; i++) {
        const struct topology_node *node = &l->topology.nodes[i];
        if (!node->group[0])
            (void)AXL_SQL_ROW(l, axl_sql_row_derived_key(l, "node", node->name),
                              axl_sql_row_node_number(l, node), node->name, NULL, "t", NULL,
                              "0");
    }
    int rc = 0;
    READ_EACH (read_group_table, it, l->source->view, &rc)
        if (!sql_add_group_nodes(l, it.row))
            break;
    return rc;
}

/* Every node serves the rooms of every domain. */
int axl_sql_system_load_room_domains(struct axl_sql_loader *l)
{
    const struct directory_domain_list domains =
        directory_domain_all(l->source->view, &l->arena);
    for (size_t i = 0; l->source->is_central && i < domains.count; i++) {
        CLEANUP(strbuf_done) struct strbuf name = {0};
        strbuf_printf(&name, READ_ROOM_SERVICE "%s", domains.names[i]);
        const char *node = l->topology.count ? l->topology.nodes[0].name : "";
        (void)AXL_SQL_ROW(l, axl_sql_row_derived_key(l, "alias", name.data), name.data,
                          axl_sql_row_flag(i == 0), axl_sql_row_derived_key(l, "node", node),
                          NULL, axl_sql_row_derived_key(l, "node", node));
    }
    return 0;
}

int axl_sql_system_load_remote_clusters(struct axl_sql_loader *l)
{
    const struct axl_ils_remotes remotes = axl_ils_remotes(l->source->view, &l->arena);
    for (size_t i = 0; i < remotes.count; i++) {
        const Admin__RemoteCluster *r = remotes.all[i];
        (void)AXL_SQL_ROW(l, r->uuid, r->name, r->description, r->address, NULL);
    }
    return 0;
}

static void sql_add_parameter(const struct axl_parameter_value *p, void *arg)
{
    (void)AXL_SQL_ROW(arg, p->uuid, p->name, p->value, p->is_enterprise ? "11" : "0",
                      axl_sql_row_derived_key(arg, "node", "EnterpriseWideData"));
}

int axl_sql_system_load_parameters(struct axl_sql_loader *l)
{
    return axl_parameter_each(l->source->view, &l->arena, sql_add_parameter, l);
}

/* ---- Configuration objects -------------------------------------------------------------- */

int axl_sql_system_load_profiles(struct axl_sql_loader *l)
{
    int rc = 0;
    OBJECT_EACH (kinds_telephony_profile, p, l->source->view, &rc)
        if (!AXL_SQL_ROW(l, p->uuid, p->name, p->description, axl_sql_row_flag(p->is_default)))
            break;
    return rc;
}

int axl_sql_system_load_services(struct axl_sql_loader *l)
{
    int rc = 0;
    OBJECT_EACH (kinds_telephony_service, s, l->source->view, &rc)
        if (!AXL_SQL_ROW(l, s->uuid, s->name, s->description, s->host,
                         axl_sql_row_number(l, s->port)))
            break;
    return rc;
}

int axl_sql_system_load_app_users(struct axl_sql_loader *l)
{
    int rc = 0;
    OBJECT_EACH (kinds_directory_app_user, user, l->source->view, &rc)
        if (!AXL_SQL_ROW(l, user->uuid, user->name))
            break;
    return rc;
}

/* ---- LDAP ------------------------------------------------------------------------------- */

int axl_sql_system_load_directories(struct axl_sql_loader *l)
{
    int rc = 0;
    OBJECT_EACH (kinds_ldap_directory, d, l->source->view, &rc)
        if (!AXL_SQL_ROW(l, d->uuid, d->name, d->bind_dn, d->search_base,
                         axl_sql_row_foreign_key(l, &kinds_ldap_filter, d->filter),
                         axl_sql_row_foreign_key(l, &kinds_directory_template,
                                                 d->feature_group_template)))
            break;
    return rc;
}

int axl_sql_system_load_authentication(struct axl_sql_loader *l)
{
    const Admin__LdapAuthentication *a = NULL;
    const int rc = OBJECT_READ(l->source->view, kinds_ldap_authentication,
                               SPAN(OBJECT_SINGLETON_NAME), &l->arena, &a);
    if (rc == 1)
        (void)AXL_SQL_ROW(l, axl_sql_row_derived_key(l, "ldap", "authentication"),
                          axl_sql_row_flag(a->enabled), a->bind_dn, a->search_base);
    return rc;
}

int axl_sql_system_load_authentication_hosts(struct axl_sql_loader *l)
{
    const Admin__LdapAuthentication *a = NULL;
    const int rc = OBJECT_READ(l->source->view, kinds_ldap_authentication,
                               SPAN(OBJECT_SINGLETON_NAME), &l->arena, &a);
    for (size_t i = 0; rc == 1 && i < a->n_servers; i++) {
        const struct axl_convert_server server =
            axl_convert_server(a, a->servers[i], &l->arena);
        (void)AXL_SQL_ROW(l, axl_sql_row_derived_key(l, "ldap", a->servers[i]), "1",
                          server.host, axl_sql_row_number(l, i + 1),
                          axl_sql_row_flag(server.has_tls), server.port);
    }
    return rc;
}

/* ---- User groups ------------------------------------------------------------------------ */

int axl_sql_system_load_user_groups(struct axl_sql_loader *l)
{
    for (const struct axl_access_group *g = axl_access_groups; g->name; g++)
        (void)AXL_SQL_ROW(l, axl_sql_row_derived_key(l, AXL_ACCESS_UUID_TYPE, g->name), g->name,
                          "t");
    return 0;
}

int axl_sql_system_load_app_user_groups(struct axl_sql_loader *l)
{
    int rc = 0;
    OBJECT_EACH (kinds_directory_app_user, user, l->source->view, &rc) {
        for (size_t i = 0; i < user->n_roles; i++) {
            const struct axl_access_group *g = axl_access_find(user->roles[i]);
            if (g)
                (void)AXL_SQL_ROW(l, axl_sql_row_derived_key(l, user->uuid, g->name),
                                  user->uuid,
                                  axl_sql_row_derived_key(l, AXL_ACCESS_UUID_TYPE, g->name));
        }
        if (l->rc != SQLITE_OK)
            break;
    }
    return rc;
}
