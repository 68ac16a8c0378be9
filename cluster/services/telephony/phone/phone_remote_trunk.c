/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/telephony/phone/phone_remote_trunk.h"

#include <strings.h>

#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/utf8.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/restore/restore_record.h"
#include "cluster/services/telephony/phone/phone_destinations.h"
#include "cluster/services/telephony/phone/phone_probe.h"
#include "cluster/services/telephony/phone/phone_resolver.h"
#include "cluster/services/telephony/phone/phone_setup.h"
#include "cluster/services/telephony/telephony_remote.h"
#include "cluster/services/telephony/telephony_sync.h"
#include "proto/xml/xml_builder.h"
#include "replication/read/read_node.h"
#include "replication/read/read_peer.h"
#include "replication/replica.h"

#define SETUP_TRUNK_NAME "IM-and-Presence"

enum { SETUP_AXL_TIMEOUT_MS = 5000 };

struct trunk_setup {
    struct rpc_call *call;
    const struct statedb_view *view;
    const Admin__TelephonyCluster *cluster;
    const char *owner;    /* the peer cluster that has the publish trunk, or NULL */
    const char *replaced; /* a former destination of the trunk that is no node here, or NULL */
    phone_remote_trunk_done_fn done;
    void *arg;
};

static void setup_fail(const struct trunk_setup *setup, const char *reason)
{
    CLEANUP(strbuf_done) struct strbuf notice = {0};

    strbuf_printf(&notice,
                  "the gateway was added here, but not the publish trunk there (%s); add it "
                  "there with presencectl trunk add, or in Unified CM",
                  reason);
    setup->done(false, notice.data, setup->arg);
}

static void setup_ask(struct trunk_setup *setup, const char *operation, const char *arguments,
                      telephony_remote_fn answered)
{
    struct http_client *client = telephony_sync_client(services_context_of(setup->call));

    if (client)
        telephony_remote_ask(client, setup->cluster, operation, arguments, SETUP_AXL_TIMEOUT_MS,
                             answered, setup);
    else
        setup_fail(setup, "this node is stopping");
}

static void setup_probed(const char *fault, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf notice = {0};
    const struct trunk_setup *setup = arg;

    if (fault)
        strbuf_printf(&notice, "phone presence does not work yet, because %s", fault);
    else
        strbuf_add_text(&notice, "phone presence is set up on both clusters");
    if (!fault && setup->owner)
        strbuf_printf(&notice,
                      "; the peer %s keeps the publish trunk, and this cluster subscribes",
                      setup->owner);
    if (!setup->owner && setup->replaced)
        strbuf_printf(&notice, "; its trunk no longer leads to %s", setup->replaced);
    setup->done(!fault, notice.data, setup->arg);
}

static void setup_trunk_saved(const struct telephony_remote_reply *reply, void *arg)
{
    struct trunk_setup *setup = arg;
    const Admin__PresenceGateway *gateway =
        phone_setup_gateway(setup->view, setup->cluster, &setup->call->arena);

    if (reply->status != TELEPHONY_REMOTE_OK)
        setup_fail(setup, reply->reason);
    else if (!gateway || strcmp(gateway->transport, "tls") != 0)
        setup_probed("its trunk uses TLS, and its gateway here does not", setup);
    else
        phone_probe_run(setup->call, gateway, setup_probed, setup);
}

static const char *setup_write_trunk(struct trunk_setup *setup, struct xml_builder *tags)
{
    CLEANUP(strbuf_done) struct strbuf name = {0};
    const struct node_config *node = services_context_of(setup->call)->node;
    const struct span id = restore_record_deployment_id(setup->view, &setup->call->arena);
    const char *port = decimal_text(&setup->call->arena, node->listeners.sips.port).ptr;
    uint32_t count = 0;

    strbuf_add_text(&name, SETUP_TRUNK_NAME);
    if (setup->owner)
        strbuf_printf(&name, "-%08x", (unsigned)read_peer_hash(id));
    xml_builder_leaf(tags, "name", name.data);
    xml_builder_leaf(tags, "transport", "tls");
    xml_builder_leaf_bool(tags, "isPublishTrunk", !setup->owner);
    xml_builder_open(tags, "destinations");
    READ_EACH (read_node_table, it, setup->view, NULL) {
        const char *host = phone_destinations_host(it.row);
        if (!host)
            continue;
        if (setup->replaced && strcasecmp(host, setup->replaced) == 0)
            setup->replaced = NULL;
        phone_destinations_add(tags, host, port, ++count);
        if (count >= OBJECT_LIST_MAX)
            break;
    }
    return xml_builder_finish(tags).ptr;
}

