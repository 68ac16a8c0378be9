/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ldap/ldap_check.h"

#include <strings.h>

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/ldap/ldap_schedule.h"
#include "cluster/services/ldap/ldap_sync.h"
#include "proto/rpc/object/kinds_scim.h"
#include "replication/read/read_team.h"
#include "replication/replica.h"

enum {
    LDAP_CHECK_SERVERS_MAX = 3,
    LDAP_CHECK_BUDGET_MS = 15000, /* no further server is probed after this */
};

/* The servers of one directory, or of LDAP authentication. */
struct ldap_check_target {
    const char *id, *title, *fix, *search_base;
    struct ldap_conn_config connection;
};

static int ldap_check_ignore_entry(struct ldap_conn *c, LDAPMessage *entry, void *arg)
{
    (void)c;
    (void)entry;
    (void)arg;
    return 0;
}

static int ldap_check_probe(const struct ldap_check_target *t, size_t server,
                            struct ldap_conn *conn)
{
    struct ldap_conn_search search = {.base = t->search_base,
                                      .scope = LDAP_SCOPE_BASE,
                                      .filter = "(objectClass=*)",
                                      .attributes = (const char *[]){LDAP_NO_ATTRS, NULL},
                                      .entry = ldap_check_ignore_entry};
    conn->timeout_ms = LDAP_CONN_CONNECT_MS;
    int rc = ldap_conn_open(conn, &t->connection, server);
    if (rc == 0)
        rc = ldap_conn_search(conn, &search);
    ldap_conn_close(conn);
    return rc;
}

static void ldap_check_servers(struct check_report *c, const struct ldap_check_target *t,
                               uint64_t deadline_ms)
{
    struct ldap_conn conns[LDAP_CHECK_SERVERS_MAX] = {0};
    int results[LDAP_CHECK_SERVERS_MAX] = {0};
    size_t probed = 0, failed = 0;
    const size_t count = t->connection.server_count;
    bool is_rejected = false; /* another bind would count towards a lockout of the account */
    for (; probed < count && probed < LDAP_CHECK_SERVERS_MAX && monoclock_ms() < deadline_ms &&
           !is_rejected;
         probed++) {
        conns[probed].cancel = &c->services->check_cancel;
        results[probed] = ldap_check_probe(t, probed, &conns[probed]);
        failed += results[probed] < 0;
        is_rejected = results[probed] == ERR_DENIED;
    }
    c->is_bind_rejected |= is_rejected;
    for (size_t i = 0; i < probed; i++) {
        const char *uri = t->connection.servers[i];
        if (results[i] < 0)
            check_report_add(c, t->id,
                             failed < (is_rejected ? probed : count) ? CHECK_REPORT_WARN
                                                                     : CHECK_REPORT_FAIL,
                             t->fix, "%s: %s", t->title, strbuf_span(&conns[i].error).ptr);
        else if (t->connection.is_plaintext && uri[strlen("ldap")] == ':')
            check_report_add(c, t->id, CHECK_REPORT_WARN, "use ldaps:// or --plaintext false",
                             "%s: %s works, but without TLS", t->title, uri);
        else
            check_report_add(c, t->id, CHECK_REPORT_PASS, NULL,
                             "%s: %s accepts the bind and the search", t->title, uri);
        ldap_conn_done(&conns[i]);
    }
    if (probed < count && !is_rejected)
        check_report_add(c, t->id, CHECK_REPORT_WARN, "fix the servers that do not respond",
                         "%s: no time was left to probe %zu servers", t->title, count - probed);
}

static const char *ldap_check_join(struct arena *arena, const char *start, const char *name)
{
    return arena_printf(arena, "%s %s", start, name);
}

