/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/check_monitor.h"

#include "admin/system/expiry_list.h"
#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/util/mem.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_watch.h"
#include "cluster/services/jobs/job_module.h"
#include "cluster/services/object/object_store.h"
#include "proto/rpc/check_family.h"
#include "proto/rpc/object/kinds_ldap.h"
#include "proto/rpc/rpc_message.h"
#include "replication/replica.h"

enum {
    MONITOR_SETTLE_MS = 10000, /* from the start to the first run of the local families */
    MONITOR_RECHECK_MS = 2000, /* of a problem with nodes, which is often over in seconds */
    MONITOR_REJECTED_MS = 6 * 3600 * 1000,
    MONITOR_FAMILIES_MAX = 64, /* the bits of a check_run_set */
    MONITOR_IDS_MAX = 256,     /* IDs are constants in the code */
};

struct monitor_id {
    const char *id;
    check_run_set family;
    struct metric *metric;
    int state; /* 0 passed, 1 warning, 2 failed */
};

struct monitor_result {
    struct arena arena;
    Admin__Finding **problems;
    size_t count;
    uint64_t at_ms; /* 0: the family has not run */
};

struct check_monitor {
    struct monitor_result last[MONITOR_FAMILIES_MAX];
    struct services_context *services;
    struct wheel_timer timer;
    uint64_t due_ms[MONITOR_FAMILIES_MAX];
    struct monitor_id ids[MONITOR_IDS_MAX];
    size_t id_count;
    check_run_set running;
    uint64_t settled_ms;                          /* nothing runs before */
    uint64_t rejected_until_ms, rejected_version; /* of the family ldap */
    bool is_closing;
};

static uint64_t monitor_ldap_version(const struct check_monitor *m)
{
    const struct statedb_view *view = replica_view(m->services->replica);
    return object_store_version(view, &kinds_ldap_directory) +
           object_store_version(view, &kinds_ldap_authentication);
}

static void monitor_add_id(struct check_monitor *m, const char *id, const char *family)
{
    for (size_t i = 0; i < m->id_count; i++)
        if (strcmp(m->ids[i].id, id) == 0)
            return;
    if (m->id_count < MONITOR_IDS_MAX)
        m->ids[m->id_count++] = (struct monitor_id){
            .id = id,
            .family = check_run_family(family),
            .metric = metric_gauge("check_state",
                                   "Last result of a check: 0 passed, 1 warning, 2 failed.",
                                   "check", id)};
}

static void monitor_set(struct monitor_id *entry, const struct check_report *report)
{
    int state = 0;
    const char *seen = "";
    for (size_t i = 0; i < report->count; i++) {
        const Admin__Finding *finding = report->findings[i];
        const int found = (int)finding->state - (int)CHECK_REPORT_PASS;
        if (found > state && strcmp(finding->id, entry->id) == 0) {
            state = found;
            seen = finding->seen;
        }
    }
    if (state > entry->state)
        log_warn("check: found a problem", LOG_STR("check", entry->id),
                 LOG_STR("state", state == 1 ? "warning" : "failed"), LOG_STR("finding", seen));
    entry->state = state;
    metric_set(entry->metric, state);
}

static void monitor_export(struct check_monitor *m, check_run_set families,
                           const struct check_report *report)
{
    for (size_t i = 0; i < report->count; i++)
        if (check_run_family(report->findings[i]->family) & families)
            monitor_add_id(m, report->findings[i]->id, report->findings[i]->family);
    for (size_t i = 0; i < m->id_count; i++)
        if (m->ids[i].family & families)
            monitor_set(&m->ids[i], report);
}

/* The families that this node is responsible for. */
static check_run_set monitor_own_families(const struct check_monitor *m)
{
    return job_module_is_runner(m->services) ? check_run_all()
                                             : check_run_all() & ~check_run_cluster_wide();
}

static Admin__Finding *monitor_copy(const Admin__Finding *finding, struct arena *arena)
{
    Admin__Finding *copy = arena_zeroed(arena, sizeof(*copy));
    *copy = *finding;
    copy->family = arena_text(arena, span_text(finding->family));
    copy->seen = arena_text(arena, span_text(finding->seen));
    copy->fix = arena_text(arena, span_text(finding->fix));
    return copy;
}

static void monitor_replan(struct check_monitor *m)
{
    if (wheel_is_set(&m->timer)) /* otherwise a family is running */
        wheel_set(loop_wheel(m->services->loop), &m->timer, m->settled_ms);
}

static void monitor_hasten(struct check_monitor *m, size_t n, uint64_t due_ms)
{
    m->due_ms[n] = MIN(m->due_ms[n], due_ms);
    monitor_replan(m);
}

static void monitor_keep(struct check_monitor *m, size_t n, const struct check_report *report)
{
    struct monitor_result *last = &m->last[n];
    arena_done(&last->arena);
    *last = (struct monitor_result){.at_ms = loop_now_ms(m->services->loop)};
    last->problems = arena_zeroed(&last->arena, report->count * sizeof(void *));
    for (size_t i = 0; i < report->count; i++)
        if (report->findings[i]->state != CHECK_REPORT_PASS &&
            strcmp(report->findings[i]->family, check_family_at(n)->name) == 0)
            last->problems[last->count++] = monitor_copy(report->findings[i], &last->arena);
    if (last->count > 0 && ((check_run_family("raft") | check_run_family("node")) >> n & 1))
        monitor_hasten(m, n, last->at_ms + MONITOR_RECHECK_MS);
}