static void setup_trunk_updated(const struct telephony_remote_reply *reply, void *arg)
{
    CLEANUP(xml_builder_done) struct xml_builder tags = {0};
    struct trunk_setup *setup = arg;

    if (reply->status != TELEPHONY_REMOTE_UNSUPPORTED) {
        setup_trunk_saved(reply, setup);
        return;
    }
    /* The trunk does not exist yet. Both clusters usually share a CA. An update keeps a CA that
     * was chosen later. */
    xml_builder_open(&tags, "sipTrunk");
    xml_builder_leaf(&tags, "caCertificate", setup->cluster->ca_certificate);
    setup_ask(setup, "addSipTrunk", setup_write_trunk(setup, &tags), setup_trunk_saved);
}

/* The name of the peer cluster that has a node with this host, or NULL. */
static const char *setup_peer_at(const struct trunk_setup *setup, const char *host)
{
    const struct read_peer_list peers = read_peer_all(setup->view, &setup->call->arena);

    for (size_t n = 0; host[0] && n < peers.count; n++) {
        const Peering__ClusterInfo *cluster = peers.rows[n]->cluster;
        for (size_t i = 0; cluster && i < cluster->n_endpoints; i++)
            if (strcasecmp(cluster->endpoints[i]->client_host, host) == 0)
                return peers.rows[n]->name;
    }
    return NULL;
}

static void setup_trunk_read(const struct telephony_remote_reply *reply, void *arg)
{
    static const char *const path[] = {"sipTrunk", "destinations", "destination"};
    CLEANUP(xml_builder_done) struct xml_builder tags = {0};
    struct trunk_setup *setup = arg;
    const struct xml_node *e = reply->result;

    if (reply->status != TELEPHONY_REMOTE_OK && !reply->is_not_found) {
        setup_fail(setup, reply->reason);
        return;
    }
    for (size_t i = 0; e && i < COUNT_OF(path); i++)
        e = xml_node_child(e, path[i], NULL);
    for (; e && !setup->owner; e = xml_node_next(e, "destination", NULL)) {
        const char *host = telephony_remote_text(e, "addressIpv4");
        host = host[0] ? host : telephony_remote_text(e, "addressIpv6");
        setup->owner = setup_peer_at(setup, host);
        setup->replaced = utf8_printable(host, &setup->call->arena);
    }
    setup_ask(setup, "updateSipTrunk", setup_write_trunk(setup, &tags), setup_trunk_updated);
}

static void setup_hosts_resolved(const char *unresolved, void *arg)
{
    (void)unresolved; /* the AXL request reports it */
    setup_ask(arg, "getSipTrunk", "<name>" SETUP_TRUNK_NAME "</name>", setup_trunk_read);
}

void phone_remote_trunk_set_up(struct rpc_call *call, const Admin__TelephonyCluster *cluster,
                               phone_remote_trunk_done_fn done, void *arg)
{
    struct services_context *services = services_context_of(call);
    struct trunk_setup *setup = arena_zeroed(&call->arena, sizeof(*setup));

    *setup = (struct trunk_setup){.call = call,
                                  .view = replica_view(services->replica),
                                  .cluster = cluster,
                                  .done = done,
                                  .arg = arg};
    if (services->node->listeners.sips.is_enabled)
        phone_resolver_run(services, setup_hosts_resolved, setup);
    else
        done(false, "its publish trunk was not set up: listeners.sips is off on this node",
             arg);
}
