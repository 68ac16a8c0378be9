/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/ldap/ldapsync_module.h"

#include "admin/core/admin_api.h"
#include "admin/jobs/job_module.h"
#include "admin/ldap/ldapcheck.h"
#include "admin/ldap/ldaprules.h"
#include "admin/ldap/ldapsync.h"
#include "admin/ldap/ldapsync_api.h"
#include "admin/object/object_edit.h"
#include "base/event/loop.h"
#include "base/util/mem.h"
#include "replication/replica.h"

enum { LDAP_MODULE_TICK_MS = 1000, LDAP_MODULE_QUEUE_MAX = 64 };

struct ldap_module {
    struct admin_api *api;
    struct wheel_timer timer;
    struct pool *pool;
};

int ldapsync_module_submit(struct admin_api *api, struct pool_job *job)
{
    struct ldap_module *m = admin_module_state(api, &ldapsync_module);
    const int rc =
        m->pool ? 0 : pool_new(JOB_RUN_CONCURRENT_MAX, LDAP_MODULE_QUEUE_MAX, &m->pool);
    return rc < 0 ? rc : pool_submit(m->pool, job);
}

static void ldap_module_tick(struct wheel_timer *timer, void *arg)
{
    struct admin_api *api = arg;
    if (object_store_version(replica_view(api->replica), &kinds_ldap_directory) > 0 &&
        job_module_is_runner(api))
        ldapsync_api_start_due(api);
    wheel_set(loop_wheel(api->loop), timer, loop_now_ms(api->loop) + LDAP_MODULE_TICK_MS);
}

static void *ldap_module_open(struct admin_api *api)
{
    struct ldap_module *m = mem_zeroed(1, sizeof(*m));
    ldapconn_initialize();
    m->api = api;
    m->timer = (struct wheel_timer){.expired = ldap_module_tick, .arg = api};
    wheel_set(loop_wheel(api->loop), &m->timer, loop_now_ms(api->loop) + LDAP_MODULE_TICK_MS);
    return m;
}

static void ldap_module_close(void *state)
{
    struct ldap_module *m = state;
    wheel_cancel(loop_wheel(m->api->loop), &m->timer);
}

static void ldap_module_free(void *state)
{
    struct ldap_module *m = state;
    pool_free(m->pool);
    free(m);
}

static const struct rpc_method ldap_module_methods[] = {
    ADMIN_METHOD("LdapService", "Sync", ldap_sync_request, job, ADMIN, ldapsync_api_sync),
    ADMIN_METHOD("LdapService", "CancelSync", object_request, job, ADMIN, ldapsync_api_cancel),
    ADMIN_METHOD("LdapService", "GetSyncStatus", object_request, ldap_sync_status, VIEWER,
                 ldapsync_api_status),
};

static const struct object_hooks ldap_module_hooks[] = {
    {.kind = &kinds_ldap_directory, .stage = ldaprules_stage_directory},
    {.kind = &kinds_ldap_authentication, .stage = ldaprules_stage_authentication},
    {.kind = &kinds_ldap_filter, .stage = ldaprules_stage_filter},
    {.kind = &kinds_ldap_system, .stage = ldaprules_stage_system},
};

static const struct check_report_family ldap_module_checks[] = {{"ldap", ldapcheck_run, false}};

static const struct job_type *const ldap_module_job_types[] = {&ldapsync_type};

const struct admin_module ldapsync_module = {
    ADMIN_METHODS(ldap_module_methods), ADMIN_HOOKS(ldap_module_hooks),
    ADMIN_CHECKS(ldap_module_checks),   ADMIN_JOB_TYPES(ldap_module_job_types),
    .open = ldap_module_open,           .close = ldap_module_close,
    .free = ldap_module_free,
};
