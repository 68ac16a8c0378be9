/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/access/access_leaver.h"

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/core/services_watch.h"
#include "cluster/services/grant/grant_credential.h"
#include "cluster/services/object/object_batch.h"
#include "cluster/services/object/object_store.h"
#include "proto/rpc/object/kinds_access.h"
#include "replication/read/read_removal.h"
#include "replication/replica.h"

enum { LEAVER_POLL_MS = 5000, LEAVER_FINDINGS_MAX = 20 };
static constexpr uint64_t LEAVER_LISTED_US = 14ULL * 86400 * 1000000;

struct leaver_sweep {
    struct services_context *services;
    struct wheel_timer timer;
    uint64_t swept_index;
    bool is_closed;
};

struct leaver_round {
    const struct statedb_view *view;
    struct object_batch *batch;
};

/* Whether a removed owner can no longer be restored. False after a store error. */
static bool leaver_is_erased(const struct statedb_view *view,
                             const Admin__AdminCredential *credential,
                             const struct grant_credential_owner *owner)
{
    const bool has_id = strcmp(owner->id, GRANT_CREDENTIAL_GONE) != 0;
    int rc = 0;
    READ_EACH (read_removal_list, it, view, credential->version, true, &rc) {
        const Store__RemovalSubject *subject = it.row->subject;
        if (subject && subject->kind == READ_REMOVAL_USER &&
            (has_id ? strcmp(subject->identity, owner->id)
                    : strcmp(subject->name, owner->address)) == 0)
            return false;
    }
    return rc >= 0;
}

static void leaver_stage_end(const struct object_kind *kind,
                             const Admin__AdminCredential *credential,
                             const struct grant_credential_owner *owner, void *arg)
{
    const struct leaver_round *round = arg;
    const uint64_t last_us = wallclock_us() + LEAVER_LISTED_US;
    const bool has_ended = strcmp(credential->owner_id, GRANT_CREDENTIAL_GONE) == 0 &&
                           credential->expires_us <= last_us;
    if (owner->state != GRANT_CREDENTIAL_REMOVED || has_ended ||
        object_batch_is_full(round->batch) || !leaver_is_erased(round->view, credential, owner))
        return;
    log_info("admin: ending a leaver's credential", LOG_STR("kind", kind->title),
             LOG_STR("id", credential->name), LOG_STR("holder", credential->holder),
             LOG_STR("user", owner->address));
    Admin__AdminCredential ended = *credential;
    ended.owner = owner->address;
    ended.owner_id = UNCONST(GRANT_CREDENTIAL_GONE);
    ended.expires_us = MIN(ended.expires_us, last_us);
    Store__ObjectOp *op = object_batch_put(round->batch, kind, &ended, OBJECT_BATCH_REPLACE);
    op->row->expires_us = ended.expires_us;
    op->is_required = false;
}

static void leaver_poll_later(struct leaver_sweep *sweep)
{
    if (!sweep->is_closed)
        loop_timer_after(sweep->services->loop, &sweep->timer, LEAVER_POLL_MS);
}

static void leaver_ended(int rc, const Store__Result *result, void *arg)
{
    struct leaver_sweep *sweep = arg;
    (void)rc, (void)result;
    sweep->swept_index = 0; /* the next poll finds what is left */
    leaver_poll_later(sweep);
}

/* True after a store error. */
static bool leaver_has_credentials(const struct statedb_view *view)
{
    return object_store_any(view, &kinds_access_token) != 0 ||
           object_store_any(view, &kinds_access_certificate) != 0;
}

static void leaver_poll(struct wheel_timer *timer, void *arg)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    struct leaver_sweep *sweep = arg;
    struct replica *replica = sweep->services->replica;
    const uint64_t index = replica_applied(replica);
    struct replica_status status;
    replica_status(replica, &status);
    if (!status.is_leader || !leaver_has_credentials(replica_view(replica))) {
        services_watch_await(sweep->services, timer, CONFIG_WATCH_FOREVER);
        return;
    }
    if (index != sweep->swept_index) {
        sweep->swept_index = index;
        struct leaver_round round = {replica_view(replica), &batch};
        grant_credential_each(round.view, leaver_stage_end, &round);
    }
    if (batch.count > 0)
        services_propose_silent(sweep->services, object_batch_command(&batch), leaver_ended,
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
    const enum rpc_role role = grant_credential_role(credential, owner);
    if (role == rpc_table_token_role_parse(span_text(credential->role)) ||
        ++check->count > LEAVER_FINDINGS_MAX)
        return;
    grant_credential_describe(kind, credential, &name);
    strbuf_printf(&fix, "replace it where it is in use; presencectl %s remove %s",
                  kind == &kinds_access_token ? "apitoken" : "admincert", credential->name);
    check_report_add(check->report, "credentials.leaver", CHECK_REPORT_WARN, fix.data,
                     "the %s is %s: it was made by %s, who %s", name.data,
                     role == RPC_ROLE_UNSET ? "refused" : "limited", owner->address,
                     grant_credential_cause(owner));
}

static void leaver_check(struct check_report *report)
{
    struct leaver_check check = {.report = report};
    grant_credential_each(replica_view(report->services->replica), leaver_report, &check);
    if (check.count > LEAVER_FINDINGS_MAX)
        check_report_add(report, "credentials.leaver", CHECK_REPORT_WARN,
                         "presencectl apitoken list; presencectl admincert list",
                         "%zu more credentials are refused or limited because of their owners",
                         check.count - LEAVER_FINDINGS_MAX);
}

static const struct check_report_family leaver_checks[] = {
    {.name = "credentials", .run = leaver_check}};

const struct services_module access_leaver_module = {
    SERVICES_CHECKS(leaver_checks), .open = leaver_open, .close = leaver_close, .free = free};
