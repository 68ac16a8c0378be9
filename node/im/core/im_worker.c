/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/core/im_worker.h"

#include "base/event/loop.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/err.h"
#include "node/im/core/user.h"
#include "replication/read/read_node.h"

uint64_t im_worker_now_ms(const struct im_worker *w)
{
    return loop_now_ms(w->loop);
}

bool im_worker_awaits_streams(const struct im *im, size_t open, size_t wanted)
{
    size_t up_count = 0; /* other full nodes that are up */
    if (!im->config.post || open >= wanted ||
        monoclock_ms() - im->started_ms > IM_WORKER_START_MS)
        return false;
    READ_EACH (read_node_table, it, im_view(im), NULL)
        up_count += !it.row->is_removed && it.row->role == STORE__NODE_ROLE__NODE_FULL &&
                    it.row->node_id != im->config.node_id && !it.row->is_down;
    return open < up_count;
}

void im_worker_count(struct im_worker *w, enum im_gauge which, int change)
{
    metric_add(w->gauges[which], change);
}

void im_worker_settled(struct im_worker *w)
{
    if (!w->is_closing || w->pending || w->progress.refused || w->is_closed)
        return;
    w->is_closed = true;
    loop_at_turn_end(w->loop, &w->closing);
}

bool im_worker_retries(const struct im_worker *w, int rc)
{
    return w->is_closing ? rc == ERR_FULL || rc == ERR_UNKNOWN : rc < 0 && rc != ERR_CLOSED;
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
