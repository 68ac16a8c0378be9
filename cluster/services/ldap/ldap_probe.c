/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ldap/ldap_probe.h"

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/ldap/ldap_schema.h"
#include "cluster/services/object/object_probe.h"
#include "cluster/services/object/object_store.h"
#include "proto/rpc/object/kinds_ldap.h"
#include "proto/rpc/object/object_rules.h"
#include "replication/replica.h"

enum {
    LDAP_PROBE_ENTRIES_MAX = 1000, /* counted in one search */
    LDAP_PROBE_BUDGET_MS = 20000,  /* no further server is tried after this */
};

struct ldap_probe {
    struct ldap_source *sources; /* in the call's arena */
    size_t source_count;
};

/* Reports the steps of ldap_conn_open() up to the one that failed. */
static bool ldap_probe_open(struct object_probe *p, struct ldap_conn *c,
                            const struct ldap_conn_config *config, size_t server)
{
    const bool is_plain = config->is_plaintext && p->server[strlen("ldap")] == ':';
    const struct {
        const char *name, *failure, *text;
    } steps[] = {
        {"resolve", "name lookup", "the host has an address"},
        {"connect", "connect", "the server accepts the connection"},
        {"tls", "TLS",
         is_plain ? "not used: passwords travel in clear text"
                  : "the server's certificate is trusted"},
        {"login", "", config->bind_dn[0] ? "the server accepts the bind" : "anonymous"},
    };
    const int rc = ldap_conn_open(c, config, server);

    for (size_t i = 0; i < COUNT_OF(steps); i++) {
        if (rc < 0 && strstr(c->step, steps[i].failure))
            return object_probe_step(p, steps[i].name, false, "%s",
                                     c->error.data + strlen(p->server) + strlen(": "));
        (void)object_probe_step(p, steps[i].name, true, "%s", steps[i].text);
    }
    return true;
}

static int ldap_probe_count(struct ldap_conn *c, LDAPMessage *entry, void *count)
{
    (void)c;
    (void)entry;
    return ++*(size_t *)count < LDAP_PROBE_ENTRIES_MAX ? 0 : ERR_FULL;
}

static void ldap_probe_search(struct object_probe *p, struct ldap_conn *c,
                              const struct ldap_source *source)
{
    struct ldap_schema schema;
    size_t count = 0;
    int rc = ldap_schema_resolve(c, source, &schema);

    if (rc == 0)
        rc = ldap_conn_search(
            c, &(struct ldap_conn_search){.base = source->search_base,
                                          .scope = LDAP_SCOPE_SUBTREE,
                                          .filter = schema.user_filter,
                                          .attributes = (const char *[]){LDAP_NO_ATTRS, NULL},
                                          .page_size = source->directory->page_size,
                                          .entry = ldap_probe_count,
                                          .arg = &count});
    if (rc < 0 && count < LDAP_PROBE_ENTRIES_MAX)
        (void)object_probe_step(p, "search", false, "%s", strbuf_span(&c->error).ptr);
    else if (count == 0)
        (void)object_probe_step(p, "search", false, "no entry under %s matches %s",
                                source->search_base, schema.user_filter);
    else
        (void)object_probe_step(p, "search", true, "%s%zu user%s under %s",
                                rc < 0 ? "at least " : "", count, count == 1 ? "" : "s",
                                source->search_base);
}

static void ldap_probe_work(struct object_probe *p)
{
    const struct ldap_probe *run = p->arg;
    const uint64_t deadline_ms = monoclock_ms() + LDAP_PROBE_BUDGET_MS;

    for (const struct ldap_source *s = run->sources; s < run->sources + run->source_count; s++)
        for (size_t i = 0; i < s->connection.server_count; i++) {
            CLEANUP(ldap_conn_done) struct ldap_conn c = {.timeout_ms = LDAP_CONN_CONNECT_MS};
            p->server = s->connection.servers[i];
            if (monoclock_ms() >= deadline_ms)
                (void)object_probe_step(p, "connect", false, "no time was left to try it");
            else if (ldap_probe_open(p, &c, &s->connection, i) && s->search_base[0])
                ldap_probe_search(p, &c, s);
        }
}

static void ldap_probe_submit(struct object_probe *probe, struct ldap_source *sources,
                              size_t count)
{
    struct ldap_probe *run = arena_zeroed(&probe->call->arena, sizeof(*run));

    *run = (struct ldap_probe){.sources = sources, .source_count = count};
    probe->arg = run;
    object_probe_run(probe, ldap_probe_work);
}

void ldap_probe_directory(struct rpc_call *call, const Admin__LdapDirectoryRequest *request)
{
    struct object_probe *probe = object_probe_begin(call, &kinds_ldap_directory);

    (void)request;
    if (!probe)
        return;
    struct ldap_source *source = arena_zeroed(&call->arena, sizeof(*source));
    if (ldap_source_of(replica_view(services_context_of(call)->replica), probe->object,
                       &call->arena, source))
        ldap_probe_submit(probe, source, 1);
    else
        rpc_call_fail(call, RPC_STATUS_INTERNAL, NULL, "the store cannot be read");
}

/* As in a login, the servers and the search base default to those of each directory. */
void ldap_probe_authentication(struct rpc_call *call,
                               const Admin__LdapAuthenticationRequest *request)
{
    struct object_probe *probe = object_probe_begin(call, &kinds_ldap_authentication);
    Admin__LdapDirectory **directories = NULL;
    size_t total = 0, count = 0;

    (void)request;
    if (!probe)
        return;
    const Admin__LdapAuthentication *a = probe->object;
    const struct statedb_view *view = replica_view(services_context_of(call)->replica);
    (void)OBJECT_ALL(view, kinds_ldap_directory, &call->arena, &directories, &total);
    if (total == 0 && a->n_servers > 0) {
        directories = arena_zeroed(&call->arena, sizeof(void *));
        directories[total++] = OBJECT_NEW(kinds_ldap_directory, &call->arena);
    }
    struct ldap_source *sources = arena_zeroed(&call->arena, (total + 1) * sizeof(*sources));
    for (size_t i = 0; i < total; i++) {
        if (!ldap_source_of(view, directories[i], &call->arena, &sources[count]))
            continue;
        if (a->n_servers > 0)
            sources[count].connection = (struct ldap_conn_config)LDAP_SOURCE_CONNECTION(a);
        if (a->n_servers > 0 && a->search_base[0])
            sources[count].search_base = a->search_base;
        count++;
    }
    if (count > 0)
        ldap_probe_submit(probe, sources, count);
    else
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "presencectl ldap add",
                      "LDAP authentication has no servers, and there is no LDAP directory");
}
