/* SPDX-License-Identifier: Apache-2.0 */
#include "node/federation/federation_service.h"

#include "base/event/loop.h"
#include "base/event/pool.h"
#include "base/net/egress.h"
#include "base/sys/metric.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "node/federation/component_queue.h"
#include "node/federation/federation_outbox.h"
#include "node/federation/federation_server.h"
#include "node/im/core/im_worker.h"
#include "replication/read/read_peer.h"
#include "replication/replica.h"

enum { FEDERATION_TICK_MS = 200, FEDERATION_SLOW_TICKS = 5, FEDERATION_COMPONENTS_MS = 2000 };

struct federation_service {
    struct federation_context context;
    const struct node_config *node;
    struct federation_inbox inbox;
    struct federation_server server;
    struct federation_outbox outbox;
    struct metric *queued, *closed_ports;
    struct wheel_timer tick, component_tick;
    struct hashmap away_components;
    unsigned ticks;
    bool is_used; /* federation is on, or has been */
};

/* The ports open once the replicated switch is on, because routing depends on that switch. */
static void federation_follow_settings(struct federation_service *s)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct federation_context *c = &s->context;
    const Store__PeerQueueRow *queue = read_peer_queue(c->view, ROUTING_FEDERATION, &arena);

    s->is_used = c->settings.is_enabled || queue;
    metric_set(s->queued, queue ? (double)queue->count : 0);
    if (s->is_used)
        im_set_peered(c->im);
    if (c->settings.is_enabled && !egress_refusal(EGRESS_ACT) &&
        federation_tls_refresh(&c->tls, s->node, c->settings.ca_file) && queue && queue->max)
        federation_server_refresh(&s->server, s->node);
    else
        federation_server_stop(&s->server);
    metric_set(s->closed_ports, s->server.ports[0].has_warned + s->server.ports[1].has_warned);
}

static void federation_ticked(struct wheel_timer *timer, void *arg)
{
    struct federation_service *s = arg;
    const struct federation_context *c = &s->context;
    const bool is_slow_tick = s->ticks++ % FEDERATION_SLOW_TICKS == 0;
    struct replica_status status;

    if (is_slow_tick || !s->server.ports[0].listener)
        federation_follow_settings(s);
    if (!s->is_used)
        return; /* no tick until the settings change */
    loop_timer_after(c->loop, timer, FEDERATION_TICK_MS);
    replica_status(im_replica(c->im), &status);
    if (status.is_leader && !egress_refusal(EGRESS_ACT))
        federation_outbox_tick(&s->outbox, is_slow_tick);
    else
        federation_outbox_stop(&s->outbox);
}

static void federation_watch_components(struct wheel_timer *timer, void *arg)
{
    struct federation_service *s = arg;
    struct replica_status status;

    replica_status(im_replica(s->context.im), &status);
    if (component_queue_watch(s->context.worker, &s->away_components, status.is_leader))
        loop_timer_after(s->context.loop, timer, FEDERATION_COMPONENTS_MS);
}

void federation_service_refresh(struct federation_service *s,
                                const struct cluster_settings *settings)
{
    struct federation_context *c = &s->context;

    if (c->is_closing)
        return;
    c->settings = settings->federation;
    c->stanza_max = settings->stanza_max;
    memcpy(c->dns_servers, settings->dns_servers, sizeof(c->dns_servers));
    federation_follow_settings(s);
    federation_outbox_reconsider(&s->outbox);
    federation_ticked(&s->tick, s);
    federation_watch_components(&s->component_tick, s);
}

struct federation_service *federation_service_open(struct im *im, unsigned worker_index,
                                                   const struct node_config *node,
                                                   const struct cluster_settings *settings)
{
    static const char stanzas[] = "Stanzas exchanged with other XMPP servers.";
    static const char streams[] = "Authenticated streams with other XMPP servers.";
    char key[IM_PEER_KEY_SIZE];

    if (im_worker_of(im, im_peer_key(ROUTING_FEDERATION, key)) != im->workers[worker_index])
        return NULL;
    struct federation_service *s = mem_zeroed(1, sizeof(*s));
    s->context = (struct federation_context){
        .loop = im->loops[worker_index],
        .im = im,
        .worker = im->workers[worker_index],
        .view = im_view(im),
        .sent = metric_counter("federation_stanzas_total", stanzas, "direction", "out"),
        .received = metric_counter("federation_stanzas_total", stanzas, "direction", "in"),
        .bounced = metric_counter("federation_stanzas_failed_total",
                                  "Stanzas for other XMPP servers that bounced or expired."),
        .refused = metric_counter("federation_refusals_total",
                                  "Incoming streams and domain claims that were refused."),
        .incoming = metric_gauge("federation_streams", streams, "direction", "in"),
        .outgoing = metric_gauge("federation_streams", streams, "direction", "out"),
        .holds = 1};
    s->queued = metric_gauge("federation_queue_items",
                             "Items in the replicated queue for other XMPP servers.");
    s->closed_ports = metric_gauge("federation_ports_closed",
                                   "Federation ports that this node could not open.");
    s->node = node;
    s->inbox.context = s->server.context = s->outbox.owner.context = &s->context;
    s->inbox.resumed = federation_server_resume;
    s->inbox.arg = &s->server;
    s->server.inbox = &s->inbox;
    s->tick = (struct wheel_timer){.expired = federation_ticked, .arg = s};
    s->component_tick = (struct wheel_timer){.expired = federation_watch_components, .arg = s};
    federation_service_refresh(s, settings);
    return s;
}

void federation_service_close(struct federation_service *s, void (*closed)(void *arg),
                              void *arg)
{
    struct federation_context *c = &s->context;

    c->is_closing = true;
    c->closed = closed;
    c->closed_arg = arg;
    wheel_cancel(loop_wheel(c->loop), &s->tick);
    wheel_cancel(loop_wheel(c->loop), &s->component_tick);
    (void)component_queue_watch(c->worker, &s->away_components, false);
    federation_server_stop(&s->server);
    federation_inbox_stop(&s->inbox);
    federation_outbox_stop(&s->outbox);
    pool_free(STEAL(c->resolver));
    federation_context_release(c);
}

void federation_service_free(struct federation_service *s)
{
    if (!s)
        return;
    federation_tls_done(&s->context.tls);
    free(s);
}
