/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/axl/axl_sql_tables.h"

#include <strings.h>

#include "base/util/cleanup.h"
#include "cluster/services/directory/directory_terms.h"
#include "cluster/services/directory/directory_user.h"
#include "node/soap/axl/axl_access.h"
#include "node/soap/axl/axl_sql_system.h"
#include "proto/rpc/object/kinds_ldap.h"
#include "proto/rpc/object/kinds_telephony.h"
#include "replication/read/read_cursor.h"

static const char *sql_user_number(struct axl_sql_loader *l, const char *address)
{
    return axl_sql_row_derived_number(l, "user", span_text(address));
}

/* ---- Users and their contacts ----------------------------------------------------------- */

static int sql_each_user(struct axl_sql_loader *l, object_store_fn each)
{
    if (!l->rows)
        return directory_user_list(l->source->view, SPAN(""), each, l);
    for (size_t i = 0; i < l->user_count; i++) {
        CLEANUP(arena_done) struct arena arena = {0};
        Admin__EndUser *user = NULL;
        const int rc = directory_user_by_address(l->source->view, l->users[i], &arena, &user);
        if (rc < 0 || (rc == 1 && !each(user, l)))
            return rc;
    }
    return 0;
}

static bool sql_add_user(const void *object, void *arg)
{
    struct axl_sql_loader *l = arg;
    const Admin__EndUser *u = object;
    const struct topology_node *home = NULL;
    if (l->source->is_central && u->home_cluster && u->im_enabled)
        home = topology_find(
            &l->topology,
            placement_find_assigned(&l->placement, span_text(u->address), u->presence_server)
                .home);
    return AXL_SQL_ROW(
        l, u->uuid, u->name, sql_user_number(l, u->address), u->address, u->directory_uri,
        u->mail, u->first_name, u->middle_name, u->last_name, u->display_name, u->title,
        u->department, u->manager, u->telephone_number, u->mobile_number, u->home_number,
        u->pager_number, u->disabled ? "2" : "1", axl_sql_row_flag(u->home_cluster),
        axl_sql_row_flag(u->im_enabled), axl_sql_row_node_number(l, home),
        axl_sql_row_foreign_key(l, &kinds_telephony_profile, u->service_profile),
        axl_sql_row_foreign_key(l, &kinds_ldap_directory, u->ldap_directory), "1");
}

static int sql_load_users(struct axl_sql_loader *l)
{
    return sql_each_user(l, sql_add_user);
}

static bool sql_add_membership(const void *object, void *arg)
{
    const Admin__EndUser *u = object;
    return AXL_SQL_ROW(
        arg, axl_sql_row_derived_key(arg, u->uuid, AXL_ACCESS_END_USERS), u->uuid,
        axl_sql_row_derived_key(arg, AXL_ACCESS_UUID_TYPE, AXL_ACCESS_END_USERS));
}

static int sql_load_memberships(struct axl_sql_loader *l)
{
    return sql_each_user(l, sql_add_membership);
}

/* A user has one credential, the password, under the user's own key. */
static bool sql_add_credential(const void *object, void *arg)
{
    const Admin__EndUser *u = object;
    return AXL_SQL_ROW(arg, u->uuid, u->uuid, NULL, "3");
}

static int sql_load_credentials(struct axl_sql_loader *l)
{
    return sql_each_user(l, sql_add_credential);
}

static bool sql_add_last_access(const void *object, void *arg)
{
    struct axl_sql_loader *l = arg;
    const Admin__EndUser *u = object;
    READ_OWNED Store__UserRow *account = NULL;
    if (read_user(l->source->view, span_text(u->address), &account) < 0)
        l->rc = SQLITE_IOERR;
    const uint64_t seconds = account ? account->last_seen_us / 1000000 : 0;
    return AXL_SQL_ROW(l, u->uuid, u->uuid, axl_sql_row_number(l, seconds));
}

static int sql_load_last_access(struct axl_sql_loader *l)
{
    return sql_each_user(l, sql_add_last_access);
}

