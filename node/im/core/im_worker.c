/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/core/im_worker.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/ha/failover.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "replication/read/read_node.h"

struct metric *im_worker_gauge(enum im_worker_gauge which)
{
    switch (which) {
    case IM_WORKER_USERS:
        return metric_gauge("users_online", "Users with at least one session.");
    case IM_WORKER_SESSIONS:
        return metric_gauge("sessions_bound", "Sessions, including disconnected ones.");
    case IM_WORKER_DETACHED:
        return metric_gauge("sessions_detached", "Disconnected sessions awaiting resumption.");
    }
    return NULL;
}

uint64_t im_worker_now_ms(const struct im_worker *w)
{
    return loop_now_ms(w->loop);
}

void im_worker_load_settings(struct im_worker *w)
{
    const struct im_config *config = &w->im->config;
    const bool showed_offline_phone = w->settings.shows_offline_phone;
    im_settings_init(&w->settings);
    if (config->load_settings)
        config->load_settings(&w->settings, config->arg);
    if (w->settings.shows_offline_phone != showed_offline_phone)
        presentity_all_changed(w);
}

struct im_worker_nodes {
    uint64_t self;
    bool has_other;           /* another full node exists, up or down */
    bool has_failover_target; /* another full node is up and serving */
    bool is_drained;
    size_t up_count; /* other full nodes that are up */
};

static bool im_worker_look_at_node(const Store__NodeRow *row, void *arg)
{
    struct im_worker_nodes *nodes = arg;
    const enum failover_state state = (enum failover_state)row->condition;
    if (row->is_removed || row->role != STORE__NODE_ROLE__NODE_FULL)
        return true;
    if (row->node_id == nodes->self) {
        nodes->is_drained = state == FAILOVER_FAILING_OVER || state == FAILOVER_IDLE;
        return true;
    }
    nodes->has_other = true;
    nodes->up_count += !row->is_down;
    nodes->has_failover_target =
        nodes->has_failover_target || (!row->is_down && failover_is_serving(state));
    return true;
}

void im_worker_load_nodes(struct im_worker *w)
{
    const struct im_config *config = &w->im->config;
    struct im_worker_nodes nodes = {.self = config->node_id};
    if (config->post)
        (void)read_node_table(im_view(w->im), im_worker_look_at_node, &nodes);
    w->is_alone = !nodes.has_other;
    uint32_t level = 0;
    w->has_spool = config->spool && read_node_level(im_view(w->im), &level) == 0 && level >= 1;
    drain_follow(&w->drain, nodes.is_drained && nodes.has_failover_target);
    if (config->nodes_changed)
        config->nodes_changed(config->arg);
}

bool im_worker_awaits_streams(const struct im *im, size_t open, size_t wanted)
{
    struct im_worker_nodes nodes = {.self = im->config.node_id};
    if (!im->config.post || open >= wanted ||
        monoclock_ms() - im->started_ms > IM_WORKER_START_MS)
        return false;
    (void)read_node_table(im_view(im), im_worker_look_at_node, &nodes);
    return open < nodes.up_count;
}

void im_worker_count(struct im_worker *w, enum im_worker_gauge which, int change)
{
    metric_add(w->gauges[which], change);
}

static void im_worker_evict(struct message *m, void *owner)
{
    (void)owner;
    struct im_worker *w = (struct im_worker *)((char *)m - offsetof(struct im_worker, evict));
    w->is_evict_asked = false;
    user_evict(w);
}

static void im_worker_evict_discard(struct message *m)
{
    ((struct im_worker *)((char *)m - offsetof(struct im_worker, evict)))->is_evict_asked =
        false;
}

void im_worker_evict_later(struct im_worker *w)
{
    if (w->is_evict_asked)
        return;
    w->is_evict_asked = true;
    w->evict.deliver = im_worker_evict;
    w->evict.discard = im_worker_evict_discard;
    loop_at_turn_end(w->loop, &w->evict);
}

void im_worker_settled(struct im_worker *w)
{
    if (!w->is_closing || w->pending || w->is_closed)
        return;
    w->is_closed = true;
    loop_at_turn_end(w->loop, &w->closing);
}

bool im_worker_reaches(const struct im_worker *w, struct span address)
{
    const struct span domain = routing_domain(address);
    return routing_serves(im_view(w->im), im_domain(w->im), domain) == 1 ||
           hashmap_find(&w->remote_domains, domain) || im_peer_of(w->im, address);
}

bool im_worker_has_peer(const struct im_worker *w, uint64_t node, uint64_t epoch)
{
    const struct im_config *config = &w->im->config;
    if (node == config->node_id)
        return epoch == config->node_epoch;
    for (size_t i = 0; i < w->live_receive.peer_count; i++)
        if (w->live_receive.peers[i].node == node)
            return w->live_receive.peers[i].lost_ms == 0 &&
                   w->live_receive.peers[i].epoch == epoch;
    return false;
}

uint64_t im_worker_peer_lost_ms(const struct im_worker *w, uint64_t node, uint64_t epoch)
{
    const struct im_config *config = &w->im->config;
    if (node == config->node_id)
        return epoch < config->node_epoch ? 1 : 0;
    for (size_t i = 0; i < w->live_receive.peer_count; i++) {
        const struct live_receive_peer *peer = &w->live_receive.peers[i];
        if (peer->node == node)
            return epoch < peer->epoch ? peer->former_lost_ms : peer->lost_ms;
    }
    return 0;
}
