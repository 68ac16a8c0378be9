/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/time_module.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/core/services_wait.h"
#include "presenced/admin/v1/time.rpc.h"
#include "replication/apply/apply_time.h"
#include "replication/raft/command.h"
#include "replication/read/read_time.h"
#include "replication/replica.h"
#include "replication/replica_time.h"

enum {
    TIME_REPAIR_MS = 5000,        /* of one call */
    TIME_LOG_AHEAD_US = 10000000, /* twice the tolerance: the leader's clock may differ */
};
/* A longer jump is suspicious. */
#define TIME_HOLIDAY_US (TRUSTED_TIME_SECOND_US * 86400 * 31)
#define TIME_CONFIRM    "presencectl cluster confirm-time"

struct time_state {
    struct replica_time time;
    int64_t error_us, log_ahead_us; /* of the system clock and the log, against the time */
    int64_t jump_us;                /* how far the earliest time is behind */
    bool is_guess_logged, has_wrong_dates;
};

struct time_finding {
    const char *id;
    Admin__Finding__State state;
    const char *text, *fix;
};

static int64_t time_jump_us(void)
{
    const int64_t jump_us = (int64_t)(wallclock_us() - monoclock_earliest_us());
    return trusted_time_agree(jump_us, 0) ? 0 : jump_us;
}

static struct time_state time_state_read(const struct services_context *services)
{
    READ_OWNED Store__TimeRow *row = NULL;
    struct time_state s = {0};
    replica_time_get(services->replica, &s.time);
    const uint64_t now_us = wallclock_us();
    s.error_us = (int64_t)(monoclock_system_us() - now_us);
    s.log_ahead_us = (int64_t)(s.time.log_us - now_us);
    s.jump_us = s.time.log_us ? time_jump_us() : 0;
    if (read_time(replica_view(services->replica), &row) == 1) {
        s.is_guess_logged = row->doubt_us > 0;
        s.has_wrong_dates = row->n_periods > 0 && services->node->role == NODE_CONFIG_FULL;
    }
    return s;
}

/* ---- Findings --------------------------------------------------------------------------- */

/* A sentence with a duration in it. */
static const char *time_sentence(struct arena *arena, const char *before, int64_t us,
                                 const char *after)
{
    static const struct {
        int64_t seconds;
        const char *name;
    } units[] = {{86400, "days"}, {3600, "hours"}, {60, "minutes"}, {1, "s"}};
    const int64_t seconds = (llabs(us) + 500000) / 1000000;
    size_t i = 0;
    while (i + 1 < COUNT_OF(units) && seconds < 2 * units[i].seconds)
        i++;
    return arena_printf(arena, "%s %" PRId64 " %s %s", before,
                        (seconds + units[i].seconds / 2) / units[i].seconds, units[i].name,
                        after);
}

static struct time_finding time_judge_clock(const struct time_state *s, struct arena *arena)
{
    if (trusted_time_agree(s->error_us, 0))
        return (struct time_finding){"clock.jump", CHECK_REPORT_PASS,
                                     "the clock agrees with the cluster's time", NULL};
    return (struct time_finding){
        "clock.jump", CHECK_REPORT_FAIL,
        time_sentence(arena, "the clock is", s->error_us,
                      s->error_us > 0 ? "ahead of the cluster's time, and is not used"
                                      : "behind the cluster's time, and is not used"),
        s->time.has_majority ? "set this node's clock, and run a time service such as chrony"
                             : "set this node's clock; if it is right: " TIME_CONFIRM};
}

static struct time_finding time_judge_expiry(const struct time_state *s, struct arena *arena)
{
    if (s->jump_us == 0)
        return (struct time_finding){"clock.confirmed", CHECK_REPORT_PASS,
                                     "deletion by age follows the cluster's time", NULL};
    const bool is_suspect =
        s->time.basis == TRUSTED_TIME_GUESSED || s->jump_us > TIME_HOLIDAY_US;
    return (struct time_finding){
        "clock.confirmed", is_suspect ? CHECK_REPORT_WARN : CHECK_REPORT_PASS,
        time_sentence(arena, "the time has jumped ahead by", s->jump_us,
                      "(a clock was set, or the cluster was off); deletion by age disregards "
                      "that for a day"),
        is_suspect ? "if the clocks are wrong, correct them within a day" : NULL};
}

static struct time_finding time_judge_log(const struct time_state *s, struct arena *arena)
{
    if (s->log_ahead_us > TIME_LOG_AHEAD_US)
        return (struct time_finding){
            "clock.log", CHECK_REPORT_FAIL,
            time_sentence(arena, "the log's time is", s->log_ahead_us,
                          "ahead of the clocks, and new messages get that time"),
            "check the clocks; if this node's is right: " TIME_CONFIRM};
    if (s->has_wrong_dates)
        return (struct time_finding){
            "clock.log", CHECK_REPORT_FAIL,
            "the log's time was set back; messages from before that have dates in the future",
            "check the clocks, then correct the dates: " TIME_CONFIRM};
    return (struct time_finding){"clock.log", CHECK_REPORT_PASS,
                                 "the log's time is not ahead of the clocks", NULL};
}

static struct time_finding (*const time_judges[])(const struct time_state *, struct arena *) = {
    time_judge_clock, time_judge_log, time_judge_expiry};

static void time_check(struct check_report *report)
{
    const struct time_state s = time_state_read(report->services);
    for (size_t i = 0; i < COUNT_OF(time_judges); i++) {
        const struct time_finding f = time_judges[i](&s, &report->arena);
        check_report_add(report, f.id, f.state, f.fix, "%s", f.text);
    }
}

/* ---- The service ------------------------------------------------------------------------- */

