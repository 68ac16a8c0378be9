/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/jobs/job_module.h"

#include "base/event/loop.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_watch.h"
#include "cluster/services/jobs/job_api.h"
#include "cluster/services/jobs/job_run.h"
#include "presenced/admin/v1/job.rpc.h"
#include "proto/rpc/object/kinds_ldap.h"
#include "replication/raft/level.h"
#include "replication/read/read_node.h"
#include "replication/replica.h"

enum {
    JOB_POLL_MS = 200,
    /* The first slot is for jobs that run one at a time, and the last for read-only ones. */
    JOB_SLOTS = 1 + JOB_RUN_CONCURRENT_MAX + JOB_RUN_READ_ONLY_MAX,
    JOB_UPLOAD_IDLE_S = 600,
    JOB_FAILURE_SHOWN_S = 24 * 3600,
};

struct job_scheduler {
    struct services_context *services;
    struct wheel_timer timer;
    struct job_run *runs[JOB_SLOTS];
};

bool job_module_is_runner(struct services_context *services)
{
    struct replica_status status;
    replica_status(services->replica, &status);
    /* A witness has no users. It hands the leadership to a full node. */
    return status.is_leader && status.is_ready && services->node->role == NODE_CONFIG_FULL &&
           read_node_has_level(replica_view(services->replica), LEVEL_FLOOR);
}

static const struct job_type *job_type_named(const char *name)
{
    const struct services_module *module = NULL;
    for (size_t i = 0; (module = services_module_at(i)); i++)
        for (size_t k = 0; k < module->job_type_count; k++)
            if (strcmp(module->job_types[k]->name, name) == 0)
                return module->job_types[k];
    return NULL;
}

static bool job_fits_slot(const struct job_type *type, size_t slot)
{
    if (type->is_read_only || slot > JOB_RUN_CONCURRENT_MAX)
        return type->is_read_only && slot > JOB_RUN_CONCURRENT_MAX;
    return (slot > 0) == type->is_concurrent;
}

static void job_start_if_due(struct job_scheduler *s, const Admin__Job *job)
{
    const struct job_type *type = job_type_named(job->type);
    if (!type ||
        (job_store_is(job, JOB_UPLOADING) &&
         monoclock_earliest_us() < job->updated_us + JOB_UPLOAD_IDLE_S * UINT64_C(1000000)))
        return;
    struct job_run **slot = NULL;
    for (size_t i = 0; i < JOB_SLOTS; i++) {
        if (s->runs[i] && strcmp(s->runs[i]->job->name, job->name) == 0)
            return;
        if (!s->runs[i] && job_fits_slot(type, i))
            slot = &s->runs[i];
    }
    if (slot)
        *slot = job_run_start(s->services, type, job->name);
}

static void job_poll(struct wheel_timer *timer, void *arg)
{
    static const char *const states[] = {JOB_RUNNING, JOB_QUEUED, JOB_UPLOADING};
    struct job_scheduler *s = arg;
    const struct statedb_view *view = replica_view(s->services->replica);
    const bool is_runner =
        object_store_version(view, &kinds_ldap_job) > 0 && job_module_is_runner(s->services);
    bool is_busy = false;
    for (size_t i = 0; i < JOB_SLOTS; i++) {
        if (s->runs[i] && !is_runner)
            job_run_stop(s->runs[i]);
        if (s->runs[i] && job_run_is_over(s->runs[i]))
            job_run_free(STEAL(s->runs[i]));
        is_busy |= s->runs[i] != NULL;
    }
    for (size_t i = 0; is_runner && i < COUNT_OF(states); i++)
        OBJECT_EACH_WITH (kinds_ldap_job, job, view, "state", span_text(states[i]), NULL) {
            job_start_if_due(s, job);
            is_busy = true;
        }
    services_watch_await(s->services, timer, is_busy ? JOB_POLL_MS : CONFIG_WATCH_FOREVER);
}

static void *job_scheduler_open(struct services_context *services)
{
    struct job_scheduler *s = mem_zeroed(1, sizeof(*s));
    s->services = services;
    s->timer = (struct wheel_timer){.expired = job_poll, .arg = s};
    loop_timer_after(services->loop, &s->timer, JOB_POLL_MS);
    return s;
}

static void job_scheduler_close(void *state)
{
    struct job_scheduler *s = state;
    wheel_cancel(loop_wheel(s->services->loop), &s->timer);
    for (size_t i = 0; i < JOB_SLOTS; i++)
        if (s->runs[i])
            job_run_stop(s->runs[i]);
}

static void job_scheduler_free(void *state)
{
    struct job_scheduler *s = state;
    for (size_t i = 0; i < JOB_SLOTS; i++)
        if (s->runs[i])
            job_run_free(s->runs[i]);
    free(s);
}

/* The finding ldap.sync reports the syncs. */
static void job_report_failure(struct check_report *c, const Admin__Job *job)
{
    CLEANUP(strbuf_done) struct strbuf fix = {0};

    if (job->dry_run || strcmp(job->type, "ldap-sync") == 0 ||
        job->finished_us + JOB_FAILURE_SHOWN_S * UINT64_C(1000000) < wallclock_us())
        return;
    OBJECT_EACH_FROM (kinds_ldap_job, later, replica_view(c->services->replica), SPAN(""),
                      span_text(job->name), NULL) {
        if (!later->dry_run && later->finished_us > job->finished_us &&
            job_store_is(later, JOB_SUCCEEDED) && !strcmp(later->type, job->type) &&
            !strcmp(later->subject, job->subject))
            return; /* it has been repeated */
    }
    strbuf_printf(&fix, "presencectl job show %s, then repeat the job", job->name);
    check_report_add(c, "jobs.failed", CHECK_REPORT_WARN, fix.data,
                     "the job %s (%s) failed: %s", job->name, job->type, job->message);
}

static void job_check(struct check_report *c)
{
    const size_t before = c->count;
    OBJECT_EACH_WITH (kinds_ldap_job, job, replica_view(c->services->replica), "state",
                      SPAN(JOB_FAILED), NULL)
        job_report_failure(c, job);
    if (c->count == before)
        check_report_add(c, "jobs.failed", CHECK_REPORT_PASS, NULL,
                         "no job has failed in the last day");
}

static const struct check_report_family job_checks[] = {{.name = "jobs", .run = job_check}};

static const struct rpc_method job_methods[] = {
    ADMIN_METHOD(JobService_Get, VIEWER, job_api_get),
    ADMIN_METHOD(JobService_List, VIEWER, job_api_list),
    ADMIN_METHOD(JobService_GetReport, VIEWER, job_api_get_report),
    ADMIN_METHOD(JobService_Cancel, ADMIN, job_api_cancel),
};

const struct services_module job_module = {
    SERVICES_METHODS(job_methods), SERVICES_CHECKS(job_checks), .open = job_scheduler_open,
    .close = job_scheduler_close,  .free = job_scheduler_free,
};
