/* SPDX-License-Identifier: Apache-2.0 */
#include "node/node_health.h"

#include <fcntl.h>
#include <unistd.h>

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "cluster/cluster.h"
#include "cluster/ha/self_check.h"
#include "cluster/services/config/cluster_settings.h"
#include "node/node_monitor.h"
#include "replication/log/free_space.h"
#include "replication/replica.h"

enum {
    HEALTH_FLUSH_S = 10, /* for a flush of the state, which is large and has a low priority */
    HEALTH_MEASURE_MS = 250,
    HEALTH_MEASURES_PER_SYNC = 8,
};

struct node_health {
    struct node_health_config config;
    struct wheel_timer step;
    struct self_check check;
    struct metric *impaired[IMPAIRMENTS], *releasing, *diverged;

    /* The probe's thread. */
    struct loop *probe;
    struct wheel_timer measure;
    uint64_t measure_count;
    int fd; /* an unnamed file in data_dir; -1 if its file system has none */
};

static void health_check_reserve(struct replica *replica)
{
    struct cluster_settings settings;
    struct replica_status status;
    if (cluster_settings_load(&settings, replica_view(replica)) == 0)
        free_space_set_reserve(settings.disk_reserve);
    replica_status(replica, &status);
    replica_status_impair(replica, IMPAIRMENT_DISK_RESERVE,
                          status.disk_free < status.free_space_min);
}

/* Errors are left to the writers that matter. Only the time counts here. */
static void health_measure(struct wheel_timer *timer, void *arg)
{
    struct node_health *h = arg;
    replica_status_measure(h->config.replica);
    health_check_reserve(h->config.replica);
    if (h->measure_count++ == 0)
        h->fd = open(h->config.data_dir, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
    if (h->measure_count % HEALTH_MEASURES_PER_SYNC == 0 && h->fd >= 0 &&
        pwrite(h->fd, &h->measure_count, sizeof(h->measure_count), 0) > 0)
        (void)fdatasync(h->fd);
    loop_timer_next(h->probe, timer, HEALTH_MEASURE_MS);
}

static void health_announce(const struct node_health *h)
{
    const struct impairment_verdict *v = &h->check.verdict;
    const struct impairment_text *text = impairment_text(v->reason);
    for (unsigned reason = 1; reason < IMPAIRMENTS; reason++)
        metric_set(h->impaired[reason], reason == v->reason);
    metric_set(h->releasing, v->is_releasing);
    if (v->reason)
        log_error("node: impaired", LOG_STR("reason", text->name),
                  LOG_STR("why", text->trouble),
                  LOG_STR("clients", v->is_releasing
                                         ? "released"
                                         : "kept until another node is sure to serve them"),
                  LOG_STR("hint", text->hint));
    else
        log_info("node: healthy again");
    h->config.changed(h->config.arg);
}

static bool health_has_diverged(const struct cluster_nodes *nodes)
{
    for (size_t i = 0; nodes && i < nodes->count; i++)
        if (nodes->nodes[i].has_diverged || nodes->nodes[i].has_other_state)
            return true;
    return false;
}

static void health_step(struct wheel_timer *timer, void *arg)
{
    struct node_health *h = arg;
    const struct node_health_config *c = &h->config;
    CLEANUP(cluster_nodes_release) struct cluster_nodes *nodes = cluster_nodes(c->cluster);
    struct impairment_verdict *v = &h->check.verdict;
    const struct impairment_verdict before = *v;
    const uint32_t stalls = node_monitor_impairments(c->monitor, NULL);
    struct replica_status status;
    replica_status(c->replica, &status);
    self_check_step(&h->check,
                    &(struct self_check_input){.impairments = status.impairments | stalls,
                                               .is_serving = c->is_serving(c->arg),
                                               .leader_id = status.leader_id,
                                               .nodes = nodes});
    metric_set(h->diverged, health_has_diverged(nodes));
    node_monitor_set_releasing(c->monitor, v->is_releasing);
    v->is_stalled = !node_monitor_is_live(c->monitor);
    v->is_replica_stalled = node_monitor_impairments(c->monitor, replica_loop(c->replica)) != 0;
    replica_status_set_health(c->replica, v);
    if (v->reason != before.reason || v->is_releasing != before.is_releasing)
        health_announce(h);
    loop_timer_next(c->main, timer, SELF_CHECK_STEP_MS);
}

int node_health_open(const struct node_health_config *config, struct node_health **ret_health)
{
    struct node_health *h = mem_zeroed(1, sizeof(*h));
    *h = (struct node_health){.config = *config,
                              .step = {.expired = health_step, .arg = h},
                              .measure = {.expired = health_measure, .arg = h},
                              .fd = -1};
    *ret_health = h;
    for (unsigned reason = 1; reason < IMPAIRMENTS; reason++)
        h->impaired[reason] =
            metric_gauge("node_impaired", "1 if the node cannot serve, for this reason.",
                         "reason", impairment_text(reason)->name);
    h->releasing =
        metric_gauge("node_releasing_clients",
                     "1 if the node cannot serve and sends its clients to other nodes.");
    h->diverged =
        metric_gauge("node_diverged", "1 if this node and another have different data.");
    const int rc = loop_new("disk-probe", 1, &h->probe);
    if (rc < 0)
        return rc;
    loop_timer_after(h->probe, &h->measure, 0);
    loop_timer_after(config->main, &h->step, SELF_CHECK_STEP_MS);
    node_monitor_add_writer(config->monitor, h->probe, NODE_HEALTH_SYNC_S);
    node_monitor_add_writer(config->monitor, replica_log_loop(config->replica),
                            NODE_HEALTH_SYNC_S);
    node_monitor_add_writer(config->monitor, replica_state_loop(config->replica),
                            HEALTH_FLUSH_S);
    return loop_start(h->probe);
}

void node_health_close(struct node_health *h)
{
    wheel_cancel(loop_wheel(h->config.main), &h->step);
    node_monitor_remove_writers(h->config.monitor);
}

void node_health_free(struct node_health *h)
{
    if (!h)
        return;
    wheel_cancel(loop_wheel(h->config.main), &h->step);
    if (h->probe) {
        loop_stop(h->probe);
        loop_join(h->probe);
        loop_free(h->probe);
    }
    cleanup_close(&h->fd);
    free(h);
}