static void time_answer(struct rpc_call *call)
{
    static const char *const bases[] = {[TRUSTED_TIME_ESTIMATED] = "estimated",
                                        [TRUSTED_TIME_GUESSED] = "guessed",
                                        [TRUSTED_TIME_RESUMED] = "resumed",
                                        [TRUSTED_TIME_CONFIRMED] = "confirmed"};
    const struct services_context *services = services_context_of(call);
    const struct time_state s = time_state_read(services);
    Admin__ClusterTime answer = ADMIN__CLUSTER_TIME__INIT;

    answer.node_name = UNCONST(services->node->name);
    answer.clock_us = monoclock_system_us();
    answer.time_us = wallclock_us();
    answer.log_us = s.time.log_us;
    answer.basis =
        UNCONST(bases[s.time.basis == TRUSTED_TIME_RESUMED && s.jump_us > TRUSTED_TIME_GAP_US
                          ? TRUSTED_TIME_GUESSED
                          : s.time.basis]);
    answer.has_majority = s.time.has_majority;
    answer.is_expiry_paused = s.jump_us > 0;
    answer.has_wrong_dates = s.has_wrong_dates;
    for (size_t i = 0; i < COUNT_OF(time_judges) && !answer.problem[0]; i++) {
        const struct time_finding f = time_judges[i](&s, &call->arena);
        if (f.state != CHECK_REPORT_PASS) {
            answer.problem = UNCONST(f.text);
            answer.hint = UNCONST(f.fix);
        }
    }
    rpc_call_finish(call, &answer.base);
}

static void time_handle_get(struct rpc_call *call, const Admin__GetTimeRequest *request)
{
    (void)request;
    time_answer(call);
}

static bool time_answer_if_settled(struct rpc_call *call)
{
    if (time_jump_us() > 0)
        return false;
    time_answer(call);
    return true;
}

static void time_repair(struct rpc_call *call, const Store__Result *result)
{
    const uint64_t *until_ms = call->user;
    Store__TimeRepair step = STORE__TIME_REPAIR__INIT;

    step.rows_max = APPLY_TIME_ROWS_MAX;
    if (result && result->outcome != STORE__RESULT__OUTCOME__DONE)
        rpc_call_fail(call, RPC_STATUS_ABORTED, "presencectl cluster time",
                      "the time became unconfirmed during the repair");
    else if (result && !result->has_more)
        services_wait_start(call, time_answer_if_settled,
                            "the time has jumped again; try again");
    else if (result && monoclock_ms() >= *until_ms)
        time_answer(call);
    else
        services_propose(call, STORE_COMMAND(TIME_REPAIR, time_repair, &step), time_repair);
}

static bool time_is_outvoted(struct rpc_call *call, const struct time_state *s)
{
    if (!s->time.has_majority || trusted_time_agree(s->error_us, 0))
        return false;
    rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                  "set the wrong clocks; the cluster follows the majority", "%s",
                  time_sentence(&call->arena, "this node's clock is", s->error_us,
                                "off from the clocks of most nodes"));
    return true;
}

/* Goes on once this node and the log have the confirmed time. */
static bool time_is_taken(struct rpc_call *call)
{
    const struct time_state s = time_state_read(services_context_of(call));
    if (time_is_outvoted(call, &s))
        return true;
    if (s.time.basis != TRUSTED_TIME_CONFIRMED || !trusted_time_agree(s.error_us, 0) ||
        s.is_guess_logged || s.log_ahead_us > TIME_LOG_AHEAD_US)
        return false;
    /* A leader with an earlier time has not heard of the confirmation yet. */
    if (-s.log_ahead_us > TRUSTED_TIME_RECORD_US + TIME_LOG_AHEAD_US)
        return false;
    uint64_t *until_ms = call->user = arena_zeroed(&call->arena, sizeof(*until_ms));
    *until_ms = monoclock_ms() + TIME_REPAIR_MS;
    time_repair(call, NULL);
    return true;
}

static void time_handle_confirm(struct rpc_call *call, const Admin__ConfirmTimeRequest *request)
{
    const struct services_context *services = services_context_of(call);
    const struct time_state s = time_state_read(services);
    (void)request;

    if (time_is_outvoted(call, &s) || !services_propose_has_quorum(call))
        return;
    if (services->node->role != NODE_CONFIG_FULL || s.time.log_us == 0) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "presencectl cluster status",
                      "only a full node of a cluster can confirm the time");
        return;
    }
    log_info("time: an operator confirms this node's clock",
             LOG_INT("clock_ahead_s", s.error_us / 1000000));
    replica_time_confirm(services->replica);
    services_wait_start(call, time_is_taken,
                        "the leader has not adopted this node's time; try again");
}

/* ---- The module ------------------------------------------------------------------------- */

static double time_metric_error(void *arg)
{
    (void)arg;
    return (double)(int64_t)(monoclock_system_us() - wallclock_us()) / 1e6;
}

static double time_metric_paused(void *arg)
{
    (void)arg;
    return time_jump_us() > 0;
}

static void *time_open(struct services_context *services)
{
    (void)services;
    (void)metric_gauge_fn("clock_error_seconds",
                          "How far the system clock is ahead of the time that the node trusts.",
                          time_metric_error, NULL);
    (void)metric_gauge_fn("clock_expiry_paused",
                          "1 while deletion by age disregards a forward jump of the time.",
                          time_metric_paused, NULL);
    return NULL;
}

static const struct rpc_method time_methods[] = {
    ADMIN_METHOD(TimeService_Get, VIEWER, time_handle_get),
    ADMIN_METHOD(TimeService_Confirm, ADMIN, time_handle_confirm),
};

static const struct check_report_family time_checks[] = {{"clock", time_check, true}};

const struct services_module time_module = {SERVICES_METHODS(time_methods),
                                            SERVICES_CHECKS(time_checks), .open = time_open};
