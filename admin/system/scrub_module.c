/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/scrub_module.h"

#include "admin/core/admin_fanout.h"
#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/ha/state_repair.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "presenced/admin/v1/diag.pb-c.h"
#include "replication/replica.h"
#include "replication/replica_repair.h"
#include "replication/state/scrub.h"

enum { SCRUB_POLL_MS = 500 };

struct scrub_service {
    struct services_context *services;
    struct scrub *scrub; /* NULL: its thread could not start */
    struct wheel_timer timer;
    struct metric *state_damaged, *log_damaged, *remaining, *finished;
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
    Admin__Scrub *own = arena_zeroed(&call->arena, sizeof(*own));
    struct scrub_status status;
    struct replica_repair_status damage;
    scrub_get_status(s->scrub, &status);
    replica_repair_status(s->services->replica, &damage);
    admin__scrub__init(own);
    own->node = UNCONST(s->services->node->name);
    own->is_running = status.is_running;
    own->size = status.size;
    own->verified_size = status.verified_size;
    own->finished_us = status.finished_us;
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

static void scrub_answer(struct rpc_call *call, const Admin__ScrubRequest *ask, bool starts)
{
    const struct scrub_service *s =
        services_module_state(services_context_of(call), &scrub_module);
    bool is_here = false;
    if (!admin_fanout_select(call, ask->node, &is_here))
        return;
    if (is_here && !s->scrub) {
        rpc_call_fail(call, RPC_STATUS_UNAVAILABLE, "check the node's log",
                      "the scrub is not running");
        return;
    }
    if (is_here && starts)
        scrub_start(s->scrub);
    call->user = is_here ? scrub_describe(call, s) : NULL;
    admin_fanout_ask(call, &(struct admin_fanout){
                               .node = ask->node, .with_witnesses = true, .done = scrub_merge});
}

static void scrub_api_list(struct rpc_call *call, const ProtobufCMessage *request)
{
    scrub_answer(call, (const void *)request, false);
}

static void scrub_api_start(struct rpc_call *call, const ProtobufCMessage *request)
{
    scrub_answer(call, (const void *)request, true);
}

/* ---- The module -------------------------------------------------------------------------- */

static uint64_t scrub_rate_of(const struct services_context *services)
{
    struct cluster_settings settings;
    cluster_settings_get(&settings, replica_view(services->replica));
    return settings.scrub_rate;
}

static void scrub_poll(struct wheel_timer *timer, void *arg)
{
    const struct scrub_service *s = arg;
    struct scrub_status status = {0};
    struct replica_repair_status damage;
    if (s->scrub) {
        scrub_set_rate(s->scrub, scrub_rate_of(s->services));
        scrub_get_status(s->scrub, &status);
    }
    replica_repair_status(s->services->replica, &damage);
    metric_set(s->state_damaged, damage.is_state_damaged);
    metric_set(s->log_damaged, damage.is_log_damaged);
    metric_set(
        s->remaining,
        status.is_running ? (double)(status.size - MIN(status.size, status.verified_size)) : 0);
    metric_set(s->finished, (double)status.finished_us / 1e6);
    loop_timer_after(s->services->loop, timer, SCRUB_POLL_MS);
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
    const int rc = scrub_open(replica_view(services->replica), services->node->data_dir,
                              scrub_rate_of(services), &s->scrub);
    if (rc < 0)
        log_error("store: the scrub cannot start", LOG_RC(rc));
    loop_timer_after(services->loop, &s->timer, 0);
    return s;
}

static void scrub_service_close(void *state)
{
    struct scrub_service *s = state;
    wheel_cancel(loop_wheel(s->services->loop), &s->timer);
}

static void scrub_service_free(void *state)
{
    scrub_close(((struct scrub_service *)state)->scrub);
    free(state);
}

static const struct rpc_method scrub_methods[] = {
    SERVICES_METHOD("DiagService", "ListScrubs", scrub_request, scrub_list, VIEWER,
                    scrub_api_list),
    SERVICES_METHOD("DiagService", "StartScrub", scrub_request, scrub_list, OPERATOR,
                    scrub_api_start),
};

const struct services_module scrub_module = {
    SERVICES_METHODS(scrub_methods),
    .open = scrub_service_open,
    .close = scrub_service_close,
    .free = scrub_service_free,
};
