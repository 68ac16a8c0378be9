/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ils/ils_service.h"

#include "base/net/egress.h"
#include "base/sys/failed_read.h"
#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/ils/ils_link.h"
#include "cluster/services/ils/ils_methods.h"
#include "cluster/services/ils/ils_module.h"
#include "cluster/services/ils/ils_publisher.h"
#include "cluster/services/ils/ils_status.h"
#include "cluster/services/object/object_store.h"
#include "proto/rpc/rpc_message.h"
#include "replication/replica.h"

enum { ILS_TICK_MS = 100, ILS_SUSPEND_MS = 30000 };

struct ils_service {
    struct services_context *services;
    struct ils_server *server;
    struct ils_publisher *publisher;
    struct ils_link *links[ILS_STORE_CLUSTERS_MAX];
    size_t link_count;
    struct wheel_timer tick;
    struct arena arena; /* holds `network` */
    struct ils_network network;
    uint64_t config_version, clusters_version; /* when `network` was read */
    uint64_t link_digest;
    struct metric *gauges[ILS_STATUS_COUNT];
    uint64_t suspended_until_ms;
    bool is_announcing, is_closed;
};

/* ---- Links ------------------------------------------------------------------------------ */

static void ils_service_close_links(struct ils_service *s)
{
    for (size_t i = 0; i < s->link_count; i++)
        if (s->links[i])
            ils_link_close(s->links[i]);
    s->link_count = 0;
}

static struct ils_link *ils_service_take_link(struct ils_service *s, const char *name)
{
    for (size_t i = 0; i < s->link_count; i++)
        if (s->links[i] && strcmp(ils_link_name(s->links[i]), name) == 0)
            return STEAL(s->links[i]);
    return ils_link_new(s->services, name);
}

static void ils_service_run_links(struct ils_service *s)
{
    struct ils_link *links[ILS_STORE_CLUSTERS_MAX];
    size_t count = 0;

    for (size_t i = 0; i < s->network.count && count < ILS_STORE_CLUSTERS_MAX; i++) {
        const Peering__IlsCluster *row = s->network.rows[i];
        if (!ils_store_is_neighbour(&s->network, row->member))
            continue;
        links[count] = ils_service_take_link(s, row->name);
        ils_link_tick(links[count++], &s->network, row);
    }
    ils_service_close_links(s);
    for (; s->link_count < count; s->link_count++)
        s->links[s->link_count] = links[s->link_count];
}

/* ---- The listener ----------------------------------------------------------------------- */

static void ils_service_announced(int rc, const Store__Result *result, void *arg)
{
    (void)rc, (void)result;
    ((struct ils_service *)arg)->is_announcing = false;
}

/* Records where this node listens, or why it does not. */
static void ils_service_listen(struct ils_service *s, bool has_quorum)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    CLEANUP(strbuf_done) struct strbuf why = {0};
    Peering__IlsNode node = PEERING__ILS_NODE__INIT;
    const Peering__IlsNode *stored = NULL;

    (void)ils_server_listen(s->server, &why);
    if (s->is_announcing || !has_quorum)
        return;
    node.name = arena_text(&batch.arena, span_text(s->services->node->name));
    node.endpoint = peer_info_endpoint(s->services->node, &batch.arena);
    node.error = arena_text(&batch.arena, strbuf_span(&why));
    if (OBJECT_READ(replica_view(s->services->replica), kinds_ils_node, span_text(node.name),
                    &batch.arena, &stored) == 1 &&
        strcmp(stored->error, node.error) == 0 &&
        ils_store_is_equal(stored->endpoint, node.endpoint))
        return;
    if (why.size > 0)
        log_warn("ils: the port is not open", LOG_STR("why", why.data));
    (void)object_batch_put(&batch, &kinds_ils_node, &node, OBJECT_BATCH_PUT);
    s->is_announcing = true;
    services_propose_for(s->services, object_batch_command(&batch), ils_service_announced, s);
}

/* ---- The service ------------------------------------------------------------------------ */

/* Links reconnect when this changes: after `ils sync`, and to announce new addresses. */
static uint64_t ils_service_link_digest(const Peering__IlsCluster *own)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};

    if (!own)
        return 0;
    strbuf_add_u64be(&text, own->contact_us);
    for (size_t i = 0; i < own->member->n_endpoints; i++)
        rpc_message_pack(&own->member->endpoints[i]->base, &text);
    return ils_store_digest(strbuf_span(&text));
}

