/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/scrub_module.h"

#include "admin/core/admin_fanout.h"
#include "base/event/loop.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "cluster/ha/state_repair.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_task.h"
#include "cluster/services/core/services_watch.h"
#include "cluster/transfer/file_scrub.h"
#include "presenced/admin/v1/diag.rpc.h"
#include "proto/rpc/rpc_message.h"
#include "replication/replica.h"
#include "replication/replica_repair.h"
#include "replication/state/scrub.h"

enum {
    SCRUB_POLL_MS = 500,
    SCRUB_FIRST_MS =
        600000, /* no pass begins this soon after a start, unless it is asked for */
};
#define SCRUB_PERIOD_US                                                                        \
    (UINT64_C(86400) * 1000000) /* between the starts of two passes, at least */

struct scrub_service {
    struct services_context *services;
    struct scrub *scrub;       /* the task's while it runs */
    struct file_scrub uploads; /* likewise; a pass reads them first */
    struct services_task task;
    bool is_starting, is_asked, is_closed;
    uint64_t step_ms, step_size; /* when the last step began, and the bytes that it read */
    struct scrub_status status;
    struct wheel_timer timer;
    struct metric *state_damaged, *log_damaged, *read_bytes, *remaining, *finished;
};

void scrub_module_check(struct check_report *report)
{
    struct cluster_report words = {0};
    if (state_repair_describe(report->services->replica, &words))
        check_report_add(report, "raft.damage", CHECK_REPORT_FAIL, words.hint, "%s",
                         words.trouble);
    else
        check_report_add(report, "raft.damage", CHECK_REPORT_PASS, NULL,
                         "no damage has been found in the state database");
}

/* ---- Methods ----------------------------------------------------------------------------- */

static Admin__Scrub *scrub_describe(struct rpc_call *call, const struct scrub_service *s)
{
    Admin__Scrub *own = RPC_MESSAGE_NEW(&call->arena, admin__scrub);
    struct replica_repair_status damage;
    const bool is_due = s->is_asked || s->is_starting;
    replica_repair_status(s->services->replica, &damage);
    own->node = UNCONST(s->services->node->name);
    own->is_running = is_due || s->status.is_running;
    own->size = s->status.size;
    own->verified_size = is_due ? 0 : s->status.verified_size;
    own->finished_us = s->status.finished_us;
    if (damage.is_state_damaged)
        own->damaged_file =
            rpc_call_text(call, damage.state_file[0] ? damage.state_file : "statedb");
    return own;
}

static void scrub_merge(struct rpc_call *call, struct admin_fanout_answers answers)
{
    Admin__ScrubList answer = ADMIN__SCRUB_LIST__INIT;
    answer.scrubs = arena_zeroed(&call->arena, (answers.count + 1) * sizeof(void *));
    if (call->user)
        answer.scrubs[answer.n_scrubs++] = call->user;
    for (size_t n = 0; n < answers.count; n++) {
        const Admin__ScrubList *other = answers.nodes[n].response;
        if (other && other->n_scrubs > 0)
            answer.scrubs[answer.n_scrubs++] = other->scrubs[0];
    }
    answer.n_silent_nodes = admin_fanout_silent(call, answers, &answer.silent_nodes);
    rpc_call_finish(call, &answer.base);
}

static void scrub_answer(struct rpc_call *call, const Admin__ScrubRequest *request, bool starts)
{
    struct scrub_service *s = services_module_state(services_context_of(call), &scrub_module);
    bool is_here = false;
    if (!admin_fanout_select(call, request->node, &is_here))
        return;
    s->is_asked |= is_here && starts;
    if (s->is_asked && !s->is_closed)
        loop_timer_after(s->services->loop, &s->timer, 0);
    call->user = is_here ? scrub_describe(call, s) : NULL;
    admin_fanout_ask(call, &(struct admin_fanout){.node = request->node,
                                                  .with_witnesses = true,
                                                  .done = scrub_merge});
}

static void scrub_api_list(struct rpc_call *call, const Admin__ScrubRequest *request)
{
    scrub_answer(call, request, false);
}

static void scrub_api_start(struct rpc_call *call, const Admin__ScrubRequest *request)
{
    scrub_answer(call, request, true);
}

/* ---- The module -------------------------------------------------------------------------- */

static void scrub_work(struct services_task *task)
{
    struct scrub_service *s = CONTAINER_OF(task, struct scrub_service, task);
    if (s->is_starting) {
        file_scrub_start(&s->uploads);
        scrub_start(s->scrub);
    }
    s->step_size = s->uploads.is_running ? file_scrub_step(&s->uploads) : scrub_step(s->scrub);
}