static bool sql_add_contact(struct span contact, const Store__RosterRow *row, void *arg)
{
    struct axl_sql_loader *l = arg;
    if (!row->is_listed)
        return true;
    return AXL_SQL_ROW(
        l, axl_sql_row_derived_number(l, l->user, contact), sql_user_number(l, l->user),
        arena_text(&l->row_arena, contact), row->name,
        axl_sql_row_number(l, (row->is_to ? 1U : 0U) + (row->is_from ? 2U : 0U)));
}

static bool sql_add_contact_groups(struct span contact, const Store__RosterRow *row, void *arg)
{
    struct axl_sql_loader *l = arg;
    for (size_t i = 0; row->is_listed && i < row->n_groups; i++)
        (void)AXL_SQL_ROW(l, axl_sql_row_derived_number(l, l->user, contact),
                          sql_user_number(l, l->user), row->groups[i]);
    return l->rc == SQLITE_OK;
}

static bool sql_add_roster(const void *object, void *arg)
{
    struct axl_sql_loader *l = arg;
    const Admin__EndUser *user = object;
    l->user = user->address;
    if (read_roster(l->source->view, span_text(user->address), l->add_item, l) < 0)
        l->rc = SQLITE_IOERR;
    return l->rc == SQLITE_OK;
}

static int sql_load_contacts(struct axl_sql_loader *l)
{
    l->add_item = sql_add_contact;
    return sql_each_user(l, sql_add_roster);
}

static int sql_load_contact_groups(struct axl_sql_loader *l)
{
    l->add_item = sql_add_contact_groups;
    return sql_each_user(l, sql_add_roster);
}

/* ---- The catalog ------------------------------------------------------------------------ */

enum { SQL_FIRST_TABLE_ID = 100 }; /* lower ones are those of Informix's own tables */

/* Values are 't' and 'f', and Informix takes either case. */
#define FLAG " COLLATE NOCASE"

struct span axl_sql_tables_column(const struct axl_sql_table *table, int n)
{
    struct span rest = span_text(table->columns);
    for (; n > 0; n--)
        rest = span_from(rest, span_index(rest, ',') + 2);
    return span_first(rest, span_index(rest, ','));
}

/* The column's type, with a leading space; SPAN_NONE if the table has no such column. */
static struct span sql_column_type(const struct axl_sql_table *table, struct span name)
{
    for (struct span rest = span_text(table->columns); rest.size > 0;) {
        const struct span column = span_first(rest, span_index(rest, ','));
        if (span_index(column, ' ') == name.size &&
            strncasecmp(column.ptr, name.ptr, name.size) == 0)
            return span_of(column.ptr + name.size, column.size - name.size);
        rest = span_from(rest, column.size + 2);
    }
    return SPAN_NONE;
}

bool axl_sql_tables_has_column(struct span table, struct span column)
{
    for (const struct axl_sql_table *t = axl_sql_tables; t->name; t++)
        if (strlen(t->name) == table.size && strncasecmp(t->name, table.ptr, table.size) == 0)
            return !span_is_none(sql_column_type(t, column));
    return false;
}

bool axl_sql_tables_is_flag(struct span column)
{
    for (const struct axl_sql_table *t = axl_sql_tables; t->name; t++)
        if (span_is(sql_column_type(t, column), FLAG))
            return true;
    return false;
}

static const char *sql_table_id(struct axl_sql_loader *l, const struct axl_sql_table *t)
{
    const size_t first = strncmp(t->name, "sys", 3) == 0 ? 1 : SQL_FIRST_TABLE_ID;
    return axl_sql_row_number(l, first + (size_t)(t - axl_sql_tables));
}

static int sql_load_tables(struct axl_sql_loader *l)
{
    for (const struct axl_sql_table *t = axl_sql_tables; t->name; t++) {
        int count = 0;
        while (axl_sql_tables_column(t, count).size > 0)
            count++;
        (void)AXL_SQL_ROW(l, t->name, "informix", sql_table_id(l, t),
                          axl_sql_row_number(l, (uint64_t)count), "T");
    }
    return 0;
}

