/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/admin_check.h"

#include "admin/core/admin_fanout.h"
#include "admin/system/check_merge.h"
#include "admin/system/check_monitor.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "presenced/admin/v1/admin.rpc.h"
#include "proto/rpc/check_family.h"
#include "proto/rpc/rpc_message.h"

enum { CHECK_DEADLINE_MS = 45000 }; /* a node may wait for several servers in turn */

typedef Admin__RunChecksResponse check_findings;

/* In the call's arena. This node and the others run their checks at the same time. */
struct check_call {
    check_run_set families; /* that this node runs */
    check_findings own;
    struct admin_fanout_answers others;
    size_t open_count;
    int rc;
};

static Admin__Finding *check_silent(struct rpc_call *call,
                                    const struct admin_fanout_answer *node)
{
    CLEANUP(strbuf_done) struct strbuf seen = {0}, fix = {0};
    Admin__Finding *finding = RPC_MESSAGE_NEW(&call->arena, admin__finding);
    const bool is_old = node->outcome == ADMIN_FANOUT_TOO_OLD;

    strbuf_printf(&seen, "%s was not checked: %s", node->node, node->why);
    strbuf_printf(&fix,
                  is_old ? "until %s is upgraded, run presencectl check on it"
                         : "see whether %s is running: presencectl cluster status",
                  node->node);
    finding->id = arena_text(&call->arena, SPAN("node.answers"));
    finding->family = arena_text(&call->arena, SPAN("node"));
    finding->state = is_old ? CHECK_REPORT_WARN : CHECK_REPORT_FAIL;
    finding->node = UNCONST(node->node);
    finding->seen = arena_text(&call->arena, strbuf_span(&seen));
    finding->fix = arena_text(&call->arena, strbuf_span(&fix));
    return finding;
}

static void check_part_ended(struct rpc_call *call)
{
    struct check_call *c = call->user;
    if (--c->open_count > 0)
        return;
    if (c->rc < 0) {
        rpc_call_fail(call, RPC_STATUS_RESOURCE_EXHAUSTED, "try again in a moment",
                      "too many checks are waiting: %s", err_name(c->rc));
        return;
    }
    check_findings **nodes = arena_zeroed(&call->arena, (c->others.count + 1) * sizeof(void *));
    Admin__Finding **silent =
        arena_zeroed(&call->arena, (c->others.count + 1) * sizeof(void *));
    size_t count = 0, silent_count = 0;

    nodes[count++] = &c->own;
    for (size_t i = 0; i < c->others.count; i++)
        if (c->others.nodes[i].response)
            nodes[count++] = c->others.nodes[i].response;
        else
            silent[silent_count++] = check_silent(call, &c->others.nodes[i]);
    const check_findings merged = check_merge_nodes(nodes, count, &call->arena);

    check_findings answer = merged;
    answer.n_findings += silent_count;
    answer.findings = arena_zeroed(&call->arena, (answer.n_findings + 1) * sizeof(void *));
    memcpy(answer.findings, merged.findings, merged.n_findings * sizeof(void *));
    memcpy(answer.findings + merged.n_findings, silent, silent_count * sizeof(void *));
    rpc_call_finish(call, &answer.base);
}

static void check_ran_here(int rc, const struct check_report *report, void *arg)
{
    struct rpc_call *call = arg;
    struct check_call *c = call->user;

    c->rc = rc;
    if (rc == 0)
        check_monitor_record(report->services, c->families, report);
    c->own.findings = arena_zeroed(&call->arena, (report->count + 1) * sizeof(void *));
    for (size_t i = 0; i < report->count; i++) {
        Admin__Finding *copy = arena_zeroed(&call->arena, sizeof(*copy));
        *copy = *report->findings[i];
        copy->family = rpc_call_text(call, copy->family);
        copy->seen = rpc_call_text(call, copy->seen);
        copy->fix = rpc_call_text(call, copy->fix);
        c->own.findings[c->own.n_findings++] = copy;
    }
    check_part_ended(call);
}

static void check_ran_elsewhere(struct rpc_call *call, struct admin_fanout_answers answers)
{
    ((struct check_call *)call->user)->others = answers;
    check_part_ended(call);
}

static void check_ask_others(struct rpc_call *call, check_run_set families, const char *node)
{
    Admin__RunChecksRequest ask = ADMIN__RUN_CHECKS_REQUEST__INIT;
    char *names[sizeof(families) * 8];

    ask.families = names;
    for (size_t n = 0; check_family_at(n); n++)
        if (families >> n & 1)
            names[ask.n_families++] = UNCONST(check_family_at(n)->name);
    admin_fanout_ask(call, &(struct admin_fanout){.request = &ask.base,
                                                  .node = node,
                                                  .with_witnesses = true,
                                                  .deadline_ms = CHECK_DEADLINE_MS,
                                                  .done = check_ran_elsewhere});
}

