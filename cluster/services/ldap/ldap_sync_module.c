/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ldap/ldap_sync_module.h"

#include "base/event/loop.h"
#include "base/util/mem.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_watch.h"
#include "cluster/services/jobs/job_module.h"
#include "cluster/services/ldap/ldap_change.h"
#include "cluster/services/ldap/ldap_check.h"
#include "cluster/services/ldap/ldap_migration.h"
#include "cluster/services/ldap/ldap_probe.h"
#include "cluster/services/ldap/ldap_rules.h"
#include "cluster/services/ldap/ldap_sync.h"
#include "cluster/services/ldap/ldap_sync_api.h"
#include "cluster/services/object/object_edit.h"
#include "presenced/admin/v1/ldap.rpc.h"
#include "replication/replica.h"

enum { LDAP_MODULE_TICK_MS = 1000, LDAP_MODULE_QUEUE_MAX = 64 };

struct ldap_module {
    struct services_context *services;
    struct wheel_timer timer;
    struct pool *pool;
};

int ldap_sync_module_submit(struct services_context *services, struct pool_job *job)
{
    struct ldap_module *m = services_module_state(services, &ldap_sync_module);
    const int rc =
        m->pool ? 0 : pool_new(JOB_RUN_CONCURRENT_MAX, LDAP_MODULE_QUEUE_MAX, &m->pool);
    return rc < 0 ? rc : pool_submit(m->pool, job);
}

static void ldap_module_tick(struct wheel_timer *timer, void *arg)
{
    struct services_context *services = arg;
    uint64_t within_ms = CONFIG_WATCH_FOREVER;
    if (object_store_version(replica_view(services->replica), &kinds_ldap_directory) > 0 &&
        job_module_is_runner(services))
        within_ms = ldap_sync_api_start_due(services);
    if (within_ms == 0)
        loop_timer_after(services->loop, timer, LDAP_MODULE_TICK_MS);
    else
        services_watch_await(services, timer, within_ms);
}

static void *ldap_module_open(struct services_context *services)
{
    struct ldap_module *m = mem_zeroed(1, sizeof(*m));
    ldap_conn_initialize();
    m->services = services;
    m->timer = (struct wheel_timer){.expired = ldap_module_tick, .arg = services};
    loop_timer_after(services->loop, &m->timer, LDAP_MODULE_TICK_MS);
    return m;
}

static void ldap_module_close(void *state)
{
    struct ldap_module *m = state;
    wheel_cancel(loop_wheel(m->services->loop), &m->timer);
}

static void ldap_module_free(void *state)
{
    struct ldap_module *m = state;
    pool_free(m->pool);
    free(m);
}

static const struct rpc_method ldap_module_methods[] = {
    ADMIN_METHOD(LdapDirectoryService_Test, ADMIN, ldap_probe_directory),
    ADMIN_METHOD(LdapAuthenticationService_Test, ADMIN, ldap_probe_authentication),
    ADMIN_METHOD(LdapService_PreviewChange, ADMIN, ldap_change_preview),
    ADMIN_METHOD(LdapService_Sync, ADMIN, ldap_sync_api_sync),
    ADMIN_METHOD(LdapService_CancelSync, ADMIN, ldap_sync_api_cancel),
    ADMIN_METHOD(LdapService_GetSyncStatus, VIEWER, ldap_sync_api_status),
};

static const struct object_hooks ldap_module_hooks[] = {
    {.kind = &kinds_ldap_directory, .stage = ldap_rules_stage_directory},
    {.kind = &kinds_ldap_authentication, .stage = ldap_rules_stage_authentication},
    {.kind = &kinds_ldap_filter, .stage = ldap_rules_stage_filter},
    {.kind = &kinds_ldap_system, .stage = ldap_rules_stage_system},
};

static const struct check_report_family ldap_module_checks[] = {
    {"ldap", ldap_check_run, false}};

static const struct job_type *const ldap_module_job_types[] = {&ldap_sync_type,
                                                               &ldap_migration_type};

const struct services_module ldap_sync_module = {
    SERVICES_METHODS(ldap_module_methods),
    SERVICES_HOOKS(ldap_module_hooks),
    SERVICES_CHECKS(ldap_module_checks),
    SERVICES_JOB_TYPES(ldap_module_job_types),
    .open = ldap_module_open,
    .close = ldap_module_close,
    .free = ldap_module_free,
};