static int sql_load_columns(struct axl_sql_loader *l)
{
    for (const struct axl_sql_table *t = axl_sql_tables; t->name; t++) {
        for (int n = 0; axl_sql_tables_column(t, n).size > 0; n++) {
            const struct span column = axl_sql_tables_column(t, n);
            (void)AXL_SQL_ROW(
                l, arena_text(&l->row_arena, span_first(column, span_index(column, ' '))),
                sql_table_id(l, t), axl_sql_row_number(l, (uint64_t)n + 1));
        }
    }
    return 0;
}

/* For a table of things that cannot exist in this product. */
static int sql_load_nothing(struct axl_sql_loader *l)
{
    (void)l;
    return 0;
}

static const struct axl_sql_key sql_user_keys[] = {
    {"pkid", DIRECTORY_TERMS_UUID},
    {"userid", DIRECTORY_TERMS_ID},
    {"xcp_user_id", DIRECTORY_TERMS_ROW_NUMBER},
    {"imaddress", DIRECTORY_TERMS_ADDRESS},
    {"directoryuri", DIRECTORY_TERMS_URI},
    {"mailid", DIRECTORY_TERMS_MAIL},
    {"firstname", DIRECTORY_TERMS_FIRST},
    {"lastname", DIRECTORY_TERMS_LAST},
    {"displayname", DIRECTORY_TERMS_DISPLAY},
    {"telephonenumber", DIRECTORY_TERMS_PHONE},
    {"mobile", DIRECTORY_TERMS_PHONE},
    {"homephone", DIRECTORY_TERMS_PHONE},
    {"pager", DIRECTORY_TERMS_PAGER},
    {0},
};

static const struct axl_sql_key sql_roster_keys[] = {{"user_id", DIRECTORY_TERMS_ROW_NUMBER},
                                                     {0}};

