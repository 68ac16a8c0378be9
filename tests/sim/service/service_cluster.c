/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/service/service_cluster.h"

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "cluster/ha/health_report.h"
#include "replication/replica.h"
#include "replication/replicator.h"

enum { CLUSTER_LOOK_MS = 500 }; /* as in cluster.c */

static uint64_t cluster_now_ms(const struct service_cluster *c)
{
    return loop_now_ms(c->loop);
}

/* ---- Reports ---------------------------------------------------------------------------- */

static void service_cluster_broadcast_report(struct service_cluster *c,
                                             const struct cluster_report *report)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    health_report_pack(report, monoclock_wall_us(), &bytes);
    for (size_t i = 0; i < c->view.row_count; i++)
        if (c->view.rows[i]->node_id != c->self)
            (void)links_send(*c->links, c->view.rows[i]->node_id, LINK_ORDINARY,
                             LINK_BATCH_LIVE, strbuf_span(&bytes));
}

static void service_cluster_look_at_self(struct service_cluster *c, struct cluster_report *ret)
{
    struct replica_status status;
    replica_status(c->replica, &status);
    health_report_fill(&status, "", ret);
    c->commit_index = status.commit_index;
}

static void service_cluster_look_due(struct wheel_timer *timer, void *arg)
{
    struct service_cluster *c = arg;
    struct live_mesh_node nodes[CLUSTER_NODES_MAX];
    struct cluster_report own;
    const uint64_t now_ms = cluster_now_ms(c);
    replicator_look(sim_node_replicator(c->node), &c->group);
    node_view_read(&c->view, replica_view(c->replica), &c->group);
    service_cluster_look_at_self(c, &own);
    leases_report(&c->leases, &c->view, *c->links, &c->group, &own, now_ms);
    node_view_report(&c->view, c->self, &own, 0, now_ms);
    const size_t count = node_view_live(&c->view, nodes);
    const Store__NodeRow *self = node_view_find(&c->view, c->self);
    const uint64_t life =
        live_link_incarnation(&c->live, own.epoch, own.leader_id, self ? self->epoch : 0);
    live_mesh_set_nodes(live_link_mesh(&c->live), life, nodes, count, now_ms);
    leases_look(&c->leases, &c->view, *c->links, &c->group, c->replica, now_ms);
    own.reached_count = node_view_reached(&c->view, own.reached);
    service_cluster_broadcast_report(c, &own);
    wheel_set(loop_wheel(c->loop), timer, now_ms + CLUSTER_LOOK_MS);
}

static void service_cluster_hurry(struct service_cluster *c)
{
    wheel_set(loop_wheel(c->loop), &c->look, cluster_now_ms(c));
}

static void service_cluster_report_received(struct service_cluster *c, uint64_t from,
                                            struct span message)
{
    struct cluster_report report;
    uint64_t now_us = 0;
    const uint64_t now_ms = cluster_now_ms(c);
    if (health_report_unpack(message, &report, &now_us) < 0)
        return;
    node_view_report(&c->view, from, &report, 0, now_ms);
    live_mesh_heard_reached(live_link_mesh(&c->live), from, report.reached,
                            report.reached_count, now_ms);
    if (leases_received(&c->leases, from, &report, c->commit_index, now_ms))
        service_cluster_hurry(c);
}

/* ---- Links ------------------------------------------------------------------------------ */

void service_cluster_received(struct service_cluster *c, uint64_t from,
                              enum link_batch_channel channel, struct span message)
{
    if (c->is_closed)
        return; /* the process crashed while this thread was hung */
    if (channel == LINK_BATCH_STREAM)
        live_mesh_received(live_link_mesh(&c->live), from, message, cluster_now_ms(c));
    else
        service_cluster_report_received(c, from, message);
}

void service_cluster_link_changed(struct service_cluster *c, uint64_t peer, bool is_up,
                                  bool is_refused)
{
    if (c->is_closed)
        return;
    const int rc = is_up ? 0 : is_refused ? UV_ECONNREFUSED : UV_ETIMEDOUT;
    const bool is_news = node_view_link(&c->view, peer, is_up, "");
    live_mesh_link_changed(live_link_mesh(&c->live), peer, is_up, is_refused,
                           cluster_now_ms(c));
    if (leases_link(&c->leases, peer, rc) || is_news)
        service_cluster_hurry(c);
}

/* ---- Transient messages ------------------------------------------------------------------ */

static void service_cluster_post_came(struct message *m, void *owner)
{
    struct service_cluster *c = owner;
    live_mesh_post(live_link_mesh(&c->live), CONTAINER_OF(m, struct cluster_post, message),
                   cluster_now_ms(c));
}

void service_cluster_post(struct service_cluster *c, struct cluster_post *post)
{
    post->message.deliver = service_cluster_post_came;
    post->message.discard = live_link_refuse;
    loop_reply(c->loop, &post->message);
}

void service_cluster_set_live(struct service_cluster *c, const struct cluster_live *live)
{
    live_link_set_live(&c->live, c->loop, live);
}

/* ---- Lifecycle --------------------------------------------------------------------------- */

void service_cluster_open(struct service_cluster *c)
{
    loop_set_owner(c->loop, c);
    c->view = (struct node_view){.self = c->self};
    c->leases = (struct leases){0};
    c->look = (struct wheel_timer){.expired = service_cluster_look_due, .arg = c};
    live_link_open(&c->live, c->loop, c->links, c->self);
    service_cluster_hurry(c);
}

void service_cluster_close(struct service_cluster *c)
{
    c->is_closed = true;
    wheel_cancel(loop_wheel(c->loop), &c->look);
    live_link_close(&c->live);
    node_view_done(&c->view);
}
