/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/admin_health.h"

#include <grpc/health/v1/health.rpc.h>
#include <stdio.h>

#include "admin/core/admin_hooks.h"
#include "base/event/loop.h"
#include "base/event/wheel.h"
#include "base/util/cleanup.h"
#include "cluster/cluster.h"
#include "cluster/ha/placement.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "replication/log/free_space.h"
#include "replication/read/read.h"
#include "replication/replica.h"

enum { WATCH_MS = 500 }; /* polling interval of a watched status */

#define SERVING         GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__SERVING_STATUS__SERVING
#define NOT_SERVING     GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__SERVING_STATUS__NOT_SERVING
#define SERVICE_UNKNOWN GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__SERVING_STATUS__SERVICE_UNKNOWN

struct readiness {
    struct span only;
    struct strbuf *out;
    bool is_ready, is_found;
};

static void readiness_add(struct readiness *r, const char *name, bool is_ok, const char *why)
{
    if (!span_is_none(r->only) && !span_is(r->only, name))
        return;
    r->is_found = true;
    r->is_ready = r->is_ready && is_ok;
    if (!r->out)
        return;
    if (is_ok)
        strbuf_printf(r->out, "[+]%s ok\n", name);
    else
        strbuf_printf(r->out, "[-]%s failed: %s\n", name, why);
}

/* The node is not ready while the other nodes consider it down, or while it lags and would
 * serve stale state. */
static void readiness_add_membership(struct readiness *r, const struct cluster_nodes *known)
{
    bool is_down = false, is_late = false;
    for (size_t i = 0; known && i < known->count; i++) {
        const struct cluster_node *node = &known->nodes[i];
        is_down = is_down || (node->is_self && node->is_down);
        is_late = is_late || (node->is_self && node->late_ms > LIVENESS_LATE_MS);
    }
    readiness_add(r, "membership", !is_down, "the other nodes consider this node down");
    readiness_add(r, "lag", !is_late, "this node is more than 5 s behind the others");
}

/* A node without a quorum still serves clients, and may be the only one that does. The check
 * fails only when it is requested by name. */
static void readiness_add_raft(struct readiness *r, const struct replica_status *status)
{
    if (status->is_ready || !span_is_none(r->only))
        readiness_add(r, "raft", status->is_ready, "no leader");
    else if (r->out)
        strbuf_add_text(r->out, "[!]raft degraded: no leader\n");
}

/* A drained node that has restarted is not Idle yet, but its order is still in force. */
static bool health_is_drained(const Store__NodeRow *row)
{
    const enum failover_state state = (enum failover_state)row->condition;
    const bool is_ordered = row->order == STORE__ORDER_KIND__ORDER_DRAIN ||
                            row->order == STORE__ORDER_KIND__ORDER_FAILOVER;
    return failover_is_taken_out(state) || (is_ordered && !failover_is_serving(state));
}

struct admission admin_health_admission(const struct services_context *services)
{
    const struct statedb_view *view = replica_view(services->replica);
    READ_OWNED Store__NodeRow *row = NULL;
    struct replica_status status;
    replica_status(services->replica, &status);
    const bool has_row = read_node(view, status.node_id, &row) == 1;
    struct admission_input in = {.is_witness = services->node->role == NODE_CONFIG_WITNESS,
                                 .is_removed = has_row && row->is_removed,
                                 .is_releasing = status.health.is_releasing,
                                 .is_drained = has_row && health_is_drained(row)};
    if (!in.is_drained && !in.is_releasing)
        return admission_evaluate(&in);

    CLEANUP(cluster_nodes_release)
    struct cluster_nodes *nodes = cluster_nodes(services->cluster);
    struct placement placement = {.count = 0};
    if (!in.is_releasing)
        (void)placement_read(view, &placement);
    in.placement = &placement;
    in.nodes = nodes;
    return admission_evaluate(&in);
}

bool admin_health_is_in_minority(const struct services_context *services)
{
    CLEANUP(cluster_nodes_release)
    struct cluster_nodes *nodes = cluster_nodes(services->cluster);
    struct replica_status status;
    replica_status(services->replica, &status);
    return !status.is_ready && admission_is_in_minority(nodes);
}

