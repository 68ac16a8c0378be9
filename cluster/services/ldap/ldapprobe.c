/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ldap/ldapprobe.h"

#include "base/event/pool.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/ldap/ldapschema.h"
#include "cluster/services/object/object_probe.h"
#include "cluster/services/object/object_store.h"
#include "proto/rpc/object/kinds_ldap.h"
#include "proto/rpc/object/object_rules.h"
#include "replication/replica.h"

enum {
    LDAPPROBE_ENTRIES_MAX = 1000, /* counted in one search */
    LDAPPROBE_BUDGET_MS = 20000,  /* no further server is tried after this */
};

struct ldapprobe {
    struct pool_job job;
    struct object_probe *probe;
    struct ldapsource *sources; /* in the call's arena */
    size_t source_count;
};

/* Reports the steps of ldapconn_open() up to the one that failed. */
static bool ldapprobe_open(struct object_probe *p, struct ldapconn *c,
                           const struct ldapconn_config *config, size_t server)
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
    const int rc = ldapconn_open(c, config, server);

    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        if (rc < 0 && strstr(c->step, steps[i].failure))
            return object_probe_step(p, steps[i].name, false, "%s",
                                     c->error.data + strlen(p->server) + strlen(": "));
        (void)object_probe_step(p, steps[i].name, true, "%s", steps[i].text);
    }
    return true;
}

static int ldapprobe_count(struct ldapconn *c, LDAPMessage *entry, void *count)
{
    (void)c;
    (void)entry;
    return ++*(size_t *)count < LDAPPROBE_ENTRIES_MAX ? 0 : ERR_FULL;
}

static void ldapprobe_search(struct object_probe *p, struct ldapconn *c,
                             const struct ldapsource *source)
{
    struct ldapschema schema;
    size_t count = 0;
    int rc = ldapschema_resolve(c, source, &schema);

    if (rc == 0)
        rc = ldapconn_search(
            c, &(struct ldapconn_search){.base = source->search_base,
                                         .scope = LDAP_SCOPE_SUBTREE,
                                         .filter = schema.user_filter,
                                         .attributes = (const char *[]){LDAP_NO_ATTRS, NULL},
                                         .page_size = source->directory->page_size,
                                         .entry = ldapprobe_count,
                                         .arg = &count});
    if (rc < 0 && count < LDAPPROBE_ENTRIES_MAX)
        (void)object_probe_step(p, "search", false, "%s", strbuf_span(&c->error).ptr);
    else if (count == 0)
        (void)object_probe_step(p, "search", false, "no entry under %s matches %s",
                                source->search_base, schema.user_filter);
    else
        (void)object_probe_step(p, "search", true, "%s%zu user%s under %s",
                                rc < 0 ? "at least " : "", count, count == 1 ? "" : "s",
                                source->search_base);
}

static void ldapprobe_work(struct pool_job *job)
{
    const struct ldapprobe *run = CONTAINER_OF(job, struct ldapprobe, job);
    const uint64_t deadline_ms = monoclock_ms() + LDAPPROBE_BUDGET_MS;
    struct object_probe *p = run->probe;

    for (const struct ldapsource *s = run->sources; s < run->sources + run->source_count; s++)
        for (size_t i = 0; i < s->connection.server_count; i++) {
            CLEANUP(ldapconn_done) struct ldapconn c = {.timeout_ms = LDAPCONN_CONNECT_MS};
            p->server = s->connection.servers[i];
            if (monoclock_ms() >= deadline_ms)
                (void)object_probe_step(p, "connect", false, "no time was left to try it");
            else if (ldapprobe_open(p, &c, &s->connection, i) && s->search_base[0])
                ldapprobe_search(p, &c, s);
        }
}

static void ldapprobe_discard(struct message *message)
{
    free(message);
}

static void ldapprobe_worked(struct message *message, void *owner)
{
    (void)owner;
    object_probe_finish(CONTAINER_OF(message, struct ldapprobe, job.done)->probe);
    free(message);
}

static void ldapprobe_submit(struct object_probe *probe, struct ldapsource *sources,
                             size_t count)
{
    const struct services_context *services = services_context_of(probe->call);
    struct ldapprobe *run = mem_zeroed(1, sizeof(*run));

    *run = (struct ldapprobe){
        .job = {.done = {.deliver = ldapprobe_worked, .discard = ldapprobe_discard},
                .work = ldapprobe_work,
                .home = services->loop},
        .probe = probe,
        .sources = sources,
        .source_count = count};
    if (pool_submit(services->check_pool, &run->job) == 0)
        return;
    free(run);
    rpc_call_fail(probe->call, RPC_STATUS_RESOURCE_EXHAUSTED, "try again in a moment",
                  "too many checks and tests are waiting");
}

void ldapprobe_directory(struct rpc_call *call, const ProtobufCMessage *request)
{
    struct object_probe *probe = object_probe_begin(call, &kinds_ldap_directory);

    (void)request;
    if (!probe)
        return;
    struct ldapsource *source = arena_zeroed(&call->arena, sizeof(*source));
    if (ldapsource_of(replica_view(services_context_of(call)->replica), probe->object,
                      &call->arena, source))
        ldapprobe_submit(probe, source, 1);
    else
        rpc_call_fail(call, RPC_STATUS_INTERNAL, NULL, "the store cannot be read");
}

/* As in a login, the servers and the search base default to those of each directory. */
void ldapprobe_authentication(struct rpc_call *call, const ProtobufCMessage *request)
{
    struct object_probe *probe = object_probe_begin(call, &kinds_ldap_authentication);
    Presenced__Admin__V1__LdapDirectory **directories = NULL;
    size_t total = 0, count = 0;

    (void)request;
    if (!probe)
        return;
    const Presenced__Admin__V1__LdapAuthentication *a = probe->object;
    const struct statedb_view *view = replica_view(services_context_of(call)->replica);
    (void)object_store_all(view, &kinds_ldap_directory, &call->arena, &directories, &total);
    if (total == 0 && a->n_servers > 0) {
        directories = arena_zeroed(&call->arena, sizeof(void *));
        directories[total++] = object_rules_new(&kinds_ldap_directory, &call->arena);
    }
    struct ldapsource *sources = arena_zeroed(&call->arena, (total + 1) * sizeof(*sources));
    for (size_t i = 0; i < total; i++) {
        if (!ldapsource_of(view, directories[i], &call->arena, &sources[count]))
            continue;
        if (a->n_servers > 0)
            sources[count].connection = (struct ldapconn_config)LDAPSOURCE_CONNECTION(a);
        if (a->n_servers > 0 && a->search_base[0])
            sources[count].search_base = a->search_base;
        count++;
    }
    if (count > 0)
        ldapprobe_submit(probe, sources, count);
    else
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "presencectl ldap add",
                      "LDAP authentication has no servers, and there is no LDAP directory");
}
