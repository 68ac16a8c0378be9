/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/compliance/review_copy.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/macros.h"
#include "base/util/mem.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/core/services_watch.h"
#include "cluster/services/jobs/job_module.h"
#include "proto/auth/address.h"
#include "replication/raft/command.h"
#include "replication/read/read_address.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_expiry.h"
#include "replication/read/read_history.h"
#include "replication/read/read_review.h"
#include "replication/replica.h"

enum { COPY_STEP_MS = 1000, COPY_REST_MS = 60000, COPY_STEP_ROWS = 200 };

struct copy_case {
    const struct statedb_view *view;
    const Store__ReviewRow *row;
    uint64_t index; /* at which the row's addresses were valid */
    uint32_t archive_days;
    struct arena arena;
    bool has_failed;
};

static bool copy_is(struct copy_case *c, int rc)
{
    c->has_failed |= rc < 0;
    return rc == 1;
}

static struct span copy_address_now(struct copy_case *c, const char *address)
{
    struct span now = address_bare_of(span_text(address));

    (void)copy_is(c, read_address_now(c->view, c->index, &c->arena, &now));
    return now;
}

static bool copy_is_held(struct copy_case *c, const char *party)
{
    struct read_expiry_rule rule = {0};

    (void)copy_is(c, read_expiry_rule(c->view, copy_address_now(c, party), &rule));
    return rule.kind == STORE__ARCHIVE_POLICY__KIND__HOLD;
}

static bool copy_is_erased(struct copy_case *c, const char *party)
{
    return copy_is(c,
                   read_history_is_deleted(c->view, KEYSPACE_DELETION_ERASED,
                                           address_bare_of(span_text(party)), c->row->sent_us));
}

/* What the retention of one archive says. owner: NULL for the standard one. */
static enum review_copy_state copy_state_for(struct copy_case *c, const char *owner)
{
    const struct span scope = owner ? copy_address_now(c, owner) : READ_EXPIRY_ARCHIVES;
    const uint64_t sent_us = c->row->sent_us;
    struct read_expiry_rule rule = {0};

    if (owner) {
        if (c->row->message && read_archive_shows(c->view, scope, c->row->message))
            return REVIEW_COPY_SHOWN;
        if (copy_is(c, read_history_is_deleted(c->view, KEYSPACE_DELETION_PURGED,
                                               span_text(owner), sent_us)) ||
            copy_is(c, read_history_is_deleted(c->view, KEYSPACE_DELETION_REMOVED,
                                               span_text(owner), c->index)))
            return REVIEW_COPY_LAPSED;
        (void)copy_is(c, read_expiry_rule(c->view, scope, &rule));
    }
    const uint64_t now_us = monoclock_wall_us();
    const struct read_expiry_stages expired =
        read_expiry_stages(&rule, c->archive_days, now_us);
    if (!read_expiry_is_older(&expired, c->index, sent_us))
        return REVIEW_COPY_SHOWN;
    const struct read_expiry_stages erasable = read_expiry_erasable_stages(
        c->view, &rule, c->archive_days, now_us,
        read_expiry_erasable_us(c->view, scope, expired.list[expired.count - 1].before_us));
    return read_expiry_is_older(&erasable, c->index, sent_us) ? REVIEW_COPY_LAPSED
                                                              : REVIEW_COPY_HIDDEN;
}

static enum review_copy_state copy_judge(struct copy_case *c)
{
    const Store__ReviewRow *row = c->row;
    enum review_copy_state state = row->n_owners ? REVIEW_COPY_LAPSED : copy_state_for(c, NULL);

    if (copy_is_held(c, row->from) || copy_is_held(c, row->to))
        return REVIEW_COPY_SHOWN;
    if (copy_is_erased(c, row->from) || copy_is_erased(c, row->to))
        return REVIEW_COPY_LAPSED;
    for (size_t i = 0; i < row->n_owners; i++) {
        const enum review_copy_state own = copy_state_for(c, row->owners[i]);
        state = MIN(state, own);
    }
    return state;
}

enum review_copy_state review_copy_state(const struct statedb_view *view, uint32_t archive_days,
                                         uint64_t id, const Store__ReviewRow *row)
{
    struct copy_case c = {.view = view,
                          .row = row,
                          .index = row->message ? row->message : id,
                          .archive_days = archive_days};
    const enum review_copy_state state = copy_judge(&c);

    arena_done(&c.arena);
    return c.has_failed ? REVIEW_COPY_HIDDEN : state;
}

/* ---- Erasing ----------------------------------------------------------------------------- */

struct copy_sweep {
    struct services_context *services;
    struct wheel_timer timer;
    uint64_t after; /* the review that was looked at last */
};

static void copy_sweep_answered(int rc, const Store__Result *result, void *arg)
{
    (void)rc; /* the next pass finds what is left */
    (void)result;
    (void)arg;
}

static void copy_sweep_step(struct wheel_timer *timer, void *arg)
{
    struct copy_sweep *s = arg;
    const struct statedb_view *view = replica_view(s->services->replica);
    Store__ReviewChange change = STORE__REVIEW_CHANGE__INIT;
    uint64_t lapsed[COPY_STEP_ROWS];
    struct cluster_settings settings;
    size_t count = 0;

    if (!job_module_is_runner(s->services)) {
        services_watch_await(s->services, timer, CONFIG_WATCH_FOREVER);
        return;
    }
    cluster_settings_get(&settings, view);
    change.lapsed = lapsed;
    READ_EACH (read_review_list, it, view, KEYSPACE_REVIEW_OPEN, s->after, NULL) {
        if ((it.row->body.len > 0 || it.row->comment[0]) &&
            review_copy_state(view, settings.archive_days, it.id, it.row) == REVIEW_COPY_LAPSED)
            lapsed[change.n_lapsed++] = it.id;
        s->after = it.id;
        if (++count == COPY_STEP_ROWS)
            break;
    }
    if (count == 0 && s->after == 0)
        services_watch_await(s->services, timer, CONFIG_WATCH_FOREVER);
    else
        loop_timer_after(s->services->loop, timer,
                         count == COPY_STEP_ROWS ? COPY_STEP_MS : COPY_REST_MS);
    s->after = count == COPY_STEP_ROWS ? s->after : 0;
    if (change.n_lapsed > 0)
        services_propose_silent(s->services,
                                STORE_COMMAND(REVIEW_CHANGE, review_change, &change),
                                copy_sweep_answered, NULL);
}

static void *copy_sweep_open(struct services_context *services)
{
    struct copy_sweep *s = mem_zeroed(1, sizeof(*s));

    s->services = services;
    s->timer = (struct wheel_timer){.expired = copy_sweep_step, .arg = s};
    loop_timer_after(services->loop, &s->timer, COPY_STEP_MS);
    return s;
}

static void copy_sweep_close(void *state)
{
    struct copy_sweep *s = state;

    wheel_cancel(loop_wheel(s->services->loop), &s->timer);
}

const struct services_module review_copy_module = {
    .open = copy_sweep_open, .close = copy_sweep_close, .free = free};
