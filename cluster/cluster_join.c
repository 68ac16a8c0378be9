/* SPDX-License-Identifier: Apache-2.0 */
/* Joins this node to a cluster, at an administrator's request or by itself. */
#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "cluster/cluster_core.h"

static void join_discarded(struct message *self)
{
    cluster_join_done(CONTAINER_OF(self, struct cluster_join, message));
}

static void cluster_joined(struct cluster_join *join, struct node_cert *cert, void *arg)
{
    struct cluster *c = arg;
    c->joining = NULL;
    if (join->rc == 0)
        join->rc = cert_renewal_take(&c->identity, cert, c->links, &join->why);
    if (join->rc == 0) {
        cluster_publish(c);
        log_info("cluster: joined", LOG_STR("domain", join->domain.data));
    }
    join_client_return(join);
}

static void join_arrived(struct message *self, void *owner)
{
    struct cluster_join *join = CONTAINER_OF(self, struct cluster_join, message);
    struct cluster *c = owner;
    struct replica_status status;
    replica_status(c->replica, &status);
    if (status.last_index > 0 || cert_renewal_is_known(&c->identity)) {
        join->rc = ERR_EXISTS;
        strbuf_add_text(&join->why, "this node is already in a cluster");
        strbuf_add_text(
            &join->hint,
            "to move it, remove it from that cluster, stop it and empty its data_dir");
        join_client_return(join);
    } else if (c->joining || c->is_closing) {
        join->rc = ERR_FULL;
        strbuf_add_text(&join->why, c->joining ? "this node is already joining a cluster"
                                               : "this node is stopping");
        join_client_return(join);
    } else {
        join_client_start(&c->self, join, cluster_joined, c, &c->joining);
    }
}

void cluster_join(struct cluster *c, struct cluster_join *join)
{
    join->message.deliver = join_arrived;
    join->message.discard = join_discarded;
    loop_reply(c->loop, &join->message);
}

static void cluster_join_by_itself(struct cluster_join *join, void *arg)
{
    join->message.discard = join_discarded;
    join_arrived(&join->message, arg);
}

void cluster_join_open_formation(struct cluster *c)
{
    c->formation.config = &c->config.formation;
    c->formation.identity = &c->identity;
    c->formation.joining = &c->joining;
    c->formation.join = cluster_join_by_itself;
    c->formation.arg = c;
    c->service.formation = &c->formation;
    formation_open(&c->formation);
}

enum cluster_hold cluster_join_hold_formation(struct cluster *c)
{
    return c ? formation_hold(&c->formation) : CLUSTER_HOLD_GRANTED;
}