const struct axl_sql_table axl_sql_tables[] = {
    {"processnode",
     "pkid, name TEXT, mac, systemnode" FLAG ", description TEXT, isactive" FLAG
     ", nodeid INT, "
     "tknodeusage INT, ipv6name, fklbmhubgroup, tkprocessnoderole INT, "
     "tkssomode INT, fkenterprisesubcluster",
     RPC_ROLE_VIEWER, axl_sql_system_load_nodes, NULL},
    {"enterprisesubcluster", "pkid, id INT, name TEXT, haenabled" FLAG, RPC_ROLE_VIEWER,
     axl_sql_system_load_groups, NULL},
    {"enterprisenode",
     "pkid, id INT, name TEXT, subclusterid INT, isprimary" FLAG ", peerhanodeid INT, "
     "tkhaserverstate INT",
     RPC_ROLE_VIEWER, axl_sql_system_load_presence_nodes, NULL},
    {"processconfig", "pkid, paramname, paramvalue TEXT, tkservice INT, fkprocessnode",
     RPC_ROLE_VIEWER, axl_sql_system_load_parameters, NULL},
    {"remotecluster", "pkid, clusterid TEXT, description TEXT, fullyqualifiedname, version",
     RPC_ROLE_VIEWER, axl_sql_system_load_remote_clusters, NULL},
    {"tcaliases",
     "pkid, tcalias, isprimary" FLAG ", fkprocessnode, peerclusterid, "
     "originalfkprocessnode",
     RPC_ROLE_VIEWER, axl_sql_system_load_room_domains, NULL},
    {"xmpps2snodes", "pkid, cp_id", RPC_ROLE_VIEWER, sql_load_nothing, NULL},
    {"enduser",
     "pkid, userid TEXT, xcp_user_id INT, imaddress, directoryuri, mailid, "
     "firstname TEXT, middlename TEXT, lastname TEXT, displayname TEXT, title TEXT, department "
     "TEXT, "
     "manager TEXT, telephonenumber TEXT, mobile TEXT, homephone TEXT, pager "
     "TEXT, status INT, islocaluser" FLAG ", enablecups" FLAG ", primarynodeid INT, "
     "fkucserviceprofile, fkdirectorypluginconfig, tkuserprofile INT",
     RPC_ROLE_VIEWER, sql_load_users, sql_user_keys},
    {"credential", "pkid, fkenduser, fkapplicationuser, tkcredential INT", RPC_ROLE_VIEWER,
     sql_load_credentials, NULL},
    {"credentialdynamic", "pkid, fkcredential, timelastaccessed INT", RPC_ROLE_VIEWER,
     sql_load_last_access, NULL},
    {"rosters", "roster_id INT, user_id INT, contact_jid, nickname TEXT, state INT",
     RPC_ROLE_HELPDESK, sql_load_contacts, sql_roster_keys},
    {"groups", "roster_id INT, user_id INT, group_name TEXT", RPC_ROLE_HELPDESK,
     sql_load_contact_groups, sql_roster_keys},
    {"nonpresencecontacts", "pkid, fkenduser", RPC_ROLE_VIEWER, sql_load_nothing, NULL},
    {"ucserviceprofile", "pkid, name TEXT, description TEXT, isdefault" FLAG, RPC_ROLE_VIEWER,
     axl_sql_system_load_profiles, NULL},
    {"ucservice", "pkid, name TEXT, description TEXT, hostnameorip, port INT", RPC_ROLE_VIEWER,
     axl_sql_system_load_services, NULL},
    {"applicationuser", "pkid, name TEXT", RPC_ROLE_VIEWER, axl_sql_system_load_app_users,
     NULL},
    {"dirgroup", "pkid, name TEXT, isstandard" FLAG, RPC_ROLE_VIEWER,
     axl_sql_system_load_user_groups, NULL},
    {"enduserdirgroupmap", "pkid, fkenduser, fkdirgroup", RPC_ROLE_VIEWER, sql_load_memberships,
     NULL},
    {"applicationuserdirgroupmap", "pkid, fkapplicationuser, fkdirgroup", RPC_ROLE_VIEWER,
     axl_sql_system_load_app_user_groups, NULL},
    {"directorypluginconfig",
     "pkid, name TEXT, ldapdn, ldapsynchronizationbase, fkldapfilter, "
     "fkfeaturegrouptemplate",
     RPC_ROLE_VIEWER, axl_sql_system_load_directories, NULL},
    {"ldapauthentication",
     "pkid, authenticationenabled" FLAG ", distinguishedname, usersearchbase", RPC_ROLE_VIEWER,
     axl_sql_system_load_authentication, NULL},
    {"ldapauthenticationhost",
     "pkid, tkldapprotocol INT, hostname, priority INT, sslenabled" FLAG ", "
     "portnumber INT",
     RPC_ROLE_VIEWER, axl_sql_system_load_authentication_hosts, NULL},
    {"systables", "tabname, owner, tabid INT, ncols INT, tabtype", RPC_ROLE_VIEWER,
     sql_load_tables, NULL},
    {"syscolumns", "colname, tabid INT, colno INT", RPC_ROLE_VIEWER, sql_load_columns, NULL},
    {0},
};

static int sql_load(const struct axl_sql_table *table, struct axl_sql_loader *l)
{
    if (topology_read(l->source->view, &l->arena, &l->topology) < 0 ||
        placement_read(l->source->view, &l->placement) < 0 || table->load(l) < 0)
        l->rc = SQLITE_IOERR;
    arena_done(&l->arena);
    arena_done(&l->row_arena);
    return l->rc;
}

int axl_sql_tables_read(const struct axl_sql_table *table, const struct axl_sql_source *source,
                        const struct span *users, size_t count, struct axl_sql_rows *rows)
{
    struct axl_sql_loader l = {
        .source = source, .rows = rows, .users = users, .user_count = count};
    return sql_load(table, &l);
}

int axl_sql_tables_fill(sqlite3 *db, const struct axl_sql_table *table,
                        const struct axl_sql_source *source)
{
    CLEANUP(strbuf_done) struct strbuf sql = {0};
    struct axl_sql_loader l = {.source = source};
    strbuf_printf(&sql, "INSERT INTO \"%s\" VALUES (?", table->name);
    for (const char *c = strchr(table->columns, ','); c; c = strchr(c + 1, ','))
        strbuf_add_text(&sql, ",?");
    strbuf_add_byte(&sql, ')');
    int rc = sqlite3_prepare_v2(db, sql.data, -1, &l.insert, NULL);
    if (rc == SQLITE_OK)
        rc = sql_load(table, &l);
    (void)sqlite3_finalize(l.insert);
    return rc;
}
