/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/user_purge.h"

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/util/mem.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/jobs/job_module.h"
#include "replication/raft/command.h"
#include "replication/read/read_purge.h"
#include "replication/replica.h"

enum { PURGER_POLL_MS = 1000 };

struct purger {
    struct services_context *services;
    struct wheel_timer timer;
    struct metric *pending;
    struct strbuf user;
    uint64_t proposed_ms;
    bool is_closed;
};

static void purger_wait(struct purger *p, uint64_t ms)
{
    if (!p->is_closed)
        loop_timer_after(p->services->loop, &p->timer, ms);
}

static void purger_answered(int rc, const Store__Result *result, void *arg)
{
    struct purger *p = arg;
    const uint64_t took_ms = loop_now_ms(p->services->loop) - p->proposed_ms;
    const bool is_done = rc == 0 && result->outcome == STORE__RESULT__OUTCOME__DONE;

    if (is_done && !result->has_more)
        log_info("admin: messages of a removed user erased", LOG_STR("user", p->user.data));
    purger_wait(p, is_done && took_ms < PURGER_POLL_MS ? took_ms : PURGER_POLL_MS);
}

static void purger_poll(struct wheel_timer *timer, void *arg)
{
    struct purger *p = arg;
    Store__UserRemove step = STORE__USER_REMOVE__INIT;
    (void)timer;

    strbuf_clear(&p->user);
    const int count = read_purge_pending(replica_view(p->services->replica), &p->user);
    if (count >= 0)
        metric_set(p->pending, count);
    if (count <= 0 || !job_module_is_runner(p->services)) {
        purger_wait(p, PURGER_POLL_MS);
        return;
    }
    step.user = p->user.data;
    step.rows_max = USER_PURGE_STEP_ROWS;
    step.is_purge_step = true;
    p->proposed_ms = loop_now_ms(p->services->loop);
    services_propose_for(p->services, STORE_COMMAND(USER_REMOVE, user_remove, &step),
                         purger_answered, p);
}

static void *purger_open(struct services_context *services)
{
    struct purger *p = mem_zeroed(1, sizeof(*p));

    p->services = services;
    p->timer = (struct wheel_timer){.expired = purger_poll, .arg = p};
    p->pending = metric_gauge("user_purges_pending",
                              "Removed users whose messages are still being erased.");
    purger_wait(p, PURGER_POLL_MS);
    return p;
}

static void purger_close(void *state)
{
    struct purger *p = state;

    p->is_closed = true;
    wheel_cancel(loop_wheel(p->services->loop), &p->timer);
}

static void purger_free(void *state)
{
    struct purger *p = state;

    strbuf_done(&p->user);
    free(p);
}

const struct services_module user_purge_module = {
    .open = purger_open, .close = purger_close, .free = purger_free};