/* Fails the call for an unknown family, unless a newer node has forwarded it. */
static bool check_read_families(struct rpc_call *call, const Admin__RunChecksRequest *request,
                                check_run_set *ret_families)
{
    *ret_families = request->n_families ? 0 : check_run_all();
    for (size_t i = 0; i < request->n_families; i++) {
        CLEANUP(strbuf_done) struct strbuf names = {0};
        *ret_families |= check_run_family(request->families[i]);
        if (check_run_family(request->families[i]) || admin_fanout_is_forwarded(call))
            continue;
        for (size_t n = 0; check_family_at(n); n++)
            strbuf_printf(&names, "%s%s", n ? " " : "", check_family_at(n)->name);
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, names.data, "unknown check \"%.40s\"",
                      request->families[i]);
        return false;
    }
    return true;
}

static void admin_check_run(struct rpc_call *call, const Admin__RunChecksRequest *request)
{
    struct services_context *services = services_context_of(call);
    struct check_call *c = call->user = arena_zeroed(&call->arena, sizeof(*c));
    bool is_here = true;

    if (!check_read_families(call, request, &c->families) ||
        (!request->is_local && !admin_fanout_select(call, request->node, &is_here)))
        return;
    check_run_set elsewhere = request->is_local ? 0 : c->families;
    if (is_here && services->node->role == NODE_CONFIG_FULL)
        elsewhere &= ~check_run_cluster_wide();
    c->open_count = 1 + (elsewhere != 0);
    if (!is_here)
        c->families = 0;
    if (elsewhere)
        check_ask_others(call, elsewhere, request->node);
    check_run_start(services, c->families, check_ran_here, call);
}

/* ---- The last results ----------------------------------------------------------------------
 */

static uint64_t check_age_ms(const Admin__CheckProblems *node, const char *family)
{
    for (size_t i = 0; i < node->n_ages; i++)
        if (strcmp(node->ages[i]->family, family) == 0)
            return node->ages[i]->age_ms;
    return UINT64_MAX;
}

/* Of a cluster-wide family, only the newest run counts. */
static bool check_is_superseded(Admin__CheckProblems *const *nodes, size_t count, size_t n,
                                const char *family)
{
    for (size_t i = 0; (check_run_family(family) & check_run_cluster_wide()) && i < count; i++)
        if (check_age_ms(nodes[i], family) < check_age_ms(nodes[n], family))
            return true;
    return false;
}

/* A silent node is left out: the others report it as node.others. */
static void check_problems_gathered(struct rpc_call *call, struct admin_fanout_answers others)
{
    Admin__CheckProblems own = check_monitor_problems(services_context_of(call), &call->arena);
    Admin__CheckProblems **nodes =
        arena_zeroed(&call->arena, (others.count + 1) * sizeof(void *));
    check_findings **current = arena_zeroed(&call->arena, (others.count + 1) * sizeof(void *));
    size_t count = 0;

    nodes[count++] = &own;
    for (size_t i = 0; i < others.count; i++)
        if (others.nodes[i].response)
            nodes[count++] = others.nodes[i].response;
    for (size_t n = 0; n < count; n++) {
        check_findings *kept = current[n] = arena_zeroed(&call->arena, sizeof(*kept));
        kept->findings = arena_zeroed(&call->arena, nodes[n]->n_findings * sizeof(void *));
        for (size_t i = 0; i < nodes[n]->n_findings; i++)
            if (!check_is_superseded(nodes, count, n, nodes[n]->findings[i]->family))
                kept->findings[kept->n_findings++] = nodes[n]->findings[i];
    }
    const check_findings merged = check_merge_nodes(current, count, &call->arena);
    own.findings = merged.findings;
    own.n_findings = merged.n_findings;
    rpc_call_finish(call, &own.base);
}

static void admin_check_problems(struct rpc_call *call,
                                 const Admin__ListCheckProblemsRequest *request)
{
    (void)request;
    admin_fanout_ask(
        call, &(struct admin_fanout){.with_witnesses = true, .done = check_problems_gathered});
}

/* ---- The module -------------------------------------------------------------------------- */

static const struct rpc_method admin_check_methods[] = {
    ADMIN_METHOD(CheckService_Run, VIEWER, admin_check_run),
    ADMIN_METHOD(CheckService_ListProblems, VIEWER, admin_check_problems),
};

const struct services_module admin_check_module = {SERVICES_METHODS(admin_check_methods)};