static void ldap_check_last_sync(struct check_report *c, const struct statedb_view *view,
                                 const Admin__LdapDirectory *d, struct arena *arena)
{
    const Admin__LdapSyncState *state = ldap_sync_state(view, d, arena);
    const Admin__Job *job = job_store_read(view, state->last_job, arena);
    const char *show = ldap_check_join(arena, "presencectl job show", state->last_job);
    if (job && job->finished_us && !job_store_is(job, JOB_SUCCEEDED))
        check_report_add(c, "ldap.sync", CHECK_REPORT_WARN, show,
                         "directory %s: last sync %s: %s", d->name, job->state, job->message);
    else if (job && job->failed)
        check_report_add(c, "ldap.sync", CHECK_REPORT_WARN, show,
                         "directory %s: %u entries failed in the last sync", d->name,
                         job->failed);
    else if (!state->last_success_us)
        check_report_add(c, "ldap.sync", CHECK_REPORT_WARN,
                         ldap_check_join(arena, "presencectl ldap sync", d->name),
                         "directory %s has not been synced yet", d->name);
    else
        check_report_add(c, "ldap.sync", CHECK_REPORT_PASS, NULL,
                         "directory %s: synced at %s UTC", d->name,
                         ldap_schedule_write_time(state->last_success_us, arena));
}

static void ldap_check_schedule(struct check_report *c, const Admin__LdapDirectory *d,
                                struct arena *arena)
{
    const char *update = ldap_check_join(arena, "presencectl ldap update", d->name);
    if (ldap_schedule_interval_us(d) == 0)
        check_report_add(c, "ldap.schedule", CHECK_REPORT_WARN,
                         ldap_check_join(arena, update, "--sync-interval 1 --sync-unit hour"),
                         "directory %s has no sync schedule, so users who leave stay enabled",
                         d->name);
}

static void ldap_check_team_role(struct check_report *c, Admin__LdapDirectory **directories,
                                 size_t count, struct span name, const Store__TeamRow *row)
{
    for (size_t i = 0; row->role[0] && i < row->n_links; i++) {
        const char *directory = row->links[i]->directory;
        bool is_synced = span_has_prefix(span_text(directory), SPAN(KINDS_SCIM_LINK));
        for (size_t k = 0; k < count; k++)
            is_synced |=
                directories[k]->sync_groups && strcasecmp(directories[k]->name, directory) == 0;
        if (is_synced)
            continue;
        check_report_add(c, "ldap.roles", CHECK_REPORT_WARN,
                         "presencectl ldap update NAME --sync-groups, or team role TEAM none, "
                         "or team unlink TEAM to manage it by hand",
                         "team %.*s gives the role %s, but the groups of the directory %s are "
                         "not synced, so users who leave them keep it",
                         SPAN_ARG(name), row->role, directory);
        break;
    }
}

void ldap_check_run(struct check_report *c)
{
    const struct statedb_view *view = replica_view(c->services->replica);
    const uint64_t deadline_ms = monoclock_ms() + LDAP_CHECK_BUDGET_MS;
    CLEANUP(arena_wipe) struct arena arena = {0};
    Admin__LdapDirectory **directories = NULL;
    size_t count = 0;
    (void)OBJECT_ALL(view, kinds_ldap_directory, &arena, &directories, &count);
    for (size_t i = 0; i < count; i++) {
        const Admin__LdapDirectory *d = directories[i];
        const struct ldap_check_target target = {
            "ldap.directory", ldap_check_join(&arena, "directory", d->name),
            ldap_check_join(&arena, "check the server, or presencectl ldap update", d->name),
            d->search_base, LDAP_SOURCE_CONNECTION(d)};
        ldap_check_servers(c, &target, deadline_ms);
        ldap_check_last_sync(c, view, d, &arena);
        ldap_check_schedule(c, d, &arena);
    }
    READ_EACH (read_team_list, it, view, SPAN_NONE, NULL)
        ldap_check_team_role(c, directories, count, it.name, it.row);
    const Admin__LdapAuthentication *a = ldap_source_authentication(view, &arena);
    if (a && a->n_servers > 0) {
        const struct ldap_check_target target = {
            "ldap.authentication", "authentication",
            "check the server, or presencectl ldapauth update", a->search_base,
            LDAP_SOURCE_CONNECTION(a)};
        ldap_check_servers(c, &target, deadline_ms);
    } else if (count > 0) {
        check_report_add(c, "ldap.authentication", CHECK_REPORT_PASS, NULL, "%s",
                         a ? "passwords are checked by the servers of each user's directory"
                           : "disabled: synced users need a local password or a token");
    }
}