static void ils_service_follow_store(struct ils_service *s)
{
    const struct statedb_view *view = replica_view(s->services->replica);
    const uint64_t mark = failed_read_mark();
    const uint64_t config_version = object_store_version(view, &kinds_ils_config);
    const uint64_t clusters_version = object_store_version(view, &kinds_ils_cluster);
    size_t counts[ILS_STATUS_COUNT] = {0};

    if (config_version == s->config_version && clusters_version == s->clusters_version)
        return;
    struct arena arena = {0};
    const struct ils_network network = ils_store_read(view, &arena);
    if (failed_read_since(mark)) { /* it would look as if this cluster had left the network */
        arena_wipe(&arena);
        return;
    }
    arena_wipe(&s->arena);
    s->arena = arena;
    s->network = network;
    const uint64_t link_digest = ils_service_link_digest(s->network.own);
    if (config_version != s->config_version) {
        ils_server_disconnect(s->server);
        s->suspended_until_ms = 0;
    }
    if (config_version != s->config_version || link_digest != s->link_digest)
        ils_service_close_links(s);
    s->config_version = config_version;
    s->clusters_version = clusters_version;
    s->link_digest = link_digest;
    for (size_t i = 0; s->network.own && i < s->network.count; i++)
        counts[ils_status_of(&s->network, s->network.rows[i])]++;
    for (size_t i = 0; i < ILS_STATUS_COUNT; i++)
        metric_set(s->gauges[i], (double)counts[i]);
}

static void ils_service_ticked(struct wheel_timer *timer, void *arg)
{
    struct ils_service *s = arg;
    struct replica_status status;

    loop_timer_after(s->services->loop, timer, ILS_TICK_MS);
    ils_service_follow_store(s);
    if (s->config_version == 0)
        return;
    replica_status(s->services->replica, &status);
    const bool may_act = !egress_refusal(EGRESS_ACT);
    if (s->network.own && may_act)
        ils_service_listen(s, status.is_ready);
    else
        ils_server_stop(s->server);
    ils_server_tick(s->server);
    if (status.is_leader && status.is_ready && may_act &&
        loop_now_ms(s->services->loop) >= s->suspended_until_ms) {
        ils_publisher_tick(s->publisher, &s->network);
        ils_service_run_links(s);
    } else {
        ils_service_close_links(s);
    }
}

void ils_service_refresh(struct services_context *services)
{
    struct ils_service *s = services_module_state(services, &ils_module);

    if (!s->is_closed && services->node->kind == NODE_CONFIG_TELEPHONY)
        ils_service_ticked(&s->tick, s);
}

void ils_service_suspend_links(struct services_context *services)
{
    struct ils_service *s = services_module_state(services, &ils_module);

    ils_service_close_links(s);
    s->suspended_until_ms = loop_now_ms(services->loop) + ILS_SUSPEND_MS;
}

void *ils_service_open(struct services_context *services)
{
    static const char *const labels[ILS_STATUS_COUNT] = {"local", "up_to_date", "syncing",
                                                         "unreachable"};
    struct ils_service *s = mem_zeroed(1, sizeof(*s));

    s->services = services;
    s->server = ils_server_new(services);
    s->publisher = ils_publisher_new(services);
    s->tick = (struct wheel_timer){.expired = ils_service_ticked, .arg = s};
    (void)ils_methods_refusals();
    for (size_t i = 0; i < ILS_STATUS_COUNT; i++)
        s->gauges[i] =
            metric_gauge("ils_clusters", "Clusters of the ILS network.", "status", labels[i]);
    if (services->node->role == NODE_CONFIG_FULL &&
        services->node->kind == NODE_CONFIG_TELEPHONY)
        loop_timer_after(services->loop, &s->tick, ILS_TICK_MS);
    return s;
}

void ils_service_close(void *state)
{
    struct ils_service *s = state;

    s->is_closed = true;
    wheel_cancel(loop_wheel(s->services->loop), &s->tick);
    ils_service_close_links(s);
    ils_server_stop(s->server);
}

void ils_service_free(void *state)
{
    struct ils_service *s = state;

    ils_publisher_free(s->publisher);
    ils_server_free(s->server);
    arena_wipe(&s->arena);
    free(s);
}