Admin__CheckProblems check_monitor_problems(struct services_context *services,
                                            struct arena *arena)
{
    struct check_monitor *m = services_module_state(services, &check_monitor_module);
    const check_run_set watched = check_run_family("ldap") | check_run_family("backup");
    const uint64_t now_ms = loop_now_ms(services->loop);
    Admin__CheckProblems all = ADMIN__CHECK_PROBLEMS__INIT;
    size_t total = 0;

    for (size_t n = 0; check_family_at(n); n++)
        total += m->last[n].count;
    all.findings = arena_zeroed(arena, total * sizeof(void *));
    all.ages = arena_zeroed(arena, MONITOR_FAMILIES_MAX * sizeof(void *));
    for (size_t n = 0; check_family_at(n); n++) {
        const struct monitor_result *last = &m->last[n];
        if (((watched & ~m->running) >> n & 1) &&
            (last->at_ms == 0 || now_ms - last->at_ms >= CHECK_FAMILY_LOCAL_S * UINT64_C(1000)))
            monitor_hasten(m, n, 0);
        if (last->at_ms == 0)
            continue;
        Admin__CheckAge *age = all.ages[all.n_ages++] =
            RPC_MESSAGE_NEW(arena, admin__check_age);
        age->family = UNCONST(check_family_at(n)->name);
        age->age_ms = now_ms - last->at_ms;
        for (size_t i = 0; i < last->count; i++)
            all.findings[all.n_findings++] = monitor_copy(last->problems[i], arena);
    }
    return all;
}

void check_monitor_record(struct services_context *services, check_run_set families,
                          const struct check_report *report)
{
    struct check_monitor *m = services_module_state(services, &check_monitor_module);
    monitor_export(m, families & monitor_own_families(m), report);
    for (size_t n = 0; check_family_at(n); n++)
        if ((families >> n & 1) &&
            (services->node->role == NODE_CONFIG_FULL || !check_family_at(n)->is_cluster_wide))
            monitor_keep(m, n, report);
    if (!(families & check_run_family("ldap")))
        return;
    m->rejected_version = monitor_ldap_version(m);
    m->rejected_until_ms =
        report->is_bind_rejected ? loop_now_ms(services->loop) + MONITOR_REJECTED_MS : 0;
    monitor_replan(m);
}

static void monitor_ran(int rc, const struct check_report *report, void *arg)
{
    struct check_monitor *m = arg;
    if (rc == 0)
        check_monitor_record(m->services, m->running, report);
    m->running = 0;
    if (!m->is_closing) /* the next one may be due too */
        loop_timer_after(m->services->loop, &m->timer, 0);
}

static void monitor_tick(struct wheel_timer *timer, void *arg)
{
    static const struct check_report nothing = {.count = 0};
    struct check_monitor *m = arg;
    const uint64_t now_ms = loop_now_ms(m->services->loop);
    check_run_set wanted = monitor_own_families(m);

    monitor_export(m, ~wanted, &nothing); /* a former leader's results */
    uint64_t within_ms = CONFIG_WATCH_FOREVER;
    if (now_ms < m->rejected_until_ms && monitor_ldap_version(m) == m->rejected_version) {
        wanted &= ~check_run_family("ldap");
        within_ms = m->rejected_until_ms - now_ms;
    }
    for (size_t n = 0; check_family_at(n); n++) {
        const check_run_set family = UINT64_C(1) << n;
        if (!(wanted & family))
            continue;
        if (now_ms < m->due_ms[n]) {
            within_ms = MIN(within_ms, m->due_ms[n] - now_ms);
            continue;
        }
        m->due_ms[n] = now_ms + check_family_at(n)->period_s * UINT64_C(1000);
        m->running = family;
        check_run_start(m->services, family, monitor_ran, m);
        return;
    }
    services_watch_await(m->services, timer, within_ms);
}

/* A node that restarts in a loop never gets to the families that contact other servers. */
static void *monitor_open(struct services_context *services)
{
    struct check_monitor *m = mem_zeroed(1, sizeof(*m));
    const uint64_t now_ms = loop_now_ms(services->loop);

    m->services = services;
    m->timer = (struct wheel_timer){.expired = monitor_tick, .arg = m};
    for (size_t n = 0; check_family_at(n); n++)
        if (check_family_at(n)->period_s != CHECK_FAMILY_LOCAL_S)
            m->due_ms[n] = now_ms + CHECK_FAMILY_REMOTE_S * UINT64_C(1000);
    monitor_add_id(m, "raft.leader", "raft");
    expiry_list_open_metrics();
    m->settled_ms = now_ms + MONITOR_SETTLE_MS;
    wheel_set(loop_wheel(services->loop), &m->timer, m->settled_ms);
    return m;
}

static void monitor_close(void *state)
{
    struct check_monitor *m = state;
    m->is_closing = true;
    atomic_cell_set(&m->services->check_cancel, 1);
    wheel_cancel(loop_wheel(m->services->loop), &m->timer);
}

static void monitor_free(void *state)
{
    struct check_monitor *m = state;
    for (size_t n = 0; n < MONITOR_FAMILIES_MAX; n++)
        arena_done(&m->last[n].arena);
    free(m);
}

const struct services_module check_monitor_module = {
    .open = monitor_open, .close = monitor_close, .free = monitor_free};
