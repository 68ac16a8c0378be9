/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/scim/scim_brake.h"

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "proto/rpc/object/object_rules.h"
#include "replication/apply/apply_object.h"
#include "replication/replica.h"

#define BRAKE_HOUR_US     (3600 * UINT64_C(1000000))
#define BRAKE_HINT_FORMAT "presencectl scim update %s --confirm-losses"

/* They are part of the stored names. */
static const char *const brake_subjects[DIRECTORY_SYNC_SUBJECTS] = {"users", "groups",
                                                                    "memberships"};

static Admin__ScimLoss *brake_new(const Admin__ScimSource *source, size_t subject,
                                  struct arena *arena)
{
    Admin__ScimLoss *loss = OBJECT_NEW(kinds_scim_loss, arena);

    loss->name = arena_printf(arena, "%s/%s", source->uuid, brake_subjects[subject]);
    return loss;
}

static bool brake_is_exceeded(const struct scim_request *r, enum directory_sync_subject subject,
                              const Admin__ScimLoss *loss)
{
    return directory_sync_is_large_loss(subject, loss->lost, loss->total,
                                        r->source->max_disable_percent, false);
}

static void brake_stopped(int rc, const Store__Result *result, void *arg)
{
    (void)rc, (void)result, (void)arg; /* after a failure, the next refusal stores it */
}

static void brake_stop(struct scim_request *r, Admin__ScimLoss *loss)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};

    loss->is_stopped = true;
    (void)object_batch_put(&batch, &kinds_scim_loss, loss, OBJECT_BATCH_PUT);
    services_propose_silent(r->services, object_batch_command(&batch), brake_stopped, NULL);
}

enum brake_state {
    BRAKE_IDLE,      /* no loss within the last hour */
    BRAKE_COUNTING,  /* the hour's losses are within the limit */
    BRAKE_STOPPED,   /* a request was refused */
    BRAKE_CONFIRMED, /* an administrator has lifted the limit */
};

/* stored may be NULL. */
static enum brake_state brake_state_of(const Admin__ScimLoss *stored, uint64_t now_us)
{
    if (!stored)
        return BRAKE_IDLE;
    if (stored->confirmed_until_us > now_us)
        return BRAKE_CONFIRMED;
    if (stored->is_stopped)
        return BRAKE_STOPPED;
    return stored->since_us + BRAKE_HOUR_US > now_us ? BRAKE_COUNTING : BRAKE_IDLE;
}

/* Returns false. */
static bool brake_refuse(struct scim_request *r, enum directory_sync_subject subject,
                         const Admin__ScimLoss *loss)
{
    return scim_error_set(&r->error, 429, NULL,
                          "%zu of %zu %s would be lost within an hour, which is above the "
                          "limit; an administrator confirms that with: " BRAKE_HINT_FORMAT,
                          (size_t)loss->lost, (size_t)loss->total, brake_subjects[subject],
                          r->source->name);
}

/* Adds to the hour's losses. Returns whether they are still within the limit. */
static bool brake_count(struct scim_request *r, enum directory_sync_subject subject,
                        Admin__ScimLoss *loss, size_t lost,
                        size_t (*count_all)(struct scim_request *r))
{
    const size_t lost_before = loss->lost;

    loss->lost += lost;
    if (brake_is_exceeded(r, subject, loss)) { /* the total may be outdated */
        const size_t present = count_all(r);
        loss->total = MAX(present, lost) + lost_before;
    }
    if (brake_is_exceeded(r, subject, loss)) {
        brake_stop(r, loss);
        return brake_refuse(r, subject, loss);
    }
    (void)object_batch_put(&r->batch, &kinds_scim_loss, loss, OBJECT_BATCH_PUT);
    return true;
}

bool scim_brake_allows(struct scim_request *r, enum directory_sync_subject subject, size_t lost,
                       size_t (*count_all)(struct scim_request *r))
{
    Admin__ScimLoss *fresh = brake_new(r->source, subject, &r->arena), *stored = NULL;
    const uint64_t now_us = wallclock_us();

    if (lost == 0 || r->source->max_disable_percent == 100)
        return true;
    const int rc =
        OBJECT_READ(r->view, kinds_scim_loss, span_text(fresh->name), &r->arena, &stored);
    if (rc < 0)
        return scim_request_fail_store(r, rc);
    switch (brake_state_of(rc == 1 ? stored : NULL, now_us)) {
    case BRAKE_CONFIRMED:
        return true;
    case BRAKE_STOPPED:
        return brake_refuse(r, subject, stored);
    case BRAKE_COUNTING:
        return brake_count(r, subject, stored, lost, count_all);
    case BRAKE_IDLE:
        break;
    }
    fresh->since_us = now_us;
    fresh->version = rc == 1 ? stored->version : APPLY_OBJECT_NO_ENTRY;
    return brake_count(r, subject, fresh, lost, count_all);
}

void scim_brake_confirm(struct object_batch *batch, const Admin__ScimSource *source)
{
    for (size_t i = 0; i < DIRECTORY_SYNC_SUBJECTS; i++) {
        Admin__ScimLoss *loss = brake_new(source, i, &batch->arena);
        loss->confirmed_until_us = wallclock_us() + 24 * BRAKE_HOUR_US;
        (void)object_batch_put(batch, &kinds_scim_loss, loss, OBJECT_BATCH_PUT);
    }
}

void scim_brake_forget(struct object_batch *batch, const Admin__ScimSource *source)
{
    for (size_t i = 0; i < DIRECTORY_SYNC_SUBJECTS; i++)
        object_batch_delete(batch, &kinds_scim_loss,
                            span_text(brake_new(source, i, &batch->arena)->name))
            ->is_required = false;
}

/* Returns whether it has added a finding. */
static bool brake_check_subject(struct check_report *report, const Admin__ScimSource *source,
                                size_t subject)
{
    CLEANUP(strbuf_done) struct strbuf fix = {0};
    const struct span name = span_text(brake_new(source, subject, &report->arena)->name);
    Admin__ScimLoss *loss = NULL;
    const int rc = OBJECT_READ(replica_view(report->services->replica), kinds_scim_loss, name,
                               &report->arena, &loss);

    if (rc != 1 || !loss->is_stopped)
        return false;
    strbuf_printf(&fix, "if that is intended: " BRAKE_HINT_FORMAT, source->name);
    check_report_add(report, "scim.brake", CHECK_REPORT_FAIL, fix.data,
                     "the SCIM source %s tried to take away %zu of %zu %s within an "
                     "hour; it takes away no more, so leavers keep their access",
                     source->name, (size_t)loss->lost, (size_t)loss->total,
                     brake_subjects[subject]);
    return true;
}

void scim_brake_check(struct check_report *report)
{
    OBJECT_EACH (kinds_scim_source, source, replica_view(report->services->replica), NULL) {
        bool is_stopped = false;
        for (size_t i = 0; i < DIRECTORY_SYNC_SUBJECTS; i++)
            is_stopped |= brake_check_subject(report, source, i);
        if (!is_stopped)
            check_report_add(report, "scim.brake", CHECK_REPORT_PASS, NULL,
                             "the SCIM source %s waits for no confirmation", source->name);
    }
}