static void scrub_worked(struct services_task *task)
{
    struct scrub_service *s = CONTAINER_OF(task, struct scrub_service, task);
    s->is_starting = false;
    s->status = scrub_get_status(s->scrub);
    s->status.size += s->uploads.size;
    s->status.verified_size += s->uploads.verified_size;
    metric_add(s->read_bytes, (int64_t)s->step_size);
    if (!s->is_closed)
        loop_timer_after(s->services->loop, &s->timer, 0);
}

static uint64_t scrub_until_pass_ms(const struct scrub_service *s, uint64_t now_ms)
{
    const uint64_t first_ms = s->services->started_ms + SCRUB_FIRST_MS;
    if (now_ms < first_ms)
        return first_ms - now_ms;
    return monoclock_wall_us() < s->status.began_us /* the clock has gone back */
               ? 0
               : config_watch_until_ms(s->status.began_us + SCRUB_PERIOD_US);
}

/* Starts the next step if it is due. Returns the time until the next look. */
static uint64_t scrub_advance(struct scrub_service *s)
{
    struct cluster_settings settings;
    const uint64_t now_ms = monoclock_ms();
    const uint64_t pass_ms = scrub_until_pass_ms(s, now_ms);
    s->is_asked |= !s->status.is_running && pass_ms == 0;
    if (!s->is_asked && !s->status.is_running)
        return pass_ms;
    cluster_settings_get(&settings, replica_view(s->services->replica));
    const uint64_t due_ms = s->step_ms + s->step_size * 1000 / settings.scrub_rate;
    if (!s->is_asked && now_ms < due_ms)
        return due_ms - now_ms;
    s->is_starting = s->is_asked;
    s->step_ms = now_ms;
    if (services_task_start(&s->task, s->services, scrub_work, scrub_worked) == 0)
        s->is_asked = false;
    return SCRUB_POLL_MS;
}

static void scrub_poll(struct wheel_timer *timer, void *arg)
{
    struct scrub_service *s = arg;
    struct replica_repair_status damage;
    replica_repair_status(s->services->replica, &damage);
    metric_set(s->state_damaged, damage.is_state_damaged);
    metric_set(s->log_damaged, damage.is_log_damaged);
    metric_set(s->remaining, (double)(s->status.size - s->status.verified_size));
    metric_set(s->finished, (double)s->status.finished_us / 1e6);
    services_watch_await(s->services, timer,
                         s->task.is_running ? SCRUB_POLL_MS : scrub_advance(s));
}

static void *scrub_service_open(struct services_context *services)
{
    static const char help[] = "1 while a database of this node is known to be damaged.";
    struct scrub_service *s = mem_zeroed(1, sizeof(*s));
    s->services = services;
    s->timer = (struct wheel_timer){.expired = scrub_poll, .arg = s};
    s->state_damaged = metric_gauge("store_damaged", help, "database", "state");
    s->log_damaged = metric_gauge("store_damaged", help, "database", "log");
    s->remaining =
        metric_gauge("scrub_remaining_bytes", "Bytes that the running scrub has yet to read.");
    s->finished = metric_gauge("scrub_finished_timestamp_seconds",
                               "When the last complete scrub ended; 0: never.");
    s->read_bytes = metric_counter("scrub_read_bytes_total", "Bytes that the scrub has read.");
    file_scrub_init(&s->uploads, services->node->data_dir);
    s->scrub = scrub_open(replica_view(services->replica), services->node->data_dir);
    s->status = scrub_get_status(s->scrub);
    loop_timer_after(services->loop, &s->timer, 0);
    return s;
}

static void scrub_service_close(void *state)
{
    struct scrub_service *s = state;
    s->is_closed = true;
    wheel_cancel(loop_wheel(s->services->loop), &s->timer);
}

static void scrub_service_free(void *state)
{
    struct scrub_service *s = state;
    services_task_done(&s->task);
    file_scrub_done(&s->uploads);
    scrub_close(s->scrub);
    free(s);
}

static const struct rpc_method scrub_methods[] = {
    ADMIN_METHOD(DiagService_ListScrubs, VIEWER, scrub_api_list),
    ADMIN_METHOD(DiagService_StartScrub, OPERATOR, scrub_api_start),
};

const struct services_module scrub_module = {
    SERVICES_METHODS(scrub_methods),
    .open = scrub_service_open,
    .close = scrub_service_close,
    .free = scrub_service_free,
};