bool admin_health_ready(struct services_context *services, struct span only, struct strbuf *out)
{
    struct readiness r = {.only = only, .out = out, .is_ready = true};
    struct replica_status status;
    replica_status(services->replica, &status);
    const struct admission admission = admin_health_admission(services);
    /* If all disks are in their reserve, a load balancer must still pass logins on. */
    const bool is_needed =
        status.health.reason == IMPAIRMENT_DISK_RESERVE && !admission.is_unfit;
    readiness_add(&r, "store", !status.is_failed, "a disk write failed");
    readiness_add(&r, "progress", !status.health.reason || is_needed,
                  impairment_text(status.health.reason)->trouble);
    readiness_add_raft(&r, &status);
    readiness_add(&r, "cluster", services_context_is_initialised(services),
                  "cluster init has not been run");
    readiness_add(&r, "disk",
                  status.disk_free >= (span_is_none(only)
                                           ? free_space_floor(status.free_space_min)
                                           : status.free_space_min),
                  "the disk is nearly full");

    CLEANUP(cluster_nodes_release)
    struct cluster_nodes *known = cluster_nodes(services->cluster);
    readiness_add_membership(&r, known);
    readiness_add(&r, "clients", admission.reason == ADMISSION_OPEN,
                  admission_text(&admission));

    struct admin_hooks_check rows[ADMIN_HOOKS_CHECKS_MAX] = {0};
    const size_t count =
        services->hooks->checks
            ? services->hooks->checks(rows, ADMIN_HOOKS_CHECKS_MAX, services->hooks->arg)
            : 0;
    for (size_t i = 0; i < count; i++)
        readiness_add(&r, rows[i].name, rows[i].is_ok, rows[i].text);
    return r.is_ready && r.is_found;
}

/* Whether some method of the table belongs to the service; "" is the node itself. */
static bool is_service_known(const struct rpc_call *call, const char *service)
{
    const struct rpc_table *table = call->host->table;
    const size_t size = strlen(service);
    for (size_t i = 0; i < table->count; i++) {
        const char *path = table->methods[i].path + 1;
        if (strncmp(path, service, size) == 0 && path[size] == '/')
            return true;
    }
    return size == 0;
}

/* grpc.health.v1.Health handlers. Known services: "" and those in the method table. */
static void admin_health_check(struct rpc_call *call,
                               const Grpc__Health__V1__HealthCheckRequest *request)
{
    if (!is_service_known(call, request->service)) {
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, NULL, "unknown service");
        return;
    }
    Grpc__Health__V1__HealthCheckResponse answer =
        GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__INIT;
    answer.status =
        admin_health_ready(services_context_of(call), SPAN_NONE, NULL) ? SERVING : NOT_SERVING;
    rpc_call_finish(call, &answer.base);
}

/* ---- Watch ---------------------------------------------------------------------------- */

struct health_watch {
    struct wheel_timer timer;
    struct rpc_call *call;
    bool is_known;
    int last_status; /* status last sent, or -1 */
};

static void health_watch_look(struct wheel_timer *timer, void *arg)
{
    struct health_watch *watch = arg;
    struct services_context *services = services_context_of(watch->call);
    Grpc__Health__V1__HealthCheckResponse answer =
        GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__INIT;
    answer.status = !watch->is_known                                ? SERVICE_UNKNOWN
                    : admin_health_ready(services, SPAN_NONE, NULL) ? SERVING
                                                                    : NOT_SERVING;
    loop_timer_after(services->loop, timer, WATCH_MS);
    if ((int)answer.status == watch->last_status)
        return;
    watch->last_status = (int)answer.status;
    rpc_call_send(watch->call, &answer.base);
}

static void health_watch_gone(struct rpc_call *call)
{
    struct health_watch *watch = call->user;
    wheel_cancel(loop_wheel(services_context_of(call)->loop), &watch->timer);
    rpc_call_finish(call, NULL);
}

static void admin_health_watch(struct rpc_call *call,
                               const Grpc__Health__V1__HealthCheckRequest *request)
{
    struct health_watch *watch = arena_zeroed(&call->arena, sizeof(*watch));
    watch->call = call;
    watch->last_status = -1;
    watch->is_known = is_service_known(call, request->service);
    watch->timer.expired = health_watch_look;
    watch->timer.arg = watch;
    call->user = watch;
    call->gone = health_watch_gone;
    health_watch_look(&watch->timer, watch);
}

/* ---- The module -------------------------------------------------------------------------- */

static const struct rpc_method admin_health_methods[] = {
    ADMIN_METHOD(Health_Check, ANYONE, admin_health_check),
    ADMIN_METHOD(Health_Watch, ANYONE, admin_health_watch),
};

const struct services_module admin_health_module = {SERVICES_METHODS(admin_health_methods)};
