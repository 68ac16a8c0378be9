/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/access/access_leaver.h"

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/grant/grant_credential.h"
#include "cluster/services/object/object_batch.h"
#include "proto/rpc/object/kinds_access.h"
#include "replication/replica.h"

enum { LEAVER_POLL_MS = 1000, LEAVER_FINDINGS_MAX = 20 };

struct leaver_sweep {
    struct services_context *services;
    struct wheel_timer timer;
    uint64_t swept_index;
    bool is_closed;
};

static void leaver_stage_deletion(const struct object_kind *kind,
                                  const Admin__AdminCredential *credential,
                                  const struct grant_credential_owner *owner, void *arg)
{
    struct object_batch *batch = arg;
    if (!owner->has_left || object_batch_is_full(batch))
        return;
    log_info("admin: deleting a leaver's credential", LOG_STR("kind", kind->title),
             LOG_STR("id", credential->name), LOG_STR("holder", credential->holder),
             LOG_STR("user", owner->address));
    object_batch_delete(batch, kind, span_text(credential->name))->is_required = false;
}

static void leaver_poll_later(struct leaver_sweep *sweep)
{
    if (!sweep->is_closed)
        loop_timer_after(sweep->services->loop, &sweep->timer, LEAVER_POLL_MS);
}

static void leaver_deleted(int rc, const Store__Result *result, void *arg)
{
    struct leaver_sweep *sweep = arg;
    (void)rc, (void)result;
    sweep->swept_index = 0; /* the next poll finds what is left */
    leaver_poll_later(sweep);
}

static void leaver_poll(struct wheel_timer *timer, void *arg)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    struct leaver_sweep *sweep = arg;
    struct replica *replica = sweep->services->replica;
    const uint64_t index = replica_applied(replica);
    struct replica_status status;
    (void)timer;
    replica_status(replica, &status);
    if (status.is_leader && index != sweep->swept_index &&
        grant_credential_ends_with_owner(replica_view(replica))) {
        sweep->swept_index = index;
        grant_credential_each(replica_view(replica), leaver_stage_deletion, &batch);
    }
    if (batch.count > 0)
        services_propose_silent(sweep->services, object_batch_command(&batch), leaver_deleted,
                                sweep);
    else
        leaver_poll_later(sweep);
}

static void *leaver_open(struct services_context *services)
{
    struct leaver_sweep *sweep = mem_zeroed(1, sizeof(*sweep));
    *sweep = (struct leaver_sweep){.services = services,
                                   .timer = {.expired = leaver_poll, .arg = sweep},
                                   .is_closed = services->node->role == NODE_CONFIG_WITNESS};
    leaver_poll_later(sweep);
    return sweep;
}

static void leaver_close(void *state)
{
    struct leaver_sweep *sweep = state;
    sweep->is_closed = true;
    wheel_cancel(loop_wheel(sweep->services->loop), &sweep->timer);
}

struct leaver_check {
    struct check_report *report;
    size_t count;
};

static void leaver_report(const struct object_kind *kind,
                          const Admin__AdminCredential *credential,
                          const struct grant_credential_owner *owner, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf name = {0}, fix = {0};
    struct leaver_check *check = arg;
    if (!owner->has_left || ++check->count > LEAVER_FINDINGS_MAX)
        return;
    grant_credential_describe(kind, credential, &name);
    strbuf_printf(&fix, "presencectl %s remove %s",
                  kind == &kinds_access_token ? "apitoken" : "admincert", credential->name);
    check_report_add(check->report, "credentials.leaver", CHECK_REPORT_WARN, fix.data,
                     "the %s was made by %s, who is disabled or removed", name.data,
                     owner->address);
}

static void leaver_check(struct check_report *report)
{
    struct leaver_check check = {.report = report};
    grant_credential_each(replica_view(report->services->replica), leaver_report, &check);
    if (check.count > LEAVER_FINDINGS_MAX)
        check_report_add(report, "credentials.leaver", CHECK_REPORT_WARN,
                         "presencectl setting set admin.end_leaver_credentials true",
                         "%zu more credentials were made by users who are disabled or removed",
                         check.count - LEAVER_FINDINGS_MAX);
}

static const struct check_report_family leaver_checks[] = {
    {.name = "credentials", .run = leaver_check}};

const struct services_module access_leaver_module = {
    SERVICES_CHECKS(leaver_checks), .open = leaver_open, .close = leaver_close, .free = free};
